// Gives the library connections, files, the end of the process, and timers that a test's fake timers leave alone.
import { AsyncResource } from "node:async_hooks";
import { createHash, randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { setImmediate, setTimeout } from "node:timers";
import { Directory } from "./directory.js";
import { http } from "./http.js";
import { nodeHttp } from "./node-http.js";
import { clearTimer, setLimit } from "./node-limits.js";
import { type Runtime, runtime } from "./runtime.js";
import { storage } from "./storage.js";
import { followTokenFile } from "./token-file.js";
import { endsWithInstance } from "./volume.js";
import { isWorker } from "./workers.js";

function nodeRuntime(): Runtime {
  const background = new AsyncResource("BallastQueue");
  return {
    setImmediate,
    setTimeout,
    setLimit,
    clearTimer,
    now: () => performance.now(),
    randomUUID,
    sha256: (bytes) => createHash("sha256").update(bytes).digest(),
    warn: (message) => process.emitWarning(message, "BallastWarning"),
    inBackground: (work) => background.runInAsyncScope(work),
    watchExit: (idle, exit) => void process.on("beforeExit", idle).on("exit", exit),
    endsWithInstance,
    followTokenFile,
  };
}

// A Worker may have Node's modules, but its files and timers end with each request.
if (!isWorker) {
  Object.assign(runtime, nodeRuntime());
  Object.assign(http, nodeHttp);
  storage.openDirectory = (path, members) => new Directory(path, members);
}

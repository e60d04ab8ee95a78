// Gives the library files, the end of the process, and timers that a test's fake timers leave alone.
import { AsyncResource } from "node:async_hooks";
import { createHash, randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers";
import { Directory } from "./directory.js";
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
    setInterval,
    clearTimer: clearTimeout as Runtime["clearTimer"],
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
  storage.openDirectory = (path, urls) => new Directory(path, urls);
}

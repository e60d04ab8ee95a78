// A real cluster for your tests, with any test runner.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { version } from "./generated/version.js";
import { Ballast } from "./index.js";
import { findProgram, howToInstall } from "./programs.js";

const electionTimeoutMs = 30_000;

export interface ClusterOptions {
  /** The time at which the clock stands until `advanceClock`, or false for real time. Default: "2027-01-01". */
  clock?: string | Date | false;
  /** The number of members. Default: 1. */
  nodes?: number;
  /** The program `ballast`, with `ballastd` beside it. Default: the one that npm has installed, or else the one on PATH. */
  program?: string;
}

export interface Cluster extends AsyncDisposable {
  /** A client of the cluster. */
  readonly ballast: Ballast;
  /** For BALLAST_URL: the HTTP addresses of the members. */
  readonly url: string;
  /** For BALLAST_ENDPOINTS, which the command line uses. */
  readonly endpoints: string;
  /**
   * Kills the leader with SIGKILL, and returns its process id. With `nodes: 3` another member takes
   * over. The dead one restarts by itself.
   */
  killLeader(this: void): Promise<number>;
  /** Stops the cluster and removes its data. */
  stop(this: void): Promise<void>;
}

/** The line that `ballast dev` prints when the cluster takes calls. */
interface Ready {
  endpoints: string;
  dir: string;
  members: { http_address: string }[];
  release?: string;
}

/** Starts an empty cluster on free ports. If you do not stop it, it ends with your process. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { clock = "2027-01-01", nodes = 1, program = findProgram() ?? "ballast" } = options;
  const clockFlag = clock === false ? [] : ["--clock", typeof clock === "string" ? clock : clock.toISOString()];
  const env = { ...process.env, BALLAST_DEV_STOP_ON_EOF: "1" }; // the cluster stops if this process is killed
  const dev = spawn(program, ["dev", "--temp", "--port", "0", "--nodes", String(nodes), ...clockFlag, "-o", "json"], { env });
  await once(dev, "spawn").catch((cause: unknown) => {
    throw new Error(`Cannot run ${program}. ${howToInstall}`, { cause });
  });
  const kill = () => dev.kill();
  process.once("exit", kill);
  const closed = once(dev, "close").then(() => void process.off("exit", kill));
  let messages = "";
  createInterface(dev.stderr).on("line", (text) => {
    messages = `${messages}${text}\n`.slice(-4000);
    if (text.startsWith("warning: ")) process.emitWarning(text.slice("warning: ".length));
  });

  const [line] = ((await Promise.race([once(createInterface(dev.stdout), "line"), closed])) ?? []) as string[];
  if (line === undefined) throw new Error(`The cluster did not start: ${messages.trim()}`);
  const { endpoints, dir, members, release } = JSON.parse(line) as Ready;
  warnOfOtherRelease(program, release);
  const url = members.map((member) => `http://${member.http_address}`).join(",");

  // In Bun, not every stream has these methods.
  const handles: { ref?(): unknown; unref?(): unknown }[] = [dev, dev.stdin as Socket, dev.stdout as Socket, dev.stderr as Socket];
  for (const handle of handles) handle.unref?.(); // a forgotten cluster must not keep the tests from ending
  const stop = async () => {
    for (const handle of handles) handle.ref?.(); // `closed` also waits for the end of the output
    kill();
    await closed;
  };
  const killLeader = async () => {
    const pid = Number(await readFile(join(dir, await leaderOf(program, endpoints), "pid"), "utf8"));
    if (!(pid > 0)) throw new Error("The leader's process id is not known yet. Call killLeader again."); // 0 would kill our own group
    process.kill(pid, "SIGKILL");
    return pid;
  };
  return { ballast: new Ballast({ url, token: "", chargesDir: "" }), url, endpoints, killLeader, stop, [Symbol.asyncDispose]: stop };
}

/** Warns if the tests would run against other rules than the library was made for. */
function warnOfOtherRelease(program: string, release = "an unknown release"): void {
  if (release === version.split("-")[0]) return;
  process.emitWarning(`The library ballastdb is of ${version}, but ${program} is of ${release}. Install both from the same release.`);
}

/** Waits until the cluster has a leader, and returns its name. */
async function leaderOf(program: string, endpoints: string): Promise<string> {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("BALLAST_")));
  for (const deadline = performance.now() + electionTimeoutMs; ; await sleep(100)) {
    try {
      const { stdout } = await promisify(execFile)(program, ["status", "--endpoints", endpoints, "-o", "json"], { env });
      return (JSON.parse(stdout) as { leader: string }).leader;
    } catch (cause) {
      if (performance.now() > deadline) throw new Error("The cluster has no leader to kill.", { cause });
    }
  }
}

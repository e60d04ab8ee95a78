// Where the program `ballast` is. Each system has a package with it, which a project installs beside this library.
import { spawn } from "node:child_process";
import { accessSync, constants, existsSync, realpathSync, statSync } from "node:fs";
import { constants as system } from "node:os";
import { delimiter, join } from "node:path";

const packageName = `ballastdb-${process.platform}-${process.arch}`;

export const howToInstall = `Install ballast and ballastd from a release's ${packageName}-VERSION.tgz, or put them on PATH.`;

/** Returns the path of `ballast`: that in this system's package, or else that on PATH. */
export function findProgram(): string | undefined {
  return packagedProgram() ?? programOnPath();
}

function packagedProgram(): string | undefined {
  try {
    // A library that is linked into a project lies outside its node_modules, so look from the working directory too.
    return require.resolve(`${packageName}/bin/ballast`, { paths: [__dirname, process.cwd()] });
  } catch {
    return undefined;
  }
}

function programOnPath(): string | undefined {
  return (process.env.PATH ?? "")
    .split(delimiter)
    .filter((folder) => folder !== "" && !folder.endsWith(join("node_modules", ".bin")))
    .filter((folder) => folder !== process.env.BERRY_BIN_FOLDER) // Yarn has its commands there
    .map((folder) => join(folder, "ballast"))
    .find((path) => isExecutable(path) && !isLauncher(path));
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Recognizes the command `ballast` of any copy of this library. Two copies would start each other forever. */
function isLauncher(path: string): boolean {
  return existsSync(join(realpathSync(path), "..", "..", "dist", "programs.js"));
}

/** Returns the path for the command `ballast`, or says what to install and exits. */
function requireProgram(): string {
  const program = findProgram();
  if (program !== undefined) return program;
  console.error(`The program ballast is not installed. ${howToInstall}`);
  process.exit(127);
}

/** Prints the path for a shell, which then starts the program. */
export function printProgram(): void {
  console.log(requireProgram());
}

/** Runs the program, and ends with its exit code. */
export function runProgram(args: string[]): void {
  const program = requireProgram();
  // The handlers come first. Otherwise an early signal would end Node, and leave the program running.
  process.on("SIGINT", () => {}); // a terminal sends it to the program too, and a second one would cut the program's shutdown short
  for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => child.kill(signal));
  const child = spawn(program, args, { stdio: "inherit" });
  child.on("exit", (code, signal) => process.exit(signal ? 128 + system.signals[signal] : code));
}

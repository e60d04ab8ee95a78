// Where the program `ballast` is. Each system has a package with it, which a project installs beside this library.
import { accessSync, constants, existsSync, realpathSync, statSync } from "node:fs";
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

/** Prints the path for the command `ballast`, or says what to install. */
export function printProgram(): void {
  const program = findProgram();
  if (program === undefined) {
    console.error(`The program ballast is not installed. ${howToInstall}`);
    process.exitCode = 127;
    return;
  }
  console.log(program);
}

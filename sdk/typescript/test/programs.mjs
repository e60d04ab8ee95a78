// The command `ballast`, and the process behind a test's cluster.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const run = promisify(execFile);
const library = new URL("..", import.meta.url);

async function scratch(t) {
  const dir = await mkdtemp(join(tmpdir(), "programs-"));
  t.after(() => rm(dir, { recursive: true }));
  return dir;
}

test("the command skips other copies of itself on PATH, and what is no program", async (t) => {
  const dir = await scratch(t);
  const folders = ["first", "second", "folder", "text", "program"];
  for (const folder of folders) await mkdir(join(dir, folder));
  for (const copy of ["first", "second"]) {
    for (const file of ["bin/ballast", "dist/programs.js"]) await cp(new URL(file, library), join(dir, copy, "library", file));
    await symlink("library/bin/ballast", join(dir, copy, "ballast")); // as npm install --global does
  }
  await mkdir(join(dir, "folder/ballast"));
  await writeFile(join(dir, "text/ballast"), "notes");
  await writeFile(join(dir, "program/ballast"), '#!/bin/sh\necho "found $1"', { mode: 0o755 });

  const PATH = [...folders.map((folder) => join(dir, folder)), process.env.PATH].join(delimiter);
  const { stdout } = await run(join(dir, "first/ballast"), ["a b"], { cwd: dir, env: { PATH }, timeout: 20_000 });
  assert.equal(stdout, "found a b\n");
});

// A busy machine can stop Node right after it has started the program. This script does so until the program has sent its signal.
const lateSpawn = `
  const childProcess = require("node:child_process");
  const { spawn } = childProcess;
  childProcess.spawn = (...args) => {
    const child = spawn(...args);
    while (!require("node:fs").existsSync("signalled"));
    return child;
  };`;

test("the command also runs if it is given to Node, as Yarn does, and passes on even the earliest signal", async (t) => {
  const [wrappers, dir] = [await scratch(t), await scratch(t)];
  await writeFile(join(wrappers, "ballast"), "#!/bin/sh\necho wrapper | tee signalled", { mode: 0o755 });
  const program = `#!/bin/sh\ntrap 'echo "$1"; exit 3' TERM\nkill $PPID\n: >signalled\nwhile kill -0 $PPID; do sleep 0.1; done`;
  await writeFile(join(dir, "ballast"), program, { mode: 0o755 });
  await writeFile(join(dir, "late-spawn.cjs"), lateSpawn);
  const env = { PATH: [wrappers, dir, process.env.PATH].join(delimiter), BERRY_BIN_FOLDER: wrappers };
  const args = ["--require", "./late-spawn.cjs", fileURLToPath(new URL("bin/ballast", library)), "a b"];
  await assert.rejects(run(process.execPath, args, { cwd: dir, env, timeout: 20_000 }), { code: 3, stdout: "a b\n" });
});

test("stop returns even if the cluster's output ends after its process", async (t) => {
  const program = join(await scratch(t), "ballast");
  await writeFile(program, `#!/bin/sh\nsleep 1 &\necho '{"members": [{"http_address": "127.0.0.1:1"}]}'\nexec cat`, { mode: 0o755 });
  const script = `require("./dist/testing.js").startCluster({ program: process.argv[1] }).then(({ stop }) => stop()).then(() => console.log("stopped"))`;
  const { stdout } = await run(process.execPath, ["-e", script, program], { cwd: library });
  assert.equal(stdout, "stopped\n");
});

// Runs the page's tests against a cluster with TLS and a token, as in production. Node reads
// NODE_EXTRA_CA_CERTS only when it starts, so the tests get a process of their own.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

const flags = ["--temp", "--port", "0", "--nodes", "1", "--tls", "--clock", "2027-01-01", "-o", "json"];
const dev = spawn("ballast", ["dev", ...flags], { env: { ...process.env, BALLAST_DEV_STOP_ON_EOF: "1" }, stdio: ["pipe", "pipe", "ignore"] });
const closed = once(dev, "close");
const [line] = (await Promise.race([once(createInterface(dev.stdout), "line"), closed])) as unknown[];
if (typeof line !== "string") throw new Error(`The cluster did not start. For the reason, run: ballast dev ${flags.join(" ")}`);

const { program_env, operator_env } = JSON.parse(line) as Record<string, Record<string, string>>;
const env = { ...process.env, ...program_env, OPERATOR_ENV: JSON.stringify(operator_env) }; // only an operator can move the clock
const args = ["--test", ...process.argv.slice(2), "test/page.test.ts"];
const [code] = (await once(spawn(process.execPath, args, { env, stdio: "inherit" }), "close")) as unknown[];
dev.kill();
await closed;
process.exitCode = code === 0 ? 0 : 1;

// The library for Node. Other runtimes get portable.ts, which imports none of Node's modules.
import "./node.js";

export * from "./portable.js";

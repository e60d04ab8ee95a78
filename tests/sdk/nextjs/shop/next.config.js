const path = require("node:path");

module.exports = {
  experimental: { cpus: 1 },
  ...(require("next/package.json").version.startsWith("14.")
    ? { outputFileTracing: false } // it only shortens the build
    : { turbopack: { root: path.dirname(__dirname) }, cacheComponents: process.env.CACHE_COMPONENTS === "true" }),
};

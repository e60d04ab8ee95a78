import js from "@eslint/js";
import typescript from "typescript-eslint";

const nodeGlobals = Object.fromEntries(Object.getOwnPropertyNames(globalThis).map((name) => [name, "readonly"]));

export default typescript.config(
  { ignores: ["dist", "**/stripe-shop.ts"] }, // its imports exist only in a copy, which test/agent-example.mjs checks
  js.configs.recommended,
  { files: ["**/*.mjs"], languageOptions: { globals: nodeGlobals } },
  {
    files: ["**/*.ts", "**/page/*.js"],
    extends: [typescript.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      "@typescript-eslint/no-floating-promises": ["error", { allowForKnownSafeCalls: [{ from: "package", package: "node:test", name: "test" }] }],
    },
  },
  { files: ["**/page/*.js"], rules: { "no-undef": "off" } }, // tsc checks the example's page, and knows the browser's names
);

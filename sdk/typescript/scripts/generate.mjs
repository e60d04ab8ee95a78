// Writes src/generated from docs/openapi.json: the types, a method for each route, and an error
// class for each refusal. Every build runs it, so the library cannot fall behind the description.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";

const api = JSON.parse(readFileSync(new URL("../../../docs/openapi.json", import.meta.url), "utf8"));
const schemas = api.components.schemas;
const groupOperation = api.paths["/v1/groups"].post.requestBody.content["application/json"].schema.properties.operations.items;

// Two routes had no pages when they were released, so their methods keep what they return. find joins all pages.
// getRefusals returns the first, and listRefusals has all.
// The list of accounts has a second method, which only counts.
function methodsOf(route) {
  if (route.operationId === "listAccounts") {
    const parameters = route.parameters.filter(({ name }) => !["count", "page_size", "page_token"].includes(name));
    return [route, { ...route, operationId: "countAccounts", summary: "Returns how many accounts listAccounts would list.", parameters }];
  }
  if (route.operationId === "find") return [{ ...route, summary: "Finds all entries and refusals with an operation id or reference." }];
  if (route.operationId !== "getRefusals") return [route];
  const summary = "Returns an account's newest refused operations. listRefusals has all of them.";
  const parameters = route.parameters.filter(({ name }) => name !== "page_token");
  return [{ ...route, summary, parameters }, { ...route, operationId: "listRefusals" }];
}

const camel = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
const pascal = (name) => camel(`_${name}`);
const nameOf = (reference) => reference.$ref.split("/").at(-1);
const indent = (text) => text.replace(/^(?=.)/gm, "  ");
const comment = (text) => (text ? `/** ${text.replaceAll("*/", "*\\/")} */\n` : "");

/** Returns the type of a schema. Requests may have a Date for a time. */
function typeOf(schema, inRequest = false) {
  const alternatives = schema.oneOf ?? schema.anyOf;
  if (alternatives) return alternatives.map((one) => typeOf(one, inRequest)).join(" | ");
  if (schema.$ref) return (inRequest ? "types." : "") + nameOf(schema);
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value)).join(" | ");
  switch (schema.type) {
    case "string":
      return inRequest && schema.format === "date-time" ? "string | Date" : "string";
    case "integer":
      return "number";
    case "boolean":
      return "boolean";
    case "array":
      return `${inRequest ? "Readonly" : ""}Array<${schema.items === groupOperation ? "GroupOperation" : typeOf(schema.items, inRequest)}>`;
    case "object":
      if (schema.additionalProperties?.type === "string") return inRequest ? "Readonly<Record<string, string>>" : "Record<string, string>";
      return schema.properties ? objectOf(fieldsOf(schema), inRequest) : "Record<string, unknown>";
  }
  throw new Error(`No type for the schema ${JSON.stringify(schema)}`);
}

function fieldsOf({ properties = {}, required = [] } = {}) {
  return Object.entries(properties).map(([name, schema]) => ({ name, schema, required: required.includes(name) }));
}

/** `orElse` is added to the type of each field. */
function objectOf(fields, inRequest, orElse = "") {
  const line = ({ name, schema, required }) =>
    `${comment(schema.description)}${name}${required ? "" : "?"}: ${typeOf(schema, inRequest)}${orElse};`;
  return `{\n${indent(fields.map(line).join("\n"))}\n}`;
}

/** Returns the result type of a route, and the expression that calls it. */
function callOf(route, method, about, path, input) {
  const answer = nameOf(Object.values(route.responses["200"].content)[0].schema);
  const hidden = route.operationId === "getRefusals" ? ["state", "next_page_token"] : ["state"];
  const fields = fieldsOf(schemas[answer]).filter(({ name }) => !hidden.includes(name));
  if (route.operationId === "find") {
    return [`Promise<types.${answer}>`, `joinPages((query) => this.#transport.read<types.${answer}>(${about}, ${path}, query), ${input})`];
  }
  if (route.operationId === "countAccounts") {
    const query = "{ ...optionsObject(options), count: true, page_size: 1 }";
    return ["Promise<number>", `(await this.#transport.read<types.${answer}>(${about}, ${path}, ${query})).total!`];
  }
  if (route.operationId === "preview") return [`Promise<types.${answer}>`, `this.#transport.preview(${about}, ${path}, ${input})`];
  if (route.responses["200"].content["application/x-ndjson"]) {
    return [`AsyncGenerator<types.${answer}, void>`, `this.#transport.watch(${path}, ${input})`];
  }
  if (fields.some(({ name }) => name === "next_page_token" || name === "next_before_sequence")) {
    const list = fields.find(({ schema }) => schema.type === "array");
    const result = `Pages<types.${nameOf(list.schema.items)}, types.${answer}>`;
    return [result, `new Pages((query) => this.#transport.read(${about}, ${path}, query), ${input}, "${list.name}")`];
  }
  let call = `${method === "get" ? "read" : "post"}<types.${answer}>(${about}, ${path}, ${input})`;
  if (takes(route, "Idempotency-Key")) call = `change<types.${answer}>(${about}, ${path}, ${input})`;
  if (takes(route, "Idempotency-Attempt")) call = `change<types.${answer}>(${about}, ${path}, ${input}, "${route.operationId}")`;
  const [only] = fields;
  const wrapped = fields.length === 1 && (only.schema.$ref ? only.schema : only.schema.items);
  if (!wrapped?.$ref) return [`Promise<types.${answer}>`, `this.#transport.${call}`];
  const type = `types.${nameOf(wrapped)}${only.schema.items ? "[]" : ""}`;
  return [`Promise<${type}>`, `(await this.#transport.${call}).${only.name}${only.required ? "" : "!"}`];
}

const takes = (route, header) => route.parameters?.some(({ name }) => name === header);

/** The option that encodeQuery sends as the parameters label=KEY=VALUE. */
const labelsOption = {
  name: "labels",
  schema: { type: "object", additionalProperties: { type: "string" }, description: "The account has all of these labels." },
};

/** Returns the method for a route, and the type of its options. Required fields are arguments. */
function methodOf(template, method, route) {
  const parameters = (place) => route.parameters?.filter((parameter) => parameter.in === place) ?? [];
  const query = parameters("query").map((parameter) => (parameter.name === "label" ? labelsOption : parameter));
  const fields = [...query, ...fieldsOf(route.requestBody?.content["application/json"].schema)];
  const required = fields.filter((field) => field.required);
  const optional = fields.filter((field) => !field.required);

  const options = `${pascal(route.operationId)}Options`;
  const base = [
    takes(route, "Idempotency-Attempt") && "ChangeOptions",
    takes(route, "Idempotency-Key") && 'Pick<ChangeOptions, "id">',
    route.operationId === "watch" && "Abortable",
  ].find(Boolean);
  // A read may get a filter that is undefined. In a change, that could hide a missing amount or end.
  const own = optional.length > 0 ? objectOf(optional, true, method === "get" ? " | undefined" : "") : undefined;
  const type = [base, own].filter(Boolean).join(" & ") || "Record<string, never>";

  const positional = [...parameters("path"), ...required].map(({ name, schema }) => `${camel(name)}: ${typeOf(schema, true)}`);
  const path = `\`${template.replace(/\{(\w+)\}/g, (_, name) => `\${pathSegment(${camel(name)})}`)}\``;
  const input = `{ ${["...optionsObject(options)", ...required.map(({ name }) => `${name}: ${camel(name)}`)].join(", ")} }`;
  const namesAccount = ({ name }) => name === "account" || name === "debit_account" || route.operationId === "getAccount";
  const account = [...parameters("path"), ...required].find(namesAccount);
  const about = `{ name: "${route.operationId}"${account ? `, account: ${camel(account.name)}` : ""} }`;
  const [result, call] = callOf(route, method, about, path, input);
  const signature = `${route.operationId}(${[...positional, `options?: ${options}`].join(", ")}): ${result}`;
  return {
    options: `export type ${options} = ${type};\n`,
    method: `${comment(route.summary)}${result.startsWith("Promise") ? "async " : ""}${signature} {\n  return ${call};\n}\n`,
  };
}

/** Replaces a file in one step, because another build may be reading it. */
function write(name, ...parts) {
  const [file, draft] = [name, `${name}.${process.pid}`].map((path) => new URL(`../src/generated/${path}`, import.meta.url));
  mkdirSync(new URL(".", file), { recursive: true });
  writeFileSync(draft, ["// Made by scripts/generate.mjs from docs/openapi.json. Do not edit.\n", ...parts].join("\n"));
  renameSync(draft, file);
}

write(
  "types.ts",
  ...Object.entries(schemas).map(([name, schema]) => `${comment(schema.description)}export interface ${name} ${typeOf(schema)}\n`),
);

const routes = Object.entries(api.paths)
  .flatMap(([path, methods]) => Object.entries(methods).flatMap(([method, route]) => methodsOf(route).map((one) => [path, method, one])))
  .filter(([path]) => path !== "/v1/batch") // the transport uses it by itself
  .map((route) => methodOf(...route));
write(
  "routes.ts",
  `import { optionsObject, pathSegment } from "../encode.js";
import { joinPages, Pages } from "../pages.js";
import type { Abortable, ChangeOptions, Transport } from "../transport.js";
import type * as types from "./types.js";
`,
  ...routes.map(({ options }) => options),
  `/** One operation of a group, under the name of its kind. */
export type GroupOperation = ${typeOf(groupOperation, true)};
`,
  `/** Has a method for each route of the HTTP API. */
export class Routes {
  readonly #transport: Transport;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

${indent(routes.map(({ method }) => method).join("\n"))}}
`,
);

const refusals = schemas.Result.properties.code.enum.filter((code) => code !== "applied" && code !== "invalid");
const classOf = (code) => (code === "overflow" ? "BalanceOverflowError" : `${pascal(code)}Error`); // as in Python
write(
  "refusals.ts",
  `import { register } from "../brand.js";\nimport { RefusedError } from "../errors.js";\n`,
  ...refusals.map((code) => {
    const body = `{\n  static { register(this, "${classOf(code)}"); }\n  declare readonly code: "${code}";\n}`;
    return `${comment(`Refused as \`${code}\`.`)}export class ${classOf(code)} extends RefusedError ${body}\n`;
  }),
  `/** The error class of each refusal, by its code. */
export const refusals = new Map<string, typeof RefusedError>([
${indent(refusals.map((code) => `["${code}", ${classOf(code)}],`).join("\n"))}
]);
`,
);

const { version } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
write("version.ts", `/** The library's release. */\nexport const version: string = ${JSON.stringify(version)};\n`);

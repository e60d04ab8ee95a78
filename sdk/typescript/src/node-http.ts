// Sends requests with node:http, which needs half the CPU of fetch.
//
// It speaks only HTTP/1.1, where a request that is given up takes its connection with it. Over
// HTTP/2, every retry and probe would stay on a connection that has fallen silent.
import plain, { type IncomingMessage } from "node:http";
import secure from "node:https";
import type { Duplex } from "node:stream";
import { urlToHttpOptions } from "node:url";
import { asBytes } from "./bytes.js";
import { version } from "./generated/version.js";
import { type Cancellation, type Http, type HttpRequest, type HttpResponse, sendWithFetch } from "./http.js";
import { keepAliveMs } from "./members.js";

/** The connections to one member, which all clients of the process share. */
interface Pool {
  module: typeof plain | typeof secure;
  agent: plain.Agent;
  host: string;
  port: number;
  basePath: string;
}

interface RequestOptions extends plain.ClientRequestArgs {
  /** Gets a new connection at once. Through a proxy, the request gets it only after the TLS handshake, which has no time limit. */
  onConnection?: (connection: Duplex | null | undefined) => void;
}

const userAgent = `ballastdb-node/${version}`;
const pools = new Map<string, Pool>();

function poolOf(member: string): Pool {
  let pool = pools.get(member);
  if (!pool) {
    const url = new URL(member);
    const [module, defaultPort] = url.protocol === "https:" ? [secure, 443] : [plain, 80];
    const { proxyEnv } = (module.globalAgent as { options?: plain.AgentOptions }).options ?? {}; // NODE_USE_ENV_PROXY sets it
    const agent = new module.Agent({ keepAlive: true, timeout: keepAliveMs, proxyEnv });
    const connect = agent.createConnection.bind(agent);
    agent.createConnection = (options: RequestOptions, done) => {
      const connection = connect(options, done);
      options.onConnection?.(connection);
      return connection;
    };
    const [host, port] = [urlToHttpOptions(url).hostname!, Number(url.port || defaultPort)];
    pools.set(member, (pool = { module, agent, host, port, basePath: url.pathname.replace(/\/$/, "") }));
  }
  return pool;
}

function sendWithAgent({ member, path, headers, body, isStream }: HttpRequest, cancellation: Cancellation): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const { module, agent, host, port, basePath } = poolOf(member);
    headers["User-Agent"] = userAgent;
    let connection: Duplex | null | undefined;
    const method = body === undefined ? "GET" : "POST";
    const options: RequestOptions = { agent, host, port, path: basePath + path, method, headers, onConnection: (made) => (connection = made) };
    const request = module.request(options);
    cancellation.onAbort = (reason) => {
      reject(reason);
      if (!request.socket) connection?.destroy();
      request.destroy();
    };
    request.on("error", reject).on("response", (response: IncomingMessage) => {
      const status = response.statusCode!;
      const header = (name: string) => response.headers[name] as string | undefined;
      response.on("error", reject);
      if (isStream && status === 200) return resolve({ status, header, text: "", stream: response });
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("end", () => {
        cancellation.onAbort = undefined; // the connection may serve another request by then
        resolve({ status, header, text: (chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)).toString() });
      });
    });
    // Node writes the headers in the encoding of the body, and an id in a header is bytes already.
    request.end(body && asBytes(body), "latin1");
  });
}

interface Dispatcher {
  dispatch(options: object, handler: object): boolean;
}

/** Keeps a fetch that wraps Node's own on HTTP/1.1. Any other fetch ignores it. */
const dispatcher: Dispatcher = {
  dispatch(options, handler) {
    const name = `undici.globalDispatcher.${"onRequestStart" in handler ? 2 : 1}`; // undici has one for each form of handler
    return (Reflect.get(globalThis, Symbol.for(name)) as Dispatcher).dispatch({ ...options, allowH2: false }, handler);
  },
};

let [knownFetch, isNodesFetch]: [unknown, boolean] = [undefined, true];

/** Next.js, Bun, Deno and some programs bring their own fetch, which must see the requests. */
function hasOwnFetch(): boolean {
  const { fetch } = globalThis;
  if (fetch !== knownFetch) [knownFetch, isNodesFetch] = [fetch, String(fetch).includes("internal/deps/undici")];
  return !isNodesFetch;
}

export const nodeHttp: Http = {
  send: (request, cancellation) => (hasOwnFetch() ? sendWithFetch(request, cancellation, { dispatcher }) : sendWithAgent(request, cancellation)),
  closeIdle(member) {
    for (const socket of Object.values(pools.get(member)?.agent.freeSockets ?? {}).flat()) socket?.destroy();
  },
};

// Keeps the members that a client was not given, and uses them while none of its own URLs serves.
//
// A member decides what the client may learn. Calls move to a fallback only after it has answered a
// probe, so a fallback that is out of reach delays no call.
import { runtime, type Timer, unref } from "./runtime.js";
import { isUnprotected } from "./token.js";
import { findSubstitute, mostPatienceMs, type Peers } from "./watchdog.js";

const checkMs = 3000;
/** A smaller cluster may grow at any time, so even an idle client keeps asking. */
const fullCluster = 3;

export class Fallbacks {
  /** What every request must carry. Outside Node, no work outlasts a request, so the client asks for nothing. */
  readonly headers: Readonly<Record<string, string>>;
  #inUse: string | undefined;
  readonly #peers: Peers;
  #mayGrow = false;
  #timer: Timer | undefined;
  #isStopped = false;
  #search: AbortController | undefined;
  #searchEnd: Timer | undefined;

  constructor(peers: Peers) {
    this.#peers = peers;
    this.headers = runtime.setImmediate ? { "Ballast-Given-Urls": peers.urls.join(",") } : {};
  }

  /** The fallback that calls use. */
  get inUse(): string | undefined {
    return this.#inUse;
  }

  use(fallback: string | undefined): void {
    this.#inUse = fallback;
    this.#checkLater();
  }

  /** Learns from an answer. It throws if the server at a fallback does not know that URL. */
  note(member: string, response: Response): void {
    const peers = this.#peers;
    const named = response.headers.get("Ballast-Other-Members");
    if (response.status === 404 && named === null && !peers.urls.includes(member)) throw new Error("the server does not know this cluster's URL");
    if (response.status === 401) this.stop(); // an idle client must raise no alert
    if (response.status !== 200) return;
    const scheme = member.slice(0, member.indexOf("/"));
    peers.learned = named?.split(",").filter((url) => url.startsWith(scheme) && !isUnprotected(url)) ?? [];
    this.#mayGrow = named !== null && peers.urls.length + peers.learned.length < fullCluster;
    if (this.inUse !== undefined && peers.urls.includes(member)) peers.replace(this.inUse, member);
    this.#checkLater();
  }

  /** Looks for a member that can serve, in the background. An open probe keeps the process alive, so the search ends soon after the last try. */
  async search(failed: string): Promise<void> {
    if (this.#peers.learned.length === 0 && this.inUse === undefined) return;
    runtime.clearTimer(this.#searchEnd);
    this.#searchEnd = unref(runtime.setTimeout(() => this.#search?.abort(), mostPatienceMs));
    if (this.#search) return;
    this.#search = new AbortController();
    const substitute = await findSubstitute(failed, this.#peers, this.#search.signal);
    this.#search = undefined;
    if (substitute !== undefined) this.#peers.replace(failed, substitute);
  }

  /** Ends the checks, until `resume`. */
  stop(): void {
    runtime.clearTimer(this.#timer);
    this.#timer = undefined;
    this.#isStopped = true;
  }

  /** Lets the next answer start the checks again. */
  resume(): void {
    this.#isStopped = false;
  }

  #checkLater(): void {
    if (this.#isStopped || this.#timer !== undefined) return;
    if (this.inUse !== undefined || this.#mayGrow) this.#timer = Fallbacks.#schedule(new WeakRef(this));
  }

  /** The timer keeps neither the process nor a dropped client alive. */
  static #schedule(weak: WeakRef<Fallbacks>): Timer {
    const check = () => {
      const fallbacks = weak.deref();
      if (fallbacks) fallbacks.#check();
    };
    return runtime.inBackground(() => unref(runtime.setTimeout(check, checkMs)));
  }

  /** Probes the client's own URLs. Their answers come to `note`. An open probe keeps the process alive, so it ends soon. */
  #check(): void {
    this.#timer = undefined;
    for (const url of this.#peers.urls) {
      const controller = new AbortController();
      unref(runtime.setTimeout(() => controller.abort(), mostPatienceMs));
      void this.#peers.probe(url, false, controller);
    }
    this.#checkLater();
  }
}

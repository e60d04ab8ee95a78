// Keeps the members that a client was not given, and uses them while none of its own URLs serves.
//
// A member decides what the client may learn. Calls move to a fallback only after it has answered a
// probe, so a fallback that is out of reach delays no call.
import { Cancellation, type HttpResponse } from "./http.js";
import { runtime, type Timer, unref } from "./runtime.js";
import { isUnprotected } from "./token.js";
import { findSubstitute, mostPatienceMs, type Peers } from "./watchdog.js";

const checkMs = 3000;
/** A smaller cluster may grow at any time, so even an idle client keeps asking. */
const fullCluster = 3;

export class Fallbacks {
  /** The members behind a balancer or a tunnel. The client only asks them whether its cluster still serves. */
  voters: readonly string[] = [];
  #inUse: string | undefined;
  readonly #peers: Peers;
  /** The headers from which the lists were read. Nearly every answer repeats them. */
  #listed: { member: string; named?: string; voters?: string } | undefined;
  #mayGrow = false;
  #timer: Timer | undefined;
  #isStopped = false;
  #search: AbortController | undefined;
  #searchEnd: Timer | undefined;

  constructor(peers: Peers) {
    this.#peers = peers;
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
  note(member: string, response: HttpResponse): void {
    const peers = this.#peers;
    const named = response.header("ballast-other-members");
    if (response.status === 404 && named === undefined && !peers.urls.includes(member)) throw new Error("the server does not know this cluster's URL");
    if (response.status === 401) this.stop(); // an idle client must raise no alert
    if (response.status !== 200) return;
    const [voters, listed] = [response.header("ballast-voters"), this.#listed];
    if (listed?.member !== member || listed.named !== named || listed.voters !== voters) this.#learn(member, named, voters);
    if (this.inUse !== undefined && peers.urls.includes(member)) peers.replace(this.inUse, member);
    this.#checkLater();
  }

  #learn(member: string, named: string | undefined, voters: string | undefined): void {
    const scheme = member.slice(0, member.indexOf("/"));
    const read = (list = "") => list.split(",").filter((url) => url.startsWith(scheme) && !isUnprotected(url));
    this.#listed = { member, named, voters };
    this.voters = read(voters ?? (runtime.setImmediate ? "" : named));
    if (!runtime.setImmediate) return; // outside Node, no work outlasts a request, so nothing would bring the calls back
    this.#peers.learned = read(named);
    this.#mayGrow = named !== undefined && this.#peers.urls.length + this.#peers.learned.length < fullCluster;
  }

  /** Forgets the members of a cluster that the client has left. */
  forget(): void {
    this.#peers.learned = this.voters = [];
    this.#listed = this.#inUse = undefined;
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
      const cancellation = new Cancellation();
      unref(runtime.setTimeout(() => cancellation.abort(), mostPatienceMs));
      void this.#peers.probe(url, false, cancellation);
    }
    this.#checkLater();
  }
}

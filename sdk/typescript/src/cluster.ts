// Keeps a client in its cluster.
//
// A member names its cluster in each answer, as a pin: the cluster's id and its epoch, which rises
// with each restore. The client sends that pin with every request, and any other cluster refuses it.
import { sleep } from "./runtime.js";

const mostScales = 10_000;
/** The time between the two rounds of probes that must both miss a cluster. */
export const roundsApartMs = 1000;

const idOf = (pin: string): string => pin.slice(0, pin.lastIndexOf("."));
const epochOf = (pin: string): number => Number(pin.slice(pin.lastIndexOf(".") + 1));

/** What a client knows about one cluster. If the client moves, it gets a new Cluster, and unfinished work keeps the old one. */
export class Cluster {
  /** It is missing until the first answer, and for as long as the members are of release 0.14.0. */
  id: string | undefined;
  pin: string | undefined;
  /** A member has answered, so a missing id means that the members name none. */
  isReached = false;
  readonly #scales = new Map<string, number>();

  /** Reports whether a member with this pin belongs to the cluster, and was not left behind by a restore. */
  admits(pin: string): boolean {
    return pin === this.pin || this.pin === undefined || (idOf(pin) === this.id && epochOf(pin) >= epochOf(this.pin));
  }

  /** Adopts a pin that the cluster admits. */
  follow(pin: string): void {
    if (pin === this.pin || !/^[^.]+\.\d+$/.test(pin)) return;
    [this.pin, this.id, this.isReached] = [pin, idOf(pin), true];
    this.#scales.clear(); // after a restore, an account may be opened again in another ledger
  }

  is(other: Cluster): boolean {
    return other === this || (this.id !== undefined && other.id === this.id);
  }

  /** Returns the decimal places of an account's ledger, if an answer has shown them. */
  scaleOf(account: string): number | undefined {
    return this.#scales.get(account);
  }

  noteScale(account: string, scale: number): void {
    this.#scales.set(account, scale);
    if (this.#scales.size > mostScales) this.#scales.delete(this.#scales.keys().next().value!);
  }
}

/** The reason why a request that belongs to an earlier cluster is not sent. */
export const clusterLeft = new Error("The client has moved to another cluster, and this call belongs to the cluster before.");

/** Says why a member's answer does not count, and what to do. */
export function describeStranger(member: string, pin: string, own: Cluster): string {
  const what = idOf(pin) === own.id ? "is a member from before a restore" : `belongs to another cluster, ${idOf(pin)}`;
  return `${member} ${what}, so the client of cluster ${own.id} does not use it. Give the client the present addresses of its cluster.`;
}

/** Where a client looks for its cluster. */
export interface Search {
  urls: readonly string[];
  /** The members' URLs that answers have named. */
  named: readonly string[];
  /** So many of `urls` must answer as one other cluster. */
  quorum: number;
  /** Returns the pin of the member at a URL, or nothing if no member answers there. */
  pinAt(url: string): Promise<string | undefined>;
}

/** Returns the pin of the cluster that has taken the client's addresses, but only if the client's own cluster is gone. */
export async function findSuccessor(own: Cluster, search: Search): Promise<string | undefined> {
  const first = await probeAll(own, search);
  if (first === undefined) return undefined;
  await sleep(roundsApartMs, { ref: false });
  const second = await probeAll(own, search);
  return second !== undefined && idOf(second) === idOf(first) ? second : undefined;
}

async function probeAll(own: Cluster, search: Search): Promise<string | undefined> {
  const pins = await Promise.all([...search.urls, ...search.named].map((url) => search.pinAt(url)));
  if (pins.some((pin) => pin !== undefined && idOf(pin) === own.id)) return undefined;
  const atOwnUrls = pins.slice(0, search.urls.length).filter((pin) => pin !== undefined);
  return atOwnUrls.find((pin) => atOwnUrls.filter((other) => idOf(other) === idOf(pin)).length >= search.quorum);
}

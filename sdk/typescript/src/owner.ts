// Tells a client's files from those of another cluster's client that has the same directory.
import { hashOf } from "./charge.js";
import type { Cluster } from "./cluster.js";
import { warn } from "./warn.js";

/** What a file says about the client that wrote it. Some stored files say nothing. */
export interface Origin {
  /** The cluster's id, if the client knew it. */
  cluster: string | undefined;
  urls: string[];
}

/** The cluster's id is stored among the addresses, because Python's library of 0.14.0 reads no file with an unknown field. */
const clusterPrefix = "cluster:";

/** Reads the fields that `Owner.fields` has returned. */
export function readOrigin(text: string): Origin {
  // In a file of version 1, the origin is the first of two fields with the name "version".
  const { origin } = JSON.parse(text.replace(/^\{"version":\{/, '{"origin":{')) as { origin?: { urls?: string[] } };
  const all = origin?.urls ?? [];
  const isCluster = (url: string) => url.startsWith(clusterPrefix);
  return { cluster: all.find(isCluster)?.slice(clusterPrefix.length), urls: all.filter((url) => !isCluster(url)) };
}

/** A client that keeps its charges in a directory. */
export class Owner {
  readonly #urls: string[];
  readonly #warnedOf = new Set<string>();

  constructor(urls: readonly string[]) {
    this.#urls = [...new Set(urls.map((url) => url.toLowerCase()))].sort();
  }

  /** Makes a file's name differ from that of another cluster's file for the same id. */
  tag(clusterId: string | undefined): string {
    return `-${hashOf(clusterId ?? this.#urls.join(",")).slice(0, 8)}`;
  }

  /** Returns what this client writes into its files. */
  fields({ id }: Cluster): object {
    return { origin: { urls: id === undefined ? this.#urls : [clusterPrefix + id, ...this.#urls] } };
  }

  /** Reports whether a file is for this cluster. Without both ids, the addresses decide. */
  owns(origin: Origin, { id }: Cluster): boolean {
    if (origin.cluster !== undefined && id !== undefined) return origin.cluster === id;
    return origin.urls.some((url) => this.#urls.includes(url));
  }

  /** Warns once for each other cluster. */
  warnOfForeign({ cluster, urls }: Origin, file: string): void {
    const other = cluster === undefined ? (urls[0] ?? "an unknown cluster") : `the cluster ${cluster}`;
    if (this.#warnedOf.has(other)) return;
    this.#warnedOf.add(other);
    warn(
      `The client for ${this.#urls[0]} does not send the charges for ${other}, such as ${file}. ` +
        "If that cluster is still in use, leave those files alone, because its own clients send them. " +
        "Only if they belong to this client's cluster, pass each file's content to repeatCharge, and delete the file once the result is not pending. " +
        "See docs/reference/charges.md#several-clusters.",
    );
  }
}

/** Reports whether the client must hear from its cluster before it can tell whose file this is. */
export function isUndecided(origin: Origin, cluster: Cluster): boolean {
  return origin.cluster !== undefined && !cluster.isReached;
}

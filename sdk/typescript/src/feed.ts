// Follows the feed from member to member.
import { checkPath, encodeQuery, type Fields, parseDuration } from "./encode.js";
import type { WatchAnswer } from "./generated/types.js";
import { Cancellation, type HttpResponse } from "./http.js";
import type { Members } from "./members.js";
import { Call, type Try } from "./retry.js";
import { runtime, sleep } from "./runtime.js";

const reconnectPauseMs = 50;
/** By default, a feed asks for frequent heartbeats, so that silence shows soon. Its caller gets only some of them. */
const defaultHeartbeat = "250ms";
const callersHeartbeatMs = 5000;

/** Yields each part of the feed once. It fails if no member can continue within `timeoutMs`. */
export async function* watch(
  members: Members,
  timeoutMs: number,
  path: string,
  query: Fields,
  signal?: AbortSignal,
): AsyncGenerator<WatchAnswer, void> {
  const paceMs = query.heartbeat === undefined ? callersHeartbeatMs : 0;
  query = { ...query, heartbeat: query.heartbeat ?? defaultHeartbeat };
  const heartbeatMs = parseDuration("heartbeat", query.heartbeat as string);
  const silenceMs = 2 * (paceMs || heartbeatMs) + 1000;
  let quietUntil = 0;
  let connection = new Cancellation();
  const disconnect = () => connection.abort();
  signal?.addEventListener("abort", disconnect);
  try {
    while (!signal?.aborted) {
      const token = members.token();
      const request = { path: checkPath(path + encodeQuery(query)), isStream: true };
      const connect = (thisTry: Try) => members.send(request, thisTry, begin, (connection = new Cancellation()));
      const answer = await new Call(members, timeoutMs).run(connect, signal);
      const { first, rest } = answer.body as Awaited<ReturnType<typeof begin>>;
      // A member without a leader still sends heartbeats, so they must not calm the watchdog of the calls.
      const watchdog = members.newWatchdog(answer.member);
      for (let part: WatchAnswer | void = first; part && !signal?.aborted; ) {
        query = { ...query, after_sequence: part.sequence, after_link: part.link, from_now: undefined };
        if (part.entries.length > 0 || runtime.now() + heartbeatMs / 2 >= quietUntil) {
          quietUntil = part.sequence === part.newest_sequence ? runtime.now() + paceMs : 0;
          yield part;
        }
        if (token !== members.token()) break; // the old secret must go out of use
        const silence = runtime.setTimeout(disconnect, silenceMs); // the caller's own time does not count
        part = await watchdog.wait(rest.next(), connection, { heartbeatMs }).then(({ value }) => value, ignore);
        runtime.clearTimer(silence);
      }
      signal?.throwIfAborted();
      disconnect();
      members.leave(answer.member);
      await sleep(reconnectPauseMs);
    }
  } catch (error) {
    if (!signal?.aborted) throw error;
  } finally {
    signal?.removeEventListener("abort", disconnect);
    disconnect();
  }
}

/** However a connection ends, the next one continues after the last whole part. */
function ignore(): void {}

/** Waits for the first part, so that a member that sends only headers counts as a failed try. */
async function begin(response: HttpResponse) {
  const rest = parts(response.stream!);
  const { value: first } = await rest.next();
  if (!first || typeof first.link !== "string") throw new Error("the feed did not begin");
  return { first, rest };
}

async function* parts(body: AsyncIterable<Uint8Array>): AsyncGenerator<WatchAnswer, void> {
  const decoder = new TextDecoder();
  let unfinished = "";
  for await (const chunk of body) {
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop()!;
    for (const line of lines) yield JSON.parse(line) as WatchAnswer;
  }
}

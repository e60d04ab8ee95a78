// Stands in for a lock in your database, which you need if you run several servers.

const lastTurns = new Map<string, Promise<unknown>>();

/** Starts `work` when all earlier work under this name has ended. */
export async function withLock<T>(name: string, work: () => Promise<T>): Promise<T> {
  const earlier = lastTurns.get(name) ?? Promise.resolve();
  const turn = earlier.then(work, work);
  lastTurns.set(name, turn);
  try {
    return await turn;
  } finally {
    if (lastTurns.get(name) === turn) lastTurns.delete(name);
  }
}

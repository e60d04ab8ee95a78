// Bills an agent's run. Each step is charged once, however often it is tried or the run is resumed.
import { type Ballast, RefusedError, UnknownEntryError } from "ballastdb";
import type { Code } from "./catalog.ts";
import { HttpError } from "./input.ts";
import type { Store } from "./store.ts";

export interface Step {
  name: string;
  code: Code;
  /** What is set aside while the step runs. The cost may be higher. */
  estimate: string;
  /** Takes the text of the step before. Throws a StepError if another try may help. */
  work: (input: string) => Promise<{ text: string; cost: string }>;
}

export class StepError extends Error {}

export interface Run {
  /** The account of the API key that pays. */
  key: string;
  /** The customer's name for the run. It is the reference of the run's charges, and so its row in the history. */
  name: string;
  prompt: string;
}

interface SavedStep {
  text: string;
  cost: string;
  hold: string;
}

interface Outcome {
  /** Is missing if the run has failed. */
  text?: string;
}

const triesPerStep = 3;

/** Starts or resumes a run, and returns its last step's text. A run that fails is refunded. */
export async function runAgent(ballast: Ballast, store: Store, steps: Step[], run: Run): Promise<string> {
  const prompt = [run.key, run.name, "prompt"];
  await store.add(prompt, run.prompt);
  if ((await store.get(prompt)) !== run.prompt) throw new HttpError(409, "A run with this name has another prompt. Choose a new name.");
  // The first outcome is final. Otherwise a resumed or parallel request could deliver a refunded run.
  const place = [run.key, run.name, "outcome"];
  try {
    if (!(await store.get(place))) await store.add(place, await runSteps(ballast, store, steps, run));
  } catch (error) {
    if (error instanceof RefusedError) await store.add([run.key, run.name, "refused"], true);
    if (!(await store.get(place))) throw error; // if a parallel request has failed the run, our charges need a refund too
  }
  const outcome = await store.get<Outcome>(place);
  return outcome?.text ?? refund(ballast, run);
}

/** Reports whether a step of the run was refused, and the run has not ended since. */
export async function isStopped(store: Store, key: string, name: string): Promise<boolean> {
  return Boolean(await store.get([key, name, "refused"])) && !(await store.get([key, name, "outcome"]));
}

async function runSteps(ballast: Ballast, store: Store, steps: Step[], run: Run): Promise<Outcome> {
  try {
    let text = run.prompt;
    for (const step of steps) text = await withRetries(() => runStep(ballast, store, run, step, text));
    return { text };
  } catch (error) {
    if (!(error instanceof StepError)) throw error; // such as a lack of credit: the run can be resumed
    return {};
  }
}

async function runStep(ballast: Ballast, store: Store, run: Run, step: Step, input: string): Promise<string> {
  const place = [run.key, run.name, "step", step.name];
  const details = { reference: run.name, code: step.code };
  const saved = await store.get<SavedStep>(place);
  if (saved) {
    // The process may have died before the charge, or the charge may have had no answer. If it was booked, this changes nothing.
    await ballast.charge(run.key, saved.cost, { ...details, hold: saved.hold });
    return saved.text;
  }
  // Each try gets a new hold, which is refused if the customer cannot pay, and voided if we throw.
  return ballast.hold(run.key, step.estimate, async (hold) => {
    const { text, cost } = await step.work(input);
    const isFirst = await store.add(place, { text, cost, hold: hold.id } satisfies SavedStep);
    if (!isFirst) throw new HttpError(409, "Another request is working on this run. Ask again in a moment.");
    await hold.charge(cost); // if this throws, the customer gets no text until a resumed run has charged the saved step
    return text;
  }, details);
}

async function withRetries<T>(work: () => Promise<T>, triesLeft = triesPerStep): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof StepError) || triesLeft === 1) throw error;
    return withRetries(work, triesLeft - 1);
  }
}

/** Gives back what is left of the run's charges. It has no id, so a repeat also refunds charges that came late. */
async function refund(ballast: Ballast, run: Run): Promise<never> {
  await ballast.refundReference(run.key, run.name).catch((error: unknown) => {
    if (!(error instanceof UnknownEntryError)) throw error; // the first step has failed, so nothing was charged
  });
  throw new HttpError(502, "The run has failed, and costs nothing. Start a run with another name.");
}

// Stands in for your agent. Its costs follow from the prompt, and its search fails now and then.
import { type Step, StepError } from "../src/runs.ts";

let searches = 0;

const costOf = (text: string, least: number, most: number) => {
  const sum = [...Buffer.from(text)].reduce((sum, byte) => sum + byte, 0);
  return String(least + (sum % (most - least + 1)));
};

export const steps: Step[] = [
  {
    name: "plan",
    code: "fast-model",
    estimate: "15",
    work: (prompt) => Promise.resolve({ text: prompt, cost: costOf(prompt, 4, 14) }),
  },
  {
    name: "search",
    code: "web-search",
    estimate: "20",
    work(plan) {
      if (++searches % 4 === 0 || plan.includes("impossible")) return Promise.reject(new StepError("The search timed out."));
      return Promise.resolve({ text: `5 sources on "${plan}"`, cost: costOf(plan, 6, 18) });
    },
  },
  {
    name: "write",
    code: "smart-model",
    estimate: "50",
    work: (sources) => Promise.resolve({ text: `A report from ${sources}.`, cost: costOf(sources, 18, 60) }),
  },
];

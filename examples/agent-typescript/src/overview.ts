// What the billing page shows. It names every field that leaves the server: Ballast's answers also
// have things that are not for customers, such as labels and the names of your staff.
import type { Ballast } from "ballastdb";
import { codes, currency, packs, plan, planPriority, rechargeLimits, rechargeThresholds } from "./catalog.ts";
import { isDisputed, readAutoRecharge, type Shop } from "./payments.ts";
import { planOf } from "./plan.ts";
import { isStopped, type Step } from "./runs.ts";

export type Overview = Awaited<ReturnType<typeof readOverview>>;
export type History = Awaited<ReturnType<typeof readHistory>>;

const dayMs = 24 * 60 * 60 * 1000;

export async function readOverview(ballast: Ballast, steps: Step[], customer: string, timezone: string) {
  const { time: now } = await ballast.getClock(); // in tests, this is the test clock
  const from = new Date(Date.parse(now) - 31 * dayMs); // 30 whole days in any time zone
  const [account, grants, recharge, keys, usage] = await Promise.all([
    ballast.getAccount(customer),
    ballast.listGrants(customer).toArray(), // in the order in which they are spent
    readAutoRecharge(ballast, customer),
    ballast.listChildren(customer).toArray(),
    ballast.getUsage(customer, { from, timezone }),
  ]);
  const policy = recharge?.policy?.off === false ? recharge.policy : undefined;
  return {
    now,
    customer,
    catalog: { codes: Object.keys(codes), currency, packs, plan, rechargeLimits, rechargeThresholds },
    largestEstimate: Math.max(...steps.map(({ estimate }) => Number(estimate))),
    email: account.labels?.email,
    card: account.labels?.card,
    balance: account.available, // without what running steps hold
    suspended: account.frozen,
    disputed: isDisputed(account, recharge),
    grants: grants.map(({ origin, free, priority, amount, left, expires_at }) => {
      const source = free ? "free" : priority === planPriority ? "plan" : origin;
      return { source, amount, left, expires_at };
    }),
    plan: planOf(account, now),
    recharge: {
      terms: policy && { threshold: policy.threshold, credits: policy.amount, price: policy.price, limit: policy.count_cap?.limit },
      paused: Boolean(recharge?.paused),
      charging: Boolean(recharge?.open_top_up),
      declined: Boolean(recharge?.declines || recharge?.final_decline),
      obstacle: recharge?.held_back,
    },
    keys: keys.map(({ id, labels, frozen, calendar_caps: [month] }) => ({
      id,
      revoked: frozen,
      name: labels?.name,
      hint: labels?.hint,
      budget: month?.cap.limit,
      used: month?.used,
    })),
    usage: usage.days.flatMap(({ date, codes }) =>
      codes.map(({ code_name, sums }) => ({ date, code: code_name, used: String(BigInt(sums.used) - BigInt(sums.refunded)) })),
    ),
  };
}

/** Ballast groups the charges: a row is one run's charges on one day, or another change of the balance. */
export async function readHistory({ ballast, store }: Shop, customer: string, timezone: string, page_token?: string) {
  const page = await ballast.listHistory(customer, { timezone, page_token, page_size: 6 }).firstPage();
  const rows = page.rows.map(async ({ kind, date, reference, count, amount, price, origin, spender: key }) => {
    const run = kind === "charge" || kind === "refund" ? reference : ""; // other references may be notes of your staff
    const source = ["plan", "dispute"].find((ours) => ours === reference && !run) ?? (kind === "purchase" ? origin : undefined);
    const stopped = kind === "charge" && key !== undefined && (await isStopped(store, key, run));
    return { kind, date, run, source, steps: count, amount, price, key, stopped };
  });
  return { rows: await Promise.all(rows), next: page.next_page_token };
}

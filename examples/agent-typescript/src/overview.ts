// What the billing page shows. It names every field that leaves the server: Ballast's answers also
// have things that are not for customers, such as labels and the names of your staff.
import type { Ballast, HistoryRow } from "ballastdb";
import { codes, currency, packs, plan, planPriority, rechargeLimits, rechargeThresholds } from "./catalog.ts";
import { purchaseOf } from "./packs.ts";
import { isDisputed, readAutoRecharge, type Shop } from "./payments.ts";
import { planOf } from "./plan.ts";
import { isStopped, type Step } from "./runs.ts";

export type Overview = Awaited<ReturnType<typeof readOverview>>;
export type History = Awaited<ReturnType<typeof readHistory>>;

const dayMs = 24 * 60 * 60 * 1000;

const sourceOf = ({ free, priority, origin }: { free?: boolean; priority?: number; origin?: string }) =>
  free ? "free" : priority === planPriority ? "plan" : origin === "top_up" ? origin : "pack";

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
    grants: grants.map((grant) => ({ source: sourceOf(grant), amount: grant.amount, left: grant.left, expires_at: grant.expires_at })),
    purchase: purchaseOf(account),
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
      renews: month?.resets_at,
    })),
    usage: usage.days.flatMap(({ date, codes }) =>
      codes.map(({ code_name, sums }) => ({ date, code: code_name, used: sums.used, refunded: sums.refunded })),
    ),
  };
}

/** Ballast groups the charges: a row is one run's charges on one day, or another change of the balance. */
export async function readHistory({ ballast, store }: Shop, customer: string, timezone: string, page_token?: string) {
  const page = await ballast.listHistory(customer, { timezone, page_token, page_size: 6 }).firstPage();
  const byKey = await Promise.all(page.rows.map((row) => splitByKey(ballast, customer, timezone, row)));
  const rows = byKey.flat().map(async (row) => {
    const { kind, date, reference, count, amount, price, origin, spender: key } = row;
    const run = isRun(row) ? reference : ""; // other references may be notes of your staff
    const named = ["plan", "dispute"].find((ours) => ours === reference && !run) ?? (kind === "purchase" ? origin : undefined);
    const source = kind === "expiry" ? await sourceOfExpiry(ballast, customer, row) : named;
    const stopped = kind === "charge" && key !== undefined && (await isStopped(store, key, run));
    return { kind, date, run, source, steps: count, amount, price, key, stopped };
  });
  return { rows: await Promise.all(rows), next: page.next_page_token };
}

const isRun = ({ kind }: HistoryRow) => kind === "charge" || kind === "refund";

/** Runs of several keys share a row if they have the same name. */
async function splitByKey(ballast: Ballast, customer: string, timezone: string, row: HistoryRow): Promise<HistoryRow[]> {
  if (!isRun(row) || row.spender || !row.reference) return [row];
  const parts: HistoryRow[] = [];
  for await (const { id } of ballast.listChildren(customer)) {
    const { total } = await ballast.getReferenceTotal(id, row.reference, { day: row.date, timezone });
    const amount = row.kind === "charge" ? -Number(total?.used) : Number(total?.refunded);
    if (amount) parts.push({ ...row, spender: id, amount: String(amount), count: Number(total?.charges) });
  }
  const isWhole = parts.reduce((sum, { amount }) => sum + Number(amount), 0) === Number(row.amount); // your staff charge without a key
  return isWhole && parts.length > 0 ? parts : [row];
}

/** The row does not say which grant has expired, but its entry does. */
async function sourceOfExpiry(ballast: Ballast, customer: string, { time, amount }: HistoryRow) {
  const instant = { from_time: time, until_time: new Date(Date.parse(time) + 1) };
  const entries = await ballast.getStatement(customer, { kinds: ["grant_expired"], ...instant }).toArray();
  const grant = entries.find((entry) => `-${entry.amount}` === amount)?.grant;
  return grant && sourceOf(grant);
}

// tsc checks this file, and nothing runs it. A line that is marked must not compile.
import { type Account, type Ballast, type GroupOperation, InsufficientFundsError, topUpHandler, verifyWebhook } from "ballastdb";
import { startCluster } from "ballastdb/testing";

export async function calls(ballast: Ballast): Promise<unknown[]> {
  // @ts-expect-error An amount is text.
  await ballast.debit("alice", 5);
  // @ts-expect-error There is no such option.
  await ballast.debit("alice", "5.00", { idempotencyKey: "invoice-17" });
  // @ts-expect-error A capture cannot have an amount that may be missing.
  await ballast.hold("alice", "1.00", (hold) => hold.capture(process.env.COST));
  // @ts-expect-error There is no such kind.
  await ballast.submitGroup([{ withdraw: { account: "alice", amount: "1.00" } }]);
  // @ts-expect-error A lookup that says declined needs a reference.
  topUpHandler({ charge: () => ({ status: "unknown" }), lookup: () => ({ status: "declined" }) }, "");
  // @ts-expect-error Only a lookup may say not_found.
  topUpHandler({ charge: () => ({ status: "not_found" }), lookup: () => ({ status: "unknown" }) }, "");

  const operations: GroupOperation[] = [{ debit: { account: "alice", amount: "1.00" } }];
  await ballast.submitGroup(operations);
  // @ts-expect-error A label's value cannot be missing.
  await ballast.setLabels("alice", { labels: { plan: process.env.PLAN } });
  const inDebt: number = await ballast.countAccounts({ labels: { plan: "pro" }, status: "in-debt" });
  const cardCharges: string[] = (await ballast.preview(operations)).top_ups.map(({ amount }) => amount);
  await ballast.getStatement("alice", { code: process.env.CODE }).toArray();

  const accounts: Account[] = await ballast.listAccounts({ prefix: "a" }).toArray();
  const length: number = await ballast.hold("alice", "1.00", (hold) => hold.id.length);
  const available: string | undefined = await ballast.createGrant("alice", "5.00", { expires_at: new Date() }).then(
    (applied) => applied.available,
    (error: unknown) => (error instanceof InsufficientFundsError ? error.available : undefined),
  );
  const usage = await ballast.getUsage("alice");
  const alwaysThere: string[] = [(await ballast.debit("alice", "1.00")).available, usage.sums.used, (await ballast.getHold("h")).expires];
  await using meter = await ballast.meter("alice", "0.10");
  // @ts-expect-error A cost is text.
  await meter.add(0.01);
  const sequence: number = verifyWebhook("", new Headers(), "").data.sequence;
  await using cluster = await startCluster();
  return [accounts, length, available, alwaysThere, sequence, cluster.url, inDebt, cardCharges];
}

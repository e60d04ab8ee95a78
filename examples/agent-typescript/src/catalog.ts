// What you sell. Customers send only these names, so they never choose an amount or a price.
// Amounts are text, as everywhere in Ballast's library, so that nothing is rounded.

export const ledger = "credits";
export const currency = "USD";

/** What a customer can pay for. Ballast reports usage by code. Never give a name another number. */
export const codes = { "fast-model": 1, "smart-model": 2, "web-search": 3 };
export type Code = keyof typeof codes;

export const trial = { credits: "500", lasts: "14d" };
export const plan = { name: "Pro", credits: "2000", price: "16.00" };
/** The trial and the plan are spent before packs, which have 50. So a paid grant with this priority is a month of the plan. */
export const planPriority = 40;

export const packs = {
  small: { credits: "1000", price: "10.00" },
  medium: { credits: "2500", price: "22.00" },
  large: { credits: "10000", price: "80.00" },
};
export type PackName = keyof typeof packs;
export const packLasts = "365d";

/** Every threshold is below the smallest pack, so one recharge is enough to get above it. */
export const rechargeThresholds = ["100", "250", "500"];
/** How often a customer may allow auto-recharge to try the card in 30 days. */
export const rechargeLimits = ["1", "2", "3", "5"];

/** Below this balance, the customer gets a mail. */
export const lowBalance = "100";
export const mostKeys = 20;

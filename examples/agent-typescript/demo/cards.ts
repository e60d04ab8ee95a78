// Stands in for your card processor. Like a real one, it charges once for each idempotency key.
import type { Processor } from "ballastdb";
import { type Checkout, DeclineError, type Shop } from "../src/payments.ts";

/** The first card pays, and the second is declined. */
export const testCards = ["visa-4242", "visa-0002"];

export interface Payment {
  status: "succeeded" | "declined";
  reference: string;
  price: string;
}

export function simulateCards(log: (line: string) => void) {
  const payments = new Map<string, Payment>();

  function pay(key: string, card: string, price: string, reference = `pay_${payments.size + 1}`): Payment {
    const earlier = payments.get(key);
    if (earlier) return earlier;
    const payment: Payment = { status: card === testCards[0] ? "succeeded" : "declined", reference, price };
    payments.set(key, payment);
    log(`card ${card}: payment ${reference} of ${price} ${payment.status}`);
    return payment;
  }

  const checkout: Checkout = ({ key, card, price }) => {
    const { status, reference } = pay(key, card, price);
    return status === "succeeded" ? Promise.resolve(reference) : Promise.reject(new DeclineError());
  };

  const findPayment: Shop["findPayment"] = (_, key) => {
    const payment = payments.get(key);
    return Promise.resolve(payment?.status === "succeeded" ? payment.reference : undefined);
  };

  // The top-up's id is the idempotency key, its `payment` is the card, and its `amount` is the price.
  const processor: Processor = {
    charge: (topUp) => pay(topUp.id, topUp.payment, topUp.amount, topUp.id),
    lookup: (topUp) => payments.get(topUp.id) ?? { status: "not_found" },
  };

  return { checkout, findPayment, processor, payments };
}

// Stands in for your sign-in, and for your processor's form that saves a card. It checks nobody's
// identity, and anybody can sign up for another trial. Do not put it on the internet.
import { randomUUID } from "node:crypto";
import type { Ballast } from "ballastdb";
import express, { type Request, Router } from "express";
import { saveCard, signUp } from "../src/customers.ts";
import { choice, HttpError, text } from "../src/input.ts";
import { answerError } from "../src/server.ts";
import { testCards } from "./cards.ts";

export function simulateSignIn(ballast: Ballast, log: (line: string) => void, hasRealCards: boolean) {
  const sessions = new Map<string, string>();
  const customerOf = (request: Request) => sessions.get(/(?:^|; )session=([\w-]+)/.exec(request.get("Cookie") ?? "")?.[1] ?? "");

  /** Returns the path that signs this customer in. */
  function linkFor(customer: string): string {
    const session = randomUUID();
    sessions.set(session, customer);
    return `/demo/sign-in/${session}`;
  }

  const routes = Router()
    .use(express.json())
    .get("/sign-in/:session", (request, response) => {
      response.cookie("session", request.params.session, { httpOnly: true, sameSite: "lax" }).redirect("/");
    })
    .post("/sign-up", async (request, response) => {
      const customer = `customer-${randomUUID()}`;
      await signUp(ballast, customer, text(request.body, "email"));
      log(`new customer: ${customer}`);
      response.json({ link: linkFor(customer) });
    })
    .put("/card", async (request, response) => {
      const customer = customerOf(request);
      if (!customer) throw new HttpError(401, "Please sign in.");
      if (hasRealCards) throw new HttpError(409, "This form has only simulated cards. Put your processor's form here, or start the demo with CARD.");
      await saveCard(ballast, customer, choice(request.body, "card", testCards));
      response.json({});
    })
    .use(answerError);

  return { customerOf, linkFor, routes };
}

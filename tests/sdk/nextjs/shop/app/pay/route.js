import { ballast, describe } from "../ballast";

// Next.js may run this during its build, which must not charge the customer.
export const GET = async () => new Response(describe(await ballast.debit("ann", "1.00")));

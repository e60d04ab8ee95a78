import { ballast, describe } from "./ballast";

// Only the library's request tells Next.js that this page is dynamic.
export default async function Page() {
  return <p>{describe(await ballast.getAccount("ann"))}</p>;
}

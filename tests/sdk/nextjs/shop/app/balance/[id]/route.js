import { ballast, describe } from "../../ballast";

export const GET = async (_request, { params }) => new Response(describe(await ballast.getAccount((await params).id)));

"""The view for Django under ASGI. In asgi.py: application = with_lifespan(get_asgi_application())."""

from collections.abc import AsyncIterator
from typing import Any

import ballast
import model
from django.http import HttpRequest, HttpResponse, HttpResponseBase, StreamingHttpResponse

client = ballast.AsyncBallast()


async def answer(request: HttpRequest) -> HttpResponseBase:
    prompt = request.GET["prompt"]
    try:
        meter = await client.meter(request.headers["Customer"], "0.10")
    except ballast.RefusedError as refusal:
        return HttpResponse(refusal.code, status=402)

    async def words() -> AsyncIterator[str]:
        try:
            async with meter:
                async for word in model.answer_async(prompt):
                    await meter.add("0.01")
                    yield word
        except ballast.RefusedError:
            yield "[Your credit is used up.]\n"

    return StreamingHttpResponse(words(), content_type="text/plain", headers={"X-Accel-Buffering": "no"})


def with_lifespan(django: Any) -> Any:
    """Charges the open meters when the server stops. Django does not handle that event itself."""

    async def application(scope: dict[str, Any], receive: Any, send: Any) -> None:
        if scope["type"] != "lifespan":
            await django(scope, receive, send)
            return
        async with client:
            await receive()
            await send({"type": "lifespan.startup.complete"})
            await receive()
        await send({"type": "lifespan.shutdown.complete"})

    return application

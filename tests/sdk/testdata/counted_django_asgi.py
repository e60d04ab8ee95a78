"""A Django project around the example's view for ASGI."""

import logging
from typing import Any

import deliveries
import django_async_views
from django.conf import settings
from django.core.asgi import get_asgi_application
from django.urls import path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", LOGGING_CONFIG=None)
logging.getLogger("django.request").setLevel(logging.ERROR)  # it warns of each 402
urlpatterns = [path("answer", django_async_views.answer)]
project = django_async_views.with_lifespan(get_asgi_application())


async def app(scope: dict[str, Any], receive: Any, send: Any) -> None:
    async def note_and_send(message: dict[str, Any]) -> None:
        if message["type"] == "http.response.body":
            deliveries.note(dict(scope["headers"])[b"customer"].decode(), message.get("body", b""))
        await send(message)

    await project(scope, receive, note_and_send)

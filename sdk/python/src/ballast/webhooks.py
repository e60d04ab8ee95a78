"""Verifies the requests of `ballast sink webhook`, which are signed as Standard Webhooks specifies."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable, Sequence
from typing import Protocol

from ._errors import SignatureError
from .types import WebhookEvent

TOLERANCE_SECONDS = 300

Secrets = str | Sequence[str]
"""A secret such as "whsec_...", or several while you change it."""


class Headers(Protocol):
    """The headers of a request, as any web framework has them."""

    def items(self) -> Iterable[tuple[str, str]]: ...


class Event(WebhookEvent):
    """A verified event. It may arrive more than once."""

    id: str
    """The same at every delivery of this event."""


def verify(body: bytes, headers: Headers, secret: Secrets) -> Event:
    """Returns the event, or raises SignatureError. The body must be the bytes as they arrived."""
    id = check_signature(body, headers, secret)
    return Event(json.loads(body) | {"id": id})


def check_signature(body: bytes, headers: Headers, secret: Secrets) -> str:
    """Returns the request's webhook-id, or raises SignatureError."""
    keys = _keys(secret)
    if not isinstance(body, bytes):
        raise TypeError(f"Pass the request's body as the bytes that arrived, not as {type(body).__name__}.")
    given = {name.lower(): value for name, value in headers.items()}
    id, timestamp, signatures = (given.get(f"webhook-{name}", "") for name in ("id", "timestamp", "signature"))
    if not (id and signatures and (id + signatures).isascii() and re.fullmatch("[0-9]{1,18}", timestamp)):
        raise _refused("The header webhook-id, webhook-timestamp or webhook-signature is missing or malformed.")
    expected = [_signature(key, id, timestamp, body) for key in keys]
    if not any(hmac.compare_digest(ours, theirs) for ours in expected for theirs in signatures.split()):
        raise _refused("The signature does not match. Check the secret, and that the body was not parsed or changed.")
    if abs(time.time() - int(timestamp)) > TOLERANCE_SECONDS:
        raise _refused(
            "The request's time is more than 5 minutes from this machine's. It is a replay, or a clock is wrong."
        )
    return id


def sign(body: bytes, secret: Secrets, id: str = "evt_test") -> dict[str, str]:
    """Returns the headers with which Ballast would send this body now. It is for tests of your handlers."""
    timestamp = str(int(time.time()))
    signatures = " ".join(_signature(key, id, timestamp, body) for key in _keys(secret))
    return {"webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signatures}


def _signature(key: bytes, id: str, timestamp: str, body: bytes) -> str:
    return "v1," + base64.b64encode(hmac.digest(key, f"{id}.{timestamp}.".encode() + body, "sha256")).decode()


def _keys(secret: Secrets) -> list[bytes]:
    secrets = secret.split() if isinstance(secret, str) else secret or []
    try:
        keys = [base64.b64decode(one.strip().removeprefix("whsec_"), validate=True) for one in secrets]
    except ValueError:
        keys = []
    if not keys or min(map(len, keys)) < 24:
        raise ValueError("The secret is missing or malformed. Expected whsec_ and at least 24 bytes in base64.")
    return keys


def _refused(detail: str) -> SignatureError:
    return SignatureError({"code": "invalid_signature", "detail": detail})

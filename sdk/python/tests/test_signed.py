"""Requests that Ballast sends: webhooks, and those of the top-up worker."""

import asyncio
import json
import os
import queue
import subprocess
import time
from decimal import Decimal
from typing import Any

import pytest
from conftest import Answer, Proxy, Seen

from ballast import SignatureError, topups, webhooks
from ballast.testing import Cluster
from ballast.topups import Outcome, TopUp

# The example of the Standard Webhooks libraries.
SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
BODY = b'{"test": 2432232314}'
SENT_AT = 1614265330
SIGNATURE = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
HEADERS = {
    "Webhook-Id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
    "webhook-timestamp": str(SENT_AT),
    "webhook-signature": SIGNATURE,
}
OTHER_SECRET = "whsec_" + "A" * 32


@pytest.fixture
def back_then(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "time", lambda: SENT_AT + 300)


def test_the_specifications_example(back_then: None) -> None:
    assert webhooks.verify(BODY, HEADERS, SECRET).id == HEADERS["Webhook-Id"]
    assert webhooks.verify(BODY, HEADERS, [OTHER_SECRET, SECRET])
    assert webhooks.verify(BODY, HEADERS | {"webhook-signature": f"v2,abc v1,AAAA {SIGNATURE}"}, SECRET)


@pytest.mark.parametrize(
    ("body", "headers", "secret"),
    [
        (BODY + b" ", {}, SECRET),
        (BODY, {}, OTHER_SECRET),
        (BODY, {"Webhook-Id": "msg_other"}, SECRET),
        (BODY, {"webhook-timestamp": str(SENT_AT + 1)}, SECRET),
        (BODY, {"webhook-timestamp": "yesterday"}, SECRET),
        (BODY, {"webhook-signature": SIGNATURE.replace("v1", "v2")}, SECRET),
        (BODY, {"webhook-signature": "v1,ü"}, SECRET),
        (BODY, {"webhook-signature": ""}, SECRET),
    ],
)
def test_a_changed_request_is_refused(back_then: None, body: bytes, headers: dict[str, str], secret: str) -> None:
    with pytest.raises(SignatureError):
        webhooks.verify(body, HEADERS | headers, secret)


@pytest.mark.parametrize("seconds", [-301, 301])
def test_a_request_of_another_time_is_refused(monkeypatch: pytest.MonkeyPatch, seconds: int) -> None:
    monkeypatch.setattr(time, "time", lambda: SENT_AT + seconds)
    with pytest.raises(SignatureError, match="5 minutes"):
        webhooks.verify(BODY, HEADERS, SECRET)


@pytest.mark.parametrize("secret", ["", "whsec_", "whsec_AAAA", "not base64", [], [SECRET, ""], None])
def test_a_bad_secret_is_the_programs_error(secret: Any) -> None:
    with pytest.raises(ValueError, match="secret"):
        webhooks.verify(BODY, HEADERS, secret)


def test_an_event_of_the_real_sink(cluster: Cluster, proxy: Proxy, alice: str) -> None:
    requests: queue.Queue[Seen] = queue.Queue()

    def receive(request: Seen) -> Answer:
        requests.put(request)
        return 200, {}

    proxy.then = receive
    before = cluster.client.set_low_balance(alice, "5.00").sequence
    cluster.client.debit(alice, "6.00")
    command = ["ballast", "sink", "webhook", "--name", "test", "--url", proxy.url, "--after", str(before)]
    environment = os.environ | {"BALLAST_ENDPOINTS": cluster.endpoints, "BALLAST_WEBHOOK_SECRET": SECRET}
    with subprocess.Popen(command, env=environment) as sink:
        try:
            request = requests.get(timeout=60)
        finally:
            sink.terminate()
    event = webhooks.verify(request.body, request.all_headers, SECRET)
    assert (event.type, event.id[:4], event.timestamp) == ("low_balance", "evt_", cluster.client.get_clock().time)
    assert event.data.low_balance
    assert event.data.low_balance.available == Decimal("4.00")


def ask(type: str, deadline: str = "2999-01-01T00:00:00.123456789Z", secret: str = SECRET) -> topups.Response:
    """Returns the response to a request of the worker, which must be the same with and without asyncio."""

    def charge(top_up: TopUp) -> Outcome:
        return Outcome("succeeded", f"{top_up.amount * 2} {top_up.repeated}")

    def lookup(_: TopUp) -> Outcome:
        return Outcome("not_found")

    data = {"id": "t-1", "amount": "1.50"}
    body = json.dumps({"type": type, "deadline": deadline, "repeated": True, "data": data}).encode()
    request = body, webhooks.sign(body, secret), SECRET
    handling = topups.handle_async(
        *request, charge=lambda t: asyncio.to_thread(charge, t), lookup=lambda t: asyncio.to_thread(lookup, t)
    )
    response = topups.handle(*request, charge=charge, lookup=lookup)
    assert asyncio.run(handling) == response
    return response


def test_the_signed_type_chooses_the_function() -> None:
    assert ask("top_up.charge") == ({"id": "t-1", "status": "succeeded", "reference": "3.00 True"}, 200)
    assert ask("top_up.lookup") == ({"id": "t-1", "status": "not_found"}, 200)


def test_no_charge_begins_for_a_foreign_or_late_request() -> None:
    assert ask("top_up.charge", secret=OTHER_SECRET).status == 401
    assert ask("low_balance").status == 400
    assert ask("top_up.charge", deadline="2020-01-01T00:00:00Z").body["status"] == "unknown"

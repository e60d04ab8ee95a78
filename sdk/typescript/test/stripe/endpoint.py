"""Serves the stripe_webhook.py on PYTHONPATH, and prints its port. An answer's header has what it told a person."""

import logging
import os
import sys
import threading
from functools import partial

import flask
import stripe
import stripe_webhook
from werkzeug.serving import make_server


class Alerts(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        flask.g.error = ascii(record.exc_info and record.exc_info[1])


@stripe_webhook.app.after_request
def add_error(response: flask.Response) -> flask.Response:
    response.headers["Error"] = flask.g.get("error", "")
    return response


stripe.StripeClient = partial(stripe.StripeClient, base_addresses={"api": os.environ["STRIPE_URL"]}, max_network_retries=0)
stripe_webhook.app.logger.handlers = [Alerts()]
logging.getLogger("werkzeug").disabled = True
server = make_server("127.0.0.1", 0, stripe_webhook.app, threaded=True)
threading.Thread(target=server.serve_forever, daemon=True).start()
print(server.port, flush=True)
sys.stdin.read()  # until the test ends

"""Drives redis-py, with the 10 retries of its newer versions. driver_test.go has the protocol."""
import json
import sys
import threading
from pathlib import Path
from typing import Any

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

Message = dict[str, Any]

printing = threading.Lock()


def connect(settings: Message) -> redis.Redis:
    retries = 0 if settings["once"] else 10
    pool = redis.ConnectionPool(
        host=settings["host"],
        port=settings["port"],
        decode_responses=True,
        socket_timeout=settings["seconds"],
        retry=Retry(NoBackoff(), retries),
        retry_on_timeout=retries > 0,  # version 4 repeats transactions only if the pool has this
        retry_on_error=[redis.ConnectionError, redis.TimeoutError] if retries else [],
    )
    client = redis.Redis(connection_pool=pool)
    client.response_callbacks.clear()  # "OK" stays "OK", as with the other clients
    return client


def run(client: redis.Redis, call: Message) -> Any:
    if "script" in call:
        script = client.register_script(Path(call["script"]).read_text(encoding="utf-8"))
        return script(call["keys"], call.get("args", []))
    if "transaction" in call:
        transaction = client.pipeline(transaction=True)
        for command in call["transaction"]:
            transaction.execute_command(*command)
        return transaction.execute()
    return client.execute_command(*call["args"])


def answer(client: redis.Redis, request: Message) -> None:
    """Prints the result of a call. If redis-py made a class of an error's first word, adds it."""
    try:
        result = {"value": run(client, request["call"])}
    except redis.BusyLoadingError as error:
        result = {"refused": f"LOADING {error}"}
    except redis.exceptions.ExecAbortError as error:
        result = {"refused": f"EXECABORT {error}"}
    except redis.ResponseError as error:
        result = {"refused": str(error)}
    except (redis.ConnectionError, redis.TimeoutError) as error:
        result = {"lost": repr(error)}
    except Exception as error:  # no case expects this answer, so the test shows it
        result = {"refused": repr(error)}
    with printing:
        print(json.dumps({"id": request["id"], **result}), flush=True)


def main() -> None:
    clients: dict[int, redis.Redis] = {}
    for line in sys.stdin:
        request = json.loads(line)
        number = request["client"]
        if "settings" in request:
            clients[number] = connect(request["settings"])
        elif "call" in request:
            threading.Thread(target=answer, args=(clients[number], request), daemon=True).start()
        else:
            clients.pop(number).connection_pool.disconnect()


main()

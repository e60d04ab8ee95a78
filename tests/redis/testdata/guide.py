# Follows the guide's code, which defines `redis` and `limited`, and makes the calls of driver_test.go.
import json
import os
import sys
from functools import partial


def answer(number: int, **fields: object) -> None:
    os.write(sys.stdout.fileno(), f"{json.dumps({'id': number, **fields})}\n".encode())


def serve(number: int, args: list[str]) -> None:
    try:
        answer(number, value=redis.execute_command(*args))
    except Exception as error:
        answer(number, lost=repr(error))


for line in sys.stdin:
    request = json.loads(line)
    try:
        limited(partial(serve, request["id"], request["call"]["args"]))
    except RuntimeError as error:
        answer(request["id"], lost=repr(error))

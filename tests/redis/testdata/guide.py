# Follows the guide's connection, which defines `redis`, and makes the calls of driver_test.go.
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor


def serve(line: str) -> None:
    request = json.loads(line)
    answer: dict[str, object] = {"id": request["id"]}
    try:
        answer["value"] = redis.execute_command(*request["call"]["args"])
    except Exception as error:
        answer["lost"] = repr(error)
    os.write(sys.stdout.fileno(), f"{json.dumps(answer)}\n".encode())


with ThreadPoolExecutor(4) as threads:
    for line in sys.stdin:
        threads.submit(serve, line)

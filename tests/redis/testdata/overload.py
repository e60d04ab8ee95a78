# Follows the guide's connection, which defines `redis`, and makes the calls of overload_test.go.
import json
import sys

from redis import RedisError

watching = redis.pipeline()


def run(form: str, key: str) -> None:
    match form:
        case "read":
            redis.get(key)
        case "command":
            redis.incr(f"{key}?id={key}")
        case "pipeline":
            pipeline = redis.pipeline(transaction=False)
            for n in 1, 2, 3:
                pipeline.incr(f"{key}?id={key}-{n}").get(key)
            pipeline.execute(raise_on_error=False)
        case "transaction":
            redis.pipeline().incr(f"{key}?id={key}").execute()
        case "watch":
            watching.watch(key)
        case "commit":
            watching.multi()
            watching.incr(f"{key}?id={key}").execute()


for line in sys.stdin:
    request = json.loads(line)
    answer: dict[str, object] = {"id": request["id"]}
    try:
        run(*request["call"]["args"])
    except RedisError as error:
        answer["refused"] = f"{type(error).__name__}: {error}"
    print(json.dumps(answer), flush=True)

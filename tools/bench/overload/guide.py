# Follows the guide's code, which defines `redis` and `limited`. libraries.go describes its input and output.
import sys


def answer(line: str) -> None:
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def debit(number: str) -> None:
    try:
        redis.decrby(f"{sys.argv[1]}?id=call-{number}", 1)
        answer(number)
    except Exception as error:
        answer(f"{number} {error!r}")


answer("ready")
for line in sys.stdin:
    try:
        limited(partial(debit, line.strip()))
    except RuntimeError as error:
        answer(f"{line.strip()} {error}")

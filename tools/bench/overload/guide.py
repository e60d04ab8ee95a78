# Follows the guide's code, which defines `redis`. libraries.go describes its input and output.
# Like a web server, it has a fixed number of threads, and turns a call away if all are busy.
import sys
from concurrent.futures import ThreadPoolExecutor

THREADS = 128
free = threading.Semaphore(THREADS)


def answer(line: str) -> None:
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


def debit(number: str) -> None:
    try:
        redis.decrby(f"{sys.argv[1]}?id=call-{number}", 1)
        answer(number)
    except Exception as error:
        answer(f"{number} {error!r}")
    free.release()


answer("ready")
with ThreadPoolExecutor(THREADS) as threads:
    for line in sys.stdin:
        if free.acquire(blocking=False):
            threads.submit(debit, line.strip())
        else:
            answer(f"{line.strip()} all threads are busy")

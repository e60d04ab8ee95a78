"""Rents machines with the recipe's code, in a time of its own. It prints a line after each call."""

import sys

import ballast
import rentals

CUSTOMERS, MACHINES = map(int, sys.argv[1:])
BEGIN = 1_700_000_000


def announced(call):
    def announce(*arguments, **options):
        answer = call(*arguments, **options)
        print("call", flush=True)
        return answer

    return announce


ballast.create_hold = announced(ballast.create_hold)
ballast.create_charge = announced(ballast.create_charge)

rentals.db.execute("PRAGMA synchronous = OFF")  # only the process is killed
rentals.db.execute("CREATE TABLE IF NOT EXISTS clock AS SELECT ? AS now", (BEGIN,))


def advance_clock(seconds):
    rentals.db.execute("UPDATE clock SET now = now + ?", (seconds,))
    return rentals.db.execute("SELECT now FROM clock").fetchone()[0]


now = advance_clock(97)  # a restart takes time
rentals.start("x" * 1000, "customer-1", "1.00", now, prepaid=False)  # its id is invalid, which must not block the machines
for n in range(rentals.db.execute("SELECT count(*) FROM rentals WHERE prepaid").fetchone()[0], MACHINES):
    rentals.start(f"gpu-{n}", f"customer-{n % CUSTOMERS}", f"2.{n % 97:02}", now)
while rentals.db.execute("SELECT 1 FROM rentals WHERE prepaid AND NOT billed").fetchone():
    now = advance_clock(150)
    for n in range(MACHINES):
        if now > BEGIN + 2000 - 2 * n:
            rentals.stop(f"gpu-{n}", now)
    rentals.bill(now)
for row in rentals.db.execute("SELECT * FROM rentals WHERE prepaid"):
    print("rental", row["id"], row["hourly"].replace(".", ""), row["stopped"] - row["started"])

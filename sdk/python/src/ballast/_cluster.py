"""What a client knows of its cluster. It outlasts an event loop, and any thread may use it."""

from collections import OrderedDict
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal

from ._background import log

MAX_SCALES = 10_000
DEV_URLS = ("http://127.0.0.1:7431", "http://127.0.0.1:7432", "http://127.0.0.1:7433")


def read_pin(pin: bytes) -> tuple[str, int]:
    """Returns the id and the epoch in the header Ballast-Cluster."""
    id, _, epoch = pin.decode("latin-1").partition(".")
    return id, int(epoch) if epoch.isdecimal() else 0


class Home:
    """One cluster. A client that moves to another cluster gets a new Home, so old work can tell."""

    def __init__(self) -> None:
        self.is_reached = False
        self.id: str | None = None
        """None until the first answer, and while the members name no cluster."""
        self.header = b""
        """Makes every other cluster refuse a request."""
        self._pin: bytes | None = None
        self._epoch = 0
        self._scales: OrderedDict[str, int] = OrderedDict()

    def admits(self, pin: bytes | None) -> bool:
        """Learns from the pin in a member's answer. It reports whether the member belongs to this cluster."""
        if pin and pin != self._pin:
            id, epoch = read_pin(pin)
            if self.id not in (None, id) or epoch < self._epoch:
                return False
            self.id, self._epoch, self._pin, self.header = id, epoch, pin, b"Ballast-Cluster: %b\r\n" % pin
        self.is_reached = True
        return True

    def scale_of(self, account: str) -> int | None:
        return self._scales.get(account)

    def note_scale(self, account: str, scale: int) -> None:
        self._scales[account] = scale
        if len(self._scales) > MAX_SCALES:
            with suppress(KeyError):
                self._scales.popitem(last=False)


def scale_in(amount: Decimal | str) -> int:
    """Returns the scale of the ledger that has sent an amount. Members send all decimal places."""
    return len((amount if isinstance(amount, str) else format(amount, "f")).partition(".")[2])


@dataclass(slots=True)
class Binding:
    """Ties the calls for one piece of work to the cluster in which the work began."""

    home: Home | None
    """None if the work may go on in another cluster."""
    is_withdrawn: bool = False
    """Nothing more is sent for the work."""


class Cluster:
    def __init__(self) -> None:
        self.home = Home()
        self.learned: list[str] = []
        """The URLs of the members that the client was not given."""
        self.voters: list[str] = []
        """The members behind a load balancer or a tunnel. They get no calls, only the probes before a move."""
        self._warned_of: set[str] = set()

    def warn_once(self, url: str, detail: str) -> None:
        if url not in self._warned_of:
            self._warned_of.add(url)
            log.warning("%s", detail)

    def move(self, old: Home, pin: bytes) -> None:
        if self.home is not old:  # another event loop was faster
            return
        home = Home()
        home.admits(pin)
        self.learned.clear()
        self.voters.clear()
        self._warned_of.clear()
        self.home = home
        log.warning(
            "The cluster %s is gone, and the cluster %s answers at its addresses. New calls go to the new cluster. "
            "See docs/guides/libraries.md#another-cluster-at-an-address.",
            old.id,
            home.id,
        )

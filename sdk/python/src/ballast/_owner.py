"""Tells a client's files from those of another cluster's client that has the same directory."""

import hashlib
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from ._background import log
from ._cluster import Home

_USER = re.compile(r"(?<=://)[^/]*@")
_CLUSTER = "cluster:"
"""A file lists its cluster's id among its URLs, because the library of 0.14.0 cannot read a file with another field."""


@dataclass(frozen=True)
class Origin:
    """What a file says about the client that wrote it. Some stored files say nothing."""

    urls: frozenset[str]
    cluster: str | None

    @property
    def tag(self) -> str:
        """Makes a file's name differ from that of another cluster's file for the same id."""
        return "-" + hashlib.sha256((self.cluster or ",".join(sorted(self.urls))).encode()).hexdigest()[:8]

    def as_stored(self) -> dict[str, list[str]]:
        return {"urls": ([_CLUSTER + self.cluster] if self.cluster else []) + sorted(self.urls)}


def read_origin(content: bytes) -> Origin:
    """Reads a file's origin. It raises a ValueError or a TypeError if that is damaged."""
    pairs = json.loads(content, object_pairs_hook=list)
    # In a file of version 1, the origin is the first of two fields with the name "version".
    origin = next((value for name, value in pairs if name in ("origin", "version") and isinstance(value, list)), [])
    urls = set(map(str, dict(origin).get("urls", [])))
    ids = {url for url in urls if url.startswith(_CLUSTER)}
    return Origin(frozenset(urls - ids), min(ids).removeprefix(_CLUSTER) if ids else None)


class Owner:
    """A client that keeps its charges in a directory."""

    def __init__(self, urls: Iterable[str]) -> None:
        self._urls = frozenset(_USER.sub("", url).lower() for url in urls)
        self._warned_of: set[str] = set()

    def origin(self, home: Home) -> Origin:
        return Origin(self._urls, home.id)

    def has_address_of(self, origin: Origin) -> bool:
        return not self._urls.isdisjoint(origin.urls)

    def owns(self, origin: Origin, home: Home) -> bool | None:
        """Reports whether a file is for a cluster. Returns None if only the cluster's first answer can tell."""
        if origin.cluster and not home.is_reached:
            return None
        return origin.cluster == home.id if origin.cluster and home.id else self.has_address_of(origin)

    def warn_once(self, origin: Origin, file: Path) -> None:
        cluster = origin.cluster or min(origin.urls, default="that they do not name")
        if cluster not in self._warned_of:
            self._warned_of.add(cluster)
            log.warning(
                "The client for %s does not send the charges for the cluster %s, such as %s. "
                "If that cluster is still in use, leave those files alone, because its own clients send them. "
                "Only if they belong to this client's cluster, pass each file's content to repeat_charge, "
                "and delete the file once the result is not pending. "
                "See docs/reference/charges.md#several-clusters.",
                min(self._urls),
                cluster,
                file,
            )

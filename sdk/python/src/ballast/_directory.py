"""Keeps bills in files, so that they outlive their process. Workers share a directory without locks.

It makes no hard links, because some volumes have none, such as Azure Files and the buckets of Cloud Run.
"""

import errno
import hashlib
import os
import sys
import tempfile
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path
from typing import NamedTuple

from ._background import log
from ._charge import VERSION, Bill, Charge, read_bill
from ._cluster import Home
from ._owner import Origin, Owner, read_origin
from ._wire import to_json, to_text

ADOPT_AFTER = 5.0
"""For so many seconds, a bill is left to the worker that wrote it."""


class LeftOver(NamedTuple):
    bill: Bill
    file: Path
    written: float
    origin: Origin


class Directory:
    def __init__(self, path: str | os.PathLike[str], urls: Iterable[str]) -> None:
        self._path = Path(path).absolute()
        self._path.mkdir(mode=0o700, parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=self._path).close()  # fail now, and not during an outage
        self._unreadable: set[Path] = set()
        self.owner = Owner(urls)
        self.needs_cluster_id = False
        """A file of the last scan names a cluster, and the client has not reached its own cluster yet."""

    def save(self, bill: Bill, home: Home) -> Path:
        """Returns the bill's file, which another worker may have written."""
        file = self._file(bill, ".charge", home)
        self._write(file, _to_json(bill, origin=self.owner.origin(home).as_stored()))
        return file

    def name_cluster(self, bill: Bill, file: Path, home: Home) -> Path:
        """Replaces a file with one that has the cluster's id in its content and its name, and returns that file.

        Any other cluster at the same addresses would book the first file, or take it for its own bill with that id.
        """
        if not file.exists():
            return file
        origin = self.owner.origin(home)
        named = file.with_stem(_stem(bill.id) + origin.tag)
        self._write(named, _to_json(bill, origin=origin.as_stored()))
        if named != file:
            file.unlink(missing_ok=True)
        return named

    def settle(self, bill: Bill, charge: Charge, file: Path | None, home: Home) -> bool:
        """Removes a bill. It notes first what is uncharged, and returns False if another worker has done that."""
        is_first = True
        if charge.error:
            note, origin = self._file(bill, ".uncharged", home), self.owner.origin(home).as_stored()
            try:
                note.touch(0o600, exist_ok=False)
            except FileExistsError:
                is_first = False
            loss = _to_json(bill, origin=origin, uncharged=to_text(charge.uncharged), reason=charge.error.code)
            self._write(note, loss)  # the first worker may have died before it wrote the note
        if file:
            file.unlink(missing_ok=True)
        return is_first

    def left_over(self, known_ids: Iterable[str], most: int, home: Home) -> list[LeftOver]:
        """Returns bills that their workers have not settled.

        Before the cluster's first answer, it goes by addresses. The caller must check those origins before it sends.
        """
        self.needs_cluster_id = False
        known = set(map(_stem, known_ids))
        found: list[LeftOver] = []
        for file in self._path.glob("*.charge"):
            if len(found) >= most:
                break
            if _stem_of(file) in known:
                continue
            try:
                if abs(time.time() - (written := file.stat().st_mtime)) < ADOPT_AFTER:
                    continue
                bill, origin = self._read(file)
                is_own = self.owner.owns(origin, home)
                if is_own or (is_own is None and self.owner.has_address_of(origin)):
                    found.append(LeftOver(bill, file, written, origin))
                    known.add(_stem_of(file))
                elif is_own is None:
                    self.needs_cluster_id = True
                else:
                    self.owner.warn_once(origin, file)
            except FileNotFoundError:
                pass  # another worker has settled it
            except (OSError, ValueError, TypeError) as error:
                if file not in self._unreadable:
                    log.error("The charge in %s cannot be read, and is not sent. Check the file: %s", file, error)
                self._unreadable.add(file)
        return found

    def _file(self, bill: Bill, suffix: str, home: Home) -> Path:
        """A new file has a tag, because two clusters' clients could both find the plain name free."""
        plain = self._path / (_stem(bill.id) + suffix)
        with suppress(FileNotFoundError, ValueError, TypeError):
            if self.owner.owns(read_origin(plain.read_bytes()), home):
                return plain
        return plain.with_stem(plain.stem + self.owner.origin(home).tag)

    def _read(self, file: Path) -> tuple[Bill, Origin]:
        content = file.read_bytes()
        bill = read_bill(content)
        if _stem_of(file) != _stem(bill.id):
            raise ValueError("its name does not belong to its id")
        return bill, read_origin(content)

    def _write(self, file: Path, text: str) -> None:
        """Writes a whole file at once, unless the file has content already."""
        with suppress(FileNotFoundError):
            if file.stat().st_size:
                return
        self._replace(file, text)

    def _replace(self, file: Path, text: str) -> None:
        descriptor, name = tempfile.mkstemp(dir=self._path, suffix=".tmp")
        try:
            with open(descriptor, "wb") as draft:
                draft.write(text.encode() + b"\n")
                draft.flush()
                _sync(descriptor)
            os.replace(name, file)
        finally:
            Path(name).unlink(missing_ok=True)
        if os.name == "posix":  # Windows cannot open a directory
            directory = os.open(self._path, os.O_RDONLY)
            try:
                _sync(directory)
            finally:
                os.close(directory)


def _stem(id: str) -> str:
    return hashlib.sha256(id.encode()).hexdigest()[:32]


def _stem_of(file: Path) -> str:
    """Returns the part of a file's name that comes from its id, without an owner's tag."""
    return file.stem.partition("-")[0]


def _to_json(bill: Bill, **more: object) -> str:
    return to_json({"version": VERSION} | asdict(bill) | more)


def _sync(descriptor: int) -> None:
    """Makes a file or a directory durable. On macOS, fsync alone leaves the data in the drive's cache."""
    if sys.platform == "darwin":
        import fcntl  # Windows has no such module

        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
        except OSError as error:
            if error.errno != errno.ENOTSUP:  # network file systems offer only fsync
                raise
    os.fsync(descriptor)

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

from ._background import log
from ._charge import VERSION, Bill, Charge, read_bill
from ._wire import Fields, to_json, to_text

ADOPT_AFTER = 5.0
"""For so many seconds, a bill is left to the worker that wrote it."""


class Directory:
    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._path = Path(path).absolute()
        self._path.mkdir(mode=0o700, parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=self._path).close()  # fail now, and not during an outage
        self._unreadable: set[Path] = set()

    def save(self, bill: Bill) -> bool:
        """Returns False if a bill with this id is there already."""
        return self._write(self._file(bill.id), asdict(bill))

    def settle(self, bill: Bill, charge: Charge) -> bool:
        """Removes a bill. It notes first what is uncharged, and returns False if another worker has done that."""
        file, is_first = self._file(bill.id), True
        if charge.error:
            loss = {"uncharged": to_text(charge.uncharged), "reason": charge.error.code}
            try:
                (note := file.with_suffix(".uncharged")).touch(0o600, exist_ok=False)
            except FileExistsError:
                is_first = False
            self._write(note, asdict(bill) | loss)  # the first worker may have died before it wrote the note
        file.unlink(missing_ok=True)
        return is_first

    def left_over(self, known_ids: Iterable[str], most: int) -> list[tuple[Bill, float]]:
        """Returns bills that their workers have not settled, each with the time at which it was written."""
        found: list[tuple[Bill, float]] = []
        for file in set(self._path.glob("*.charge")) - set(map(self._file, known_ids)):
            if len(found) >= most:
                break
            try:
                if abs(time.time() - (written := file.stat().st_mtime)) >= ADOPT_AFTER:
                    found.append((self._read(file), written))
            except FileNotFoundError:
                pass  # another worker has settled it
            except (OSError, ValueError, TypeError) as error:
                if file not in self._unreadable:
                    log.error("The charge in %s cannot be read, and is not sent. Check the file: %s", file, error)
                self._unreadable.add(file)
        return found

    def _file(self, id: str) -> Path:
        return self._path / f"{hashlib.sha256(id.encode()).hexdigest()[:32]}.charge"

    def _read(self, file: Path) -> Bill:
        bill = read_bill(file.read_bytes())
        if file != self._file(bill.id):
            raise ValueError("its name does not belong to its id")
        return bill

    def _write(self, file: Path, fields: Fields) -> bool:
        """Writes a whole file at once. Returns False if the file has content already."""
        with suppress(FileNotFoundError):
            if file.stat().st_size:
                return False
        descriptor, name = tempfile.mkstemp(dir=self._path, suffix=".tmp")
        try:
            with open(descriptor, "wb") as draft:
                draft.write(to_json({"version": VERSION} | fields).encode() + b"\n")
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
        return True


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

"""The directory for charges, on a volume without hard links."""

import errno
import json
import os
from decimal import Decimal
from pathlib import Path

import pytest
from conftest import Proxy, problem

import ballast
from ballast import Ballast


@pytest.mark.parametrize("has_died", [False, True])
def test_charges_need_no_hard_links(
    proxy: Proxy, alice: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_died: bool
) -> None:
    def refuse(*_: object, **__: object) -> None:
        raise OSError(errno.ENOTSUP, os.strerror(errno.ENOTSUP))

    monkeypatch.setattr(os, "link", refuse)
    proxy.then = lambda _: problem(401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path) as first:
        first.charge(alice, "12.00")
    [file] = tmp_path.iterdir()
    os.utime(file, (0, 0))
    if has_died:  # another worker, just after it had created the note
        file.with_suffix(".uncharged").touch()

    lost: list[ballast.Charge] = []
    proxy.then = lambda request: request.forward()
    Ballast(proxy.url, charges_dir=tmp_path, on_uncharged=lost.append).close()
    assert [charge.uncharged for charge in lost] == ([] if has_died else [Decimal(2)])
    assert [json.loads(note.read_text())["uncharged"] for note in tmp_path.iterdir()] == ["2.00"]

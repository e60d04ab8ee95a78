"""A client's token, which may be in a file that is replaced while the client runs."""

import ipaddress
import os
import re
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

READ_EVERY = 1.0


class Token:
    def __init__(self, secret: str | None, file: str | os.PathLike[str] | None) -> None:
        if secret is None and file is None:
            secret, file = os.environ.get("BALLAST_TOKEN"), os.environ.get("BALLAST_TOKEN_FILE")
        if secret and file:
            raise ValueError("Give a token or a token file, not both. Check BALLAST_TOKEN and BALLAST_TOKEN_FILE.")
        self._file = Path(file).absolute() if file else None
        self._secret = _read(self._file) if self._file else (secret or "").strip()
        self._read_at = time.monotonic()
        if not (self._secret.isascii() and self._secret.isprintable()):
            raise ValueError("The token has characters that no token has. Copy it again.")

    def header(self) -> bytes:
        """Returns the header for a request. While the file is missing or empty, it has the last secret."""
        if self._file and time.monotonic() - self._read_at >= READ_EVERY:
            with suppress(OSError, ValueError):
                self._secret = _read(self._file)
            self._read_at = time.monotonic()
        return f"Authorization: Bearer {self._secret}\r\n".encode() if self._secret else b""

    def refuse_if_exposed(self, urls: Sequence[str]) -> None:
        """Raises if the token would travel to another host without TLS."""
        exposed = [urlsplit(url).hostname or "" for url in urls if is_unprotected(url)]
        if self._secret and exposed:
            raise ValueError(
                f"The token would be sent to {exposed[0]} without TLS, so others could read it. Use https://. "
                "If a service mesh encrypts the traffic, pass allow_plaintext=True, or set BALLAST_ALLOW_PLAINTEXT=1."
            )


def is_unprotected(url: str) -> bool:
    """Reports whether requests leave this machine without TLS."""
    return url.startswith("http://") and not _is_loopback(urlsplit(url).hostname or "")


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _read(file: Path) -> str:
    secret = file.read_bytes().strip()
    if not re.fullmatch(b"[!-~]+", secret):
        raise ValueError(f"{file} must contain a token and nothing else.")
    return secret.decode()

"""Lets modules that protoc generated as `ballast.v1` be imported beside this package."""

import pkgutil
from collections.abc import Iterable, Iterator


class SharedPath:
    """A package's `__path__` that includes all folders of that name on `sys.path`.

    It looks again at each import, because programs and pytest extend `sys.path` after they have imported the package.
    """

    def __init__(self, package: str, own: Iterable[str]) -> None:
        self._package, self._own = package, list(own)

    def _folders(self) -> list[str]:
        return list(pkgutil.extend_path(self._own, self._package))

    def __iter__(self) -> Iterator[str]:
        return iter(self._folders())

    def __len__(self) -> int:
        return len(self._folders())

    def __getitem__(self, index: int) -> str:
        return self._folders()[index]

"""Converts between Python's values and the JSON of Ballast's HTTP routes."""

import functools
import json
import re
import typing
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from decimal import ROUND_05UP, Context, Decimal
from types import UnionType
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, urlencode

from ._unicode import mended

Amount = Decimal | str
"""A decimal of the ledger, such as "5.00". Never a float."""
Duration = timedelta | str
"""A timedelta, or text such as "15m" or "14d"."""
Time = datetime | str
"""A datetime with a time zone, or text such as "2027-01-31T12:00:00Z"."""

Fields = dict[str, Any]

MAX_URL_BYTES = 16 * 1024
EXACT = Context(prec=80)
"""For arithmetic with amounts, because the caller's context may round."""


class Record:
    """An answer, or a part of one. Its fields are converted to their annotated types when they are first read."""

    def __init__(self, fields: Mapping[str, Any]) -> None:
        self._fields = fields

    def to_dict(self) -> Fields:
        """Returns the JSON as Ballast sent it, including fields that are newer than this library."""
        return dict(self._fields)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, type(self)) and self._fields == other._fields

    def __repr__(self) -> str:
        sent = (name for name in _readers(type(self)) if name.removesuffix("_") in self._fields)  # type: ignore[arg-type]
        shown = (f"{name}={getattr(self, name)!r}" for name in sent if not name.endswith("_units"))
        return f"{type(self).__name__}({', '.join(shown)})"

    def __dir__(self) -> list[str]:
        return [*_readers(type(self)), "to_dict"]  # type: ignore[arg-type]

    if not TYPE_CHECKING:  # or a type checker would accept any name

        def __getattr__(self, name):
            read = _readers(type(self)).get(name)
            if read is None:
                raise AttributeError(f"{type(self).__name__} has no field {name!r}")
            sent = self._fields.get(name.removesuffix("_"))
            value = self.__dict__[name] = None if sent is None else read(sent)
            return value


@functools.cache
def _readers(record: type[Record]) -> dict[str, Callable[[Any], Any]]:
    return {name: _reader(hint) for name, hint in typing.get_type_hints(record).items()}


def _reader(hint: Any) -> Callable[[Any], Any]:
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin in (UnionType, typing.Union) and arguments[1:] == (type(None),):
        return _reader(arguments[0])
    if origin is list:
        read = _reader(arguments[0])
        return lambda items: [read(item) for item in items]
    if origin is None and isinstance(hint, type) and issubclass(hint, Record | Decimal | int):
        return hint
    return {datetime: read_time, timedelta: read_duration}.get(hint, lambda value: value)


def read_time(text: str) -> datetime:
    """Reads RFC 3339. Python keeps six of the up to nine decimal places."""
    text = re.sub(r"\.(\d+)", lambda fraction: f".{fraction[1]:0<6.6}", text)
    return datetime.fromisoformat(text.replace("Z", "+00:00"))


_SECONDS = {"d": 86400, "h": 3600, "m": 60, "s": 1, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9}
_TERM = r"(\d+\.?\d*|\.\d+)([mnuµ]?s|[dhm])"


def read_duration(duration: Duration) -> timedelta:
    if isinstance(duration, timedelta):
        return duration
    if not isinstance(duration, str) or not re.fullmatch(f"-?({_TERM})+", duration):
        raise ValueError(f'Expected a timedelta, or a duration with its unit such as "15m", but got {duration!r}.')
    length = timedelta(seconds=sum(float(number) * _SECONDS[unit] for number, unit in re.findall(_TERM, duration)))
    return -length if duration.startswith("-") else length


def to_text(value: object) -> str:
    """Returns a single value as Ballast reads it."""
    match value:
        case str():
            return value
        case Decimal():
            return format(value, "f")
        case bool() | int():
            return json.dumps(value)
        case float():
            raise TypeError(f'Floats are not exact. Pass the amount as a Decimal or as text, such as "{value}".')
        case datetime() if value.utcoffset() is None:
            raise ValueError(f"The time {value} has no time zone. Add one, such as datetime.timezone.utc.")
        case date():
            return value.isoformat()
        case timedelta():
            # Arithmetic with a Decimal would round to the precision of the caller's context.
            return format(Decimal(f"{value // timedelta(microseconds=1)}e-6"), "f") + "s"
    raise TypeError(f"Ballast takes no value of type {type(value).__name__} here.")


_AMOUNT = re.compile(r"\d{1,30}(\.\d{1,40})?", re.ASCII)
_LONG_COST = re.compile(r"\d{1,30}\.\d{41,}", re.ASCII)


def read_amount(amount: object) -> Decimal:
    if not _AMOUNT.fullmatch(text := to_text(amount)):
        limits = "with at most 30 digits before the point and 40 after it"
        raise ValueError(f'Expected an amount of 0 or more, such as "0.05", {limits}, but got {amount!r}.')
    return Decimal(text)


def read_cost(cost: object) -> Decimal:
    """Reads a cost with any number of decimal places, because its work is already delivered."""
    if _LONG_COST.fullmatch(text := to_text(cost)):
        # ROUND_05UP leaves a trace of what it cuts off, so a later rounding up or down has the same result.
        return Decimal(text).quantize(Decimal("1e-40"), ROUND_05UP, EXACT)
    return read_amount(cost)


def _labels(name: str, labels: object) -> dict[str, str]:
    """Checks labels. The errors never have a value, because errors are logged, and a value must be erasable."""
    if not isinstance(labels, Mapping):
        raise TypeError(f'{name} is a mapping such as {{"plan": "pro"}}, but got {type(labels).__name__}.')
    for key, value in labels.items():
        if not isinstance(key, str) or "=" in key:
            raise TypeError(f'Each key of {name} is text without "=".')
        if not isinstance(value, str):
            advice = "To remove a label, pass its key to set_labels in `remove`."
            raise TypeError(f"The value of the label {key} is text, but got {type(value).__name__}. {advice}")
    return dict(labels)


def _plain_field(name: str, value: object) -> object:
    # A label's key is the caller's, and keeps a final underscore.
    return _labels(name, value) if name in ("labels", "if_labels") and value is not None else _plain(value)


def _plain(value: object) -> object:
    # None is sent as null. If it were left out, a capture of None would take the whole hold.
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, Record):
        return value.to_dict()
    if isinstance(value, dict):
        return {name.removesuffix("_"): _plain_field(name, item) for name, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(item) for item in value]
    return to_text(value)


to_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


def as_sent(fields: Fields) -> Fields:
    """Returns the fields as a member would read them. It raises now for those that could not be sent later."""
    return dict(mended("", _plain(fields))) if fields else {}


# The id has one of the characters / \ ? # % ; or a space, or it is "." or "..".
_FRAGILE = re.compile(r"/v1/[^/?]+/([^/?]*%(2F|5C|3F|23|25|3B|20)|(%2E){1,2}([/?]|$))")


def _path_segment(name: str, value: object) -> str:
    if not (text := to_text(value)):
        raise ValueError(f"The {name} is empty.")
    return quote(text, safe="").replace(".", "%2E")  # a proxy would remove the ids "." and ".."


def is_fragile(path: str) -> bool:
    """Reports whether the id in a path could be changed by a proxy that decodes paths."""
    return _FRAGILE.match(path) is not None


def with_id_in_query(path: str) -> str:
    """Returns the form of a path that has "-" in place of the id."""
    path, _, query = path.partition("?")
    segments = path.split("/")
    id, segments[3] = segments[3], "-"
    return f"{'/'.join(segments)}?id={id}{query and '&'}{query}"


def _query(fields: Fields) -> str:
    query = []
    for name, value in fields.items():
        if name == "labels" and value is not None:
            if not (labels := _labels(name, value)):
                raise ValueError("labels is empty, which would select every account. To do that, leave it out.")
            name, value = "label", [f"{key}={text}" for key, text in labels.items()]
        values = value if isinstance(value, list | tuple) else [value]
        if not values:  # if it were left out, it would select everything
            raise ValueError(f"The list {name} is empty, and a URL cannot say that.")
        if value is not None:
            query += [(name.removesuffix("_"), to_text(item)) for item in values]
    return urlencode(query)


@dataclass(frozen=True)
class Route:
    """One kind of request. `field` names the part of the answer that the caller wants."""

    name: str
    method: str
    path: str
    answer: type[Record]
    field: str | None = None
    has_id: bool = False
    batched: bool = False
    joins_pages: bool = False
    previews: bool = False

    @functools.cached_property
    def changes(self) -> bool:
        """Reports whether a request without an answer may have taken effect."""
        return self.method == "POST" and not self.previews

    def encode(self, fields: Fields) -> tuple[str, bytes]:
        """Returns the request's path with its query, and its body."""
        try:
            return self._encode(fields)
        except UnicodeEncodeError:
            pass
        return self._encode(mended("", fields))

    def _encode(self, fields: Fields) -> tuple[str, bytes]:
        path, fields = self.path, dict(fields)
        if "{" in path:
            path = re.sub(r"{(\w+)}", lambda name: _path_segment(name[1], fields.pop(name[1])), path)
        if self.method != "POST" and (query := _query(fields)):
            path = f"{path}?{query}"
        if len(path) > MAX_URL_BYTES:  # a member would close the connection, which looks like a reason to retry
            raise ValueError(f"The request's URL has more than {MAX_URL_BYTES} bytes. Ask for less in one call.")
        return path, to_json(_plain(fields)).encode() if self.method == "POST" else b""

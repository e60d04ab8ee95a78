"""Handles text with half of a character: an unpaired surrogate, which UTF-8 cannot carry."""

from collections.abc import Mapping
from typing import Any

FREE_TEXT = {"reference", "refund_reference", "reason", "made_by", "worker", "text", "search", "words", "without_label"}
LABELS = ("labels", "if_labels")


def checked_name(field: str, text: str) -> str:
    """Raises for an id or a name, because a replacement could turn two of them into one."""
    try:
        text.encode()
    except UnicodeEncodeError:
        raise ValueError(
            f"The {field} has half of a character (an unpaired surrogate), which happens if a text is cut inside an "
            "emoji. Cut it between whole characters."
        ) from None
    return text


def mended(field: str, value: Any) -> Any:
    """Returns a field's value with U+FFFD for each half of a character in its free text. It raises for other text."""
    if isinstance(value, str):
        return _replaced(value) if field in FREE_TEXT else checked_name(field, value)
    if isinstance(value, list | tuple):
        return [mended(field, item) for item in value]
    if isinstance(value, Mapping) and field in LABELS:
        return {checked_name("key of a label", str(key)): mended("text", item) for key, item in value.items()}
    if isinstance(value, Mapping):
        return {checked_name("name of a field", name): mended(name, item) for name, item in value.items()}
    return value


def _replaced(text: str) -> str:
    return text.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "replace")

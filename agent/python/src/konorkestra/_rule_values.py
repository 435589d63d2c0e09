"""The type conversions of flagd's rule engine. A missing attribute is `None`, and every number is a float."""

import math
import re
from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any, NoReturn

_DIGITS = r"\d+(_\d+)*"
_NUMBER = re.compile(rf"[+-]?(({_DIGITS}(\.({_DIGITS})?)?|\.{_DIGITS})(e[+-]?{_DIGITS})?|inf(inity)?)|nan", re.A | re.I)
SPACE = "\t\n\v\f\r \x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))


class RuleError(Exception):
    """A rule has no result for this context. The message contains no value."""


def plain(value: Any) -> Any:
    """Returns an attribute as flagd receives it in JSON."""
    if isinstance(value, str):
        return str.__str__(value)
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, (int, float, Decimal)):
        return float(value)
    if isinstance(value, Mapping):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, list | tuple | set | frozenset):
        return [plain(item) for item in value]
    if isinstance(value, datetime):
        text = value.isoformat(timespec="microseconds")
        return text[:26].rstrip("0").rstrip(".") + text[26:].replace("+00:00", "Z")
    return str(value)


def parse_number(text: str, otherwise: float) -> float:
    return float(text) if _NUMBER.fullmatch(text) else otherwise


def number_of(value: object) -> float:
    """Converts an operand of arithmetic. Text that is not numeric is 0."""
    if isinstance(value, str):
        return parse_number(value, 0.0)
    return value if isinstance(value, float) else mismatch("a number", value)


def integer_of(value: object) -> int:
    number = number_of(value)
    return int(number) if math.isfinite(number) else 2**63


def text_of(value: object) -> str:
    if value is None or isinstance(value, str):
        return value or ""
    if not isinstance(value, float):
        mismatch("text", value)
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    return format(Decimal(repr(value).removesuffix(".0")), "f")


def list_of(value: object) -> list[Any]:
    return value if isinstance(value, list) else mismatch("a list", value)


def mismatch(expected: str, value: object) -> NoReturn:
    raise RuleError(f"expected {expected}, found {'a missing attribute' if value is None else 'another type'}")


def is_equal(a: object, b: object) -> bool:
    if a is None or b is None or (isinstance(a, str) and isinstance(b, str)):
        return a == b
    return _comparable(a) == _comparable(b)


def is_less(a: object, b: object) -> bool:
    if isinstance(a, str) and isinstance(b, str):
        return a < b
    return _comparable(a) < _comparable(b)


def _comparable(value: object) -> float:
    """Converts an operand of a comparison. NaN makes the comparison false."""
    if not isinstance(value, str):
        return float(value or 0) if value is None or isinstance(value, (bool, float)) else math.nan
    number = parse_number(value, math.nan) if value.strip(SPACE) else 0.0
    return math.nan if math.isinf(number) and re.search(r"\d", value) else number

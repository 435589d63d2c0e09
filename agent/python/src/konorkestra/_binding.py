"""Values of a group as a dataclass of the program, or as a model of pydantic."""

from __future__ import annotations

import dataclasses
import enum
import types
import typing
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import Any, TypeVar

from ._durations import duration_of
from ._errors import DoesNotFit
from ._models import is_model, model_of, objections_of

T = TypeVar("T")


def bound(shape: type[T], values: Mapping[str, Any]) -> T:
    """
    Makes a `shape` of values. The field `rate_limit` takes the key `rate-limit`, or `rate_limit`; a field with
    `metadata={"key": "api.version"}` takes that one. Keys without a field are left out.
    """
    problems: list[str] = []
    if is_model(shape):
        made = _made(lambda: model_of(shape, values), values, "", problems)
    elif dataclasses.is_dataclass(shape):
        made = _dataclass(shape, values, "", problems)
    else:
        raise TypeError(f"{shape!r} is not a dataclass or a pydantic model")
    if problems:
        raise DoesNotFit(f"{shape.__name__}: " + "; ".join(problems))
    return typing.cast(T, made)


def _dataclass(shape: Any, values: Mapping[str, Any], at: str, problems: list[str]) -> Any:
    hints = typing.get_type_hints(shape)
    known = len(problems)
    found = {}
    for field in dataclasses.fields(shape):
        if not field.init:
            continue
        names = (field.metadata["key"],) if "key" in field.metadata else (field.name.replace("_", "-"), field.name)
        key = next((name for name in names if name in values), None)
        if key is not None:
            found[field.name] = _value(hints[field.name], values[key], f"{at}{key}", problems)
        elif field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING:
            problems.append(f"{at}{names[0]} is missing")
    if len(problems) > known:
        return None
    return _made(lambda: shape(**found), values, at.rstrip("."), problems)


def _made(make: Callable[[], Any], values: Mapping[str, Any], at: str, problems: list[str]) -> Any:
    try:
        return make()
    except Exception as refusal:
        problems.extend(objections_of(refusal, values, at))
        return None


def _value(wanted: Any, value: Any, at: str, problems: list[str]) -> Any:
    origin, arguments = typing.get_origin(wanted), typing.get_args(wanted)
    if wanted is Any:
        return value
    if origin is typing.Annotated:
        return _value(arguments[0], value, at, problems)
    if origin in (typing.Union, types.UnionType):
        for choice in arguments:
            misfits: list[str] = []
            made = _value(choice, value, at, misfits)
            if not misfits:
                return made
    elif origin is typing.Literal:
        if any(value == choice and type(value) is type(choice) for choice in arguments):
            return value
    elif origin in (list, tuple, set, frozenset, Sequence) or wanted in (list, tuple, set, frozenset):
        if isinstance(value, list):
            return _sequence(wanted, value, at, problems)
    elif origin in (dict, Mapping) or wanted in (dict, Mapping):
        if isinstance(value, dict):
            member = arguments[1] if arguments else Any
            return {key: _value(member, one, f"{at}.{key}", problems) for key, one in value.items()}
    elif is_model(wanted):
        if isinstance(value, dict):
            return _made(lambda: model_of(wanted, value), value, at, problems)
    elif dataclasses.is_dataclass(wanted):
        if isinstance(value, dict):
            return _dataclass(wanted, value, f"{at}.", problems)
    else:
        return _plain(wanted, value, at, problems)
    problems.append(f"{at} is {_shown(value)}, not {_named(wanted)}")
    return None


def _sequence(wanted: Any, value: list[Any], at: str, problems: list[str]) -> Any:
    origin, arguments = typing.get_origin(wanted) or wanted, typing.get_args(wanted)
    if origin is tuple and arguments and arguments[-1] is not Ellipsis:
        if len(arguments) != len(value):
            problems.append(f"{at} has {len(value)} items, not {len(arguments)}")
            return None
        return tuple(_value(one, value[i], f"{at}[{i}]", problems) for i, one in enumerate(arguments))
    member = arguments[0] if arguments else Any
    made = [_value(member, one, f"{at}[{i}]", problems) for i, one in enumerate(value)]
    return made if origin is Sequence else origin(made)


def _plain(wanted: Any, value: Any, at: str, problems: list[str]) -> Any:
    if wanted in (None, type(None)) and value is None:
        return None
    if wanted is float and type(value) is int:
        return float(value)
    if wanted in (bool, int, float, str, bytes) and type(value) is wanted:
        return value
    if wanted is timedelta and isinstance(value, str) and (duration := duration_of(value)) is not None:
        return duration
    if isinstance(wanted, type) and issubclass(wanted, enum.Enum):
        for member in wanted:
            if value == member.value or value == member.name:
                return member
    problems.append(f"{at} is {_shown(value)}, not {_named(wanted)}")
    return None


def _named(wanted: Any) -> str:
    if isinstance(wanted, type) and issubclass(wanted, enum.Enum):
        return "one of " + ", ".join(str(member.value) for member in wanted)
    if wanted is timedelta:
        return "a duration such as 10m or 1h30m"
    return wanted.__name__ if isinstance(wanted, type) and not typing.get_args(wanted) else str(wanted)


def _shown(value: Any) -> str:
    """Short, and no text: it may be a secret, and the reason travels to the admin and into logs."""
    if value is None or isinstance(value, (bool, int, float)):
        return repr(value)
    if isinstance(value, (str, bytes)):
        return "text" if isinstance(value, str) else "bytes"
    return "a map" if isinstance(value, dict) else "a list"

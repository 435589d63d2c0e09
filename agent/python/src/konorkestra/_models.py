"""
Models of pydantic, 1 and 2, beside dataclasses. The program brings pydantic: here nothing imports it.
"""

from __future__ import annotations

import types
import typing
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

from ._durations import duration_of


def is_model(shape: Any) -> bool:
    return isinstance(shape, type) and (hasattr(shape, "model_validate") or hasattr(shape, "parse_obj"))


def model_of(shape: Any, values: Mapping[str, Any]) -> Any:
    """Raises what pydantic raises, whose text shows values: `objections_of` tells the rest."""
    validate = shape.model_validate if hasattr(shape, "model_validate") else shape.parse_obj
    return validate(_named(shape, values))


def objections_of(refusal: Exception, values: Mapping[str, Any], at: str) -> list[str]:
    """What an exception says, each value by its key; of pydantic's own errors without the values, which may be secrets."""
    list_errors = getattr(refusal, "errors", None)
    errors: Any = list_errors() if callable(list_errors) else None
    if isinstance(errors, list):
        said = [(_path(one["loc"], values, at), str(one["msg"])) for one in errors]
    else:
        # `__post_init__` may look at what no type can say, also with `assert`, which has no text of its own.
        said = [(at, str(refusal) or type(refusal).__name__)]
    return [f"{path}: {text}" if path else text for path, text in said]


def _named(shape: Any, values: Mapping[str, Any]) -> dict[str, Any]:
    """The field `rate_limit` takes the key `rate-limit`, as in dataclasses; one with an alias takes that."""
    named = dict(values)
    for name, field in (getattr(shape, "model_fields", None) or shape.__fields__).items():
        wanted = getattr(field, "validation_alias", None) or getattr(field, "alias", None) or name
        key = wanted
        if wanted == name and name not in values and name.replace("_", "-") in values:
            key = name.replace("_", "-")
        if isinstance(key, str) and key in named:
            kind = field.annotation if hasattr(field, "annotation") else field.outer_type_
            named[str(wanted)] = _fitted(kind, named.pop(key))
    return named


def _fitted(kind: Any, value: Any) -> Any:
    """What pydantic cannot know: the names of keys in models within, and durations such as 10m."""
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if origin is typing.Annotated:
        return _fitted(arguments[0], value)
    if origin in (typing.Union, types.UnionType):
        for choice in arguments:
            if (fitted := _fitted(choice, value)) is not value:
                return fitted
    elif is_model(kind) and isinstance(value, dict):
        return _named(kind, value)
    elif kind is timedelta and isinstance(value, str):
        return value if (duration := duration_of(value)) is None else duration
    elif origin in (dict, Mapping) and isinstance(value, dict):
        return {key: _fitted(arguments[1], one) for key, one in value.items()}
    elif origin in (list, tuple, set, frozenset, Sequence) and isinstance(value, list):
        return [_fitted(arguments[0], one) for one in value]
    return value


def _path(steps: Sequence[str | int], values: Any, path: str) -> str:
    """Where a value stands, by the keys of the group; `path` is where these values stand."""
    for step in steps:
        key = step
        if isinstance(step, int):
            path += f"[{step}]"
        else:
            key = step if not isinstance(values, dict) or step in values else step.replace("_", "-")
            path += f".{key}" if path else key
        try:
            values = values[key]
        except (LookupError, TypeError):
            values = None
    return path

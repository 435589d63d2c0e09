"""Evaluates `$flag` entries with flagd's library, which is optional."""

import json
import math
import re
import time
from collections.abc import Callable, Mapping
from functools import cache
from importlib import import_module
from typing import Any

# The linter also runs without the optional package.
from openfeature import evaluation_context as contexts  # type: ignore[import-not-found, unused-ignore]
from openfeature import exception as errors

from ._layered import LayeredValues
from ._rule_values import RuleError, plain, text_of
from ._rules import Scope, evaluate_rule

_PACKAGE = "openfeature.contrib.tools.flagd.core"
_REQUIREMENT = "'openfeature-flagd-core>=2,<3'"
_VERSION = re.compile(r"[vV]?(0|[1-9]\d*)(\.(0|[1-9]\d*)(\.(0|[1-9]\d*)([-+][0-9A-Za-z.+-]+)?)?)?", re.A)
_FIELDS = ("state", "defaultVariant", "metadata")


def is_flag(entry: object) -> bool:
    return isinstance(entry, dict) and len(entry) == 1 and "$flag" in entry


def check_library(values: Mapping[str, Any]) -> None:
    """Raises `GeneralError` if the values have a flag and flagd's library has an incompatible version."""
    if any(map(is_flag, values.values())) and _library() is not None and not _is_compatible():
        raise errors.GeneralError(f"this version of flagd's library would select other users: install {_REQUIREMENT}")


class Flags:
    """The flags among one snapshot's values. Each is parsed on first use."""

    def __init__(self, values: Mapping[str, Any] | LayeredValues) -> None:
        self.values = values
        self._parsed: dict[str, Any] = {}

    def evaluate(self, key: str, default: object, context: Any) -> Any:
        """Returns `FlagResolutionDetails` with a value of any type, or raises `OpenFeatureError`."""
        definition = self.values[key]["$flag"]
        if key not in self._parsed:
            check_library({key: self.values[key]})
            self._parsed[key] = _parse(key, definition)
        core, rule = self._parsed[key]
        attributes, user = (context.attributes, context.targeting_key) if context else ({}, None)
        try:
            variant = _variant(key, rule, attributes, user) if rule and definition["state"] == "ENABLED" else None
        except Exception as error:
            cause = error if isinstance(error, RuleError) else "an operator has invalid arguments"
            raise errors.ParseError(f"the targeting rule of {key} failed: {cause}") from error
        chosen: dict[str, Any] = {"variant": variant}
        details = core.resolve_string_value(key, "", contexts.EvaluationContext(attributes=chosen))
        details.value = default if details.variant is None else definition["variants"][details.variant]
        return details


def _parse(key: str, definition: Any) -> Any:
    library = _library()
    if library is None:
        raise errors.GeneralError(f"{key} is a flag: install {_REQUIREMENT} to evaluate it")
    core = library.FlagdCore()
    try:
        # The library rejects unknown fields. It sees only the variants' names, so the provider checks all types.
        flag = {field: definition[field] for field in _FIELDS if field in definition}
        flag["variants"] = {name: name for name in definition["variants"].keys()}
        rule = plain(definition.get("targeting"))
        if rule:
            flag["targeting"] = {"var": "variant"}
        core.set_flags(json.dumps({"flags": {key: flag}}))
    except (errors.OpenFeatureError, AttributeError, KeyError, TypeError) as error:
        raise errors.ParseError(f"{key} is not a valid flagd definition") from error
    return core, rule


def _variant(key: str, rule: Any, attributes: Mapping[str, Any], user: str | None) -> str | None:
    data = plain({**attributes, "$flagd": {"flagKey": key, "timestamp": int(time.time())}})
    data["targetingKey"] = plain(user) or data.get("targetingKey") or None
    result = evaluate_rule(rule, Scope(data, _operations()))
    if isinstance(result, float) and not math.isfinite(result):
        raise RuleError("the result is not a finite number")
    if result is None or isinstance(result, str):
        return result
    return text_of(result) if isinstance(result, float) else json.dumps(result)


@cache
def _operations() -> Mapping[str, Callable[..., Any]]:
    """The library's operators, with the arguments that flagd accepts."""
    library = import_module(f"{_PACKAGE}.targeting.custom_ops")

    def fractional(data: Any, *args: Any) -> Any:
        shares = [_share(*arg) if isinstance(arg, list) and arg else arg for arg in args]
        return library.fractional(data, *shares) if isinstance(data, dict) and args and args[0] is not None else None

    def sem_ver(data: Any, a: Any, operator: Any, b: Any) -> Any:
        first, second = (text_of(one) if isinstance(one, float) and one < 1e21 else str(one) for one in (a, b))
        is_valid = _VERSION.fullmatch(first) and _VERSION.fullmatch(second)
        return library.sem_ver(data, first, operator, second) if is_valid else None

    return {"fractional": fractional, "sem_ver": sem_ver}


def _share(variant: Any, weight: Any = None, *_: Any) -> list[Any]:
    """The library refuses an empty share."""
    if isinstance(variant, list | dict):
        return []
    is_whole = isinstance(weight, float) and weight.is_integer()
    return [variant, 1 if weight is None else int(weight) if is_whole else weight]


@cache
def _is_compatible() -> bool:
    """Whether the library puts a known user into flagd's bucket, which is one of a million."""
    split = {"fractional": [["miss", 926_320], ["hit", 1], ["miss", 73_679]]}
    try:
        return _variant("probe", plain({"and": [{"sem_ver": ["1.10.0", ">", "1.9.0"]}, split]}), {}, "zoë") == "hit"
    except Exception:
        return False


@cache
def _library() -> Any:
    try:
        return import_module(_PACKAGE)
    except ImportError:
        return None

"""Evaluates `$flag` entries with flagd's library, which is optional."""

import json
import math
import re
import time
from collections.abc import Mapping
from functools import cache
from importlib import import_module
from typing import Any

# The linter also runs without the optional package.
from openfeature import evaluation_context as contexts  # type: ignore[import-not-found, unused-ignore]
from openfeature import exception as errors
from openfeature import flag_evaluation as results

from ._layered import LayeredValues
from ._rule_values import RuleError, plain, text_of
from ._rules import Evaluator, Library, Scope, compile_rule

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
    """The flags among one snapshot's values. Each is compiled on first use."""

    def __init__(self, values: Mapping[str, Any] | LayeredValues) -> None:
        self.values = values
        self._compiled: dict[str, _Flag] = {}

    def evaluate(self, key: str, default: object, context: Any) -> Any:
        """Returns `FlagResolutionDetails` with a value of any type, or raises `OpenFeatureError`."""
        if key not in self._compiled:
            check_library({key: self.values[key]})
            self._compiled[key] = _Flag(key, self.values[key]["$flag"])
        return self._compiled[key].evaluate(default, context)


class _Flag:
    def __init__(self, key: str, definition: Any) -> None:
        library = _library()
        if library is None:
            raise errors.GeneralError(f"{key} is a flag: install {_REQUIREMENT} to evaluate it")
        self._key = key
        self._core = library.FlagdCore()
        try:
            # The library rejects unknown fields. It sees only the variants' names, so the provider checks all types.
            flag = {field: definition[field] for field in _FIELDS if field in definition}
            flag["variants"] = {name: name for name in definition["variants"].keys()}
            rule = plain(definition.get("targeting"))
            if rule:
                flag["targeting"] = {"var": "variant"}
            self._core.set_flags(json.dumps({"flags": {key: flag}}))
        except (errors.OpenFeatureError, AttributeError, KeyError, TypeError) as error:
            raise errors.ParseError(f"{key} is not a valid flagd definition") from error
        self._variants = definition["variants"]
        self._rule = compile_rule(rule, _operations()) if rule and definition["state"] == "ENABLED" else None
        # The library's answer for each result of the rule. It raises for a result that is no variant.
        self._outcomes: dict[str | None, Any] = {}

    def evaluate(self, default: object, context: Any) -> Any:
        attributes, user = (context.attributes, context.targeting_key) if context else ({}, None)
        try:
            variant = _variant(self._key, self._rule, attributes, user) if self._rule else None
        except Exception as error:
            cause = error if isinstance(error, RuleError) else "an operator has invalid arguments"
            raise errors.ParseError(f"the targeting rule of {self._key} failed: {cause}") from error
        if variant not in self._outcomes:
            chosen: dict[str, Any] = {"variant": variant}
            given = contexts.EvaluationContext(attributes=chosen)
            self._outcomes[variant] = self._core.resolve_string_value(self._key, "", given)
        outcome = self._outcomes[variant]
        value = default if outcome.variant is None else self._variants[outcome.variant]
        return results.FlagResolutionDetails(
            value, reason=outcome.reason, variant=outcome.variant, flag_metadata=outcome.flag_metadata
        )


def _variant(key: str, rule: Evaluator, attributes: Mapping[str, Any], user: str | None) -> str | None:
    data = {name: plain(value) for name, value in attributes.items()}
    data["$flagd"] = {"flagKey": key, "timestamp": time.time() // 1}
    data["targetingKey"] = plain(user) or data.get("targetingKey") or None
    result = rule(Scope(data))
    if isinstance(result, float) and not math.isfinite(result):
        raise RuleError("the result is not a finite number")
    if result is None or isinstance(result, str):
        return result
    return text_of(result) if isinstance(result, float) else json.dumps(result)


@cache
def _operations() -> Library:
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
    if isinstance(variant, (list, dict)):
        return []
    is_whole = isinstance(weight, float) and weight.is_integer()
    return [variant, 1 if weight is None else int(weight) if is_whole else weight]


@cache
def _is_compatible() -> bool:
    """Whether the library puts a known user into flagd's bucket, which is one of a million."""
    split = {"fractional": [["miss", 926_320], ["hit", 1], ["miss", 73_679]]}
    try:
        rule = compile_rule(plain({"and": [{"sem_ver": ["1.10.0", ">", "1.9.0"]}, split]}), _operations())
        return _variant("probe", rule, {}, "zoë") == "hit"
    except Exception:
        return False


@cache
def _library() -> Any:
    try:
        return import_module(_PACKAGE)
    except ImportError:
        return None

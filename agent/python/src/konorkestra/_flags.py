"""Evaluates `$flag` entries with flagd's library, which is optional."""

from __future__ import annotations

import json
from collections.abc import Mapping
from functools import cache
from importlib import import_module, metadata
from typing import Any

# The linter also runs without the optional package.
from openfeature import exception as errors  # type: ignore[import-not-found, unused-ignore]

_FIELDS = ("state", "defaultVariant", "targeting", "metadata")


def is_flag(entry: object) -> bool:
    return isinstance(entry, dict) and len(entry) == 1 and "$flag" in entry


class Flags:
    """The flags among one snapshot's values. Each is parsed on first use."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        self.values = values
        self._parsed: dict[str, Any] = {}

    def evaluate(self, key: str, default: object, context: object) -> Any:
        """Returns `FlagResolutionDetails` with a value of any type, or raises `OpenFeatureError`."""
        definition = self.values[key]["$flag"]
        if key not in self._parsed:
            self._parsed[key] = _parse(key, definition)
        try:
            details = self._parsed[key].resolve_string_value(key, "", context)
        except errors.OpenFeatureError:
            raise
        except Exception as error:
            raise errors.GeneralError(f"the targeting rule of {key} failed") from error
        details.value = default if details.variant is None else definition["variants"][details.variant]
        return details


def _parse(key: str, definition: Any) -> Any:
    library = _library()
    if library is None:
        raise errors.GeneralError(f"{key} is a flag: install 'openfeature-flagd-core>=2,<3' to evaluate it")
    core = library.FlagdCore()
    try:
        # The library rejects unknown fields. It sees only the variants' names, so the provider checks all types.
        flag = {field: definition[field] for field in _FIELDS if field in definition}
        flag["variants"] = {name: name for name in definition["variants"].keys()}
        core.set_flags(json.dumps({"flags": {key: flag}}))
    except (errors.OpenFeatureError, AttributeError, KeyError, TypeError) as error:
        raise errors.ParseError(f"{key} is not a valid flagd definition") from error
    return core


@cache
def _library() -> Any:
    """Other major versions may put a user into another bucket than the providers of the other languages."""
    try:
        if metadata.version("openfeature-flagd-core").startswith("2."):
            return import_module("openfeature.contrib.tools.flagd.core")
    except ImportError:
        pass
    return None

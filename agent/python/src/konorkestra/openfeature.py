"""
A provider for OpenFeature: the keys of a group are its flags. Needs `pip install konorkestra[openfeature]`.

    api.set_provider(KonorProvider(konorkestra.sync.connect("payments-prod", "billing")))
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from openfeature.evaluation_context import EvaluationContext
from openfeature.event import ProviderEventDetails
from openfeature.exception import ErrorCode, OpenFeatureError, ProviderNotReadyError
from openfeature.flag_evaluation import FlagResolutionDetails, FlagValueType, Reason
from openfeature.provider import AbstractProvider, Metadata

from ._flags import Flags, check_library, is_flag
from ._snapshot import Change
from .sync import Konor

__all__ = ["KonorProvider"]


class KonorProvider(AbstractProvider):
    """Reads from a client that the program made, and closes itself. Only `$flag` entries depend on the context."""

    def __init__(self, konor: Konor) -> None:
        super().__init__()
        self._konor = konor
        self._flags = Flags({})

    def get_metadata(self) -> Metadata:
        return Metadata(name="konorkestra")

    def initialize(self, evaluation_context: EvaluationContext) -> None:
        check_library(self._konor.snapshot.values)
        self._konor.on_change(self._changed)
        self._konor.on_stale(self._aged)
        if self._konor.snapshot.activation == 0:
            raise ProviderNotReadyError("the agent has not responded yet: using defaults until it does")

    def shutdown(self) -> None:
        self._konor.remove(self._changed)
        self._konor.remove(self._aged)

    def resolve_boolean_details(
        self, flag_key: str, default_value: bool, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[bool]:
        return self._resolve(flag_key, default_value, evaluation_context, bool)

    def resolve_string_details(
        self, flag_key: str, default_value: str, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[str]:
        return self._resolve(flag_key, default_value, evaluation_context, str)

    def resolve_integer_details(
        self, flag_key: str, default_value: int, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[int]:
        return self._resolve(flag_key, default_value, evaluation_context, int)

    def resolve_float_details(
        self, flag_key: str, default_value: float, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[float]:
        details = self._resolve(flag_key, default_value, evaluation_context, int, float)
        details.value = float(details.value)
        return details

    def resolve_object_details(
        self,
        flag_key: str,
        default_value: Sequence[FlagValueType] | Mapping[str, FlagValueType],
        evaluation_context: EvaluationContext | None = None,
    ) -> FlagResolutionDetails[Sequence[FlagValueType] | Mapping[str, FlagValueType]]:
        return self._resolve(flag_key, default_value, evaluation_context, dict, list)

    def _resolve(
        self, key: str, default: Any, context: EvaluationContext | None, *kinds: type
    ) -> FlagResolutionDetails[Any]:
        snapshot = self._konor.snapshot
        if snapshot.activation == 0:
            return _failed(default, ErrorCode.PROVIDER_NOT_READY, "the agent has not responded yet")
        if key not in snapshot:
            return _failed(default, ErrorCode.FLAG_NOT_FOUND, f"{snapshot.group} has no key {key}")
        details = FlagResolutionDetails(snapshot[key], reason=Reason.STATIC)
        if is_flag(details.value):
            flags = self._flags
            if flags.values is not snapshot._layers:
                flags = self._flags = Flags(snapshot._layers)
            try:
                details = flags.evaluate(key, default, context)
            except OpenFeatureError as error:
                return _failed(default, error.error_code, error.error_message or f"{key} cannot be evaluated")
        details.flag_metadata = {**details.flag_metadata, "revision": snapshot.revision}
        if details.variant is None and details.reason in (Reason.DISABLED, Reason.DEFAULT):
            return details
        value = details.value
        if not isinstance(value, kinds) or (isinstance(value, bool) and bool not in kinds):
            return _failed(default, ErrorCode.TYPE_MISMATCH, f"{key} is of type {type(value).__name__}")
        if snapshot.stale:
            details.reason = Reason.STALE
        return details

    def _changed(self, change: Change) -> None:
        if change.previous.activation == 0:
            self.emit_provider_ready(ProviderEventDetails())
        else:
            keys = [one.key for one in change.changes]
            self.emit_provider_configuration_changed(ProviderEventDetails(flags_changed=keys))

    def _aged(self, stale: bool) -> None:
        if stale:
            self.emit_provider_stale(ProviderEventDetails(message="the values may be out of date"))
        else:
            self.emit_provider_ready(ProviderEventDetails())


def _failed(default: Any, code: ErrorCode, message: str) -> FlagResolutionDetails[Any]:
    return FlagResolutionDetails(default, error_code=code, error_message=message, reason=Reason.ERROR)

"""Replaces `{ $secret: REFERENCE }` by its value, and masks those values in rejection reasons."""

import base64
import json
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote, quote_plus

from ._cbor import FrozenDict, FrozenList
from ._core import REASON_LENGTH_MAX
from ._errors import KonorError
from ._snapshot import Snapshot
from ._threads import Gate, start_thread

SecretResolver = Callable[[str], str]

UNRESOLVED = "KONOR_SECRET_UNRESOLVED"
RESOLVE_S = 10.0
"""The time limit for all references of one revision."""
REFERENCES_MAX = 256
REFERENCE_LENGTH_MAX = 2048
SECRET_MAX_BYTES = 256 * 1024
REVISIONS_REMEMBERED = 8
SHORT_LENGTH = 4
"""A shorter secret is masked only as a whole word."""
HIDDEN = "•••"


@dataclass(repr=False)
class _Remembered:
    digest: str
    revision: int
    values: dict[str, str]
    is_good: bool = False
    """False for a candidate, and after a rejection or a rollback. The secret may have been corrected since."""


class Secrets:
    """Each new revision reads all its references. If that fails, a rollback uses the earlier values."""

    def __init__(self, resolver: SecretResolver) -> None:
        self._resolver = resolver
        self._revisions: tuple[_Remembered, ...] = ()
        """Oldest first. Other threads read it, so it is replaced and never modified."""

    def resolve(self, snapshot: Snapshot, is_served: bool) -> Snapshot:
        """Raises `KONOR_SECRET_UNRESOLVED`. `is_served` is false for a candidate."""
        references: dict[str, str] = {}
        for key, value in snapshot.values.items():
            _collect(value, key, references)
        known = next((one for one in self._revisions if one.digest == snapshot.digest), None)
        if known is None or not known.is_good or known.revision != snapshot.revision:
            try:
                known = _Remembered(snapshot.digest, snapshot.revision, self._read_all(references))
                self._remember(known)
            except KonorError:
                if known is None or not known.is_good:
                    raise
                known.revision = snapshot.revision
        if is_served:
            for one in self._revisions[self._revisions.index(known) :]:
                one.is_good = one is known
        return replace(snapshot, values=_replaced(snapshot.values, known.values)) if references else snapshot

    def note_outcome(self, digest: str, is_applied: bool) -> None:
        for one in self._revisions:
            if one.digest == digest:
                one.is_good = is_applied

    def mask(self, text: str, more: Iterable[str] = ()) -> str:
        """Masks every remembered value. A text at the length limit may end inside one."""
        values = {*more, *(value for one in self._revisions for value in one.values.values())}
        is_cut = len(text) >= REASON_LENGTH_MAX
        for form in sorted({form for value in values for form in _forms(value)}, key=len, reverse=True):
            if len(form) < SHORT_LENGTH:
                text = re.sub(rf"(?<!\w){re.escape(form)}(?!\w)", HIDDEN, text)
                continue
            text = text.replace(form, HIDDEN)
            lengths = range(min(len(form), len(text)), SHORT_LENGTH - 1, -1) if is_cut else ()
            if length := next((one for one in lengths if text.endswith(form[:one])), 0):
                text = text[:-length] + HIDDEN
        return text[:REASON_LENGTH_MAX].encode(errors="replace").decode()

    def _remember(self, revision: _Remembered) -> None:
        others = [one for one in self._revisions if one.digest != revision.digest]
        if len(others) >= REVISIONS_REMEMBERED:
            # A run of rejected revisions must not displace the one that a rollback returns to.
            others.remove(next((one for one in others[:-1] if not one.is_good), others[0]))
        self._revisions = (*others, revision)

    def _read_all(self, references: Mapping[str, str]) -> dict[str, str]:
        """Calls the resolver on another thread, so that one that hangs cannot block the connection."""
        values: dict[str, str] = {}
        failures: list[str] = []
        done = Gate()

        def read() -> None:
            try:
                for reference in references:
                    if not done.is_open:
                        values[reference] = _checked(self._resolver(reference))
            except BaseException as raised:
                failures.append(f"{type(raised).__name__}: {raised}")
            done.open()

        if references:
            start_thread(read, "konor-secrets")
            done.wait(RESOLVE_S)
            done.open()
        found = values.copy()
        for reference, path in references.items():
            if reference not in found:
                why = failures[0] if failures else f"no response within {RESOLVE_S:.0f} s"
                raise _unresolved(f"{path} ({reference})", self.mask(why, found.values()))
        return found


def _checked(value: object) -> str:
    if not isinstance(value, str):
        raise TypeError("the resolver did not return a string")
    if len(value.encode()) > SECRET_MAX_BYTES:
        raise ValueError(f"the value is larger than {SECRET_MAX_BYTES // 1024} KiB")
    return value


def _forms(value: str) -> set[str]:
    escaped = repr(value)[1:-1], json.dumps(value)[1:-1], json.dumps(value, ensure_ascii=False)[1:-1]
    encoded = quote(value), quote(value, safe=""), quote_plus(value), base64.b64encode(value.encode()).decode()
    return {form.strip() for form in (value, *value.splitlines(), *escaped, *encoded)} - {""}


def _unresolved(path: str, why: str) -> KonorError:
    return KonorError(UNRESOLVED, f"cannot resolve the secret {path}: {why}")


def _collect(value: Any, path: str, found: dict[str, str]) -> None:
    """Adds each distinct reference with the path of its first use."""
    if isinstance(value, list):
        for at, item in enumerate(value):
            _collect(item, f"{path}[{at}]", found)
    elif isinstance(value, dict) and "$secret" not in value:
        for key, member in value.items():
            _collect(member, f"{path}.{key}", found)
    elif isinstance(value, dict):
        reference = value["$secret"]
        if not isinstance(reference, str) or len(value) > 1:
            raise _unresolved(path, "$secret must be the only key of its map, and its value must be a string")
        if len(reference) > REFERENCE_LENGTH_MAX:
            raise _unresolved(path, f"the reference is longer than {REFERENCE_LENGTH_MAX} characters")
        found.setdefault(reference, path)
        if len(found) > REFERENCES_MAX:
            raise _unresolved(path, f"the group has more than {REFERENCES_MAX} different references")


def _replaced(value: Any, secrets: Mapping[str, str]) -> Any:
    if isinstance(value, list):
        return FrozenList(_replaced(item, secrets) for item in value)
    if not isinstance(value, dict):
        return value
    if len(value) == 1 and "$secret" in value:
        return secrets[value["$secret"]]
    return FrozenDict((key, _replaced(member, secrets)) for key, member in value.items())

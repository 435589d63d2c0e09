"""Durations as people write them."""

from __future__ import annotations

import re
from datetime import timedelta

_PART = r"(\d+(?:\.\d+)?)(ms|s|m|h|d)"
_SIMPLE = re.compile(f"(?:{_PART})+")
_ISO = re.compile(r"P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?")
_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400}


def duration_of(text: str) -> timedelta | None:
    """`250ms`, `1.5s`, `10m`, `1h30m`, or as ISO 8601 writes it, `PT1M30S`; None for anything else."""
    try:
        if _SIMPLE.fullmatch(text):
            return timedelta(seconds=sum(float(count) * _SECONDS[unit] for count, unit in re.findall(_PART, text)))
        if (iso := _ISO.fullmatch(text)) and text[-1].isalpha() and text[-1] not in "PT":
            days, hours, minutes, seconds = (float(part or 0) for part in iso.groups())
            return timedelta(days=days, hours=hours, minutes=minutes, seconds=seconds)
    except OverflowError:
        pass
    return None

"""The health that a process reports about itself."""

from ._core import REASON_LENGTH_MAX


def unhealthy_reason(healthy: bool, reason: object) -> str | None:
    """Converts the arguments of `report_health` to a reason, or to None for a healthy process."""
    return None if healthy else str(reason or "") or "no reason given"


def status_fields(unhealthy: str | None) -> dict[str, str]:
    """Returns the fields of a `status` request. The reason must already be masked, because it is cut here."""
    if unhealthy is None:
        return {"state": "running"}
    return {"state": "running", "unhealthy": unhealthy[:REASON_LENGTH_MAX].encode(errors="replace").decode()}

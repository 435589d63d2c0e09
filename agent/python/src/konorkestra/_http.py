"""What the WSGI and ASGI middleware share: which requests count, and when one fails."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from ._client import Client, log

ClientSource = Client | Callable[[], Client | None]

# The successes of probes and scrapes would hide the failures of real requests.
_AGENTS = ("kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC", "Prometheus/", "konor")
_PATHS = ("/live", "/ready", "/ping")
_TREES = ("/health", "/healthz", "/healthcheck", "/livez", "/readyz", "/metrics", "/actuator", "/-/healthy", "/-/ready")


class CountedRequest:
    """One request. Only the first `finish` counts."""

    def __init__(self, konor: Client, revision: int) -> None:
        self.status = 500
        """A request without a response fails."""
        self._konor = konor
        self._revision = revision
        self.is_counted = False

    def finish(self, *, has_raised: bool = False) -> None:
        if not self.is_counted:
            self.is_counted = True
            ok = self.status < 500 and not has_raised
            self._konor._count_request(self._revision, ok, is_refused=ok and self.status >= 300 and self.status != 304)


class RequestCounter:
    def __init__(self, konor: ClientSource, ignore_paths: Iterable[str]) -> None:
        paths = [ignore_paths] if isinstance(ignore_paths, str) else ignore_paths
        self._trees = tuple(f"/{path.strip('/')}/" for path in (*_TREES, *paths))
        self._konor = konor
        self._has_warned = False

    def start(self, path: str, user_agent: str, content_type: str) -> CountedRequest | None:
        """Returns None for a request that is not counted."""
        try:
            konor = self._konor if isinstance(self._konor, Client) else self._konor()
            if konor is None or (revision := konor._counted_revision()) is None:
                return None
        except Exception:
            if not self._has_warned:
                self._has_warned = True
                log.exception("a request is not counted, because the middleware cannot get its client")
            return None
        if path in _PATHS or f"{path}/".startswith(self._trees) or user_agent.startswith(_AGENTS):
            return None
        # A failed gRPC call has HTTP status 200 too.
        if content_type.startswith("application/grpc"):
            return None
        return CountedRequest(konor, revision)

"""What the WSGI and ASGI middleware share: which requests count, and when one fails."""

import time
from collections.abc import Callable, Iterable

from ._client import Client, log
from ._route_names import request_route

ClientSource = Client | Callable[[], Client | None]

# The successes of probes and scrapes would hide the failures of real requests.
_AGENTS = ("kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC", "Prometheus/", "konor")
_PATHS = ("/live", "/ready", "/ping")
_TREES = ("/health", "/healthz", "/healthcheck", "/livez", "/readyz", "/metrics", "/actuator", "/-/healthy", "/-/ready")


class CountedRequest:
    """One request. Only the first `finish` counts."""

    def __init__(self, konor: Client, revision: int, method: str, path: str) -> None:
        self.status = 500
        """A request without a response fails."""
        self.find_template: Callable[[], str] = str
        """Called at the end, when the framework has routed the request."""
        self._method = method
        self._path = path
        self._konor = konor
        self._revision = revision
        self._started_at = time.perf_counter()
        self.is_counted = False

    def finish(self, *, has_raised: bool = False) -> None:
        if self.is_counted:
            return
        self.is_counted = True
        ok = self.status < 500 and not has_raised
        is_refused = ok and self.status >= 300 and self.status != 304
        self._konor._count_request(self._revision, ok, is_refused, time.perf_counter() - self._started_at)
        if self._konor._requests.is_counting_routes:
            name = request_route(self._method, self._path, self._template())
            self._konor._count_route(self._revision, name, ok, is_refused)

    def _template(self) -> str:
        try:
            return self.find_template()
        except Exception:
            log.debug("a request counts under its path, because its template cannot be read", exc_info=True)
            return ""


class RequestCounter:
    def __init__(self, konor: ClientSource, ignore_paths: Iterable[str]) -> None:
        paths = [ignore_paths] if isinstance(ignore_paths, str) else ignore_paths
        self._trees = tuple(f"/{path.strip('/')}/" for path in (*_TREES, *paths))
        self._konor = konor
        self._has_warned = False

    def start(self, method: str, path: str, user_agent: str, content_type: str) -> CountedRequest | None:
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
        return CountedRequest(konor, revision, method, path)

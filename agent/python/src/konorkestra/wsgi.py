"""Counts the requests of a WSGI application, for a policy that watches requests."""

from collections.abc import Callable, Iterable, Iterator, Sized
from typing import Any, cast

from ._http import ClientSource, CountedRequest, RequestCounter
from ._templates import watch_wsgi

__all__ = ["Middleware"]


class Middleware:
    """
    A request fails if its status is 500 or more, or if the application raises. `konor` is a client, or a function that
    returns one. Probes, the usual health and metrics paths, and `ignore_paths` with the paths below them are skipped.
    So is gRPC. Status 3xx or 4xx is a refusal, except 304.

    Each request also counts under its route: the template of Flask or Django, or else its path.
    """

    def __init__(
        self, app: Callable[..., Iterable[bytes]], konor: ClientSource, *, ignore_paths: Iterable[str] = ()
    ) -> None:
        self.app = app
        self._counter = RequestCounter(konor, ignore_paths)

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        method, path = environ.get("REQUEST_METHOD", ""), environ.get("PATH_INFO", "")
        user_agent, content_type = environ.get("HTTP_USER_AGENT", ""), environ.get("CONTENT_TYPE") or ""
        request = self._counter.start(method, path, user_agent, content_type)
        if request is None:
            return self.app(environ, start_response)
        request.find_template = watch_wsgi(environ)

        def start(status: str, *args: Any, **kwargs: Any) -> Any:
            write = start_response(status, *args, **kwargs)
            code = str(status)[:3]
            request.status = int(code) if code.isdecimal() else 500
            return write

        try:
            body = self.app(environ, start)
        except BaseException:
            request.finish(has_raised=True)
            raise
        # A server uses sendfile only if it gets its own object back. For uWSGI, that is the file itself.
        if type(body) in (list, tuple, environ.get("wsgi.file_wrapper")) or hasattr(body, "fileno"):
            request.finish()
            return body
        return (_SizedBody if isinstance(body, Sized) else _Body)(body, request)


class _Body:
    def __init__(self, body: Iterable[bytes], request: CountedRequest) -> None:
        self._body = body
        self._chunks: Iterator[bytes] | None = None
        self._request = request

    def __iter__(self) -> Iterator[bytes]:
        return self

    def __next__(self) -> bytes:
        try:
            if self._chunks is None:
                self._chunks = iter(self._body)
            return next(self._chunks)
        except BaseException as end:
            self._request.finish(has_raised=not isinstance(end, StopIteration))
            raise

    def close(self) -> None:
        self._request.finish()
        if (close := getattr(self._body, "close", None)) is not None:
            close()


class _SizedBody(_Body):
    """Servers derive Content-Length from a body with one chunk."""

    def __len__(self) -> int:
        return len(cast(Sized, self._body))

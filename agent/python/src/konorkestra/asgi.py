"""Counts the HTTP requests of an ASGI application, for a policy that watches requests."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from typing import Any

from ._http import ClientSource, CountedRequest, RequestCounter
from ._templates import asgi_path, asgi_template

__all__ = ["Middleware"]

_Receive = Callable[[], Awaitable[Any]]
_Send = Callable[[Any], Awaitable[None]]

_WATCH_AFTER_S = 1.0
"""Only a request that takes this long gets a task that watches for a disconnect."""
_READ_AHEAD_MAX = 4
"""The most messages that this task holds for the application."""


class Middleware:
    """
    A request fails if its status is 500 or more, if the application raises, or if the client leaves before the response
    starts. `konor` is a client, or a function that returns one. Probes, the usual health and metrics paths, and
    `ignore_paths` with the paths below them are skipped, and so is gRPC. Status 3xx or 4xx is a refusal, except 304.

    Each request also counts under its route: the template of FastAPI, Starlette or Django, or else its path.
    """

    def __init__(
        self, app: Callable[..., Awaitable[None]], konor: ClientSource, *, ignore_paths: Iterable[str] = ()
    ) -> None:
        self.app = app
        self._counter = RequestCounter(konor, ignore_paths)

    async def __call__(self, scope: Mapping[str, Any], receive: _Receive, send: _Send) -> None:
        if scope["type"] != "http":
            return await self.app(scope, receive, send)
        headers = dict(scope.get("headers", ()))
        user_agent = headers.get(b"user-agent", b"").decode("latin-1")
        content_type = headers.get(b"content-type", b"").decode("latin-1")
        request = self._counter.start(scope.get("method", ""), asgi_path(scope), user_agent, content_type)
        if request is None:
            return await self.app(scope, receive, send)
        request.find_template = lambda: asgi_template(scope)
        exchange = _Exchange(request, receive, send)
        # Reading ahead would make the server send "100 Continue".
        if b"expect" not in headers:
            exchange.watch_later()
        try:
            await self.app(scope, exchange.receive, exchange.send)
        except Exception:
            request.finish(has_raised=True)
            raise
        finally:
            exchange.close()


class _Exchange:
    """Observes the messages of one request. A server reports a disconnect only to a caller of `receive`."""

    def __init__(self, request: CountedRequest, receive: _Receive, send: _Send) -> None:
        self._request = request
        self._receive = receive
        self._send = send
        self._reading = asyncio.Lock()
        self._unread: list[Any] = []
        self._watcher: asyncio.TimerHandle | asyncio.Task[None] | None = None

    async def receive(self) -> Any:
        if not self._unread:
            async with self._reading:
                if not self._unread:
                    return await self._read()
        message = self._unread.pop(0)
        if isinstance(message, Exception):
            raise message
        return message

    async def send(self, message: Any) -> None:
        try:
            await self._send(message)
        except OSError:
            # The client has left.
            self._request.finish()
            raise
        if message["type"] == "http.response.start":
            self._request.status = message["status"]
        elif message["type"] == "http.response.body" and not message.get("more_body"):
            self._request.finish()

    def watch_later(self) -> None:
        # Trio has no asyncio loop.
        with suppress(RuntimeError):
            self._watcher = asyncio.get_running_loop().call_later(_WATCH_AFTER_S, self._start_watching)

    def close(self) -> None:
        self._request.finish()
        if self._watcher is not None:
            self._watcher.cancel()

    def _start_watching(self) -> None:
        self._watcher = asyncio.create_task(self._watch())

    async def _watch(self) -> None:
        while len(self._unread) < _READ_AHEAD_MAX and not self._request.is_counted:
            async with self._reading:
                try:
                    self._unread.append(await self._read())
                except Exception as error:
                    self._unread.append(error)
                    return

    async def _read(self) -> Any:
        message = await self._receive()
        if message["type"] == "http.disconnect":
            self._request.finish()
        return message

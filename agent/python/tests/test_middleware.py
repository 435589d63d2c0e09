"""The middleware without a server. `middleware.long.test.ts` runs it under gunicorn and uvicorn."""

import math
import unittest
from collections.abc import Iterator
from contextlib import suppress
from datetime import timedelta
from typing import Any
from unittest import mock

from konorkestra import asgi, testing, wsgi
from konorkestra._requests import seconds_of

OUTCOMES: dict[str, list[bool]] = {"/": [True], "/500": [False], "/raise": [False], "/health/db": []}


class Counting(unittest.IsolatedAsyncioTestCase):
    def test_wsgi_counts_a_stream_at_its_end(self) -> None:
        def app(environ: Any, start: Any) -> Iterator[bytes]:
            start("500 Error" if environ["PATH_INFO"] == "/500" else "200 OK", [])
            yield b"a"
            if environ["PATH_INFO"] == "/raise":
                raise LookupError

        for path, outcomes in OUTCOMES.items():
            konor = testing.client()
            with suppress(LookupError):
                self.assertEqual(list(wsgi.Middleware(app, konor)({"PATH_INFO": path}, mock.Mock())), [b"a"])
            self.assertEqual(konor.requests, outcomes, path)

    async def test_asgi_counts_statuses_exceptions_and_disconnects(self) -> None:
        async def app(scope: Any, receive: Any, send: Any) -> None:
            if scope["path"] == "/left":
                await receive()
            await send({"type": "http.response.start", "status": 500 if scope["path"] == "/500" else 200})
            if scope["path"] == "/raise":
                raise LookupError
            await send({"type": "http.response.body"})

        receive = mock.AsyncMock(return_value={"type": "http.disconnect"})
        for path, outcomes in (OUTCOMES | {"/left": [False]}).items():
            konor = testing.async_client()
            with suppress(LookupError):
                await asgi.Middleware(app, konor)({"type": "http", "path": path}, receive, mock.AsyncMock())
            self.assertEqual(konor.requests, outcomes, path)

    async def test_asgi_times_a_response_until_its_last_chunk(self) -> None:
        now = [0.0]

        async def app(_scope: Any, _receive: Any, send: Any) -> None:
            await send({"type": "http.response.start", "status": 200})
            for more_body in (True, False):
                now[0] += 1
                await send({"type": "http.response.body", "more_body": more_body})
            # A background task is no part of the response.
            now[0] += 60

        konor = testing.async_client()
        with mock.patch("time.perf_counter", lambda: now[0]), mock.patch.object(konor, "_count_request") as count:
            await asgi.Middleware(app, konor)({"type": "http", "path": "/"}, mock.AsyncMock(), mock.AsyncMock())
        count.assert_called_once_with(1, True, False, 2.0)

    def test_a_duration_is_seconds_or_a_timedelta(self) -> None:
        self.assertEqual([seconds_of(one) for one in (0, 0.25, timedelta(milliseconds=250))], [0, 0.25, 0.25])
        for invalid in (None, True, "1", -1, math.nan, math.inf, timedelta(seconds=-1)):
            self.assertIsNone(seconds_of(invalid), invalid)

    def test_named_work_is_not_in_the_total(self) -> None:
        konor = testing.client()
        for route in ("mail", "", "\ud800" + "a" * 300):
            konor.count_request(False, route=route)
        self.assertEqual(konor.requests, [False])
        self.assertEqual(konor.routes, {"mail": [False], "?" + "a" * 199: [False]})

    async def test_a_template_that_cannot_be_read_leaves_the_path(self) -> None:
        konor = testing.async_client()
        scope = {"type": "http", "method": "BREW", "path": "/carts/7", "route": mock.Mock(spec=["endpoint"])}
        await asgi.Middleware(mock.AsyncMock(), konor)(scope, mock.AsyncMock(), mock.AsyncMock())
        self.assertEqual(konor.routes, {"OTHER /carts/*": [False]})

    async def test_asgi_passes_websockets_through(self) -> None:
        konor, app, receive, send = testing.async_client(), mock.AsyncMock(), mock.AsyncMock(), mock.AsyncMock()
        scope = {"type": "websocket", "path": "/"}
        await asgi.Middleware(app, konor)(scope, receive, send)
        app.assert_awaited_once_with(scope, receive, send)
        self.assertEqual(konor.requests, [])

"""The names of routes in real frameworks. `frameworks.slow.test.ts` installs them and runs this file."""

import asyncio
import logging
import unittest
from collections.abc import Callable
from contextlib import suppress
from typing import Any
from unittest import mock
from wsgiref.util import setup_testing_defaults

import django.conf
import fastapi
import flask
from django.conf.urls.i18n import i18n_patterns
from django.core.asgi import get_asgi_application
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import converters, include, path, re_path, register_converter
from starlette.applications import Starlette
from starlette.routing import Mount, Route
from werkzeug.middleware.dispatcher import DispatcherMiddleware

from konorkestra import asgi, testing, wsgi

logging.disable()
django.conf.settings.configure(
    ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], MIDDLEWARE=["django.middleware.locale.LocaleMiddleware"]
)
hanging: asyncio.Event


def status_for(outcome: str) -> int:
    if outcome == "raise":
        raise LookupError
    if outcome == "exit":
        # Gunicorn ends a worker in this way after its timeout.
        raise SystemExit
    return int(outcome)


async def async_status_for(outcome: str) -> int:
    if outcome == "leave":
        hanging.set()
        await asyncio.Event().wait()
    return status_for(outcome)


def call_wsgi(app: Any, url: str, outcome: str) -> None:
    environ = {"REQUEST_METHOD": "POST", "SCRIPT_NAME": "/site/9", "PATH_INFO": url, "QUERY_STRING": outcome}
    setup_testing_defaults(environ)
    with suppress(LookupError, SystemExit):
        list(app(environ, mock.Mock()))


async def call_asgi(app: Any, konor: testing.TestKonor, url: str, outcome: str) -> None:
    global hanging
    hanging = asyncio.Event()
    messages = [{"type": "http.request"}]

    async def receive() -> Any:
        if messages:
            return messages.pop()
        await hanging.wait()
        return {"type": "http.disconnect"}

    scope = {"type": "http", "method": "POST", "headers": [], "query_string": outcome.encode()}
    scope |= {"root_path": "/site/9", "path": f"/site/9{url}"}
    before = len(konor.requests)
    call = asyncio.create_task(app(scope, receive, mock.AsyncMock()))
    # An abandoned request must count even if its handler never returns.
    while len(konor.requests) == before and not call.done():
        await asyncio.sleep(0)
    if outcome == "leave":
        call.cancel()
    with suppress(LookupError, asyncio.CancelledError):
        await call


class CartConverter(converters.IntConverter):
    calls = 0

    def to_python(self, value: str) -> int:
        CartConverter.calls += 1
        return int(value)


async def django_view(request: Any, *_args: Any, **_kwargs: Any) -> HttpResponse:
    return HttpResponse(status=await async_status_for(request.META["QUERY_STRING"]))


def django_sync_view(request: Any, *_args: Any, **_kwargs: Any) -> HttpResponse:
    return HttpResponse(status=status_for(request.META["QUERY_STRING"]))


register_converter(CartConverter, "cart")
urlpatterns: list[Any] = []
DJANGO_ROUTES = {
    "/": "POST /",
    "/carts/7/pay": "POST /carts/<cart:id>/pay",
    "/t/acme/orders/7/": "POST /t/<tenant>/orders/<pk>/",
    "/de/offers/7": "POST /de/offers/<id>",
    "/files/a/7": "POST /files/<path:name>",
    "/old/carts/7": "POST /old/carts/*",
    "/pages/7/edit": "POST /pages/*/edit",
    "/other/7": "POST /other/*",
}


def set_django_view(view: Any) -> None:
    urlpatterns[:] = [
        path("", view),
        path("carts/", include([path("<cart:id>/other", view)])),
        path("carts/<cart:id>/pay", view),
        path("t/<tenant>/", include([re_path(r"^orders/(?P<pk>[^/.]+)/$", view)])),
        *i18n_patterns(path("offers/<id>", view)),
        re_path(r"^files/(?P<name>.*)$", view),
        re_path(r"^old/", view),
        re_path(r"^pages/.*$", view),
        path("<path:rest>", view),
    ]


async def endpoint(request: fastapi.Request) -> fastapi.Response:
    return fastapi.Response(status_code=await async_status_for(request.url.query))


def fastapi_app() -> fastapi.FastAPI:
    app, mounted, router = fastapi.FastAPI(), fastapi.FastAPI(), fastapi.APIRouter()
    for owner in (app, mounted, router):
        owner.post("/carts/{id}")(endpoint)
    app.include_router(router, prefix="/shops/{shop}")
    app.mount("/t/{tenant}", mounted)
    app.post("/files/{name:path}")(endpoint)
    app.post("/{rest:path}")(endpoint)

    @app.middleware("http")
    async def passing(request: fastapi.Request, call_next: Any) -> Any:
        return await call_next(request)

    return app


FASTAPI_ROUTES = {
    "/carts/7": "POST /carts/{id}",
    "/shops/acme/carts/7": "POST /shops/{shop}/carts/{id}",
    "/t/8/carts/7": "POST .../carts/{id} POST /t/*",
    "/files/a/7": "POST /files/{name:path}",
    "/other/7": "POST /other/*",
}


def flask_app(*rules: str) -> flask.Flask:
    app = flask.Flask(__name__)
    for rule in rules:
        app.add_url_rule(
            rule, rule, lambda **_: ("", status_for(flask.request.query_string.decode())), methods=["POST"]
        )
    return app


@mock.patch.object(asgi, "_WATCH_AFTER_S", 0)
class OneNameForEveryOutcome(unittest.TestCase):
    def setUp(self) -> None:
        self.konor = testing.client()

    def check(self, routes: dict[str, str], last_outcome: str, call: Callable[[str, str], None]) -> None:
        for url, name in routes.items():
            with self.subTest(url):
                self.konor.routes.clear()
                for outcome in ("200", "500", "raise", last_outcome):
                    call(url, outcome)
                self.assertEqual(self.konor.routes, {name: [True, False, False, False]})

    def check_wsgi(self, app: Any, routes: dict[str, str]) -> None:
        self.check(routes, "exit", lambda url, outcome: call_wsgi(app, url, outcome))

    def check_asgi(self, app: Any, routes: dict[str, str]) -> None:
        self.check(routes, "leave", lambda url, outcome: asyncio.run(call_asgi(app, self.konor, url, outcome)))

    def test_flask(self) -> None:
        app = flask_app("/carts/<int:id>", "/files/<path:name>", "/<path:rest>")
        mounts = {"/t/8": flask_app("/carts/<id>")}
        app.wsgi_app = wsgi.Middleware(DispatcherMiddleware(app.wsgi_app, mounts), self.konor)
        routes = {
            "/carts/7": "POST /carts/<int:id>",
            "/t/8/carts/7": "POST .../carts/<id> POST /t/*",
            "/files/a/7": "POST /files/<path:name>",
            "/other/7": "POST /other/*",
        }
        for app.config["PROPAGATE_EXCEPTIONS"] in (False, True):
            self.check_wsgi(app, routes)

    def test_django_with_wsgi(self) -> None:
        set_django_view(django_sync_view)
        CartConverter.calls = 0
        self.check_wsgi(wsgi.Middleware(get_wsgi_application(), self.konor), DJANGO_ROUTES)
        self.assertEqual(CartConverter.calls, 4, "only Django calls a converter")

    def test_django_with_asgi(self) -> None:
        set_django_view(django_view)
        self.check_asgi(asgi.Middleware(get_asgi_application(), self.konor), DJANGO_ROUTES)

    def test_inside_fastapi(self) -> None:
        app = fastapi_app()
        app.add_middleware(asgi.Middleware, konor=self.konor)
        self.check_asgi(app, FASTAPI_ROUTES)

    def test_around_fastapi(self) -> None:
        self.check_asgi(asgi.Middleware(fastapi_app(), self.konor), FASTAPI_ROUTES)

    def test_starlette(self) -> None:
        async def plain(scope: Any, receive: Any, send: Any) -> None:
            await (await endpoint(fastapi.Request(scope)))(scope, receive, send)

        carts = Route("/carts/{id}", endpoint, methods=["POST"])
        app = Starlette(routes=[carts, Mount("/t/{tenant}", routes=[carts]), Mount("/plain", plain)])
        routes = {
            "/carts/7": "POST /carts/{id}",
            "/t/8/carts/7": "POST .../carts/{id} POST /t/*",
            "/plain/a/7": "POST /plain/a/*",
        }
        self.check_asgi(asgi.Middleware(app, self.konor), routes)

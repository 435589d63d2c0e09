"""Finds a request's template in Flask, Starlette, FastAPI or Django. Uses a framework only if the program loaded it."""

import re
import sys
from collections.abc import Callable, Iterable, Mapping
from contextlib import nullcontext, suppress
from functools import cache, lru_cache
from importlib import import_module
from typing import Any

_FLASK_RULES = "konorkestra.rules"
_NAMED_GROUP = re.compile(r"\(\?P<(\w+)>([^()]*)\)")
_ANCHOR = re.compile(r"^\^|(?:\$|\\Z)$")


def watch_wsgi(environ: dict[str, Any]) -> Callable[[], str]:
    """Call this before the application. The result returns the template afterwards, or an empty text."""
    if "flask" in sys.modules:
        _subscribe_to_flask()
    # The list is shared with any copy of the environment.
    rules: list[str] = environ.setdefault(_FLASK_RULES, [])
    return lambda: rules[0] if rules else _django_template(environ.get("PATH_INFO", ""))


def asgi_template(scope: Mapping[str, Any]) -> str:
    """Returns the template after routing, or an empty text."""
    route: Any = scope.get("route")
    # A mount is a route too, but has no endpoint.
    if not hasattr(route, "endpoint"):
        return _django_template(asgi_path(scope))
    # Newer versions of FastAPI keep the prefixes of `include_router` apart from the route.
    included = scope.get("fastapi", {}).get("effective_route_context")
    return str((included if getattr(included, "original_route", None) is route else route).path)


def asgi_path(scope: Mapping[str, Any]) -> str:
    """Returns the path below the root path."""
    return str(scope["path"]).removeprefix(scope.get("root_path", "").rstrip("/"))


@cache
def _subscribe_to_flask() -> None:
    """Flask removes its request from the environment before an exception reaches the middleware."""
    # Before version 2.3, Flask has signals only if Blinker is installed.
    with suppress(AttributeError, RuntimeError):
        sys.modules["flask"].request_started.connect(_record_flask_rule)


def _record_flask_rule(_app: object, **_extra: object) -> None:
    request = sys.modules["flask"].request
    if (rules := request.environ.get(_FLASK_RULES)) is not None:
        rules.append(getattr(request.url_rule, "rule", ""))


def _django_template(path: str) -> str:
    if "django.core.handlers.base" not in sys.modules:
        return ""
    urls, i18n, translation, settings = _django()
    language: Any = nullcontext()
    # The patterns of `i18n_patterns` depend on the active language, which may be that of another request.
    if i18n.is_language_prefix_patterns_used(settings.ROOT_URLCONF)[0]:
        wanted = translation.get_language_from_path(path) or settings.LANGUAGE_CODE
        if wanted != translation.get_language():
            language = translation.override(wanted)
    with language:
        return _first_match(urls.get_resolver().url_patterns, path.removeprefix("/"), "/") or ""


@cache
def _django() -> tuple[Any, Any, Any, Any]:
    urls, i18n, translation, conf = (
        import_module(f"django.{name}") for name in ("urls", "conf.urls.i18n", "utils.translation", "conf")
    )
    return urls, i18n, translation, conf.settings


def _first_match(entries: Iterable[Any], path: str, prefix: str) -> str | None:
    """Unlike Django's `resolve`, this calls no converter. A converter may query a database, or fail."""
    for entry in entries:
        if (match := entry.pattern.regex.search(path)) is None:
            continue
        template, rest = prefix + _readable(str(entry.pattern)), path[match.end() :]
        if not hasattr(entry, "url_patterns"):
            # A pattern that leaves a rest is a catch-all.
            return "" if rest else template
        if (found := _first_match(entry.url_patterns, rest, template)) is not None:
            return found
    return None


@lru_cache(maxsize=1024)
def _readable(pattern: str) -> str:
    """Returns `carts/<pk>/` for `^carts/(?P<pk>[^/.]+)/$`."""
    named = _NAMED_GROUP.sub(lambda group: f"<{'path:' if group[2] in ('.*', '.+') else ''}{group[1]}>", pattern)
    return _ANCHOR.sub("", named).replace("\\.", ".")

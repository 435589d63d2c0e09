"""Names the route of a request, by the rules under "Routes" in `docs/reference/socket-protocol.md`."""

import re
from typing import NamedTuple

LENGTH_MAX = 200
SEGMENTS_MAX = 5

_METHODS = frozenset(("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"))
_WORD = re.compile(r"[A-Za-z][A-Za-z_.-]{0,31}|v[0-9]{1,2}")
"""A word, or a version such as `v2`. Any other segment may be an ID."""
_ANY_LENGTH = re.compile(r":path\}|<path:|[*+?(\[]")
"""A parameter that spans segments, or a part of a regular expression."""
_FIXED_SEGMENT = re.compile(r"/\w")


class RouteName(NamedTuple):
    """Has one of its fields, or both for a template below a prefix."""

    route: str = ""
    """A template or a given name. It may leave the node."""
    path: str = ""
    """May contain an ID or a token. Only its hash leaves the node."""


def given_route(name: str) -> RouteName:
    # UTF-8 cannot encode a lone surrogate.
    return RouteName(route=name[:LENGTH_MAX].encode(errors="replace").decode())


def request_route(method: str, path: str, template: str) -> RouteName:
    """Uses the path if the template is empty, or if it hides other routes, as `/{rest:path}` does."""
    # A client chooses the method, so an unknown one is not repeated.
    method = method if method in _METHODS else "OTHER"
    segments = _segments_of(path)
    has_any_length = _ANY_LENGTH.search(template) is not None
    if not template or template.endswith((".*", ".+")) or (has_any_length and not _FIXED_SEGMENT.search(template)):
        return RouteName(path=_path_name(method, segments))
    prefix_length = len(segments) - len(_segments_of(template))
    if has_any_length or prefix_length <= 0:
        return given_route(f"{method} {template}")
    # A mounted application's template omits its prefix, and that prefix has the request's own IDs.
    return RouteName(given_route(f"{method} ...{template}").route, _path_name(method, segments[:prefix_length]))


def _path_name(method: str, segments: list[str]) -> str:
    return f"{method} /" + "/".join([one if _WORD.fullmatch(one) else "*" for one in segments[:SEGMENTS_MAX]])


def _segments_of(path: str) -> list[str]:
    return [one for one in path.split("/") if one]

"""One connection of the socket protocol: frames, requests with their answers, pushed events."""

from __future__ import annotations

import _socket
import struct
import sys
import time
from collections import deque
from typing import Any

from ._cbor import decode, encode
from ._errors import KonorError
from ._threads import new_lock

if sys.platform != "win32":  # Windows has only the clients of `konorkestra.testing`, which open no connection.
    import fcntl
    import termios

FRAME_MAX_BYTES = 2 * 1024 * 1024
REQUEST_TIMEOUT_S = 10.0
Fields = dict[str, Any]
_HARMLESS = {
    "KONOR_SOCKET_STALE_ACK",
    "KONOR_SOCKET_REPORT_REFUSED",
    "KONOR_SOCKET_REPORTS_FAST",
    "KONOR_SOCKET_OP_UNKNOWN",
}
"""An activation that was replaced, whose successor is told; measurements that are lost, or that an old agent does not know."""


class Connection:
    """
    One thread reads; `send` may be called from any. Two descriptors of one socket, since each has its own patience; of the
    kind that gevent and eventlet leave alone.
    """

    def __init__(self, path: str) -> None:
        self.heard_at = time.monotonic()
        self._buffer = bytearray()
        self._events: deque[Fields] = deque()
        self._sending = new_lock()
        self._next_id = 1
        self._is_receiving = False
        self._reader = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
        self._reader.settimeout(REQUEST_TIMEOUT_S)
        try:
            self._reader.connect(path)
            self._writer = _socket.socket(fileno=_socket.dup(self._reader.fileno()))
        except OSError as cause:
            self._reader.close()
            if isinstance(cause, PermissionError):
                message = f"this user cannot access {path}: add the user to the group of the socket file"
                raise KonorError("KONOR_SOCKET_DENIED", message) from cause
            message = f'no agent is listening at {path}: start "konor agent", or set KONOR_SOCKET to its socket'
            raise KonorError("KONOR_SOCKET_UNREACHABLE", message) from cause
        self._writer.settimeout(REQUEST_TIMEOUT_S)

    def send(self, op: str, **fields: Any) -> int:
        """Sends a request and returns its id. One that cannot be sent breaks the connection, which the reader sees."""
        with self._sending:
            request = self._next_id
            self._next_id += 1
            body = encode({"id": request, "op": op, **fields})
            try:
                self._writer.sendall(len(body).to_bytes(4, "big") + body)
            except OSError:
                self.break_off()
            return request

    def call(self, op: str, **fields: Any) -> Fields:
        """Sends a request and waits for its answer; events that come in between are kept. For the reader alone."""
        request = self.send(op, **fields)
        deadline = time.monotonic() + REQUEST_TIMEOUT_S
        while True:
            frame = self._frame(deadline)
            if frame is None:
                raise KonorError("KONOR_SOCKET_REQUEST_TIMEOUT", f"no response to {op} in {REQUEST_TIMEOUT_S:.0f} s")
            if "event" in frame:
                self._events.append(frame)
            elif _checked(frame).get("id") == request:
                return frame

    def event(self, deadline: float) -> Fields | None:
        """The next event, or None at the deadline and when an answer came. For the reader alone."""
        if self._events:
            return self._events.popleft()
        frame = self._frame(deadline)
        if frame is not None and "event" in frame:
            return frame
        if frame is not None:
            _checked(frame)
        return None

    @property
    def has_unread(self) -> bool:
        """Whether the agent said something that the reader has not looked at. For any thread."""
        try:
            return fcntl.ioctl(self._reader, termios.FIONREAD, struct.pack("i", 0)) != struct.pack("i", 0)
        except (OSError, ValueError):
            return True  # It was closed meanwhile.

    @property
    def is_blocked(self) -> bool:
        """Whether the reader is waiting for data that has not arrived. For any thread."""
        return self._is_receiving and not self.has_unread

    def break_off(self) -> None:
        """Wakes the reader with an end of the stream, from any thread."""
        try:
            self._writer.shutdown(_socket.SHUT_RDWR)
        except OSError:
            pass

    def close(self) -> None:
        """Lets go of the descriptors, and of nothing else: after a fork the parent goes on with its own."""
        self._reader.close()
        self._writer.close()

    def _frame(self, deadline: float) -> Fields | None:
        while True:
            if len(self._buffer) >= 4:
                size = int.from_bytes(self._buffer[:4], "big")
                if not 0 < size <= FRAME_MAX_BYTES:
                    raise KonorError("KONOR_SOCKET_MALFORMED", f"the agent sent a frame of {size} bytes")
                if len(self._buffer) >= 4 + size:
                    body = bytes(self._buffer[4 : 4 + size])
                    del self._buffer[: 4 + size]
                    return _map(decode(body))
            self._reader.settimeout(max(0.001, deadline - time.monotonic()))
            self._is_receiving = True
            try:
                chunk = self._reader.recv(256 * 1024)
            except TimeoutError:
                return None
            finally:
                self._is_receiving = False
            if not chunk:
                raise KonorError("KONOR_SOCKET_DISCONNECTED", "lost the connection to the agent")
            self.heard_at = time.monotonic()
            self._buffer += chunk


def _map(frame: Any) -> Fields:
    if not isinstance(frame, dict):
        raise KonorError("KONOR_SOCKET_MALFORMED", "the agent sent a frame that is not a map")
    return frame


def _checked(answer: Fields) -> Fields:
    if answer.get("ok") is True:
        return answer
    error = answer.get("error")
    error = error if isinstance(error, dict) else {}
    code, message = str(error.get("code", "KONOR_SOCKET_INTERNAL")), str(error.get("message", "the request failed"))
    if code in _HARMLESS:
        return answer
    raise KonorError(code, message)

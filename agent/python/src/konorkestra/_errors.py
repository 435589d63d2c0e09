"""What this package raises."""

from __future__ import annotations


class KonorError(Exception):
    """A failure with the stable code of the project's error reference, such as `KONOR_SOCKET_UNREACHABLE`."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class DoesNotFit(ValueError):
    """Values that a dataclass of the program cannot hold; the message names each."""


class Refused(Exception):
    """Raise it in a listener to turn a revision down; the admin reads exactly this text."""

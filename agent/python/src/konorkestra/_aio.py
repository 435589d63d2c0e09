"""The client for asyncio. Snapshots change between two steps of the event loop, never within one."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Generator
from types import TracebackType
from typing import Any

from ._client import (
    SETTLE_S,
    STALE_LISTENER_FAILED,
    Client,
    Options,
    address_of,
    log,
    options_of,
    reason_of,
)
from ._core import Host, Job
from ._errors import KonorError
from ._feed import BYE_S
from ._fork_safety import pauses_until
from ._lives import THREADS_SLEPT, new_mark
from ._secrets import SecretResolver, Secrets
from ._snapshot import Snapshot


def connect(
    group: str,
    process: str,
    *,
    socket: str | None = None,
    require: bool | None = None,
    connect_timeout: float | None = None,
    settle: float = SETTLE_S,
    resolve_secret: SecretResolver | None = None,
) -> Connecting:
    """
    Connects this process to one group through the local agent: `async with connect(…) as konor`, or
    `konor = await connect(…)` with `await konor.close()` at the end. All copies of a program share the name `process`.

    Waits `connect_timeout` seconds for the group's values, ten by default, and then raises `KonorError`.
    With `require=False` or `KONOR_REQUIRE=false`, it waits two seconds by default, and then returns an empty, stale
    client that fills later. A node that does not belong to the group always raises.

    `resolve_secret` returns the value of a `$secret` reference. It is a blocking function that runs on its own thread.
    If it raises, the revision is rejected, and `connect` raises too if that revision is the first.
    """
    secrets = None if resolve_secret is None else Secrets(resolve_secret)
    return Connecting(options_of(address_of(group, process, socket), require, connect_timeout, settle, secrets))


class Connecting:
    """What `connect` gives: to be awaited, or entered."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._konor: Konor | None = None

    def __await__(self) -> Generator[Any, None, Konor]:
        return self._open().__await__()

    async def __aenter__(self) -> Konor:
        self._konor = await self._open()
        return self._konor

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None
    ) -> None:
        if self._konor is not None:
            await self._konor.close()

    async def _open(self) -> Konor:
        konor = Konor(self._options)
        await konor._start()
        return konor


class Konor(Client):
    """A process's view of one group. Listeners run in the event loop, one change at a time."""

    def __init__(self, options: Options) -> None:
        super().__init__(options.address.group)
        self._options = options
        self._settled = asyncio.Event()
        self._finished = asyncio.Event()
        self._work: asyncio.Task[None] | None = None
        self._telling: asyncio.Task[None] | None = None

    async def close(self) -> None:
        """Says `bye` and lets go of socket and thread. The last snapshot stays readable."""
        if self._closed:
            return
        self._closed = True
        if self._feed is None or not self._here[0]:
            return
        self._core.close()
        self._feed.say_bye()
        try:
            await asyncio.wait_for(self._finished.wait(), BYE_S)
        except asyncio.TimeoutError:
            pass
        self._feed.break_off()

    async def _start(self) -> None:
        self._run(asyncio.get_running_loop())
        self._here = new_mark()
        try:
            try:
                await asyncio.wait_for(self._settled.wait(), self._options.connect_timeout)
            except asyncio.TimeoutError:
                await asyncio.wait_for(self._settled.wait(), self._resolving_s())
            for pause_s in pauses_until(lambda: self._feed is None or self._feed.is_blocked):
                await asyncio.sleep(pause_s)
        except asyncio.TimeoutError:
            pass
        except asyncio.CancelledError:
            await self.close()
            raise
        refusal = self._refusal(self._options)
        if refusal is not None:
            await self.close()
            raise refusal
        self._core.give_out()

    def _run(self, loop: asyncio.AbstractEventLoop) -> None:
        def post(call: Callable[..., None], *arguments: Any) -> None:
            try:
                loop.call_soon_threadsafe(call, *arguments)
            except RuntimeError:
                # The loop is closed, and no listener is left that could take a change: others should not wait for it.
                if self._feed is not None:
                    self._feed.say_bye()

        def parted(problem: KonorError | None) -> None:
            if self._ends_wait(self._options, problem):
                post(self._settled.set)
            if self._feed is not None and self._feed.is_over:
                post(self._finished.set)
                self._heard()

        host = Host(self._acknowledge, lambda state: post(self._show, state), lambda: post(self._call))
        self._begin(self._options, host, parted, lambda: post(self._tell_asleep, THREADS_SLEPT))
        if self._feed is not None:
            self._feed.start()

    def _show(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._tell_stale()

    def _heard_stale(self, answer: object) -> None:
        """One turn after the other, as with changes: its listener begins when those before it have ended."""
        if not inspect.isawaitable(answer):
            return
        said, before = answer, self._telling

        async def finish() -> None:
            if before is not None:
                await asyncio.wait([before])
            try:
                await said
            except Exception:
                log.exception(STALE_LISTENER_FAILED)

        self._telling = asyncio.get_running_loop().create_task(finish())

    def _call(self) -> None:
        if self._work is None or self._work.done():
            self._work = asyncio.get_running_loop().create_task(self._work_off())

    async def _work_off(self) -> None:
        while job := self._core.take():
            self._core.conclude(job, await self._objection(job))

    async def _objection(self, job: Job) -> str | None:
        """Runs every listener, so that none misses a change; the first objection counts."""
        objection = self._misfit(job)
        if objection is not None:
            return objection
        for listener in self._listeners_of(job):
            try:
                verdict = listener(job.change)
                if inspect.isawaitable(verdict):
                    await verdict
            except (Exception, asyncio.CancelledError) as raised:
                objection = objection or reason_of(raised)
        return objection

    def _wake_up(self) -> bool:
        """A forked child has no event loop until it starts one: until then it reads what it was born with."""
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            return False
        self._settled, self._finished = asyncio.Event(), asyncio.Event()
        self._work = self._telling = None
        self._run(loop)
        self._core.give_out()
        return True

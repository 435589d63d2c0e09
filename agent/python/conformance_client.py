"""The client program of this SDK: agent/conformance/README.md says what each does."""

import asyncio
import itertools
import json
import os
import signal
import sys
import time
from collections.abc import Iterator
from dataclasses import make_dataclass
from queue import SimpleQueue
from typing import Any

import konorkestra
import konorkestra.sync
import konorkestra.wsgi
from konorkestra import Change, Refused

heard: list[Change] = []
turns: SimpleQueue[str] = SimpleQueue()
reads = itertools.count(1)


def resolve_secret(reference: str) -> str:
    if reference == "test:missing":
        raise LookupError("no such secret")
    if (read := next(reads)) > 7:
        raise ConnectionError("the store is down")
    return f"secret-{reference.removeprefix('test:')}-{read}"


def options_of(process: str) -> dict[str, Any]:
    if process == "with-secrets":
        return {"connect_timeout": 60, "settle": 0.1, "resolve_secret": resolve_secret}
    if process == "plain":
        return {}
    return {"require": False, "connect_timeout": 0.5, "settle": 0.1}


def refuse_before(change: Change) -> None:
    if "refuse-before" in change.next:
        raise Refused(change.next["refuse-before"])


def take(konor: konorkestra.Konor | konorkestra.sync.Konor, process: str, change: Change) -> bool:
    """Returns whether the listener should hang."""
    heard[:] = [change]
    turns.put(str(konor.get("turn", "")))
    if reason := konor.get("refuse-after"):
        raise RuntimeError(reason)
    change.require_restart(["at-start"])
    order = konor.get(process, "")
    if order == "refuse":
        raise Refused(f"{process} was told to refuse")
    if order == "die":
        os.kill(os.getpid(), signal.SIGKILL)
    return order == "hang"


def answer(
    konor: konorkestra.Konor | konorkestra.sync.Konor, command: str, argument: str = "", more: str = "", last: str = ""
) -> str:
    snapshot = konor.snapshot
    if command == "get":
        return json.dumps(snapshot[argument], ensure_ascii=False) if argument in snapshot else "missing"
    if command == "state":
        return f"{snapshot.revision} {snapshot.activation} {'stale' if konor.stale else 'fresh'}"
    if command == "changes":
        return " ".join(f"{one.kind}:{one.key}" for one in heard[-1].changes) if heard else "none"
    if command == "health":
        konor.report_health(argument == "ok", argument)
        return "done"
    if command == "request":
        konor.count_request(argument == "ok", route=more or None)
        return "done"
    if command == "took":
        konor.count_request(more == "ok", route=last or None, duration=float(argument) / 1000)
        return "done"
    if command == "respond":
        body = slow_body(float(last) / 1000) if last else []
        app = konorkestra.wsgi.Middleware(lambda _, start: start(f"{argument} Status", []) or body, konor)
        list(app({"REQUEST_METHOD": "GET", "PATH_INFO": more.partition("?")[0] or "/"}, lambda *_: None))
        return "done"
    if command == "add":
        if argument == "binding":
            konor.bind(make_dataclass("Shape", []))
        else:
            konor.on_prepare(refuse_before)
        return "done"
    if command == "hear":
        return turns.get()
    if command == "time":
        return time_of_get(konor, int(argument))
    return f"no such command: {command}"


def slow_body(seconds: float) -> Iterator[bytes]:
    yield b"first"
    time.sleep(seconds)


def time_of_get(konor: konorkestra.Konor | konorkestra.sync.Konor, count: int) -> str:
    for _ in range(count):
        konor.get("rate-limit", 1)
    start = time.perf_counter_ns()
    for _ in range(count):
        konor.get("rate-limit", 1)
    return f"{(time.perf_counter_ns() - start) / count:.1f}"


def with_threads(group: str, process: str) -> None:
    with konorkestra.sync.connect(group, process, **options_of(process)) as konor:
        if process not in ("passive", "with-secrets"):
            konor.on_prepare(refuse_before)

        @konor.on_change
        def changed(change: Change) -> None:
            if take(konor, process, change):
                time.sleep(3600)

        print("ready", flush=True)
        for line in sys.stdin:
            command, *arguments = line.split()
            if command == "close":
                break
            if command == "connect":
                for run in range(int(arguments[0])):
                    konorkestra.sync.connect(group, f"{process}-{run}").close()
                print("done", flush=True)
            else:
                print(answer(konor, command, *arguments), flush=True)
    print("closed", flush=True)


async def with_asyncio(group: str, process: str) -> None:
    loop = asyncio.get_running_loop()
    async with konorkestra.connect(group, process, **options_of(process)) as konor:
        if process not in ("passive", "with-secrets"):
            konor.on_prepare(refuse_before)

        @konor.on_change
        async def changed(change: Change) -> None:
            await asyncio.sleep(0)
            if take(konor, process, change):
                await asyncio.sleep(3600)

        print("ready", flush=True)
        while True:
            command, *arguments = (await loop.run_in_executor(None, sys.stdin.readline)).split()
            if command == "close":
                break
            if command == "connect":
                for run in range(int(arguments[0])):
                    async with konorkestra.connect(group, f"{process}-{run}"):
                        pass
                print("done", flush=True)
            elif command == "hear":
                print(await loop.run_in_executor(None, turns.get), flush=True)
            else:
                print(answer(konor, command, *arguments), flush=True)
    print("closed", flush=True)


if __name__ == "__main__":
    kind, group, process = sys.argv[1:]
    if kind == "threads":
        with_threads(group, process)
    else:
        asyncio.run(with_asyncio(group, process))

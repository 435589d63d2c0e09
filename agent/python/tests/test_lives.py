"""Life with forks and event loops, against an agent that only welcomes."""

import asyncio
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from queue import SimpleQueue
from typing import Any
from unittest import mock

import konorkestra
import konorkestra.sync
from konorkestra._cbor import decode, encode


STATE = {"revision": 1, "activation": 1, "digest": "d", "size": 1, "stale": False, "owesAck": False}


class Welcoming:
    """Tells the instance and pid of every hello, and what was acknowledged."""

    def __init__(self, path: str) -> None:
        self.hellos: SimpleQueue[dict[str, Any]] = SimpleQueue()
        self.left: SimpleQueue[bool] = SimpleQueue()
        self.reports: SimpleQueue[dict[str, Any]] = SimpleQueue()
        self.acks: SimpleQueue[dict[str, Any]] = SimpleQueue()
        self.statuses: SimpleQueue[dict[str, Any]] = SimpleQueue()
        self.may_welcome = threading.Event()
        self.may_welcome.set()
        self._clients: list[socket.socket] = []
        self._server = socket.socket(socket.AF_UNIX)
        self._server.bind(path)
        self._server.listen()
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            client, _ = self._server.accept()
            self._clients.append(client)
            threading.Thread(target=self._converse, args=(client,), daemon=True).start()

    def _converse(self, client: socket.socket) -> None:
        # A program that is killed resets its connection.
        with suppress(ConnectionError), client, client.makefile("rb") as stream:
            while head := stream.read(4):
                request = decode(stream.read(int.from_bytes(head, "big")))
                answer: dict[str, Any] = {"id": request["id"], "ok": True}
                if request["op"] == "hello":
                    self.hellos.put(request)
                    self.may_welcome.wait()
                    answer["groups"] = {"g": {**STATE, "values": {"limit": 5}}}
                if request["op"] == "status":
                    self.statuses.put(request)
                _send(client, answer)
                if request["op"] == "report":
                    self.reports.put(request)
                if request["op"] == "ack":
                    self.acks.put(request)
                if request["op"] == "bye":
                    self.left.put(True)
                    return

    def say(self, event: dict[str, Any]) -> None:
        for client in self._clients:
            _send(client, event)

    def activate(self, number: int, values: dict[str, Any]) -> None:
        numbers = {"revision": number, "activation": number, "digest": f"d{number}"}
        self.say({"event": "change", "group": "g", "deadlineMs": 1000, **STATE, **numbers, "values": values})


@contextmanager
def an_agent() -> Iterator[tuple[Welcoming, str]]:
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "s")
        yield Welcoming(path), path


def _send(client: socket.socket, frame: dict[str, Any]) -> None:
    body = encode(frame)
    client.sendall(len(body).to_bytes(4, "big") + body)


def fork_in_silence() -> int:
    """As uWSGI forks: no client is told. Python's own locks are in order in the child, which C alone cannot promise."""
    with mock.patch("konorkestra._lives._clients", set()):
        return os.fork()


class Measured(unittest.TestCase):
    def test_what_a_second_brought_goes_out_as_its_mean_and_the_rest_at_the_end(self) -> None:
        with an_agent() as (agent, path):
            with konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
                for rate in (0.25, 0.75, float("nan")):
                    konor.report("errorRate", rate)
                konor.report("no name", 1)
                report = agent.reports.get(timeout=10)
                self.assertEqual((report["metrics"], report["revision"]), ({"errorRate": 0.5}, 1))
                konor.report("latencyMs", 12)
            self.assertEqual(agent.reports.get(timeout=10)["metrics"], {"latencyMs": 12})


class Loops(unittest.TestCase):
    def test_a_client_whose_event_loop_is_gone_leaves(self) -> None:
        async def forget_to_close(path: str) -> konorkestra.Konor:
            return await konorkestra.connect("g", "p", socket=path, require=True)

        with an_agent() as (agent, path):
            konor = asyncio.run(forget_to_close(path))
            agent.say({"event": "stale", "group": "g"})
            agent.left.get(timeout=10)
            self.assertEqual(konor.get("limit", 0), 5)


class Forks(unittest.TestCase):
    def test_a_child_that_reads_is_an_instance_of_its_own_and_one_that_does_not_is_none(self) -> None:
        with an_agent() as (agent, path):
            with konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
                first = agent.hellos.get(timeout=10)
                for reads in (False, True):
                    child = os.fork()
                    if child == 0:
                        value = konor.get("limit", 0) if reads else 5
                        while reads and not konor.health.connected:
                            time.sleep(0.001)
                        konor.close()
                        os._exit(0 if value == 5 else 1)
                    self.assertEqual(os.waitpid(child, 0)[1], 0)
                second = agent.hellos.get(timeout=10)
                self.assertEqual(second["pid"], child)
                self.assertNotEqual(second["instance"], first["instance"])
                self.assertEqual(konor.get("limit", 0), 5)
                self.assertTrue(konor.health.connected)
            self.assertTrue(agent.hellos.empty())


    def test_a_fork_that_nobody_told_python_of_is_noticed_at_the_first_look(self) -> None:
        """As those of uWSGI are. The child must neither pass for fresh nor speak on its parent's connection."""
        with an_agent() as (agent, path):
            konor = konorkestra.sync.connect("g", "p", socket=path, require=True)
            first = agent.hellos.get(timeout=10)
            # The welcome makes the child's values fresh, so it waits until the child has seen them stale.
            agent.may_welcome.clear()
            has_looked, tell_looked = os.pipe()
            child = fork_in_silence()
            if child == 0:
                value, born = konor.get("limit", 0), konor.snapshot
                os.write(tell_looked, b".")
                while not konor.health.connected:
                    time.sleep(0.001)
                is_honest = born.stale and born.stale_since is not None and not konor.snapshot.stale
                konor.close()
                os._exit(0 if value == 5 and is_honest else 1)
            os.close(tell_looked)
            os.read(has_looked, 1)
            os.close(has_looked)
            agent.may_welcome.set()
            self.assertEqual(os.waitpid(child, 0)[1], 0)
            self.assertNotEqual(agent.hellos.get(timeout=10)["instance"], first["instance"])
            self.assertTrue(konor.health.connected)
            self.assertEqual(agent.left.qsize(), 1)
            silent = fork_in_silence()
            if silent == 0:
                konor.close()
                os._exit(0)
            os.waitpid(silent, 0)
            self.assertEqual(agent.left.qsize(), 1)
            konor.close()

    def test_a_child_with_listeners_hears_of_changes_though_it_never_reads(self) -> None:
        with an_agent() as (agent, path), konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
            told, tell = os.pipe()
            konor.on_change(lambda change: os.write(tell, f"{os.getpid()} {change.next['limit']};".encode()) and None)
            agent.hellos.get(timeout=10)
            child = os.fork()
            if child == 0:
                time.sleep(60)
                os._exit(1)
            self.assertEqual(agent.hellos.get(timeout=10)["pid"], child)
            agent.activate(2, {"limit": 6})
            heard = ""
            while heard.count(";") < 2:
                heard += os.read(told, 100).decode()
            os.kill(child, 9)
            os.waitpid(child, 0)
            self.assertEqual({*heard.split(";")}, {f"{os.getpid()} 6", f"{child} 6", ""})


class Honest(unittest.TestCase):
    def test_values_that_no_thread_keeps_fresh_are_stale(self) -> None:
        with an_agent() as (_, path), konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
            with mock.patch("konorkestra._feed.ASLEEP_S", 0), self.assertLogs("konorkestra", "WARNING") as logs:
                self.assertTrue(konor.snapshot.stale)
                self.assertIsNotNone(konor.health.stale_since)
                self.assertEqual(konor.get("limit", 0), 5)
            self.assertEqual(len(logs.output), 1)
            self.assertFalse(konor.snapshot.stale)

    def test_a_program_that_cannot_start_with_a_value_says_which(self) -> None:
        @dataclass
        class Limits:
            limit: str

        with an_agent() as (agent, path), konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
            with self.assertRaises(konorkestra.DoesNotFit):
                konor.bind(Limits)
            ack = agent.acks.get(timeout=10)
            self.assertEqual((ack["activation"], ack["phase"], ack["outcome"]), (1, "applied", "rejected"))
            self.assertEqual(ack["reason"], "Limits: limit is 5, not str")

    def test_a_listener_that_comes_late_may_still_refuse(self) -> None:
        def refuse(change: konorkestra.Change) -> None:
            raise konorkestra.Refused(f"{change.next['limit']} is too much")

        with an_agent() as (agent, path), konorkestra.sync.connect("g", "p", socket=path, require=True) as konor:
            agent.activate(2, {"limit": 6})
            self.assertEqual(agent.acks.get(timeout=10)["outcome"], "ok")
            konor.on_change(refuse)
            self.assertEqual(agent.acks.get(timeout=10)["reason"], "6 is too much")


class Ends(unittest.TestCase):
    SCRIPT = """
import os, signal, sys, time
import konorkestra.sync

konor = konorkestra.sync.connect("g", "p", socket=sys.argv[1], require=True)
if sys.argv[2] == "fork" and os.fork() == 0:
    while not konor.health.connected:
        time.sleep(0.001)
    sys.exit()
if sys.argv[2] == "fork":
    os.wait()
    sys.exit()
if sys.argv[2] == "fail":
    sys.exit(3)
if sys.argv[2] == "exit":
    exit("unknown provider")
if sys.argv[2] == "raise":
    raise ValueError("of the program")
if sys.argv[2] == "abort":
    signal.signal(signal.SIGABRT, lambda *_: sys.exit(1))
    try:
        signal.raise_signal(signal.SIGABRT)
    except SystemExit:
        sys.exit(0)
if sys.argv[2] == "recycled":
    try:
        exec("raise ValueError('of a request')", {"__name__": "shop"})
    except ValueError as error:
        sys.last_value = error.with_traceback(error.__traceback__.tb_next)
"""

    def test_a_program_that_ends_in_good_order_leaves_and_one_that_fails_has_died(self) -> None:
        for how, leaving in (("end", 1), ("fork", 2), ("fail", 0), ("exit", 0), ("raise", 0)):
            with self.subTest(how), an_agent() as (agent, path):
                command = [sys.executable, "-c", self.SCRIPT, path, how]
                subprocess.run(command, check=False, stderr=subprocess.DEVNULL, timeout=60)
                self.assertEqual(agent.left.qsize(), leaving)

    def test_only_a_program_that_fails_announces_a_failure(self) -> None:
        with an_agent() as (agent, path):
            interactive = [sys.executable, "-i", "-c", self.SCRIPT, path, "end"]
            subprocess.run(interactive, input=b"typo\n", check=True, stderr=subprocess.DEVNULL, timeout=60)
            for how in ("end", "recycled", "raise", "fail", "abort"):
                command = [sys.executable, "-c", self.SCRIPT, path, how]
                subprocess.run(command, check=False, stderr=subprocess.DEVNULL, timeout=60)
            statuses = [agent.statuses.get(timeout=10) for _ in range(3)]
            self.assertEqual({status["state"] for status in statuses}, {"failed"})
            self.assertEqual(
                [status["said"] for status in statuses],
                ["uncaught ValueError", "exited with an error", "aborted by SIGABRT, as after a worker timeout"],
            )

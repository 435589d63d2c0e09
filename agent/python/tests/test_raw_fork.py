"""A `fork()` from C right after `connect`, as application servers do it."""

import subprocess
import sys
import unittest

from test_lives import an_agent

# The feed thread is made to compute for a moment after the answer to hello, as it does on a busy machine.
PROGRAM = """
import ctypes, os, signal, sys, time
import konorkestra.sync
from konorkestra._feed import Feed

hello, parent = Feed._hello, os.getpid()
def slow_hello(feed, connection):
    hello(feed, connection)
    until = time.monotonic() + 0.2
    while os.getpid() == parent and time.monotonic() < until:
        pass
Feed._hello = slow_hello

libc = getattr(ctypes, sys.argv[2])(None)
konor = konorkestra.sync.connect("g", "p", socket=sys.argv[1], require=True)
child = libc.fork()
if child == 0:
    while konor.stale:
        time.sleep(0.01)
    os._exit(konor.get("limit", 0))
signal.signal(signal.SIGALRM, lambda *_: os.kill(child, signal.SIGKILL))
signal.alarm(10)
print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
"""


@unittest.skipUnless(sys.platform == "linux", "only Linux marks the memory of a forked child")
class RawFork(unittest.TestCase):
    def test_the_child_connects_whether_or_not_the_caller_holds_the_interpreter_lock(self) -> None:
        for library in ("CDLL", "PyDLL"):
            with self.subTest(library), an_agent() as (_, path):
                command = [sys.executable, "-B", "-c", PROGRAM, path, library]
                ended = subprocess.run(command, capture_output=True, text=True, timeout=60)
                self.assertEqual(ended.stdout.strip(), "5", ended.stderr)

"""The SDK in an interpreter that lacks the modules and functions that Windows lacks."""

import subprocess
import sys
import unittest

PROGRAM = """
import _socket, asyncio, logging, mmap, os, random, socket, sys

for module in ("fcntl", "grp", "pwd", "resource", "termios"):
    sys.modules[module] = None
for owner, names in (
    (os, ["fork", "register_at_fork", "getuid", "geteuid", "uname"]),
    (mmap, [name for name in dir(mmap) if name.startswith(("MAP_", "PROT_", "MADV_"))]),
    (_socket, ["AF_UNIX"]),
):
    for name in names:
        delattr(owner, name)
sys.platform = "win32"

import konorkestra, konorkestra.asgi, konorkestra.sync, konorkestra.testing, konorkestra.wsgi

konor = konorkestra.testing.client({"limit": 10})
konor.push({"limit": 20})
print(konor.get("limit", 0))
"""


class Windows(unittest.TestCase):
    def test_the_sdk_imports_and_its_test_client_works(self) -> None:
        result = subprocess.run([sys.executable, "-B", "-c", PROGRAM], capture_output=True, text=True, check=False)
        self.assertEqual((result.stderr, result.stdout), ("", "20\n"))

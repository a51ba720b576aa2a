#!/usr/bin/python3
"""--backup and --restore with newer versions of Redis and Valkey."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Server  # noqa: E402
from testbed.backups import fill_stream, run_tool  # noqa: E402
from testbed.boundaries import AMBIGUOUS  # noqa: E402
from testbed.common_data import assert_holds, fill_server, holds_field_expiries, read_all  # noqa: E402
from testbed.families import for_each, newer_than_reference  # noqa: E402


@for_each(newer_than_reference())
class Backups:
    def test_to_skein_and_back(self):
        fields = holds_field_expiries(self.release)
        with self.release.server(repl_diskless_sync_delay=0, appendonly="yes") as peer, Server(repl_diskless_sync_delay=0) as skein:
            fill_server(peer, field_expiries=fields)
            run_tool("--backup", peer.address, peer.folder / "backup")
            for name in ("backup", "appendonlydir"):
                skein.ask("FLUSHALL")
                run_tool("--restore", skein.address, peer.folder / name)
                assert_holds(skein, read_all(peer, fields), fields)
            skein.ask("XADD", "boundary", "1-1", "a", AMBIGUOUS, "b", "c")
            fill_stream(skein, "stream", 17_000)
            skein.ask("XGROUP", "CREATECONSUMER", "stream", "few", "")  # Other servers list the owner of released entries.
            run_tool("--backup", skein.address, skein.folder / "backup")
            peer.ask("FLUSHALL")
            self.assertNotIn("warning", run_tool("--restore", peer.address, skein.folder / "backup"))
            assert_holds(peer, read_all(skein, fields), fields)


if __name__ == "__main__":
    unittest.main()

"""Three replica groups in place of the three shards of trial.py, so that the same events and verdicts apply.

Node 6 + n is the witness of group n, on the host that has none of its data. It stops and starts with that host.
"""

import functools
import re
import shutil
import signal

from deployment import data_directory
from testbed import Server
from testbed.clusters import own_id
from testbed.shards import have_node_quorum
from trial import FIRST_PORT, NODES, REPAIR_SECONDS, SHARDS, Trial, host_of

WITNESSES = range(6, 9)


class GroupTrial(Trial):
    @functools.cached_property
    def _witness_on(self) -> dict[int, Server]:
        return {host_of(node): self._make_server(node) for node in WITNESSES}

    def _membership_options(self, node: int) -> dict[str, object]:
        members = [*NODES, *WITNESSES][node % 3::3]
        return {"group_name": f"group{node % 3}", "cluster_witness": "yes" if node in WITNESSES else None,
                "cluster_seeds": [f"{self._hosts[host_of(each)].address}:{FIRST_PORT + each}" for each in members]}

    def _form(self) -> None:
        """A group forms from its seeds."""

    def replace_nodes(self, host: int) -> None:
        """The new nodes join by themselves. The operator then forgets the old ones, or a recovery would wait for them."""
        self._wait(self._is_healthy, "the new nodes to join")
        servers = [*self._servers, *self._witness_on.values()]
        current = {own_id(server) for server in servers}

        def forget_former_nodes(server: Server) -> bool:
            former = set(re.findall(r"(?m)^[0-9a-f]{40}", (data_directory(server) / "nodes.conf").read_text())) - current
            with server.connect() as connection:
                for node in former:
                    connection.request("CLUSTER", "FORGET", node)  # Another node may have propagated it already.
            return not former

        self._wait(lambda: all(map(forget_former_nodes, servers)), "the old nodes to be forgotten")

    def _have_agreed(self) -> bool:
        return all(have_node_quorum([*self._servers[group::3], self._witness_on[host_of(WITNESSES[group])]]) for group in SHARDS)

    def start(self, *starting: int) -> None:
        super().start(*starting)
        for host, witness in self._witness_on.items():
            if self._hosts[host].is_on and not witness.running():
                if witness.process and witness.wait() not in (0, -signal.SIGKILL):
                    raise RuntimeError(f"The witness on host {host} exited with status {witness.wait()}")
                witness.launch()

    def halt(self, *hosts: int) -> None:
        for host in hosts:
            self._witness_on[host].signal(signal.SIGTERM)
            self._witness_on[host].wait(REPAIR_SECONDS)
        super().halt(*hosts)

    def cut_power(self, *hosts: int) -> None:
        for host in hosts:
            self._witness_on[host].kill()
        super().cut_power(*hosts)

    def start_with_blank_disk(self, host: int) -> None:
        directory = data_directory(self._witness_on[host])
        shutil.rmtree(directory)
        directory.mkdir()
        super().start_with_blank_disk(host)

    def close(self) -> None:
        super().close()
        for witness in self._witness_on.values():
            if witness.running():
                witness.kill()

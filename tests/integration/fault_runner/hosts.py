"""Hosts that can be partitioned and switched off, and disks that lose their unsynced data in a power cut."""

import contextlib
import errno
import os
import pathlib
import shlex
import subprocess
import uuid
from collections.abc import Iterator, Sequence

from testbed.namespaces import Namespaces
from testbed.servers import REPOSITORY

DISK_SIZE = "16M"
LARGE_DISK_SIZE = "512M"
RECORDER = os.path.abspath(os.environ.get("SKEIN_DISK_RECORDER") or REPOSITORY / "build/release/tests/integration/libdisk_recorder.so")
# A command with this prefix cannot reach the machine's network, and leaves no process, mount or namespace behind.
ISOLATED = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc"]


def execute(*words: str | pathlib.Path) -> None:
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)


def mount_tmpfs(folder: pathlib.Path, size: str = "50%") -> None:
    folder.mkdir(exist_ok=True)
    execute("mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "tmpfs", folder)


class Host:
    """A network namespace with its own boot ID, because Skein repairs a torn AOF only after a reboot."""

    def __init__(self, namespaces: Namespaces, index: int, folder: pathlib.Path) -> None:
        self.index = index
        self.address: str = namespaces.address(index + 1)
        self.is_on = True
        self._permanent_rules: list[str] = []
        self._namespaces = namespaces
        self._inside: list[str] = namespaces.inside(namespaces.host(index + 1))
        self._boot_id = folder / f"boot{index}"
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        # setsid lets a kill include the server's children.
        script = f'mount --bind {shlex.quote(str(self._boot_id))} /proc/sys/kernel/random/boot_id && exec setsid "$@"'
        self.prefix = [*self._inside, "sh", "-c", script, "-"]

    def disconnect(self) -> None:
        self._namespaces.remove_host(self.index + 1)
        self.is_on = False

    def boot(self) -> None:
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        self._namespaces.add_host(self.index + 1)
        self.is_on = True
        if self._permanent_rules:
            self._install([])

    def close_port(self, port: int, peers: Sequence["Host"]) -> None:
        """Drops the traffic from `peers` to this port from now on, also after a reboot."""
        self._permanent_rules.append(f"-A INPUT -s {','.join(peer.address for peer in peers)} -p tcp --dport {port} -j DROP")
        self._install([])

    @contextlib.contextmanager
    def firewall(self, peers: Sequence["Host"], inbound: str | None, outbound: str | None) -> Iterator[None]:
        """Applies iptables targets to the traffic with `peers`. Clients are not affected."""
        addresses = ",".join(peer.address for peer in peers)
        rules = [f"-A {match} {addresses} -p tcp -j {action}"
                 for match, action in (("INPUT -s", inbound), ("OUTPUT -d", outbound)) if action]
        if inbound and inbound.startswith("REJECT"):
            # The resets that REJECT generates must not be filtered themselves.
            rules = [f"-A {chain} -p tcp --tcp-flags RST RST -j ACCEPT" for chain in ("INPUT", "OUTPUT")] + rules
        self._install(rules)
        yield
        self._install([])

    @contextlib.contextmanager
    def blocking(self, ports: Sequence[int], action: str) -> Iterator[None]:
        """Applies an iptables target to all traffic to these ports, including that of clients."""
        self._install([f"-A INPUT -p tcp --dport {port} -j {action}" for port in ports])
        yield
        self._install([])

    @contextlib.contextmanager
    def forgetting_connections(self, peers: Sequence["Host"]) -> Iterator[None]:
        """Drops all packets of the connections that are open to `peers`, as a firewall does that has lost its state."""
        addresses, rules = {peer.address for peer in peers}, []
        for line in subprocess.check_output([*self._inside, "ss", "-Htn", "state", "established"], text=True).splitlines():
            (_, port), (peer, peer_port) = (end.rsplit(":", 1) for end in line.split()[2:4])
            if peer in addresses:
                rules += [f"-A INPUT -p tcp -s {peer} --sport {peer_port} --dport {port} -j DROP",
                          f"-A OUTPUT -p tcp -d {peer} --dport {peer_port} --sport {port} -j DROP"]
        if not rules:
            raise AssertionError(f"{self.address} has no connection to another host")
        self._install(rules)
        yield
        self._install([])

    @contextlib.contextmanager
    def limiting_rate(self, peers: Sequence["Host"], megabits: int) -> Iterator[None]:
        """Limits the traffic to each of `peers` to this many megabits per second."""
        lines = ["qdisc add dev eth0 root handle 1: htb"]
        for number, peer in enumerate(peers, 1):
            lines += [f"class add dev eth0 parent 1: classid 1:{number} htb rate {megabits}mbit quantum 1500",
                      f"qdisc add dev eth0 parent 1:{number} bfifo limit 250000",
                      f"filter add dev eth0 parent 1: protocol ip u32 match ip dst {peer.address}/32 flowid 1:{number}"]
        subprocess.run([*self._inside, "tc", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)
        yield
        execute(*self._inside, "tc", "qdisc", "del", "dev", "eth0", "root")

    def _install(self, rules: list[str]) -> None:
        text = "\n".join(["*filter", *self._permanent_rules, *rules, "COMMIT\n"])
        subprocess.run([*self._inside, "iptables-restore", "--wait"], input=text, text=True, check=True)


def create_hosts(count: int, folder: pathlib.Path) -> list[Host]:
    """Also moves this process to the hosts' bridge. Requires that it runs under ISOLATED and has one thread."""
    mount_tmpfs(pathlib.Path("/run/netns"))
    namespaces = Namespaces(count).make()
    namespaces.enter_bridge()
    return [Host(namespaces, index, folder) for index in range(count)]


class Disk:
    """A tmpfs or, for power cuts, an ext4 file system on a loop device.

    The loop device's image has only what the kernel has written out, so a copy of it is what a power cut would leave.
    Unlike power/disk_recorder.cc, this also works for Redis, which writes its snapshots through stdio.
    """

    def __init__(self, path: pathlib.Path, can_lose_power: bool, can_fail: bool = False, size: str = DISK_SIZE) -> None:
        self.path = path
        self.filler = path / "filler"
        self.fault = path.with_suffix(".fault")  # This link affects only the commands that have the prefix.
        self.prefix = ["env", f"LD_PRELOAD={RECORDER}", f"DISK_ROOT={path}", f"DISK_RECORD={os.devnull}", f"DISK_SICK={self.fault}"] * can_fail
        self._image = path.with_suffix(".image")
        path.mkdir()
        if can_lose_power:
            execute("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", self._image, size)
            self._mount()
        else:
            mount_tmpfs(path, size)

    def _mount(self) -> None:
        execute("mount", "-t", "ext4", "-o", "loop,noatime", self._image, self.path)

    def flush(self) -> None:
        execute("sync", "--file-system", self.path)

    def fill(self) -> None:
        with open(self.filler, "ab") as filler:
            for size in (1 << 20, 4096):
                try:
                    while True:
                        os.posix_fallocate(filler.fileno(), self.filler.stat().st_size, size)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def drop_unsynced_data(self) -> None:
        """Requires that the processes that use the disk have ended."""
        copy = self._image.with_suffix(".copy")
        copied_version = None
        while copied_version != (version := self._image.stat().st_mtime_ns):  # Background writeback can tear a copy.
            execute("cp", "--sparse=always", self._image, copy)
            copied_version = version
        execute("umount", "--lazy", self.path)
        copy.replace(self._image)
        self._mount()

    def verify_power_cut(self) -> None:
        """Fails unless a power cut keeps an fsynced file and loses one that was only written."""
        synced, unsynced = self.path / "synced", self.path / "unsynced"
        for _ in range(3):  # Another program may flush all file systems at the wrong moment.
            synced.write_text("data")
            execute("sync", synced)
            unsynced.write_text("data")
            self.drop_unsynced_data()
            if synced.read_text() == "data" and not (unsynced.exists() and unsynced.read_text() == "data"):
                return
            unsynced.unlink(missing_ok=True)
        raise AssertionError("A power cut does not lose exactly the unsynced data on this machine")

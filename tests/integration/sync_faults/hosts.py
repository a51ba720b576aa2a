"""A host that can lose power: a network namespace, a boot ID, and an ext4 file system on a loop device.

The loop device's image has only what the kernel has written out, so a copy of it is what a power cut would leave. Unlike
power/disk_recorder.cc, this also works for Redis, which writes its snapshots through stdio.
"""

import pathlib
import shlex
import subprocess
import uuid

from testbed import mounts
from testbed.namespaces import Namespaces

DISK_SIZE = "64M"


def execute(*words: str | pathlib.Path) -> None:
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)


class Host:
    def __init__(self, namespaces: Namespaces, number: int, folder: pathlib.Path) -> None:
        self.address: str = namespaces.address(number)
        self.disk = folder / f"disk{number}"
        self.is_on = True
        self._namespaces = namespaces
        self._number = number
        self._image = folder / f"image{number}"
        self._boot_id = folder / f"boot{number}"
        # Skein repairs a torn AOF only after a reboot. setsid lets a kill include the server's children, and setpriv
        # ensures that no server outlives an interrupted run.
        own_boot_id = mounts.after(f"mount --bind {shlex.quote(str(self._boot_id))} /proc/sys/kernel/random/boot_id")
        self.prefix: list[str] = namespaces.inside(namespaces.host(number), *own_boot_id, "setsid", "setpriv", "--pdeathsig", "KILL")
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        self.disk.mkdir()
        execute("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", self._image, DISK_SIZE)
        self._mount()

    def _mount(self) -> None:
        execute("mount", "-t", "ext4", "-o", "loop,noatime", self._image, self.disk)

    def disconnect(self) -> None:
        self._namespaces.remove_host(self._number)
        self.is_on = False

    def boot(self) -> None:
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        self._namespaces.add_host(self._number)
        self.is_on = True

    def flush_disk(self) -> None:
        execute("sync", "--file-system", self.disk)

    def drop_unsynced_data(self) -> None:
        """Requires that the host's processes have ended."""
        copy = self._image.with_suffix(".copy")
        copied_version = None
        while copied_version != (version := self._image.stat().st_mtime_ns):  # Background writeback can tear a copy.
            execute("cp", "--sparse=always", self._image, copy)
            copied_version = version
        execute("umount", "--lazy", self.disk)
        copy.replace(self._image)
        self._mount()

    def verify_power_cut(self) -> None:
        """Fails unless a power cut keeps an fsynced file and loses one that was only written."""
        synced, unsynced = self.disk / "synced", self.disk / "unsynced"
        for _ in range(3):  # Another program may flush all file systems at the wrong moment.
            synced.write_text("data")
            execute("sync", synced)
            unsynced.write_text("data")
            self.drop_unsynced_data()
            if synced.read_text() == "data" and not (unsynced.exists() and unsynced.read_text() == "data"):
                return
            unsynced.unlink(missing_ok=True)
        raise AssertionError("A power cut does not lose exactly the unsynced data on this machine")

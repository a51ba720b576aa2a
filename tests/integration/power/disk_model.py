"""Models the state of a directory after a power failure, using the trace from disk_recorder.cc.

Fsynced data always survives. Any other sector may be lost or hold the state after any write to it, and any directory change that was not
fsynced may be lost. This is the worst behaviour of a disk that still honours fsync.
"""

import dataclasses
import pathlib

SECTOR = 512


@dataclasses.dataclass
class File:
    is_folder: bool = False
    steps: list = dataclasses.field(default_factory=list)  # (trace position, offset, bytes) or (trace position, size)
    synced: int = 0                                        # Steps before this trace position are durable.


class Disk:
    """Replays the trace `record` of file operations under the directory `root`."""

    def __init__(self, root, record):
        self.root = str(root)
        self.names = {self.root: File(is_folder=True)}  # The paths that the running server sees.
        self.name_steps = []                            # (trace position, directory, {name: file or None})
        descriptors = {}
        at = 0
        while at < len(record):
            place, end = at, record.index(b"\n", at)
            what, _, rest = record[at:end].decode().partition(" ")
            at = end + 1
            if what in "ODWTS":
                process, descriptor, *words = rest.split(" ", 3 if what == "O" else -1)
                who = process, descriptor
            if what == "O":
                path = words[1].rstrip("/")  # A trailing slash names the same directory.
                if path not in self.names:
                    # open() cannot create a directory, so a directory first seen here already existed.
                    self._name(place, {path: File(is_folder=pathlib.Path(path).is_dir())})
                descriptors[who] = self.names[path]
            elif what == "D":
                descriptors[process, words[0]] = descriptors[who]
            elif what == "W":
                offset, size = map(int, words)
                descriptors[who].steps.append((place, offset, record[at:at + size]))
                at += size
            elif what == "T":
                descriptors[who].steps.append((place, int(words[0])))
            elif what == "S":
                file = descriptors[who]
                file.synced = max(file.synced, int(words[0]))
            elif what == "M":
                self._name(place, {rest: File(is_folder=True)})
            elif what == "U":
                self._name(place, {rest: None})
            else:
                source, target = rest.split("\t")
                changes = {target: self.names.get(source)}
                if what == "R":
                    changes[source] = None
                self._name(place, changes)

    def _name(self, place, changes):
        folder = self.names.get(str(pathlib.Path(next(iter(changes))).parent))
        self.name_steps.append((place, folder, changes))
        for path, file in changes.items():
            if file is None:
                self.names.pop(path, None)
            else:
                self.names[path] = file

    def after_power_cut(self, chance):
        """Returns one random outcome as {path: content}. The content of a directory is None."""
        names = {self.root: self.names[self.root]}
        luck = chance.choice((0, 0.5, 1))
        for place, folder, changes in self.name_steps:
            if folder is not None and place >= folder.synced and chance.random() >= luck:
                continue
            for path, file in changes.items():
                if file is None:
                    names.pop(path, None)
                else:
                    names[path] = file
        return {path: None if file.is_folder else self._content(file, chance) for path, file in sorted(names.items())
                if str(pathlib.Path(path).parent) in names or path == self.root}

    @staticmethod
    def _content(file, chance):
        safe = [step for step in file.steps if step[0] < file.synced]
        later = file.steps[len(safe):]
        content = bytearray()
        for step in safe:
            _apply(content, step)
        if not later:
            return bytes(content)
        # Choose whether none, some or all of the unsynced writes survive. The file size persists independently of the data.
        luck = chance.choice((0, 0.5, 0.9, 1))
        length = later[:chance.randint(0, len(later))] if 0 < luck < 1 else later if luck else []
        sized = bytearray(content)
        for step in length:
            _apply(sized, step)
        size = len(sized)
        whole = bytearray(content)
        states = {}
        for step in later:
            if len(step) == 2:
                _apply(whole, step)
                continue
            _, offset, data = step
            for sector in range(offset // SECTOR, (offset + len(data) - 1) // SECTOR + 1):
                if states.setdefault(sector, chance.random() < luck):
                    begin = max(offset, sector * SECTOR)
                    piece = data[begin - offset:(sector + 1) * SECTOR - offset]
                    _apply(whole, (0, begin, piece))
                    # Later writes to this sector may be lost.
                    states[sector] = luck == 1 or chance.random() < 0.9
        return bytes(whole[:size].ljust(size, b"\0"))


def _apply(content, step):
    if len(step) == 2:
        size = step[1]
        del content[size:]
        content.extend(bytes(size - len(content)))
        return
    _, offset, data = step
    if len(content) < offset:
        content.extend(bytes(offset - len(content)))
    content[offset:offset + len(data)] = data


def write_folder(files, root, into):
    """Writes the `files` that `after_power_cut` returned for `root` to the directory `into`."""
    for path, content in files.items():
        target = pathlib.Path(into) / pathlib.Path(path).relative_to(root)
        if content is None:
            target.mkdir(exist_ok=True)
        else:
            target.write_bytes(content)

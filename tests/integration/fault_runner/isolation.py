"""Calls a function in a process and in namespaces of its own."""

import os
import pathlib
import pickle
import subprocess
import sys
from collections.abc import Callable
from typing import TypeVar

from .hosts import ISOLATED

T = TypeVar("T")


def call_isolated(function: Callable[..., T], arguments: tuple[object, ...], folder: pathlib.Path, seconds: float) -> T:
    """Creates `folder`, and writes the function's output to events.log there. Raises SubprocessError if the function fails or hangs."""
    folder.mkdir()
    with open(folder / "events.log", "wb") as events:
        subprocess.run([*ISOLATED, sys.executable, "-m", __name__], input=pickle.dumps((function, arguments, folder)), stdout=events, stderr=events,
                       env=os.environ | {"PYTHONPATH": str(pathlib.Path(__file__).parents[1]), "TMPDIR": str(folder)},
                       check=True, start_new_session=True, timeout=seconds)
    result: T = pickle.loads((folder / "result.pickle").read_bytes())
    return result


def main() -> None:
    function, arguments, folder = pickle.load(sys.stdin.buffer)
    (folder / "result.pickle").write_bytes(pickle.dumps(function(*arguments)))
    os._exit(0)  # After a failure, the clients' threads are still running.


if __name__ == "__main__":
    main()

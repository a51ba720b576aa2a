#!/usr/bin/python3
"""Prints the instructions per GET and SET that each server executes under callgrind, relative to the first one.

    tests/bench/instructions.py OLD_SERVER NEW_SERVER...

The counts include the event loop, but not the kernel. They hardly depend on the machine's load. Needs valgrind.
"""
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time

KEYS = 960
ROUNDS = 10
VALUE = "v" * 16
MODES = {"standalone": [], "cluster": ["--cluster-enabled", "yes"],
         "sync": ["--cluster-enabled", "yes", "--sync-replication", "yes", "--repl-diskless-sync-delay", "0"]}


def encode(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode()


def free_port() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return str(listener.getsockname()[1])


def measure(binary: str, mode: str, folder: pathlib.Path) -> dict[str, float]:
    processes: list[subprocess.Popen[bytes]] = []

    def start(*launcher: str) -> tuple[str, str]:
        port, bus_port = free_port(), free_port()
        processes.append(subprocess.Popen([*launcher, binary, "--port", port, "--cluster-port", bus_port, "--save", "", "--hz", "1",
                                           "--dir", tempfile.mkdtemp(dir=folder), *MODES[mode]], stdout=subprocess.DEVNULL))
        return port, bus_port

    def wait_for(port: str, text: str, *words: str) -> str:
        while text not in (reply := subprocess.run(["redis-cli", "-p", port, *words], capture_output=True, text=True).stdout):
            if any(process.poll() is not None for process in processes):
                sys.exit(f"{binary} has exited")
            time.sleep(0.2)
        return reply.strip()

    try:
        port, bus_port = start("valgrind", "-q", "--tool=callgrind", f"--callgrind-out-file={folder}/out")
        server = processes[0]
        if mode != "standalone":
            wait_for(port, "OK", "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
        if mode == "sync":
            replica, _ = start()
            wait_for(replica, "OK", "CLUSTER", "MEET", "127.0.0.1", port, bus_port)
            wait_for(replica, "OK", "CLUSTER", "REPLICATE", wait_for(port, "", "CLUSTER", "MYID"))
            wait_for(port, "sync_replicas_in_sync:1", "INFO")
        wait_for(port, "OK", "SET", "ready", "1")
        client = socket.create_connection(("127.0.0.1", int(port)))
        counts: dict[str, float] = {}
        for name, arguments, reply in (("SET", [VALUE], b"+OK\r\n"), ("GET", [], f"$16\r\n{VALUE}\r\n".encode())):
            requests = [encode(name, f"key:{i:012}", *arguments) for i in range(KEYS)]
            for depth in (1, 16):
                for round_number in range(ROUNDS * depth + 1):
                    if round_number == 1:  # The first round creates the keys.
                        subprocess.run(["vgdb", f"--pid={server.pid}", "zero"], check=True, capture_output=True)
                    for first in range(0, KEYS, depth):
                        client.sendall(b"".join(requests[first:first + depth]))
                        if client.recv(len(reply) * depth, socket.MSG_WAITALL) != reply * depth:
                            sys.exit(f"{binary} gave a wrong reply to {name}")
                subprocess.run(["vgdb", f"--pid={server.pid}", "dump"], check=True, capture_output=True)
                total = re.findall(r"^totals: (\d+)", (folder / f"out.{len(counts) + 1}").read_text(), re.MULTILINE)[0]
                counts[f"{name}, pipeline {depth}"] = int(total) / (ROUNDS * depth * KEYS)
        return counts
    finally:
        for process in processes:
            process.kill()
            process.wait()


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for mode in MODES:
        results = []
        for binary in sys.argv[1:]:
            with tempfile.TemporaryDirectory() as folder:
                results.append(measure(binary, mode, pathlib.Path(folder)))
        for case, first in results[0].items():
            columns = "".join(f"{counts[case]:9.1f} ({counts[case] / first - 1:+.2%})" for counts in results)
            print(f"{mode:11}{case:18}{columns}", flush=True)


if __name__ == "__main__":
    main()

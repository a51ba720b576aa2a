#!/usr/bin/python3
"""Runs clang-tidy on new C++ sources, headers and tests. scripts/tidy.sh calls it from the top of the checkout.

    scripts/tidy.py BUILD_DIRECTORY [FILE...]

Files are checked in the unity translation units of the build, because most of the time goes into the headers that they
share. Findings in older files are not reported. A unit is not checked again until its flags, a file that it
includes, .clang-tidy or clang-tidy changes. The cache is ~/.cache/skein/tidy, and all checkouts share it.
"""
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from typing import NamedTuple

# A file is new if it was added to one of these directories after the commit. A moved file keeps its age.
BASELINES = {"8eb3cfa5": ("src", "include"), "413ed43c": ("tests",)}
ROOT = pathlib.Path.cwd()
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "skein" / "tidy"
# Debian 12 and 13 both have version 22. Unlike earlier versions it skips system headers, which saves most of the time.
CLANG_TIDY = pathlib.Path(shutil.which("clang-tidy-22") or "clang-tidy-22").resolve()


class Unit(NamedTuple):
    source: str
    command: str
    includes: frozenset[str]  # Absolute paths of all files that the compiler reads.


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def find_old_files(baseline: str) -> set[str]:
    """Returns the current names of the files that existed at `baseline`.

    Renames are followed commit by commit, because git no longer recognizes a moved file after large edits.
    """
    names = set(output_of("git", "ls-tree", "-r", "--name-only", baseline).splitlines())
    options = ["-M", "-l0", "--diff-filter=DR", "--name-status"]
    changes = output_of("git", "log", "--reverse", "--first-parent", "--format=", *options, f"{baseline}..HEAD")
    for change in (changes + output_of("git", "diff", *options, "HEAD")).splitlines():
        _, name, *new_name = change.split("\t")
        if name in names:
            names.remove(name)
            names.update(new_name)
    return names


def find_new_files() -> list[str]:
    names: set[str] = set()
    for commit, folders in BASELINES.items():
        present = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard", "--", *folders)
        names |= set(present.splitlines()) - find_old_files(commit)
    return sorted(name for name in names if name.endswith((".cc", ".h")) and os.path.exists(name))


@functools.cache
def resolve(path: str) -> str:
    return os.path.realpath(path)


def read_units(build: pathlib.Path) -> list[Unit]:
    # Generated sources, such as the copies of layers with planted bugs, do not exist before a build.
    entries = [entry for entry in json.loads((build / "compile_commands.json").read_text())
               if os.path.exists(entry["file"]) and not re.search(r"/planted_(?!bugs_test)", entry["file"])]
    database = build / "scanned_commands.json"
    database.write_text(json.dumps(entries))
    commands = {entry["file"]: entry["command"] for entry in entries}
    rules = output_of(CLANG_TIDY.with_name("clang-scan-deps"), f"-compilation-database={database}")
    units = []
    for rule in rules.replace("\\\n", " ").splitlines():
        paths = [path.replace("\0", " ") for path in rule.partition(": ")[2].replace("\\ ", "\0").split()]
        units.append(Unit(paths[0], commands[paths[0]], frozenset(map(resolve, paths))))
    return sorted(units)


def choose_units(units: list[Unit], files: set[str]) -> list[Unit]:
    """Returns units that together include all `files`, preferring small ones."""
    chosen: list[Unit] = []
    for file in sorted(files, key=lambda name: (name.endswith(".h"), name)):
        if any(file in unit.includes for unit in chosen):
            continue
        candidates = [unit for unit in units if file in unit.includes]
        if not candidates:
            sys.exit(f"clang-tidy cannot check {file}, because no build target compiles or includes it.")
        chosen.append(min(candidates, key=lambda unit: len(unit.includes)))
    return chosen


def digest(data: bytes) -> str:
    """Returns a hash that does not depend on the location of the checkout."""
    return hashlib.sha256(data.replace(bytes(ROOT) + b"/", b"")).hexdigest()


@functools.cache
def digest_of_file(path: str) -> str:
    return digest(os.fsencode(path) + pathlib.Path(path).read_bytes())


def run_clang_tidy(unit: Unit, build: pathlib.Path) -> str:
    """Returns the findings for all of the project's files in `unit`, with paths relative to the checkout."""
    options = ["--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=-*"]
    inputs = sorted(map(digest_of_file, [*unit.includes, ".clang-tidy", str(CLANG_TIDY)]))
    cached = CACHE / digest(repr([options, unit.command, inputs]).encode())
    if not cached.exists():
        done = subprocess.run([str(CLANG_TIDY), "-p", str(build), *options, unit.source], text=True, capture_output=True)
        if done.returncode != 0:
            raise OSError(f"clang-tidy could not analyze {unit.source}:\n{done.stdout}{done.stderr}")
        partial = cached.with_suffix(f".{os.getpid()}")
        partial.write_text(done.stdout.replace(f"{ROOT}/", ""))
        partial.rename(cached)
    return cached.read_text()


def select_findings(output: str, files: set[str]) -> set[str]:
    findings = re.split(r"^(?=\S+:\d+:\d+: warning: )", output, flags=re.MULTILINE)
    return {finding for finding in findings if os.path.realpath(finding.partition(":")[0]) in files}


def main() -> int:
    build = pathlib.Path(sys.argv[1])
    try:
        files = {os.path.realpath(name) for name in sys.argv[2:] or find_new_files()}
    except subprocess.CalledProcessError:
        print("SKIPPED clang-tidy: it needs the full git history to tell new files from old ones")
        return int(bool(os.environ.get("CI")))
    units = choose_units(read_units(build), files)
    print(f"clang-tidy: checking {len(files)} files in {len(units)} translation units", flush=True)
    CACHE.mkdir(parents=True, exist_ok=True)
    findings: set[str] = set()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for run in [pool.submit(run_clang_tidy, unit, build) for unit in units]:
            findings |= {f"{run.exception()}\n"} if run.exception() else select_findings(run.result(), files)
    print(*sorted(findings), f"clang-tidy: {len(findings)} findings", sep="")
    return int(bool(findings))


if __name__ == "__main__":
    sys.exit(main())

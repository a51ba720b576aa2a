#!/usr/bin/env python3
"""Counts how the sources hang together: the largest classes, callbacks, circles, full folders, headers a source, tests.

    scripts/count-structure.py [checkout]

It reads text and compiles nothing, so its counts of members are close and not exact.
"""
import collections
import pathlib
import re
import statistics
import sys
from typing import Iterable, Iterator, Mapping, TypeVar

ROOT = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else pathlib.Path(__file__).parent.parent).resolve()
CODE = (".h", ".cc")
Node = TypeVar("Node")


def files_in(*folders: str, endings: tuple[str, ...] = CODE) -> list[pathlib.Path]:
    return sorted(path for folder in folders for path in (ROOT / folder).rglob("*") if path.suffix in endings)


def included_by(path: pathlib.Path) -> Iterator[pathlib.Path]:
    for bracket, name in re.findall(r'^#include ([<"])([^>"]+)', path.read_text(), re.M):
        places = [ROOT / "include"] if bracket == "<" else [up for up in path.parents if ROOT in up.parents]
        found = next((place / name for place in places if (place / name).is_file()), None)
        if found:
            yield found


def reached(start: Node, edges: Mapping[Node, Iterable[Node]]) -> set[Node]:
    seen, left = set(), list(edges[start])
    while left:
        one = left.pop()
        if one not in seen:
            seen.add(one)
            left.extend(edges[one])
    return seen


def members(body: str) -> tuple[int, int]:
    """The public functions and the fields of a class."""
    functions = fields = 0
    is_public = False
    for line in body.splitlines():
        if re.match(r" (public|protected|private):", line):
            is_public = "public" in line
        elif re.match(r"  [^ /}]", line):
            is_field = re.search(r"\w_( = .*|\{.*\})?;( +//.*)?$", line) and not re.search(r"\) (const )?\{", line)
            fields += bool(is_field)
            functions += is_public and not is_field and "(" in line and "std::function" not in line
    return functions, fields


def count_classes(product: list[pathlib.Path]) -> None:
    classes = []
    for path in product:
        for name, body in re.findall(r"^class ([\w:]+)[^;{]*\{\n(.*?)^\};", path.read_text(), re.M | re.S):
            classes.append((name, members(body)))
    for title, column in (("public functions", 0), ("fields", 1)):
        largest = sorted(classes, key=lambda one: -one[1][column])[:6]
        print(f"most {title}:", ", ".join(f"{one[0]} {one[1][column]}" for one in largest))


def count_circles(includes: Mapping[pathlib.Path, list[pathlib.Path]]) -> None:
    """A header and its source are one part, but for a layer's face with private parts behind it: those see its types."""
    def part(path: pathlib.Path) -> str:
        name = re.sub(r"^(include/skein|src)/", "", str(path.relative_to(ROOT).with_suffix("")))
        has_parts = path.suffix == ".cc" and any(ROOT / "src" in other.parents for other in includes[path])
        return name + ".cc" if has_parts and not path.with_suffix(".h").exists() else name

    edges: dict[str, set[str]] = collections.defaultdict(set)
    for path, others in includes.items():
        edges[part(path)] |= {part(other) for other in others} - {part(path)}
    reach = {one: reached(one, edges) for one in list(edges)}
    circles = {frozenset(other for other in reach[one] if one in reach.get(other, ())) for one in reach if one in reach[one]}
    print("circles:", len(circles))
    for circle in sorted(circles, key=lambda parts: (-len(parts), min(parts))):
        print(f"  {len(circle)}:", " ".join(sorted(circle)[:4]), "..." * (len(circle) > 4))


def main() -> None:
    product = files_in("src", "include")
    includes = collections.defaultdict(list, {path: list(included_by(path)) for path in product})
    count_classes(product)
    server = files_in("src/server", "include/skein/server")
    print("callbacks in server:", sum(len(re.findall(r"^ +std::function<.*>\s+\w+( = \{\})?;", path.read_text(), re.M)) for path in server))
    count_circles(includes)
    folders = collections.Counter(path.parent for path in files_in("src", "include", "tests", endings=CODE + (".py",)))
    print("folders above 25 files:", ", ".join(f"{folder.relative_to(ROOT)} {n}" for folder, n in folders.most_common() if n > 25))
    print("headers a source, median:", statistics.median(len(reached(path, includes)) for path in product if path.suffix == ".cc"))
    tests, source = (sum(path.read_text().count("\n") for path in paths) for paths in (files_in("tests", endings=CODE + (".py",)), product))
    print(f"tests to source: {tests} / {source} lines = {tests / source:.2f}")


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""Checks that links in the documentation, and references to its pages, have valid targets."""

import collections
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
MANUAL = sorted((ROOT / "docs").rglob("*.md"))
BESIDE_CODE = sorted(page for folder in ("src", "tests") for page in (ROOT / folder).rglob("*.md"))
PAGES = [*MANUAL, *sorted(ROOT.glob("*.md")), *BESIDE_CODE]


def prose(page):
    """Returns the text without code blocks, in which # starts a comment and ]( may be C++."""
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


def links(page):
    """Yields (file, anchor) for each local link."""
    for target in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
        if "://" not in target:
            name, _, anchor = target.partition("#")
            yield (page.parent / name).resolve() if name else page, anchor


def anchors(page):
    """Yields the heading anchors as GitHub generates them. The second heading with the same text gets the suffix -1."""
    seen = collections.Counter()
    for heading in re.findall(r"^#+ (.*)$", prose(page), flags=re.MULTILINE):
        name = re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
        yield f"{name}-{seen[name]}" if seen[name] else name
        seen[name] += 1


class Links(unittest.TestCase):
    def test_linked_files_and_headings_exist(self):
        found = [(page, file, anchor) for page in PAGES for file, anchor in links(page)]
        self.assertGreater(len(found), len(MANUAL))
        self.assertEqual([], [f"{page.relative_to(ROOT)}: {file.name}#{anchor}" for page, file, anchor in found
                              if not file.exists() or anchor and anchor not in anchors(file)])

    def test_the_index_links_to_every_page(self):
        index = ROOT / "docs/README.md"
        self.assertIn((index, ""), links(ROOT / "README.md"))
        self.assertEqual({index}, set(MANUAL) - {file for file, _ in links(index)})

    def test_the_guide_and_the_reference_do_not_link_to_pages_for_contributors(self):
        for_users = [page for page in MANUAL if page.parent.name in ("guide", "reference")]
        for_contributors = {*BESIDE_CODE, *(ROOT / "docs/internals").rglob("*.md")}
        self.assertTrue(for_users)
        self.assertEqual([], [f"{page.relative_to(ROOT)}: {file.relative_to(ROOT)}" for page in for_users for file, _ in links(page)
                              if file in for_contributors])

    def test_pages_referenced_in_source_files_exist(self):
        sources = [path for folder in ("cmake", "conf", "include", "packaging", "scripts", "src", "tests") for path in (ROOT / folder).rglob("*")
                   if path.is_file() and "corpus" not in path.parts and path.suffix != ".pyc"]
        # Man pages escape their hyphens.
        named = {(path, name.decode(), anchor.decode()) for path in sources + PAGES
                 for name, anchor in re.findall(rb"\b(docs/[\w/-]+\.md|(?:src|tests)/[\w/-]*README\.md)(?:#([\w-]+))?",
                                                path.read_bytes().replace(b"\\-", b"-"))}
        self.assertTrue(named)
        self.assertEqual([], [f"{path.relative_to(ROOT)}: {name}#{anchor}" for path, name, anchor in sorted(named)
                              if not (ROOT / name).exists() or anchor and anchor not in anchors(ROOT / name)])


if __name__ == "__main__":
    unittest.main()

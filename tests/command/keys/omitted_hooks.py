#!/usr/bin/python3
"""Checks that the snapshot equality test fails when any one hook is left out.

    tests/command/keys/omitted_hooks.py [BUILD_DIRECTORY]

It compiles the keyspace once more, with a switch in front of each hook, and links that into a copy of command_tests,
which must have been built. A crash or a hang counts as a failure of the test.
"""

import concurrent.futures
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]

# Each row has a name, a file, the hook's text, and its replacement, in which ON stands for "the hook is not omitted".
HOOKS = [
    ("key hook", "keyspace/pending_keys.cc", "if (!place) return;", "if (!ON || !place) return;"),
    ("borrowed string", "keyspace/pending_keys.cc", "taker_.before_frozen_changes(", "if (ON) taker_.before_frozen_changes("),
    ("key removal", "keyspace/database.cc", "  announce_change(key);\n  const bool expiring", "  if (ON) announce_change(key);\n  const bool expiring"),
    ("rename", "keyspace/database.cc", "  announce_change(key);\n  const auto at", "  if (ON) announce_change(key);\n  const auto at"),
    ("lost slot", "keyspace/database.cc", "    announce_change(key);\n    // The key was", "    if (ON) announce_change(key);\n    // The key was"),
    ("field expiry", "keyspace/database_fields.cc", "announce_change(key);", "if (ON) announce_change(key);"),
    ("flush", "keyspace/keyspace.cc", "if (context_.observer == nullptr ||", "if (!ON || context_.observer == nullptr ||"),
    ("flush of frozen values", "persist/snapshot_encoder.cc", "|| !readers_.empty());", "|| (ON && !readers_.empty()));"),
    ("old marks of fields", "persist/snapshot_encoder.cc", "if (reader.value->may_thaw())", "if (!ON || reader.value->may_thaw())"),
    ("old marks of keys", "keyspace/pending_keys.cc", "keyspace_.db(db).tables_.clear_pending();", "if (ON) keyspace_.db(db).tables_.clear_pending();"),
    ("contiguous record", "persist/snapshot_encoder.cc", "is_record_open_ = true;", "is_record_open_ = ON;"),
    ("deleted value", "keyspace/entry.cc", "if (!is_frozen()) return detach_value();", "if (!ON || !is_frozen()) return detach_value();"),
    ("converted value", "keyspace/entry.cc", "if (is_frozen()) [[unlikely]]", "if (ON && is_frozen()) [[unlikely]]"),
    ("assigned string", "keyspace/entry.cc", "if (entry->has_frozen_string()) [[unlikely]]\n", "if (ON && entry->has_frozen_string())\n"),
    ("grown string", "keyspace/entry.cc", "if (entry->has_frozen_string()) [[unlikely]] {", "if (ON && entry->has_frozen_string()) {"),
    ("moved string", "keyspace/entry.cc", "if (entry->has_frozen_string()) fresh", "if (ON && entry->has_frozen_string()) fresh"),
    ("string bytes", "keyspace/entry.cc", "frozen_string().before_write(", "if (ON) frozen_string().before_write("),
    ("field in place", "keyspace/values/field_table.cc", "!table_.is_pending(slot)", "!(ON && table_.is_pending(slot))"),
    ("field removal", "keyspace/values/field_table.cc", "if (was_pending) [[unlikely]]", "if (ON && was_pending)"),
    ("list push", "keyspace/values/list.cc", "Buffer& buffer = edit(number);", "Buffer& buffer = ON ? edit(number) : buffers_[number];"),
    ("list range", "keyspace/values/list.cc", "count) {\n  decompress(edit(buffer));", "count) {\n  decompress(ON ? edit(buffer) : buffers_[buffer]);"),
    ("list element", "keyspace/values/list.cc", "inner) {\n  decompress(edit(buffer));", "inner) {\n  decompress(ON ? edit(buffer) : buffers_[buffer]);"),
    ("list search", "keyspace/values/list.cc", "decompress(edit(at));", "decompress(ON ? edit(at) : buffer);"),
    ("list buffer", "keyspace/values/list.cc", "if (reader == nullptr ||", "if (!ON || reader == nullptr ||"),
    ("leaf append", "keyspace/values/score_tree.cc", "edit(*leaf).insert(end", "(ON ? edit(*leaf) : *leaf).insert(end"),
    ("leaf insert", "keyspace/values/score_tree.cc", "edit(*position.leaf)", "(ON ? edit(*position.leaf) : *position.leaf)"),
    ("leaf erase", "keyspace/values/score_tree.cc", "edit(*first.leaf)", "(ON ? edit(*first.leaf) : *first.leaf)"),
    ("left leaf", "keyspace/values/score_tree.cc", "edit(left)", "(ON ? edit(left) : left)"),
    ("right leaf", "keyspace/values/score_tree.cc", "edit(right)", "(ON ? edit(right) : right)"),
    ("leaf removal", "keyspace/values/score_tree.cc", "if (edit_observer_ != nullptr)", "if (ON && edit_observer_ != nullptr)"),
    ("score in place", "keyspace/values/sorted_set.cc", "tree.edit(*at.leaf)", "(ON ? tree.edit(*at.leaf) : *at.leaf)"),
    ("long members", "keyspace/values/sorted_set.cc", "tree.edit(*first.leaf);", "if (ON) tree.edit(*first.leaf);"),
    ("emptied sorted set", "keyspace/values/sorted_set.cc", "if (frozen() != nullptr)", "if (ON && frozen() != nullptr)"),
    ("node edit", "keyspace/values/stream.cc", "reader.needs(node))", "ON && reader.needs(node))"),
    ("node removal", "keyspace/values/stream.cc", "reader != nullptr &&", "ON && reader != nullptr &&"),
    ("new node", "keyspace/values/stream.cc", "if (frozen() != nullptr)", "if (ON && frozen() != nullptr)"),
    ("Bloom item", "modules/bloom/filter.cc", "last.each_offset(", "if (ON) last.each_offset("),
    ("Bloom chunk", "modules/bloom/filter.cc", "if (frozen() != nullptr)", "if (ON && frozen() != nullptr)"),
]

SWITCH = """#include <cstdlib>
#include <cstring>
inline bool is_hook_on(const char* name) {
  static const char* const omitted = std::getenv("SKEIN_OMITTED_HOOK");
  return omitted == nullptr || std::strcmp(omitted, name) != 0;
}
"""


def build_program(build, folder):
    """Returns the path of a command_tests in which SKEIN_OMITTED_HOOK names a hook to leave out."""
    shutil.copytree(ROOT / "src", folder / "src")
    (folder / "switch.h").write_text(SWITCH)
    for name, file, text, replacement in HOOKS:
        source = (folder / "src" / file).read_text()
        assert source.count(text) == 1, f"{name}: {file} has {text!r} {source.count(text)} times"
        (folder / "src" / file).write_text(source.replace(text, replacement.replace("ON", f'is_hook_on("{name}")')))
    commands = subprocess.check_output(["ninja", "-t", "commands", "command_tests"], cwd=build, text=True).splitlines()

    def compile_unit(unit):
        words = shlex.split(next(line for line in commands if f"-o CMakeFiles/{unit}_unit.dir/Unity/" in line))
        flags = [word for word in words if word.startswith(("-D", "-I", "-std", "-f"))]
        source = folder / f"{unit}.cc"
        source.write_text((build / words[-1]).read_text().replace(str(ROOT / "src"), str(folder / "src")))
        flags = [flag.replace(str(ROOT / "src"), str(folder / "src")) for flag in flags]
        subprocess.run(["c++", *flags, "-O1", "-w", "-include", folder / "switch.h", "-c", source, "-o", f"{source}.o"], check=True)
        return f"{source}.o"

    with concurrent.futures.ThreadPoolExecutor() as pool:
        objects = list(pool.map(compile_unit, ["data", "modules"]))
    # Objects that come before the archive replace its members.
    program = folder / "command_tests"
    link = commands[-1].replace("-o bin/command_tests", f"{' '.join(objects)} -Wl,--allow-multiple-definition -o {program}")
    subprocess.run(link, shell=True, cwd=build, check=True)
    return program


def passes(program, hook, timeout=None):
    # Freed memory is overwritten, so that reading it gives wrong bytes.
    environment = {**os.environ, "SKEIN_OMITTED_HOOK": hook, "SKEIN_SNAPSHOT_SEEDS": "300", "MALLOC_CONF": "junk:free"}
    try:
        done = subprocess.run([program, "--gtest_filter=Snapshot*", "--gtest_fail_fast"], env=environment,
                              capture_output=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        return False
    return done.returncode == 0


def main():
    build = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ROOT / "build" / "release").resolve()
    with tempfile.TemporaryDirectory() as folder:
        program = build_program(build, pathlib.Path(folder))
        begun = time.monotonic()
        assert passes(program, "none"), "the test fails with all hooks"
        timeout = 5 * (time.monotonic() - begun)
        missed = [name for name, *_ in HOOKS if passes(program, name, timeout)]
    print(f"The test failed without {len(HOOKS) - len(missed)} of {len(HOOKS)} hooks. Not noticed: {', '.join(missed) or 'none'}")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

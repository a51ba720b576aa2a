#!/usr/bin/python3
"""Checks that a test fails for each rule of src/tools/README.md#live-copy that is omitted.

It compiles the copy tool once more, with a switch for each omission, and links it with the objects of the release build.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
REPOSITORY = HERE.parents[2]
BUILD = REPOSITORY / "build" / "release"
# Each row has a test, a file, and a text in which OMITS is inserted where the brackets are.
OMISSIONS = [
    ("rule_2_changes_during_the_scan", "session.cc", "[[if (OMITS) feed_.await_barrier(), feed_.take(SIZE_MAX);]] if (++pages"),
    ("rule_5_swapdb", "source.cc", "if (cause.empty()[[ && !OMITS]]) cause = find_bulk_change"),
    ("rule_5_swapdb_with_reset_statistics", "node_status.cc", "[[if (OMITS) return {};]] for (const auto& [name, calls] : before.commands)"),
    ("rule_5_new_database", "source.cc", "if ([[!OMITS && ]]context_.selection.has_database(database.first) && !databases_.contains"),
    ("rule_5_flush_removes_keys_at_the_target", "session.cc", "Session::scan_target() {[[if (OMITS) return {};]]"),
    ("rule_5_lost_subscription", "change_feed.cc", 
     "[[if (OMITS && !exchanged) { ++subscription.pongs; changed_.notify_all(); continue; }]] if (!exchanged && status_)"),
    ("rule_6_another_writer", "target.cc", "if ([[!OMITS && ]]other_writes != node.other_writes) return"),
    ("rule_7_workers_stop_first", "session.cc", "Session::have_workers_stopped() {[[if (OMITS) return true;]]"),
    ("rule_7_pops_in_a_script", "find_workers.cc", "[[if (OMITS) found.pops.clear();]] context.workers.observe("),
    ("rule_7_workers_in_long_jobs", "find_workers.cc", "if (looks_closely[[ && !OMITS]]) {"),
    ("rule_8_the_fence_covers_replicas_and_can_be_lifted", "fence.cc", "shard.announced_replicas)) {[[if (OMITS) continue;]]"),
    ("rule_8_without_a_fence_the_writers_stop_first", "session.cc", "Session::await_writers() {[[if (OMITS) return true;]]"),
    ("rule_9_the_last_write_before_the_fence", "session.cc", "Session::copy_streams() {[[if (OMITS) return {};]]"),
    ("rule_9_a_write_during_the_last_pass", "session.cc", "if ([[!OMITS && ]]list_writes() != writes ||"),
    ("rule_9_a_selected_key_changes_during_the_last_pass", "session.cc", "changed_keys) {[[if (OMITS) return std::string();]] if (auto passed"),
    ("rule_9_the_replicas_confirm", "target.cc", "if (node.replicas == 0[[ || OMITS]]) continue;"),
    ("rule_9_a_full_target", "target.cc", "if ([[!OMITS && ]]now->evicted_keys > node.status.evicted_keys)"),
]


def plant(path, test, text):
    before, inserted, after = re.split(r"\[\[|\]\]", text)
    before, after = (r"\s*".join(map(re.escape, part.split())) for part in (before, after))
    condition = f'(std::getenv("OMIT") == std::string_view("{test}"))'
    source, count = re.subn(rf"({before})(\s*{after})", lambda found: found[1] + inserted.replace("OMITS", condition) + found[2], path.read_text())
    assert count == 1, f"{path.name} has {count} places for {test}"
    path.write_text(source)


def build(folder):
    shutil.copytree(REPOSITORY / "src/tools", folder / "tools")
    for test, name, text in OMISSIONS:
        plant(folder / "tools/copy" / name, test, text)
    commands = subprocess.check_output(["ninja", "-t", "commands", "skein-server"], cwd=BUILD, text=True).splitlines()
    compilation = next(command for command in commands if re.search(r" -c \S*copy_unit.dir/Unity/", command))
    original = compilation.split()[-1]
    (folder / "unit.cc").write_text((BUILD / original).read_text().replace(f"{REPOSITORY}/src/tools/", f"{folder}/tools/"))
    compilation = re.sub(r" -MD -MT .*", f" -w -o {folder}/unit.o -c {folder}/unit.cc", compilation).replace(f"{REPOSITORY}/src/tools", f"{folder}/tools")
    linking = next(command for command in commands if " -o bin/skein-server " in command).split(" && ")[1]
    # The linker takes the first definition of each function, which is the new one.
    linking = linking.replace(" -o bin/skein-server ", f" -Wl,--allow-multiple-definition {folder}/unit.o -o {folder}/skein-server ")
    subprocess.run(f"{compilation} && {linking}", shell=True, cwd=BUILD, check=True)


def passes(folder, test, omitted):
    environment = os.environ | {"SKEIN_SERVER": f"{folder}/skein-server", "OMIT": omitted, "SKEIN_SLOWNESS": "1"}
    path = next(path for path in HERE.glob("*_test.py") if f"def test_{test}(" in path.read_text())
    done = subprocess.run([sys.executable, path, "-k", f"*.test_{test}"], env=environment, text=True, capture_output=True, check=False)
    assert "Ran 1 test" in done.stderr, done.stderr
    print(f"{test} {'without its rule' if omitted else 'with all rules'}:", (re.findall(r"^\w*Error.*", done.stderr, flags=re.MULTILINE) or ["passed"])[0][:150])
    return done.returncode == 0


def main():
    with tempfile.TemporaryDirectory(prefix="skein-omitted-") as name:
        folder = pathlib.Path(name)
        build(folder)
        is_sound = passes(folder, OMISSIONS[0][0], "")
        missed = [test for test, _, _ in OMISSIONS if passes(folder, test, test)]
    print(f"{len(OMISSIONS) - len(missed)} of {len(OMISSIONS)} omissions were caught")
    return 0 if is_sound and not missed else 1


if __name__ == "__main__":
    sys.exit(main())

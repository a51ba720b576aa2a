"""Checks that a server binary was built with the flags of scripts/build-hardened.sh, and how it was linked."""

import pathlib
import re
import subprocess

# Debian's static Lua is hardened in every build, so an imported symbol proves nothing about Skein's code. The compiler
# flags are therefore checked by a function that Lua does not call, and by far more stack checks than Lua contains.
MINIMUM_STACK_CHECKS = 1000


def needs_beyond_glibc(binary: pathlib.Path) -> list[str]:
    """Returns the shared libraries, search paths and symbol versions that `binary` needs and glibc 2.34 does not provide."""
    headers = subprocess.check_output(["readelf", "--wide", "--dynamic", "--dyn-syms", str(binary)], text=True)
    libraries = re.findall(r"\((?:NEEDED|RUNPATH|RPATH)\).*\[(.*)\]", headers)
    versions = sorted(set(re.findall(r"@GLIBC_2\.(\d+)", headers)))
    return ([name for name in libraries if not re.fullmatch(r"lib[cm]\.so\.6|ld-linux-.*", name)] +
            [f"GLIBC_2.{minor}" for minor in versions if int(minor) > 34])


def missing_hardening(binary: pathlib.Path) -> list[str]:
    """Returns the names of the protections that `binary` lacks. Works on a stripped binary."""
    headers = subprocess.check_output(["readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", str(binary)], text=True)
    code = subprocess.check_output(["objdump", "--disassemble", "--no-show-raw-insn", "--no-addresses", str(binary)])
    present = {
        "stack protector": code.count(b"<__stack_chk_fail@") >= MINIMUM_STACK_CHECKS,
        "fortified calls": "__syslog_chk" in headers,
        "position independence": re.search(r"FLAGS_1.* PIE", headers),
        "read-only relocations": "GNU_RELRO" in headers and "BIND_NOW" in headers,
        "non-executable stack": re.search(r"GNU_STACK.* RW ", headers),
    }
    return [name for name, found in present.items() if not found]

"""Runs programs under a seccomp filter, to simulate a service manager's restrictions or an old kernel.

As a script, this file installs the filter and execs the command:  filters.py <rule>... -- <command>
"""

import ctypes
import os
import sys

ALLOW, KILL, FAIL = 0x7fff0000, 0x80000000, 0x00050000
IS_EQUAL, IS_AT_LEAST = 4, 5
# `SystemCallFilter=~ @privileged @resources` in Debian's unit removes these system calls from `@system-service`.
DEBIANS_UNIT = ("chown chown32 fchown fchown32 fchownat lchown lchown32 capset setfsuid setfsuid32 setgroups setgroups32 "
                "setresuid setresuid32 setreuid setreuid32 setuid setuid32 ioprio_set mbind migrate_pages move_pages nice "
                "sched_setaffinity sched_setattr sched_setparam sched_setscheduler set_mempolicy setpriority "
                "setrlimit").split()


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("how", ctypes.c_int), ("value", ctypes.c_uint64), ("unused", ctypes.c_uint64)]


def under(*rules):
    """Returns a Server command prefix that installs the rules.

    The rule "call" kills the process on that system call, and "call:errno" makes the call fail. Conditions of the form ":argument=value"
    or ":argument>value" may follow the errno.
    """
    return [sys.executable, os.path.abspath(__file__), *rules, "--"]


def comparison(text):
    argument, _, value = text.replace(">", "=").partition("=")
    return Comparison(int(argument), IS_AT_LEAST, int(value) + 1) if ">" in text else Comparison(int(argument), IS_EQUAL, int(value))


def load(rules):
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint32(ALLOW)))
    for rule in rules:
        name, *rest = rule.split(":")
        action = FAIL | int(rest[0]) if rest else KILL
        conditions = (Comparison * len(rest[1:]))(*map(comparison, rest[1:]))
        number = library.seccomp_syscall_resolve_name(name.encode())
        if library.seccomp_rule_add_array(context, ctypes.c_uint32(action), number, len(conditions), conditions) != 0:
            sys.exit(f"no rule: {rule}")
    if library.seccomp_load(context) != 0:
        sys.exit("the filter cannot be loaded")


if __name__ == "__main__":
    end = sys.argv.index("--")
    load(sys.argv[1:end])
    os.execvp(sys.argv[end + 1], sys.argv[end + 1:])

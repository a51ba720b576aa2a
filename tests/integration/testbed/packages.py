"""Installs the libraries and applications that tests need from npm, Debian or conda-forge on first use."""

import contextlib
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest

from .servers import REPOSITORY

BUILD = REPOSITORY / "build"
NPM_PROJECT = REPOSITORY / "tests" / "integration"
# Debian's way to keep a package from starting its service; see scripts/install-deps.sh.
POLICY = "/usr/sbin/policy-rc.d"
APT_HAS_NO_NETWORK = r"Temporary failure resolving|Could not resolve|Could not connect|Unable to connect"


@contextlib.contextmanager
def _locked(folder):
    """Holds an exclusive lock on the directory, because tests run in parallel."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _install(words, no_network, timeout):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=timeout, check=False)
    if done.returncode == 0:
        return
    if re.search(no_network, done.stdout):
        raise unittest.SkipTest(f"no network to install from: {done.stdout[:300]}")
    raise AssertionError(done.stdout)


def node_packages():
    """Installs the packages of package-lock.json into build/node, and returns the directory for NODE_PATH.

    Skips the test if npm has no network. To update a package, run this in tests/integration:

        npm install --package-lock-only --omit-lockfile-registry-resolved --save-exact <name>@latest
    """
    folder = BUILD / "node"
    with _locked(folder):
        files = {name: (NPM_PROJECT / name).read_bytes() for name in ("package.json", "package-lock.json")}
        digest = hashlib.sha256(b"".join(files.values())).hexdigest()
        # An interrupted installation leaves incomplete packages, so only this file shows that it has finished.
        installed = folder / "node_modules" / ".installed"
        if not installed.exists() or installed.read_text() != digest:
            shutil.rmtree(installed.parent, ignore_errors=True)
            for name, content in files.items():
                (folder / name).write_bytes(content)
            _install(["npm", "ci", "--prefix", str(folder), "--ignore-scripts", "--no-audit", "--no-fund",
                      "--fetch-retries=1", "--fetch-retry-mintimeout=1000"],
                     r"ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ENETUNREACH|ETIMEDOUT", 480)
            installed.write_text(digest)
    return folder / "node_modules"


def node_package_version(name):
    """Returns the exact version that package.json requires."""
    return json.loads((NPM_PROJECT / "package.json").read_text())["dependencies"][name]


def _is_installed(package):
    return subprocess.run(["dpkg-query", "--show", "--showformat=${db:Status-Status}", package], capture_output=True,
                          text=True, check=False).stdout == "installed"


def debian_packages(*packages):
    """Installs the missing packages without starting their services. Skips the test without apt, root or a network."""
    if not shutil.which("apt-get"):
        raise unittest.SkipTest(f"no apt to install {' '.join(packages)}")
    with _locked(BUILD / "apt"), contextlib.ExitStack() as afterwards:
        missing = [package for package in packages if not _is_installed(package)]
        if not missing:
            return
        if os.geteuid() != 0:
            raise unittest.SkipTest(f"only root can install {' '.join(missing)}")
        if not os.path.exists(POLICY):
            afterwards.callback(os.remove, POLICY)
            with open(POLICY, "w") as policy:
                policy.write("#!/bin/sh\nexit 101\n")
            os.chmod(POLICY, 0o755)
        apt = ["env", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C", "apt-get", "-qq", "-o", "DPkg::Lock::Timeout=120"]
        _install([*apt, "--error-on=any", "update"], APT_HAS_NO_NETWORK, 300)
        _install([*apt, "-y", "--no-install-recommends", "install", *missing], APT_HAS_NO_NETWORK, 900)


def debian_source(package, suite):
    """Returns the folder of a source package from the system's Debian mirror. It uses a private apt state, so it needs no root."""
    folder = BUILD / "debian-sources" / f"{package}-{suite}"
    debian_packages("dpkg-dev")
    with _locked(folder):
        if not (folder / "source").exists():
            mirrors = subprocess.check_output(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"], text=True).split()
            if not mirrors:
                raise unittest.SkipTest(f"apt has no Debian mirror to download {package} from")
            (folder / "lists" / "partial").mkdir(parents=True, exist_ok=True)
            (folder / "sources.list").write_text(f"deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {mirrors[0]} {suite} main\n")
            apt = ["env", "-C", folder, "LC_ALL=C", "apt-get", "-qq", "-o", f"Dir::Etc::sourcelist={folder}/sources.list",
                   "-o", "Dir::Etc::sourceparts=-", "-o", f"Dir::State::lists={folder}/lists", "-o", f"Dir::Cache={folder}"]
            _install([*apt, "update"], APT_HAS_NO_NETWORK, 300)
            _install([*apt, "source", package], APT_HAS_NO_NETWORK, 300)
            next(folder.glob(f"{package}-*")).rename(folder / "source")
    return folder / "source"


def conda_package(name, version):
    """Installs a conda-forge package without its dependencies and returns its directory.

    Programs are in `bin`; a Python library is in the directory itself. Skips the test without micromamba or a network.
    """
    folder = BUILD / "conda" / f"{name}-{version}"
    with _locked(folder.parent):
        if not any(folder.glob(f"conda-meta/{name}-*.json")):
            if not shutil.which("micromamba"):
                raise unittest.SkipTest(f"no micromamba to install {name}")
            _install(["micromamba", "create", "--yes", "--quiet", "--no-deps", "--prefix", str(folder),
                      "--channel", "conda-forge", f"{name}={version}"], r"resolve host|connect to server", 600)
    return folder

"""Makes the Debian packages, creates a minimal Debian root file system in a directory, and boots systemd in it."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from .packages import debian_packages
from .servers import REPOSITORY
from .waiting import patience, wait_until


def run(*words, timeout=1800, check=True, **options):
    """Runs a command and returns its output. With `check`, a nonzero exit status raises AssertionError."""
    done = subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=patience(timeout), check=False, **options)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, words))[-1500:]} ended with {done.returncode}:\n{done.stdout[-4000:]}")
    return done.stdout


def portable_build() -> pathlib.Path:
    """Links the objects of the build under test with SKEIN_PORTABLE, and returns the directory of that second build.

    It compiles only the few libraries of which Debian has no static version.
    """
    tested = pathlib.Path(os.environ.get("SKEIN_BUILD") or REPOSITORY / "build" / "release").resolve()
    preset = tested.name
    build = REPOSITORY / "build" / "portable" / preset
    build.mkdir(parents=True, exist_ok=True)
    launcher = pathlib.Path(__file__).resolve().with_name("reuse_object.sh")
    with (build / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Tests run in parallel.
        run("cmake", "-S", REPOSITORY, "--preset", preset, "-B", build, "-DSKEIN_TESTS=OFF", "-DSKEIN_PORTABLE=ON",
            f"-DCMAKE_CXX_COMPILER_LAUNCHER={launcher};{tested}")
        run("cmake", "--build", build, "--target", "skein-server")
    return build


def make_packages(folder, suffix=""):
    run(REPOSITORY / "scripts/package.sh", portable_build(), folder, env=os.environ | {"SKEIN_PACKAGE_SUFFIX": suffix})


def _bootstrapped(suite):
    """Returns a debootstrap tree, cached under build/, that callers must only copy. It uses the host's Debian mirror."""
    kept = REPOSITORY / "build" / "debian" / suite
    if not kept.exists():
        debian_packages("debootstrap")
        making = kept.with_suffix(".new")
        shutil.rmtree(making, ignore_errors=True)
        making.mkdir(parents=True)
        mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()[0]
        run("debootstrap", "--variant=minbase", suite, making, mirror)
        making.rename(kept)
    return kept


class Root:
    def __init__(self, suite="bookworm", copy_of=None):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="skein-debian-"))
        run("cp", "-aT", copy_of or _bootstrapped(suite), self.path)
        self.path.chmod(0o755)
        for name in ("/etc/apt/apt.conf.d", "/etc/ssl/certs", "/usr/local/share/ca-certificates", "/etc/resolv.conf", "/etc/hosts"):
            if os.path.exists(name) and not copy_of:
                (self.path / name[1:]).parent.mkdir(parents=True, exist_ok=True)
                run("cp", "-rLT", name, self.path / name[1:])

    def remove(self):
        run("rm", "-rf", "--one-file-system", self.path)

    def entered(self, *words, folder="/"):
        """Returns a command line that runs `words` in the chroot, in new PID and mount namespaces."""
        # Debian 13's procps does not notice a chroot that has its own process 1, and would change this machine's kernel settings.
        guard = "mount --bind -o ro $1/proc/sys $1/proc/sys;"
        return ["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-euc",
                f'mount -t proc proc $1/proc; mount --rbind /dev $1/dev; {guard} exec chroot "$@"', "-", self.path,
                "env", "--ignore-environment", f"--chdir={folder}", "HOME=/root", "DEBIAN_FRONTEND=noninteractive",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", *words]

    def run(self, script, **options):
        return run(*self.entered("bash", "-ec", script, **options), timeout=3600)

    def take_micromamba(self) -> None:
        micromamba = shutil.which("micromamba")
        assert micromamba, "this test needs micromamba on the PATH, to install the toolchain"
        shutil.copy(micromamba, self.path / "usr/local/bin")

    def install_toolchain(self, *parts: str) -> None:
        """Runs scripts/install-toolchain.sh in the chroot."""
        self.take_micromamba()
        shutil.copy(REPOSITORY / "scripts/install-toolchain.sh", self.path / "usr/local/sbin")
        self.run("apt-get -qq update; apt-get -qq -y --no-install-recommends install ca-certificates; install-toolchain.sh " + " ".join(parts))

    def take_sources(self, folder="/skein"):
        """Copies the repository's tracked files, and untracked files that are not ignored, into the chroot."""
        (self.path / folder[1:]).mkdir(exist_ok=True)
        run("bash", "-euo", "pipefail", "-c", 'git ls-files -z --cached --others --exclude-standard | tar --null -T - -c | tar -x -C "$1"',
            "-", self.path / folder[1:], cwd=REPOSITORY)


class Booted:
    """Boots a Root with systemd-nspawn, in the named network namespace or in one that has only loopback."""

    def __init__(self, root, namespace=None):
        debian_packages("systemd-container")
        # systemd-nspawn subdivides the cgroup that it starts in, so give it a dedicated one.
        self.groups = [pathlib.Path(mount) / root.path.name for _, mount, kind, options, *_ in
                       map(str.split, pathlib.Path("/proc/mounts").read_text().splitlines())
                       if kind == "cgroup2" or "name=systemd" in options]
        for group in self.groups:
            group.mkdir()
        enter = "".join(f"echo $$ >{group}/cgroup.procs; " for group in self.groups)
        network = f"--network-namespace-path=/run/netns/{namespace}" if namespace else "--private-network"
        self.console = tempfile.TemporaryFile("w+")
        self.process = subprocess.Popen(["sh", "-ec", enter + 'exec "$@"', "-", "systemd-nspawn", "--quiet", "--boot", "--register=no",
                                         "--keep-unit", network, "--console=pipe", "--link-journal=no", "--resolv-conf=off",
                                         "--directory", root.path], stdin=subprocess.DEVNULL, stdout=self.console, stderr=self.console)
        try:
            wait_until(self._has_booted, 60, "systemd to boot")
        except AssertionError:
            self.stop()
            raise

    def _has_booted(self):
        if self.process.poll() is not None:
            self.console.seek(0)
            raise AssertionError("systemd-nspawn has ended:\n" + self.console.read())
        self.init = run("pgrep", "--parent", self.process.pid, "--exact", "systemd", check=False).strip()
        return self.init and self.run("systemctl is-system-running", check=False).strip() in ("running", "degraded")

    def run(self, script, **options):
        return run("nsenter", "--all", "--root", "--wd", "--target", self.init, "env", "--ignore-environment", "HOME=/root",
                   "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive", "bash", "-ec", script, timeout=300, **options)

    def cut_power(self):
        os.kill(int(self.init), signal.SIGKILL)
        self.stop()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(patience(60))
        except subprocess.TimeoutExpired:
            os.kill(int(self.init), signal.SIGKILL)
            self.process.wait()
        self.console.close()
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(folder)

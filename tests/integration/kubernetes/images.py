"""Container images without a container engine. An image is a directory for /usr/local/bin, on top of a shared base."""

import json
import pathlib
import shlex
import shutil

from container_test import SETTINGS, stages
from testbed.debian import run
from testbed.servers import REPOSITORY

ENTRYPOINT, COMMAND, WORKDIR = json.loads(SETTINGS["ENTRYPOINT"]), json.loads(SETTINGS["CMD"]), SETTINGS["WORKDIR"]
ENVIRONMENT = dict(word.split("=", 1) for name, text in stages()[-1] if name == "ENV" for word in shlex.split(text))
ENVIRONMENT |= {"PATH": "/usr/local/bin:/usr/bin", "HOME": WORKDIR}


def make_base(bed):
    """Copies only the programs that the real image has, so that a pod's script cannot use others. The libraries are mounted later."""
    root = bed / "base"
    for name in ("usr/bin", "usr/lib", "usr/local/bin", "etc", "proc", "dev", "tmp", "data"):
        (root / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    for name, target in {"fd": "fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"}.items():
        (root / "dev" / name).symlink_to(f"/proc/self/{target}")
    if pathlib.Path("/usr/lib64").exists():
        shutil.copytree("/usr/lib64", root / "usr/lib64", symlinks=True)
    named = {word for name, text in stages()[-1] if name == "RUN" for word in text.split()}
    installed = [line.split(",") for line in run("dpkg-query", "-Wf", "${Package},${binary:Package},${Priority}\n").splitlines()]
    packages = [qualified for name, qualified, priority in installed if priority == "required" or name in named]
    for path in map(pathlib.Path, run("dpkg-query", "-L", *packages).splitlines()):
        if str(path.parent) in ("/bin", "/sbin", "/usr/bin", "/usr/sbin") and path.is_file():
            shutil.copy(path, root / "usr/bin")
    (root / "usr/bin/awk").symlink_to("mawk")
    (root / "tmp").chmod(0o1777)
    shutil.chown(root / "data", 999, 999)
    (root / "etc/passwd").write_text("root:x:0:0::/root:/bin/sh\nskein:x:999:999::/data:/bin/sh\n")
    (root / "etc/group").write_text("root:x:0:\nskein:x:999:\n")
    (root / "etc/nsswitch.conf").write_text("hosts: files dns\n")


def image_path(bed, image):
    """Ignores the registry in the image's name."""
    name = image.rpartition("/")[2]
    return bed / "images" / (name if ":" in name else f"{name}:latest")


def add_haproxy(bed, image):
    """Debian's HAProxy stands in for the official image."""
    image_path(bed, image).mkdir(parents=True)
    shutil.copy("/usr/sbin/haproxy", image_path(bed, image))


def add_image(bed, image, server):
    programs = image_path(bed, image)
    programs.mkdir(parents=True)
    shutil.copy(server, programs / "skein-server")
    for name, text in stages()[-1]:
        if name == "COPY" and not text.startswith("--from") and text.endswith(" /usr/local/bin/"):
            for source in text.split()[:-1]:
                shutil.copy(REPOSITORY / source, programs)

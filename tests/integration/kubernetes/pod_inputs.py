"""Builds a pod's environment variables and volumes from its spec, by the kubelet's rules."""

import base64
import functools
import math
import os
import pathlib
import re
import tempfile

from api import path_of

UNITS = {"": 1, "m": 1e-3, "k": 10**3, "M": 10**6, "G": 10**9, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30}


class NotStartable(Exception):
    """Keeps a container waiting until a retry succeeds. The arguments are the reason and the message of its status."""


def expand(text, variables):
    """Replaces $(NAME) if the variable exists, and $$ with $."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]), text)


def quantity(text):
    number, unit = re.fullmatch(r"([\d.]+)(\w*)", text).groups()
    return float(number) * UNITS[unit]


def downward_value(pod, source, container=None):
    if reference := source.get("resourceFieldRef"):
        name = reference.get("containerName", container)
        spec = next(each for each in pod["spec"].get("initContainers", []) + pod["spec"]["containers"] if each["name"] == name)
        kind, resource = reference["resource"].split(".")
        return str(math.ceil(quantity(spec["resources"][kind][resource]) / (quantity(reference["divisor"]) or 1)))
    path, key = re.fullmatch(r"([\w.]+)(?:\['(.*)'\])?", source["fieldRef"]["fieldPath"]).groups()
    value = functools.reduce(lambda parent, name: parent.get(name, {}), path.split("."), pod)
    return value.get(key, "") if key else value


def read_data(api, pod, kind, reference, keys=()):
    """Returns the entries of a Secret or ConfigMap as bytes. Unless the reference is optional, the object and `keys` must exist."""
    name = reference.get("name") or reference["secretName"]
    found = api.find(f"{kind.lower()}s", pod["metadata"]["namespace"], name)
    data = {key: base64.b64decode(value) if kind == "secret" else value.encode() for key, value in (found or {}).get("data", {}).items()}
    if not reference.get("optional") and (not found or set(keys) - set(data)):
        raise NotStartable("CreateContainerConfigError", f"{kind} {name} " + (f"lacks {set(keys) - set(data)}" if found else "not found"))
    return data


def environment(api, pod, container):
    variables = {}
    for source in container.get("envFrom", []):
        kind = "secret" if "secretRef" in source else "configMap"
        variables |= {source.get("prefix", "") + key: value.decode() for key, value in read_data(api, pod, kind, source[f"{kind}Ref"]).items()}
    for entry in container.get("env", []):
        if "valueFrom" not in entry:
            variables[entry["name"]] = expand(entry.get("value", ""), variables)
            continue
        (kind, reference), = entry["valueFrom"].items()
        if not kind.endswith("KeyRef"):
            variables[entry["name"]] = downward_value(pod, entry["valueFrom"], container["name"])
        elif reference["key"] in (data := read_data(api, pod, kind.removesuffix("KeyRef"), reference, [reference["key"]])):
            variables[entry["name"]] = data[reference["key"]].decode()
    return variables


def projected_files(api, pod, kind, source):
    """Yields each file's item, which has its path and perhaps a mode, and its contents."""
    if kind == "projected":
        for each in source["sources"]:
            yield from projected_files(api, pod, *next(iter(each.items())))
    elif kind in ("secret", "configMap"):
        data = read_data(api, pod, kind, source, [item["key"] for item in source.get("items", [])])
        items = source.get("items") or [{"key": key, "path": key} for key in data]
        yield from ((item, data[item["key"]]) for item in items if item["key"] in data)
    elif kind == "downwardAPI":
        yield from ((item, downward_value(pod, item).encode()) for item in source["items"])
    elif kind == "serviceAccountToken":
        path = path_of("serviceaccounts", pod["metadata"]["namespace"], pod["spec"]["serviceAccountName"])
        yield source, api.request("POST", f"{path}/token", {"spec": {}})["status"]["token"].encode()
    else:
        raise NotImplementedError(f"the test bed has no {kind} volumes")


def replace_files(folder, files, default_mode, group):
    """Replaces all files at once, by switching the symbolic link ..data."""
    version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=folder))
    version.chmod(0o755)
    for item, contents in files:
        path = version / item["path"]
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(contents)
        os.chown(path, 0, group or 0)
        path.chmod(item.get("mode", default_mode) | (0 if group is None else 0o440))
    (folder / "..new").symlink_to(version.name)
    (folder / "..new").rename(folder / "..data")
    old, new = {name for name in os.listdir(folder) if not name.startswith("..")}, set(os.listdir(version))
    for name in new - old:
        (folder / name).symlink_to(f"..data/{name}")
    for name in old - new:
        (folder / name).unlink()


def prepare_volume(api, pod, volume, parent):
    """Creates or refreshes a volume. Returns its directory, and whether it is always mounted read-only."""
    (kind, source), = (item for item in volume.items() if item[0] != "name")
    group = pod["spec"]["securityContext"].get("fsGroup")
    folder = parent / volume["name"]
    folder.mkdir(parents=True, exist_ok=True)
    if kind == "persistentVolumeClaim":
        claim = api.find("persistentvolumeclaims", pod["metadata"]["namespace"], source["claimName"])
        folder = pathlib.Path(api.find("persistentvolumes", None, claim["spec"]["volumeName"])["spec"]["hostPath"]["path"])
    elif kind == "emptyDir":
        folder.chmod(0o777)
    else:
        replace_files(folder, list(projected_files(api, pod, kind, source)), source["defaultMode"], group)
        return folder, True
    if group is not None:
        for path in (folder, *folder.glob("lost+found")):
            os.chown(path, -1, group)
            path.chmod(path.stat().st_mode | 0o2770)
    return folder, source.get("readOnly", False)

"""Runs one container of a pod in Linux namespaces, with its probes, its preStop hook and its restarts."""

import contextlib
import functools
import http.client
import os
import shlex
import signal
import socket
import ssl
import subprocess
import threading
import time

import images
from control_plane import API_SERVICE
from network import port_number
from pod_inputs import NotStartable, environment, expand
from testbed.debian import run
from testbed.waiting import patience, wait_until

TICK = 0.25
# A kubelet neither verifies a certificate in a probe nor presents one.
PROBE_CLIENTS = {"HTTP": http.client.HTTPConnection,
                 "HTTPS": functools.partial(http.client.HTTPSConnection, context=ssl._create_unverified_context())}


def timestamp():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Container:
    def __init__(self, pod, spec, restart_policy):
        if "restartPolicy" in spec or "postStart" in spec.get("lifecycle", {}):
            raise NotImplementedError("the test bed has neither sidecar init containers nor postStart hooks")
        self._pod, self._spec, self._restart_policy = pod, spec, restart_policy
        self._security = pod.spec["securityContext"] | spec.get("securityContext", {})
        self._folder = pod.folder / "containers" / spec["name"]
        self._folder.mkdir(parents=True)
        self.log = pod.bed / "logs" / pod.namespace / f"{pod.name}.{spec['name']}.{time.strftime('%H%M%S')}.log"
        self.log.parent.mkdir(exist_ok=True)
        self.log.touch()
        self.status = {"name": spec["name"], "image": spec["image"], "imageID": "", "ready": False, "restartCount": 0,
                       "state": {"waiting": {"reason": "ContainerCreating"}}}
        self.exit_code = None

    def _report(self, **changes):
        if self.status | changes != self.status:
            self.status = self.status | changes
            self._pod.report()

    def _mount_steps(self, image):
        """Yields the commands that assemble the root file system, in the container's own mount namespace."""
        root, stubs, layers = (self._folder / name for name in ("root", "stubs", "layers"))
        table = [f"overlay {root} overlay X-mount.mkdir,lowerdir={stubs}:{self._pod.bed}/base,upperdir={layers}/upper,workdir={layers}/work",
                 f"proc {root}/proc proc rw"]
        mounts = [("/usr/lib", "/usr/lib", True), ("/usr/local/bin", image, True),
                  (self._spec["terminationMessagePath"], self._folder / "message", False),
                  *((f"/dev/{name}", f"/dev/{name}", False) for name in ("null", "urandom")),
                  *((f"/etc/{name}", self._pod.folder / name, True) for name in ("hosts", "resolv.conf"))]
        for mount in self._spec.get("volumeMounts", []):
            folder, is_read_only = self._pod.volumes[mount["name"]]
            mounts.append((mount["mountPath"], folder / mount.get("subPath", ""), is_read_only or mount.get("readOnly")))
        for target, source, is_read_only in sorted(mounts):
            if not os.path.isdir(source):
                (stubs / target[1:]).parent.mkdir(parents=True, exist_ok=True)
                (stubs / target[1:]).touch()
            table.append(f"{source} {root}{target} none bind,X-mount.mkdir,{'ro' if is_read_only else 'rw'}")
        (self._folder / "fstab").write_text("\n".join(table) + "\n")
        yield "mount", "--no-mtab", "-t", "tmpfs", "-o", "X-mount.mkdir", "none", layers
        yield "mkdir", layers / "upper", layers / "work"
        yield "mount", "--no-mtab", "--all", "--fstab", self._folder / "fstab"
        yield "mount", "--bind", "-o", "ro", root / "proc/sys", root / "proc/sys"
        if self._security.get("readOnlyRootFilesystem"):
            yield "mount", "-o", "remount,bind,ro", root

    def _start(self):
        pod, spec = self._pod, self._spec
        image = images.image_path(pod.bed, spec["image"])
        if not image.exists():
            raise NotStartable("ErrImagePull", f"{image} does not exist")
        user = self._security.get("runAsUser", 0)
        if user == 0 and self._security.get("runAsNonRoot"):
            raise NotStartable("CreateContainerConfigError", "the container has runAsNonRoot, and would run as root")
        pod.refresh_volumes()
        own = environment(pod.api, pod.object, spec)
        variables = images.ENVIRONMENT | {"HOSTNAME": pod.hostname, "KUBERNETES_SERVICE_HOST": API_SERVICE, "KUBERNETES_SERVICE_PORT": "443"} | own
        group = self._security.get("runAsGroup", 0)
        prefix = ["setpriv", f"--reuid={user}", f"--regid={group}", f"--groups={self._security.get('fsGroup', group)}", "--no-new-privs",
                  "env", "--ignore-environment", f"--chdir={spec.get('workingDir', images.WORKDIR)}", *map("=".join, variables.items())]
        command = spec.get("command", images.ENTRYPOINT) + spec.get("args", [] if "command" in spec else images.COMMAND)
        (self._folder / "message").write_text("")
        (self._folder / "message").chmod(0o666)
        started = self._folder / "started"
        started.unlink(missing_ok=True)
        steps = [*self._mount_steps(image), ("hostname", pod.hostname), ("touch", started),
                 ("exec", "chroot", self._folder / "root", *prefix, *(expand(word, own) for word in command))]
        script = "\n".join(shlex.join(map(str, step)) for step in steps)
        with open(self.log, "a") as log:
            self._process = subprocess.Popen(pod.inside("unshare", "--mount", "--uts", "--pid", "--fork", "sh", "-ec", script),
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        wait_until(started.exists, 60, f"the mounts of the container with the log {self.log}")
        self._pid = run("pgrep", "--parent", self._process.pid, check=False).strip()  # It is empty if the command has already exited.
        (self._folder / "pid").write_text(self._pid)
        enter = ["nsenter", "--mount", "--uts", "--net", "--pid", "--root", f"--target={self._pid}", *prefix]
        (self._folder / "exec").write_text(f'exec {shlex.join(enter)} "$@"\n')

    def _signal(self, number):
        if self._pid and self._process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(self._pid), number)

    def _passes(self, handler, timeout):
        """Runs the action of a probe or hook."""
        with contextlib.suppress(OSError, http.client.HTTPException, subprocess.TimeoutExpired):
            if "exec" in handler:
                return 0 == subprocess.call(["sh", self._folder / "exec", *handler["exec"]["command"]], timeout=timeout,
                                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            if "sleep" in handler:
                time.sleep(min(handler["sleep"]["seconds"], timeout))
                return True
            request = handler.get("tcpSocket") or handler["httpGet"]
            address = self._pod.address, port_number([self._spec], request["port"])
            if "tcpSocket" in handler:
                socket.create_connection(address, timeout).close()
                return True
            with contextlib.closing(PROBE_CLIENTS[request["scheme"]](*address, timeout=timeout)) as connection:
                connection.request("GET", request["path"], headers={each["name"]: each["value"] for each in request.get("httpHeaders", [])})
                return 200 <= connection.getresponse().status < 400
        return False

    def _verdicts(self, kind, exited):
        """Yields a probe's result whenever it has reached its threshold. A container without that probe passes once."""
        if not (probe := self._spec.get(kind)):
            yield True
            return
        delay, previous, streak = probe.get("initialDelaySeconds", 0), None, 0
        while not exited.wait(delay):
            result = self._passes(probe, patience(probe["timeoutSeconds"]))
            delay, previous, streak = probe["periodSeconds"], result, streak + 1 if result == previous else 1
            if streak >= probe["successThreshold" if result else "failureThreshold"]:
                yield result

    def _probe_readiness(self, exited):
        for is_ready in self._verdicts("readinessProbe", exited):
            self._report(ready=is_ready)

    def _probe(self, exited, unhealthy):
        if not next(self._verdicts("startupProbe", exited), False):
            unhealthy.set()
            return
        readiness = threading.Thread(target=self._probe_readiness, args=(exited,))
        readiness.start()
        if not all(self._verdicts("livenessProbe", exited)):
            unhealthy.set()
        readiness.join()

    def _terminate(self):
        """The preStop hook and SIGTERM share the grace period, which a second deletion can shorten."""
        begun = time.monotonic()

        def ask_to_exit():
            if hook := self._spec.get("lifecycle", {}).get("preStop"):
                self._passes(hook, self._pod.grace_period)
            self._signal(signal.SIGTERM)

        asking = threading.Thread(target=ask_to_exit)
        asking.start()
        while self._process.poll() is None and time.monotonic() < begun + self._pod.grace_period:
            time.sleep(TICK)
        self._signal(signal.SIGKILL)
        asking.join()

    def _supervise(self):
        """Returns when the container has exited."""
        started_at, exited, unhealthy = timestamp(), threading.Event(), threading.Event()
        probes = threading.Thread(target=self._probe, args=(exited, unhealthy))
        probes.start()
        try:
            self._report(state={"running": {"startedAt": started_at}}, restartCount=self.status["restartCount"] + (self.exit_code is not None))
            while self._process.poll() is None:
                if self._pod.stopping.wait(TICK) or unhealthy.is_set():
                    self._terminate()
                    break
        finally:
            self._signal(signal.SIGKILL)
            exited.set()
        code = self._process.wait(patience(60))
        probes.join()
        self.exit_code = code if code >= 0 else 128 - code
        self._report(ready=False, state={"terminated": {
            "exitCode": self.exit_code, "reason": "Error" if code else "Completed", "message": (self._folder / "message").read_text(),
            "startedAt": started_at, "finishedAt": timestamp()}})

    def run(self):
        """Returns when the pod stops or the restart policy allows no further start."""
        backoff = 0
        while not self._pod.stopping.is_set():
            try:
                self._start()
            except NotStartable as error:
                self._report(state={"waiting": dict(zip(("reason", "message"), error.args))})
                self._pod.stopping.wait(5)
                continue
            self._supervise()
            if self._restart_policy == "Never" or self._restart_policy == "OnFailure" and self.exit_code == 0:
                return
            self._pod.stopping.wait(backoff)
            backoff = min(2 * backoff or 10, 300)

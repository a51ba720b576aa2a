#!/usr/bin/python3
"""Tests the main features of applications and frameworks that depend on Lua scripts. All except Gitea and huey come from Debian.

These tests belong to the long test run only, because each installs its packages, which requires root. Every application listens on
loopback, uses a configuration written by the test, and contacts no external host.
"""

import asyncio
import base64
import concurrent.futures
import contextlib
import http.client
import importlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from libraries_test import ClusterTest, OneNodeTest, script_counts  # noqa: E402
from testbed import free_port, wait_until  # noqa: E402
from testbed.packages import conda_package, debian_packages  # noqa: E402
from testbed.waiting import patience  # noqa: E402

CELERY_TASKS = """
import os
import celery

app = celery.Celery("tasks", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])

@app.task
def add(x, y):
    return x + y

@app.task
def total(numbers):
    return sum(numbers)
"""

CELERY_CALLER = """
import celery
from tasks import add, total

print(add.delay(2, 3).get(), celery.chord(add.s(number, number) for number in range(5))(total.s()).get())
"""

HUEY_TASKS = """
import os
import huey

queue = huey.RedisHuey(url=os.environ["REDIS_URL"])

@queue.task()
def add(x, y):
    return x + y
"""

HUEY_CALLER = """
from tasks import add

print(add(2, 3).get(blocking=True), add.schedule((4, 5), delay=2).get(blocking=True))
"""

SIDEKIQ_JOB = """
require "sidekiq"
Sidekiq.options[:poll_interval_average] = 0.1

class Sum
  include Sidekiq::Worker
  def perform(x, y)
    Sidekiq.redis { |redis| redis.rpush("sums", x + y) }
  end
end
"""

PHP_VISITS = """<?php
for ($visit = 0; $visit < 25; $visit++) {
    session_id("visitor");
    session_start() or exit(1);
    $visits = $_SESSION["visits"] = ($_SESSION["visits"] ?? 0) + 1;
    session_write_close();
}
echo $visits;
"""

LARAVEL = r"""<?php
require "Illuminate/autoload.php";

$node = ["host" => $argv[1], "port" => (int) $argv[2]];
$app = new Illuminate\Container\Container;
$app->instance("redis", new Illuminate\Redis\RedisManager(
    $app, "phpredis", $argv[3] == "cluster" ? ["options" => ["cluster" => "redis"], "clusters" => ["default" => [$node]]]
                                            : ["default" => $node]));
"""

LARAVEL_QUEUE = LARAVEL + r"""
class Sum {
    public static $results = [];
    public function fire($job, $data) {
        if ($data["shy"] && $job->attempts() == 1) return $job->release(0);
        self::$results[] = [$data["x"] + $data["y"], $job->attempts()];
        $job->delete();
    }
}

// The braces keep the queue's keys in one slot.
$queue = new Illuminate\Queue\RedisQueue($app["redis"], "{sums}");
$queue->setContainer($app);
$queue->push("Sum", ["x" => 1, "y" => 2, "shy" => false]);
$queue->push("Sum", ["x" => 3, "y" => 4, "shy" => true]);
$queue->later(1, "Sum", ["x" => 5, "y" => 6, "shy" => false]);
while ($queue->size() > 0) {
    ($job = $queue->pop()) ? $job->fire() : usleep(10000);
}
sort(Sum::$results);
echo json_encode(Sum::$results);
"""

LARAVEL_LOCKS = LARAVEL + r"""
$store = new Illuminate\Cache\RedisStore($app["redis"]);
[$first, $second] = [$store->lock("report", 600), $store->lock("report", 600)];
$seen["lock"] = [$first->get(), $second->get(), $second->release(), $first->release(), $second->get()];
$seen["add"] = [$store->add("once", 1, 600), $store->add("once", 2, 600)];
foreach (range(1, 3) as $attempt) {
    $seen["throttle"][] = $app["redis"]->throttle("calls")->allow(2)->every(600)->block(0)->then(fn () => true, fn () => false);
}
echo json_encode($seen);
"""

NGINX = """
load_module /usr/lib/nginx/modules/ngx_nchan_module.so;
daemon off;
pid {name}.pid;
error_log stderr notice;
events {{}}
http {{
    access_log off;
    client_body_temp_path body;
    fastcgi_temp_path fastcgi;
    proxy_temp_path proxy;
    scgi_temp_path scgi;
    uwsgi_temp_path uwsgi;
    upstream store {{ nchan_redis_server {url}; }}
    server {{
        listen 127.0.0.1:{port};
        location ~ ^/(\\w+)$ {{
            nchan_pubsub;
            nchan_channel_id $1;
            nchan_redis_pass store;
        }}
    }}
}}
"""

# The only loaded module needs neither maps nor DNS. rspamd creates a resolver anyway, so it is pointed at a socket that the test owns.
RSPAMD = """
options {{
    pidfile = "{folder}/rspamd.pid"; tempdir = "{folder}"; hs_cache_dir = "{folder}"; url_tld = "{folder}/domains";
    filters = ""; disable_hyperscan = true; disable_monitoring = true;
    dns {{ nameserver = ["127.0.0.1:{dns_port}"]; }}
}}
logging {{ type = "console"; level = "info"; }}
actions {{ reject = 15; }}
modules {{ path = "/usr/share/rspamd/plugins/ratelimit.lua"; }}
redis {{ servers = "{address}"; timeout = 30s; }}
ratelimit {{ rates {{ sender {{ selector = "from"; bucket {{ burst = 3; rate = "1 / 1d"; }} }} }} }}
worker "normal" {{ bind_socket = "127.0.0.1:{port}"; count = 1; }}
"""

# Gitea checks for updates in a cron task, which is disabled here.
GITEA = """
WORK_PATH = {folder}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DISABLE_SSH = true
OFFLINE_MODE = true
[cron.update_checker]
ENABLED = false
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[global_lock]
SERVICE_TYPE = redis
SERVICE_CONN_STR = {url}/0
"""


def python_module(name, *packages):
    debian_packages(*packages)
    importlib.invalidate_caches()
    return importlib.import_module(name)


def request(port, method, path, body=None, headers=None):
    """Sends an HTTP request and returns the response, with its body in `text`."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=patience(30))) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        response.text = response.read().decode()
        return response


def stop_process_group(process):
    """Stops the process and its workers. They share a process group whose ID is the parent's PID."""
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(patience(10))
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class Applications:
    """Holds the shared helpers, and the tests of applications that also support Redis Cluster."""

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-test-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.server = self.servers[0]
        self.url = f"redis://{self.server.address}"
        self.url_with_kind = f"redis+cluster://{self.server.address}" if self.kind == "cluster" else self.url
        self.environment = os.environ | {"REDIS_URL": self.url, "HOME": str(self.folder)}
        for server in self.servers:
            server.ask("FLUSHALL")

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def output_of(self, *words):
        done = subprocess.run([str(word) for word in words], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=patience(60), check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout.strip()

    @contextlib.contextmanager
    def running(self, *words):
        """Runs a program in the background and yields the path of its output file. Adds the output to any exception from the block."""
        with tempfile.NamedTemporaryFile(dir=self.folder) as output:
            process = subprocess.Popen([str(word) for word in words], cwd=self.folder, env=self.environment,
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
            log = pathlib.Path(output.name)
            try:
                yield log
            except Exception as error:
                error.add_note(f"{words[0]} printed:\n{log.read_text(errors='replace')[-4000:]}")
                raise
            finally:
                stop_process_group(process)

    def test_flask_limiter(self):
        flask_limiter = python_module("flask_limiter", "python3-flask-limiter")
        import flask
        for strategy in ("fixed-window", "moving-window"):
            with self.subTest(strategy):
                app = flask.Flask(__name__)
                limiter = flask_limiter.Limiter(lambda: strategy, app=app, storage_uri=self.url_with_kind, strategy=strategy,
                                                headers_enabled=True)
                app.route("/")(limiter.limit("3 per hour")(lambda: "hello"))
                responses = [app.test_client().get("/") for _ in range(4)]
                self.assertEqual([(200, "2"), (200, "1"), (200, "0"), (429, "0")],
                                 [(each.status_code, each.headers["X-RateLimit-Remaining"]) for each in responses])
        self.assert_scripts_ran()

    def laravel(self, program):
        debian_packages("php-cli", "php-redis", "php-laravel-framework")
        path = self.write("program.php", program)
        return json.loads(self.output_of("php", path, self.server.host, self.server.port, self.kind))

    def test_laravel_queue(self):
        """Checks the result and attempt count of a normal job, a job that is released once, and a delayed job."""
        self.assertEqual([[3, 1], [7, 2], [11, 1]], self.laravel(LARAVEL_QUEUE))
        self.assert_scripts_ran()

    def test_laravel_locks(self):
        self.assertEqual({"lock": [True, False, False, True, True], "add": [True, False], "throttle": [True, True, False]},
                         self.laravel(LARAVEL_LOCKS))
        self.assert_scripts_ran()

    def test_nchan(self):
        """Messages published on one nginx are read on another: first two stored messages, then one that a subscriber waits for."""
        debian_packages("nginx", "libnginx-mod-nchan")
        publisher, subscriber = free_port(), free_port()

        def nginx(port):
            path = self.write(f"{port}.conf", NGINX.format(name=port, port=port, url=self.url))
            return self.running("/usr/sbin/nginx", "-e", "stderr", "-p", self.folder, "-c", path)

        def read_after(last):
            seen = {"If-Modified-Since": last.getheader("Last-Modified"), "If-None-Match": last.getheader("Etag")} if last else {}
            return request(subscriber, "GET", "/news", headers=seen)

        with concurrent.futures.ThreadPoolExecutor(1) as thread, nginx(publisher) as one, nginx(subscriber) as other:
            # nchan may never answer a request that arrives before it has connected.
            wait_until(lambda: all("store: ready" in log.read_text() for log in (one, other)), 30, "nchan to connect")
            for text in ("first", "second"):
                self.assertIn(request(publisher, "POST", "/news", text).status, (201, 202))
            first = read_after(None)
            second = read_after(first)
            third = thread.submit(read_after, second)
            wait_until(lambda: any(server.ask("PUBSUB", word, "*news*") for server in self.servers
                                   for word in ("CHANNELS", "SHARDCHANNELS")), 15, "the subscription")
            request(publisher, "POST", "/news", "third")
            self.assertEqual(["first", "second", "third"], [first.text, second.text, third.result().text])
        self.assert_scripts_ran()

    def test_gitea(self):
        """Gitea renames a repository under a lock. The second rename succeeds only if a script released the lock after the first."""
        port = free_port()
        path = self.write("app.ini", GITEA.format(folder=self.folder, port=port, url=self.url_with_kind))
        gitea = [conda_package("gitea", "1.25") / "bin" / "gitea", "--work-path", self.folder, "--config", path]
        self.output_of(*gitea, "migrate")
        self.output_of(*gitea, "admin", "user", "create", "--username=ann", "--password=only-a-test", "--email=ann@mail.example",
                       "--must-change-password=false")
        headers = {"Authorization": f"Basic {base64.b64encode(b'ann:only-a-test').decode()}", "Content-Type": "application/json"}

        def give_name(method, path, name):
            response = request(port, method, f"/api/v1/{path}", json.dumps({"name": name}), headers)
            self.assertEqual(f"ann/{name}", json.loads(response.text).get("full_name"), response.text)

        with self.running(*gitea, "web"):
            wait_until(lambda: request(port, "GET", "/api/healthz").status == 200, 60, "Gitea to answer")
            give_name("POST", "user/repos", "first")
            give_name("PATCH", "repos/ann/first", "second")
            give_name("PATCH", "repos/ann/second", "third")
            self.assertEqual([], [key for server in self.servers for key in server.ask("KEYS", "*repo_working*")])
        self.assert_scripts_ran()


class OneNode(Applications, OneNodeTest):
    def test_celery(self):
        """A worker looks for abandoned tasks under a lock, which a script frees."""
        debian_packages("python3-celery")
        self.write("tasks.py", CELERY_TASKS)
        with self.running(sys.executable, "-m", "celery", "--app=tasks", "worker", "--concurrency=1", "--without-mingle"):
            self.assertEqual("5 20", self.output_of(sys.executable, self.write("caller.py", CELERY_CALLER)))
            wait_until(lambda: script_counts(self.servers)[0], 30, "the worker to free its lock")
        self.assert_scripts_ran()

    def test_django_redis(self):
        settings = python_module("django.conf", "python3-django-redis").settings
        settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": self.url}})
        from django.core.cache import cache
        with self.assertRaises(ValueError):
            cache.incr("visits")
        cache.set("visits", 0)

        def visit(_):
            with cache.lock("lock", sleep=0.005, blocking_timeout=patience(15)):
                cache.set("visits", cache.get("visits") + 1)

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(visit, range(40)))
        self.assertEqual(42, cache.incr("visits", 2))
        self.assert_scripts_ran()

    def test_django_channels(self):
        """A script delivers a MessagePack message to a group and must not alter its bytes."""
        core = python_module("channels_redis.core", "python3-channels-redis")
        message = {"type": "chat", "bytes": bytes(range(256))}

        async def chat():
            sender, *members = layers = [core.RedisChannelLayer(hosts=[self.url]) for _ in range(3)]
            channels = [await member.new_channel() for member in members]
            for channel in channels:
                await sender.group_add("room", channel)
            await sender.group_send("room", message)
            received = [await member.receive(channel) for member, channel in zip(members, channels)]
            for layer in layers:
                await layer.flush()
            return received

        self.assertEqual([message, message], asyncio.run(asyncio.wait_for(chat(), patience(30))))
        self.assertEqual(0, self.server.ask("DBSIZE"))
        self.assert_scripts_ran()

    def test_dogpile_cache(self):
        """When several cache regions miss the same key, only one computes the value."""
        dogpile = python_module("dogpile.cache", "python3-dogpile.cache")
        arguments = {"url": self.url, "distributed_lock": True, "thread_local_lock": False, "lock_sleep": 0.005}
        computed = []

        def read(number):
            def compute():
                computed.append(number)
                return "dear"

            return dogpile.make_region().configure("dogpile.cache.redis", arguments=arguments).get_or_create("price", compute)

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            self.assertEqual(["dear"] * 8, list(threads.map(read, range(8), timeout=patience(30))))
        self.assertEqual(1, len(computed))
        self.assert_scripts_ran()

    def test_huey(self):
        """The consumer takes a delayed task from its schedule with a script."""
        self.environment["PYTHONPATH"] = str(conda_package("huey", "2.6"))
        self.write("tasks.py", HUEY_TASKS)
        with self.running(sys.executable, "-m", "huey.bin.huey_consumer", "tasks.queue"):
            self.assertEqual("5 9", self.output_of(sys.executable, self.write("caller.py", HUEY_CALLER)))
        self.assert_scripts_ran()

    def test_sidekiq(self):
        """A script takes the jobs that are due from the schedule, and leaves the others."""
        debian_packages("ruby-sidekiq")
        job = self.write("job.rb", SIDEKIQ_JOB)
        self.output_of("/usr/bin/ruby", "-r", job, "-e", "Sum.perform_in(1, 2, 3); Sum.perform_in(3600, 4, 5)")
        self.assertEqual(2, self.server.ask("ZCARD", "schedule"))
        with self.running("/usr/bin/sidekiq", "--require", job, "--concurrency", 1):
            self.assertEqual([b"5"], wait_until(lambda: self.python_client().lrange("sums", 0, -1), 60, "the job's result"))
        self.assertEqual(1, self.server.ask("ZCARD", "schedule"))
        self.assert_scripts_ran()

    def test_phpredis_session_locks(self):
        """Four processes increment a counter in one PHP session without losing an update."""
        debian_packages("php-cli", "php-redis")
        settings = ["session.save_handler=redis", f"session.save_path=tcp://{self.server.address}", "session.use_cookies=0",
                    "redis.session.locking_enabled=1", "redis.session.lock_retries=-1", "redis.session.lock_wait_time=2000"]
        words = ["php", *(f"-d{setting}" for setting in settings), self.write("visits.php", PHP_VISITS)]
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            self.assertEqual(100, max(threads.map(lambda _: int(self.output_of(*words)), range(4))))
        self.assertEqual([b"PHPREDIS_SESSION:visitor"], self.python_client().keys())
        self.assert_scripts_ran()

    def test_rspamd(self):
        """rspamd defers a sender's mail once the sender's rate limit bucket, which scripts maintain, is full."""
        debian_packages("rspamd")
        port = free_port()
        resolver = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        resolver.bind(("127.0.0.1", 0))
        self.write("domains", "example\n")
        path = self.write("rspamd.conf", RSPAMD.format(folder=self.folder, port=port, dns_port=resolver.getsockname()[1],
                                                       address=self.server.address))

        def action(sender):
            mail = f"From: {sender}\r\nTo: reader@mail.example\r\nSubject: Hello\r\n\r\nHow are you?\r\n"
            envelope = {"From": sender, "Rcpt": "reader@mail.example"}
            return json.loads(request(port, "POST", "/checkv2", mail, envelope).text)["action"]

        with self.running("rspamd", "--no-fork", "--insecure", "--config", path, f"--var=DBDIR={self.folder}",
                          f"--var=RUNDIR={self.folder}"):
            wait_until(lambda: action("early@mail.example") and script_counts(self.servers)[0], 60, "rspamd to load its scripts")
            actions = [action("busy@mail.example") for _ in range(6)]
            self.assertEqual(["no action"] * 3 + ["soft reject"] * 3, actions)
            self.assertEqual("no action", action("quiet@mail.example"))
        self.assert_scripts_ran()


class ThreePrimaries(Applications, ClusterTest):
    pass


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/python3
"""Tests TLS clients: authentication, error reporting and certificate reloading."""

import os
import random
import shutil
import signal
import ssl
import sys
import threading
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import redis  # noqa: E402

from testbed import Connection, Server, free_port, redis_cli, request_bytes, wait_until  # noqa: E402
from testbed.findings import findings  # noqa: E402
from testbed.resp import Closed  # noqa: E402
from testbed.tls import Authority, home, openssl, tls_server, usual  # noqa: E402

VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)


class TlsCase(unittest.TestCase):
    def start(self, **options):
        server = tls_server(**options)
        self.addCleanup(server.stop)
        return server.start()

    def is_served(self, server, context, port=None):
        try:
            with Connection(port or server.port, tls=context) as client:
                return client.request("PING") == b"+PONG\r\n"
        except (OSError, Closed):
            return False

    def wait_logged(self, server, text):
        wait_until(lambda: text in server.log(), 10, f"{text!r} in the log")


class Clients(TlsCase):
    def test_stock_clients(self):
        server = self.start()
        self.assertEqual("OK\n", redis_cli(*usual().cli_words, "-p", server.port, "set", "k", "v"))
        client = redis.Redis(host="127.0.0.1", port=server.port, ssl=True, ssl_certfile=usual().certificate, ssl_keyfile=usual().key,
                             ssl_ca_certs=usual().trusted)
        self.addCleanup(client.close)
        self.assertEqual(b"v", client.get("k"))
        fields = server.info()
        self.assertEqual(str(server.port), fields["tcp_port"])
        self.assertEqual(usual().serial, fields["tls_server_cert_serial"])
        self.assertAlmostEqual(365 * 86400, int(fields["tls_server_cert_expires_in_seconds"]), delta=3600)

    def test_value_sizes_around_tls_record_boundaries(self):
        server = self.start()
        rng = random.Random(1)
        sizes = [0, 1, *(edge + step for edge in (1 << 14, 1 << 15, 1 << 16) for step in range(-40, 8, 3)), 1 << 20, 9_000_001]
        for version in VERSIONS:
            with Connection(server.port, tls=usual().context(version=version)) as client:
                for size in sizes:
                    value = rng.randbytes(size)
                    client.ask("SET", "k", value)
                    self.assertTrue(value == client.ask("GET", "k"), size)

    def test_slow_reader_gets_all_replies_and_a_clean_tls_shutdown(self):
        server = self.start()
        values = [random.Random(size).randbytes(size) for size in (10, 5000, 20_000, 300_000)]
        with server.connect() as client:
            for number, value in enumerate(values):
                client.ask("SET", number, value)
            client.send(b"".join(request_bytes("GET", number % 4) for number in range(200)) + request_bytes("QUIT"))
            wait_until(lambda: b" omem=0 " not in server.ask("CLIENT", "LIST").splitlines()[0], 10, "replies to be buffered")
            client.socket.suppress_ragged_eofs = False
            wanted = b"".join(b"$%d\r\n%s\r\n" % (len(value), value) for value in values) * 50 + b"+OK\r\n"
            self.assertTrue(wanted == client.read_until_closed())

    def test_pipeline_with_more_records_than_one_read_decrypts(self):
        server = self.start()
        with server.connect() as client:
            client.send(request_bytes("BLPOP", "list", 0))
            for _ in range(3000):
                client.send(request_bytes("INCR", "n"))
            server.ask("RPUSH", "list", "x")
            client.read_reply()
            self.assertEqual([b":%d\r\n" % n for n in range(1, 3001)], [client.read_reply() for _ in range(3000)])

    def test_many_clients_ready_at_once_and_subscribers_with_full_sockets(self):
        server = self.start()
        clients = [server.connect() for _ in range(40)]
        values = [random.Random(number).randbytes(number * 110) for number in range(len(clients))]
        for client in clients:
            self.addCleanup(client.close)
        server.signal(signal.SIGSTOP)
        for number, client in enumerate(clients):
            client.send(request_bytes("SET", number, values[number]) + request_bytes("SUBSCRIBE", "news"))
        server.signal(signal.SIGCONT)
        for client in clients:
            self.assertEqual(b"+OK\r\n", client.read_reply())
            client.read_reply()
        self.assertEqual(values, [value for _, value in server.ask("MGET", *range(len(clients)))])
        for client in clients[4:]:
            client.close()
        messages = [b"%015000d" % number for number in range(450)]
        with server.connect() as publisher:
            for message in messages:
                publisher.ask("PUBLISH", "news", message)
        for client in clients[:4]:
            self.assertTrue(all(client.read_reply().endswith(message + b"\r\n") for message in messages))

    def test_tls_auth_clients_decides_whether_a_certificate_is_required(self):
        server = self.start()
        untrusted = Authority("elsewhere").issue("stranger").trusting(home())
        for setting, wanted in (("yes", [True, False, False]), ("optional", [True, True, False]), ("no", [True, True, True])):
            server.ask("CONFIG", "SET", "tls-auth-clients", setting)
            for version in VERSIONS:
                contexts = (usual().context(True, version), usual().context(False, version), untrusted.context(True, version))
                self.assertEqual(wanted, [self.is_served(server, each) for each in contexts], (setting, version))

    def test_rejected_certificates_are_logged(self):
        for identity, logged in ((home().issue("late", days=-1), "certificate has expired (certificate of 'CN=late'"),
                                 (Authority("elsewhere").issue("stranger").trusting(home()), "issued by 'CN=elsewhere'")):
            server = self.start()
            self.assertFalse(self.is_served(server, identity.context()))
            self.wait_logged(server, logged)
            self.assertEqual("1", server.info("stats")["tls_handshakes_failed"])

    def test_a_plain_client_is_closed_and_the_log_says_why(self):
        server = self.start()
        self.assertFalse(self.is_served(server, None))
        self.wait_logged(server, "a port that accepts only TLS")

    def test_tls_share_port_serves_tls_and_plaintext(self):
        server = Server(**usual().directives).start()
        self.addCleanup(server.stop)
        self.assertFalse(self.is_served(server, usual().context()))
        with self.assertRaisesRegex(AssertionError, "Unable to listen"):
            server.ask("CONFIG", "SET", "tls-port", server.port)
        self.assertIn("'tls-share-port yes'", server.log())
        server.ask("CONFIG", "SET", "tls-port", server.port, "tls-share-port", "yes")
        self.assertEqual([True, True], [self.is_served(server, each) for each in (None, usual().context())])
        server.ask("CONFIG", "SET", "port", 0)
        self.assertEqual([False, True], [self.is_served(server, each) for each in (None, usual().context())])

    def test_client_over_maxclients_gets_the_error_reply(self):
        server = self.start()
        with server.connect() as only:
            only.ask("CONFIG", "SET", "maxclients", 1)
            only.ask("CONFIG", "RESETSTAT")
            with server.connect() as refused:
                self.assertEqual(b"-ERR max number of clients reached\r\n", refused.read_reply())
            self.assertIn("rejected_connections:1\r\n", only.ask_text("INFO"))
        wait_until(lambda: self.is_served(server, server.tls), 10, "the next client to be served")

    def test_tls_1_0_with_an_empty_record_before_each_request(self):
        ciphers = "DEFAULT:@SECLEVEL=0"
        server = self.start(tls_protocols="TLSv1 TLSv1.2", tls_ciphers=ciphers)
        context = usual().context(version=ssl.TLSVersion.TLSv1)
        context.set_ciphers(ciphers)
        with Connection(server.port, tls=context) as client:
            for count in range(1, 100):
                self.assertEqual(count, client.ask("INCR", "n"))
            client.ask("SET", "large", bytes(1_000_000))
            self.assertEqual(bytes(1_000_000), client.ask("GET", "large"))

    def test_protocols_and_ciphers(self):
        server = self.start(tls_protocols="TLSv1.3", tls_ciphersuites="TLS_CHACHA20_POLY1305_SHA256")
        self.assertFalse(self.is_served(server, usual().context(version=ssl.TLSVersion.TLSv1_2)))
        with server.connect() as client:
            self.assertEqual("TLS_CHACHA20_POLY1305_SHA256", client.socket.cipher()[0])
        server.ask("CONFIG", "SET", "tls-protocols", "tlsv1.2", "tls-ciphers", "ECDHE-ECDSA-AES128-GCM-SHA256")
        self.assertFalse(self.is_served(server, usual().context(version=ssl.TLSVersion.TLSv1_3)))
        with server.connect() as client:
            self.assertEqual("ECDHE-ECDSA-AES128-GCM-SHA256", client.socket.cipher()[0])

    def test_tls_prefer_server_ciphers_selects_the_cipher_order(self):
        ciphers = ["ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384"]
        server = self.start(tls_ciphers=":".join(ciphers))
        context = usual().context(version=ssl.TLSVersion.TLSv1_2)
        context.set_ciphers(":".join(reversed(ciphers)))
        for prefers, chosen in zip(("yes", "no"), ciphers):
            server.ask("CONFIG", "SET", "tls-prefer-server-ciphers", prefers)
            with Connection(server.port, tls=context) as client:
                self.assertEqual(chosen, client.socket.cipher()[0])

    def resumes(self, context, first_port, second_port):
        with Connection(first_port, tls=context) as first:
            first.request("PING")
            with Connection(second_port) as second, context.wrap_socket(second.socket, session=first.socket.session) as again:
                return again.session_reused

    def test_sessions_are_resumed_unless_caching_is_off(self):
        server = self.start()
        for setting in ("yes", "no"):
            server.ask("CONFIG", "SET", "tls-session-caching", setting)
            for version in VERSIONS:
                self.assertEqual(setting == "yes", self.resumes(usual().context(version=version), server.port, server.port))

    def test_session_without_a_certificate_cannot_be_resumed_on_the_bus(self):
        server = self.start(tls_auth_clients="no", tls_cluster="yes", cluster_enabled="yes")
        context = usual().context(shows_certificate=False, version=ssl.TLSVersion.TLSv1_2)
        self.assertTrue(self.resumes(context, server.port, server.port))
        with self.assertRaises(OSError):
            self.resumes(context, server.port, server.port + 10000)


class Files(TlsCase):
    def test_invalid_files_and_settings_are_rejected_with_a_reason(self):
        running = self.start()
        other, locked = home().issue(), home().issue(password="open sesame")
        truncated = running.folder / "cut.crt"
        truncated.write_text(usual().certificate.read_text()[:300])
        for given, reason in (
                ({"tls-cert-file": "/nosuch.crt"}, "tls-cert-file /nosuch.crt: No such file or directory"),
                ({"tls-cert-file": usual().key}, f"tls-cert-file {usual().key}: the file contains no PEM certificate"),
                ({"tls-cert-file": truncated}, f"tls-cert-file {truncated}: a certificate is corrupt or truncated"),
                ({"tls-cert-file": "/dev/zero"}, "larger than 16 MiB"),
                ({"tls-cert-file": ""}, "No tls-cert-file configured"),
                ({"tls-key-file": other.key}, f"tls-key-file {other.key}: the key does not match tls-cert-file"),
                ({"tls-key-file": running.folder}, "Is a directory"),
                (locked.directives, "the key is encrypted"),
                (locked.directives | {"tls-key-file-pass": "wrong"}, "does not decrypt the key"),
                ({"tls-ca-cert-file": ""}, "Either tls-ca-cert-file or tls-ca-cert-dir"),
                ({"tls-ca-cert-dir": "/nosuch"}, "tls-ca-cert-dir /nosuch: No such file or directory"),
                ({"tls-client-cert-file": other.certificate}, "must be set together"),
                ({"tls-dh-params-file": other.certificate}, "no PEM DH parameters"),
                ({"tls-protocols": "SSLv3"}, "'SSLv3' is none of"),
                ({"tls-ciphers": "NOSUCH"}, "tls-ciphers NOSUCH")):
            with self.subTest(reason):
                server = tls_server(**given)
                self.addCleanup(server.stop)
                self.assertEqual(1, server.launch().wait())
                self.assertIn(reason, server.log())
                before = running.ask("CONFIG", "GET", "tls-*")
                with self.assertRaisesRegex(AssertionError, "Unable to update TLS configuration") as refusal:
                    running.ask("CONFIG", "SET", *(word for pair in given.items() for word in pair))
                self.assertIn(reason, str(refusal.exception))
                self.assertEqual(before, running.ask("CONFIG", "GET", "tls-*"))

    def test_encrypted_key_and_ca_directory(self):
        folder = home().folder / "trusted"
        folder.mkdir()
        shutil.copy(home().certificate, folder)
        openssl("rehash", folder)
        server = self.start(identity=home().issue(password="open sesame"), tls_key_file_pass="open sesame",
                            tls_ca_cert_file=None, tls_ca_cert_dir=folder)
        self.assertFalse(self.is_served(server, Authority("elsewhere").issue().trusting(home()).context()))
        self.assertNotIn("open sesame", server.log())

    def test_a_list_of_ca_directories(self):
        authorities = [Authority("first"), Authority("second")]
        directories = [authority.folder / "hashed" for authority in authorities]
        for authority, directory in zip(authorities, directories):
            directory.mkdir()
            shutil.copy(authority.certificate, directory)
            openssl("rehash", directory)
        server = self.start(tls_ca_cert_dir=f"/nosuch:{directories[0]}::{directories[1]}")
        for authority in authorities:
            self.assertTrue(self.is_served(server, authority.issue().trusting(home()).context()))
        self.assertFalse(self.is_served(server, Authority("third").issue().trusting(home()).context()))

    def test_old_tls_port_stays_open_if_the_new_one_is_in_use(self):
        server = self.start()
        with Server() as other, self.assertRaisesRegex(AssertionError, "Unable to listen on this port"):
            server.ask("CONFIG", "SET", "tls-port", other.port)
        port = free_port()
        server.ask("CONFIG", "SET", "tls-port", port)
        self.assertEqual([False, True], [self.is_served(server, server.tls, each) for each in (server.port, port)])

    def test_doctor_reports_certificates_that_peers_will_reject(self):
        server = self.start(identity=home().issue(usage="serverAuth"), tls_replication="yes")
        self.assertIn("does not allow client authentication", server.log())
        self.assertEqual(["kCertificateCannotCall"], list(findings(server)))
        expired = Server(tls_port=free_port(), **home().issue(days=-1).directives).start()
        self.addCleanup(expired.stop)
        self.assertIn("the certificate has expired", expired.log())
        self.assertEqual(["kCertificateInvalid"], list(findings(expired)))


class Renewal(TlsCase):
    def setUp(self):
        self.own = home().issue()

    def install(self, identity, parts=("certificate", "key")):
        for part in parts:
            shutil.copy(getattr(identity, part), self.own.key.with_suffix(".new"))
            os.replace(self.own.key.with_suffix(".new"), getattr(self.own, part))

    @staticmethod
    def served_serial(server):
        with server.connect() as client:
            return client.socket.getpeercert()["serialNumber"]

    def test_reload_under_load_drops_no_connection(self):
        server = self.start(identity=self.own, tls_auto_reload_interval=0)
        stop, counts = threading.Event(), []

        def count(stays):
            with server.connect() as client:
                done = 0
                while not stop.wait(0.005) or not done:
                    (client if stays else server).ask("INCR", "n")
                    done += 1
                counts.append(done)

        threads = [threading.Thread(target=count, args=(number % 2,)) for number in range(4)]
        for thread in threads:
            thread.start()
        self.addCleanup(stop.set)
        for number in range(6):
            renewed = home().issue()
            self.install(renewed)
            if number % 2:
                server.signal(signal.SIGHUP)
            else:
                server.ask("CONFIG", "SET", "tls-cert-file", self.own.certificate)
            wait_until(lambda serial=renewed.serial: self.served_serial(server) == serial, 10, "the new certificate")
        stop.set()
        for thread in threads:
            thread.join()
        self.assertEqual((4, sum(counts)), (len(counts), int(server.ask("GET", "n"))))

    def test_auto_reload_waits_until_certificate_and_key_match(self):
        server = self.start(identity=self.own, tls_auto_reload_interval=1)
        first, renewed = self.own.serial, home().issue()
        self.install(renewed, ["certificate"])
        wait_until(lambda: "kCertificatesNotTaken" in findings(server), 10, "the finding")
        self.assertEqual(first, self.served_serial(server))
        self.install(renewed, ["key"])
        wait_until(lambda: self.served_serial(server) == renewed.serial, 10, "the new certificate")
        self.assertEqual({}, findings(server))
        self.assertEqual(1, server.log().count("the previous certificates stay in use"))

    def test_failed_config_set_keeps_the_old_certificate_after_its_file_is_deleted(self):
        server = self.start(identity=self.own)
        first, renewed = self.own.serial, home().issue()
        self.own.certificate.unlink()
        with Server() as other, self.assertRaisesRegex(AssertionError, "Unable to listen"):
            server.ask("CONFIG", "SET", "tls-cert-file", renewed.certificate, "tls-key-file", renewed.key, "tls-port", other.port)
        self.assertEqual(first, self.served_serial(server))

    def test_reload_rejects_an_expired_certificate(self):
        server = self.start(identity=self.own)
        first = self.own.serial
        self.install(home().issue(days=-1))
        server.signal(signal.SIGHUP)
        self.wait_logged(server, "the certificate has expired")
        self.assertEqual(first, self.served_serial(server))


if __name__ == "__main__":
    unittest.main()

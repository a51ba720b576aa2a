#!/usr/bin/python3
"""tls-auth-clients-user: a client certificate logs its owner in as an ACL user."""

import os
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from testbed import Connection  # noqa: E402
from testbed.migration import named  # noqa: E402
from testbed.resp import texts  # noqa: E402
from testbed.tls import home, tls_server, usual  # noqa: E402

SERVICE = "spiffe://shop/orders"


class CertificateUsers(unittest.TestCase):
    def start(self, field, **options):
        self.server = self.enterContext(tls_server(password="secret", tls_auth_clients_user=field, **options))
        self.admin = self.enterContext(self.server.connect())
        for user, state in (("ann", "on"), (SERVICE, "on"), ("bob", "off")):
            self.admin.ask("ACL", "SETUSER", user, state, "~own:*", "+get", "+acl|whoami")
        self.admin.ask("ACL", "LOG", "RESET")

    def connect(self, name, hosts="IP:127.0.0.1"):
        return self.enterContext(Connection(self.server.port, tls=home().issue(name, hosts=hosts).context()))

    def assert_anonymous(self, client):
        self.assertRegex(client.request("ACL", "WHOAMI"), b"^-NOAUTH")

    def test_the_common_name(self):
        self.start("CN")
        client = self.connect("ann")
        self.assertEqual("ann", client.ask_text("ACL", "WHOAMI"))
        self.assertIsNone(client.ask("GET", "own:1"))
        self.assertRegex(client.request("GET", "other"), b"^-NOPERM")
        self.assert_anonymous(self.connect("other", f"URI:{SERVICE}"))
        self.admin.ask("ACL", "DELUSER", "ann")
        self.assertEqual(b"", client.read_until_closed())

    def test_unknown_and_disabled_users_need_a_password(self):
        self.start("CN")
        for name in ("eve", "bob", "ANN"):
            client = self.connect(name)
            self.assert_anonymous(client)
            entry = named(texts(self.admin.ask("ACL", "LOG", 1))[0])
            self.assertEqual(("tls-cert", name), (entry["reason"], entry["username"]))
            client.ask("AUTH", "secret")
            self.assertEqual("default", client.ask_text("ACL", "WHOAMI"))

    def test_the_first_uri_that_names_an_enabled_user(self):
        self.start("URI", io_threads=4)
        client = self.connect("ann", f"DNS:ann,URI:spiffe://shop/unknown,URI:bob,URI:{SERVICE}")
        self.assertEqual(SERVICE, client.ask_text("ACL", "WHOAMI"))
        self.assert_anonymous(self.connect("ann", "DNS:ann"))

    def test_a_change_applies_to_new_connections(self):
        self.start("off", tls_auth_clients="optional")
        earlier = self.connect("ann")
        self.assert_anonymous(earlier)
        self.admin.ask("CONFIG", "SET", "tls-auth-clients-user", "cn")
        self.assert_anonymous(earlier)
        self.assertEqual("ann", self.connect("ann").ask_text("ACL", "WHOAMI"))
        self.assert_anonymous(self.enterContext(Connection(self.server.port, tls=usual().context(shows_certificate=False))))


if __name__ == "__main__":
    unittest.main()

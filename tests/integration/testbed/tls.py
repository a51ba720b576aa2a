"""Creates CAs and certificates with the openssl program, and servers and clusters that use them."""

import atexit
import functools
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import time

from .clusters import Cluster
from .ports import free_port
from .servers import Server
from .waiting import wait_until

KEYS = {"p256": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], "rsa": ["rsa:2048"]}


def openssl(*words):
    return subprocess.run(["openssl", *(str(word) for word in words)], check=True, capture_output=True, text=True).stdout


class Identity:
    """Holds a certificate, its private key, and the CA certificate that its owner trusts."""

    def __init__(self, certificate, key, trusted):
        self.certificate, self.key, self.trusted = certificate, key, trusted

    @property
    def serial(self):
        return openssl("x509", "-in", self.certificate, "-noout", "-serial").strip().removeprefix("serial=")

    @property
    def directives(self):
        return {"tls-cert-file": self.certificate, "tls-key-file": self.key, "tls-ca-cert-file": self.trusted}

    @property
    def cli_words(self):
        return ["--tls", "--cert", self.certificate, "--key", self.key, "--cacert", self.trusted]

    def trusting(self, other):
        return Identity(self.certificate, self.key, other.certificate)

    def context(self, shows_certificate=True, version=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(self.trusted)
        if shows_certificate:
            context.load_cert_chain(self.certificate, self.key)
        if version:
            context.minimum_version = context.maximum_version = version
        return context


class Authority:
    def __init__(self, name, kind="p256"):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="skein-test-"))
        atexit.register(shutil.rmtree, self.folder, ignore_errors=True)
        self.kind = kind
        self.certificate, self.key = self.folder / "ca.crt", self.folder / "ca.key"
        self.issued = 0
        openssl("req", "-x509", "-newkey", *KEYS[kind], "-nodes", "-keyout", self.key, "-out", self.certificate,
                "-subj", f"/CN={name}", "-days", 3650, "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def issue(self, name="node", days=365, usage="serverAuth,clientAuth", hosts="IP:127.0.0.1", password=None):
        """Issues a certificate and returns its Identity. A negative `days` produces an expired certificate."""
        self.issued += 1
        certificate, key, request, extensions = (self.folder / f"{self.issued}.{end}" for end in ("crt", "key", "csr", "ext"))
        openssl("req", "-newkey", *KEYS[self.kind], *(["-passout", f"pass:{password}"] if password else ["-nodes"]),
                "-keyout", key, "-out", request, "-subj", f"/CN={name}")
        extensions.write_text(f"extendedKeyUsage={usage}\nsubjectAltName={hosts}\n")
        openssl("x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key, "-days", max(days, 0),
                "-extfile", extensions, "-out", certificate)
        if days < 0:  # OpenSSL 3.5 refuses a negative lifetime.
            expiry = int(time.time()) + 2
            wait_until(lambda: time.time() > expiry, 10, "the certificate to expire")
        return Identity(certificate, key, self.certificate)


@functools.cache
def home():
    """Returns the default CA, which test servers and clients trust."""
    return Authority("home")


@functools.cache
def usual():
    return home().issue()


def tls_server(binary=None, identity=None, port=None, host="127.0.0.1", **options):
    """Returns a TLS-only server without starting it. Its `port` attribute is the TLS port."""
    port = port or free_port((host,))
    given = {name.replace("_", "-"): value for name, value in options.items()}
    server = Server(binary, port=port, host=host, **((identity or usual()).directives | {"tls-port": port} | given))
    server.options["port"] = 0
    server.tls = usual().context()
    return server


class TlsCluster(Cluster):
    """This cluster uses only TLS for clients, replication and the cluster bus."""

    def launch(self, binary=None, host=None, port=None):
        options = {"tls-cluster": "yes", "tls-replication": "yes"} | self.options
        self.servers.append(tls_server(binary, port=port, **options).launch())
        return self.servers[-1]

    def cli(self, *words, **options):
        return super().cli(*usual().cli_words, *words, **options)

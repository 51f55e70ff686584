"""Certificates made by openssl, good and bad, and agents that use them."""
import http.client
import os
import ssl
import subprocess
import tempfile
import time
from pathlib import Path

from lictor_e2e import PATIENCE_S, Agent, free_port

FOLDER = tempfile.TemporaryDirectory(prefix="lictor-certificates-")
EC = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
PATIENT = {"https_handshake_timeout": "10m", "rpc_handshake_timeout": "10m"}
# For `openssl ca`, which alone can set a certificate's dates in every release of OpenSSL 3.
ISSUING = """[ca]
default_ca = issuing
[issuing]
database = {folder}/index
new_certs_dir = {folder}
serial = {folder}/serial
copy_extensions = copy
policy = names
[names]
commonName = supplied
"""


def openssl(*arguments, given=None):
    return subprocess.run(["openssl", *arguments], input=given, capture_output=True, check=True).stdout


def in_days(days):
    return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400))


class Certificate:
    """Self-signed, and an authority, without an issuer."""

    def __init__(self, name, issuer=None, names=None, days=2, key=EC, usage="serverAuth,clientAuth",
                 key_usage=None, digest="sha256"):
        folder = tempfile.mkdtemp(dir=FOLDER.name)
        self.issuer = issuer or self
        self.cert, self.key = os.path.join(folder, "cert.pem"), os.path.join(folder, "key.pem")
        request = ["req", "-newkey", *key, "-nodes", "-keyout", self.key, "-subj", f"/CN={name}"]
        if issuer is None:
            # Strict verification, Python's default since 3.13, wants an authority's key usage.
            openssl(*request, "-x509", "-addext", "keyUsage=critical,digitalSignature,keyCertSign", "-out", self.cert)
            return
        names = names or f"DNS:{name},DNS:localhost,IP:127.0.0.1"
        request += ["-addext", f"keyUsage=critical,{key_usage}"] if key_usage else []
        Path(folder, "index").touch()
        Path(folder, "ca.cnf").write_text(ISSUING.format(folder=folder))
        openssl("ca", "-config", f"{folder}/ca.cnf", "-batch", "-notext", "-rand_serial", "-cert", issuer.cert,
                "-keyfile", issuer.key, "-startdate", in_days(min(days, 0) - 1), "-enddate", in_days(days), "-md", digest,
                "-in", "/dev/stdin", "-out", self.cert,
                given=openssl(*request, "-addext", f"subjectAltName={names}", "-addext", f"extendedKeyUsage={usage}"))

    def settings(self, **more):
        return {"ca_file": self.issuer.cert, "cert_file": self.cert, "key_file": self.key, **more}

    def strict(self):
        """A tls block that verifies everything."""
        return {"defaults": self.settings(verify_incoming=True, verify_outgoing=True),
                "internal_rpc": {"verify_server_hostname": True}}


CA = Certificate("authority")
SERVER = Certificate("server.dc1.consul", CA)
CLIENT = Certificate("client.dc1.consul", CA)


def context(certificate=CLIENT, version=None, ciphers="DEFAULT"):
    made = ssl.create_default_context(cafile=CA.cert)
    made.verify_flags |= ssl.VERIFY_X509_STRICT
    made.set_ciphers(f"{ciphers}:@SECLEVEL=0")
    if certificate:
        made.load_cert_chain(certificate.cert, certificate.key)
    if version:
        made.minimum_version = made.maximum_version = version
    return made


class SecureAgent(Agent):
    """With an HTTPS port beside the plain one."""

    def __init__(self, config):
        super().__init__({"leave_on_terminate": False, "limits": PATIENT, **config})
        self.ports = self.config["ports"]
        self.ports.update(https=free_port(), grpc_tls=-1)

    def https(self, tls=None):
        return http.client.HTTPSConnection("127.0.0.1", self.ports["https"], context=tls or context(),
                                           timeout=PATIENCE_S)

    def reload(self, **config):
        self.config.update(config)
        self.write("agent.json", self.config)
        self.put("/v1/agent/reload")

"""An OIDC provider, a Kubernetes API server, and AWS's STS, IAM and credential endpoints, on loopback."""
import base64
import hashlib
import hmac
import http.server
import json
import os
import re
import ssl
import subprocess
import threading
import time
import urllib.parse

AWS_KEY, AWS_SECRET = "AKIDEXAMPLE", "not-a-real-secret"
AWS_ROLE = "arn:aws:iam::123456789012:role"


def openssl(*args, data=None):
    return subprocess.run(["openssl", *args], input=data, capture_output=True, check=True).stdout


def b64(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Key:
    def __init__(self, folder, name, kind="EC"):
        self.path, self.name, self.kind = os.path.join(folder, name), name, kind
        curve = ["-pkeyopt", "ec_paramgen_curve:P-256"] if kind == "EC" else []
        openssl("genpkey", "-algorithm", kind, *curve, "-out", self.path)
        self.pem = openssl("pkey", "-in", self.path, "-pubout").decode()
        der = base64.b64decode("".join(self.pem.splitlines()[1:-1]))
        self.jwk = {"kid": name, **{
            "EC": {"kty": "EC", "crv": "P-256", "x": b64(der[-64:-32]), "y": b64(der[-32:])},
            "RSA": {"kty": "RSA", "n": b64(der[-261:-5]), "e": "AQAB"},
            "ED25519": {"kty": "OKP", "crv": "Ed25519", "x": b64(der[-32:])}}[kind]}

    def certificate(self):
        return openssl("req", "-x509", "-key", self.path, "-subj", "/CN=mock", "-days", "2",
                       "-addext", "subjectAltName=IP:127.0.0.1").decode()

    def signature(self, alg, data):
        if alg == "none":
            return b""
        if alg == "HS256":
            return hmac.digest(self.pem.encode(), data, "sha256")
        if alg == "EdDSA":
            with open(self.path + ".in", "wb") as file:
                file.write(data)
            return openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.path, "-in", self.path + ".in")
        pss = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] * (alg[0] == "P")
        raw = openssl("dgst", "-sha" + alg[2:], *pss, "-sign", self.path, data=data)
        if self.kind != "EC":
            return raw
        return b"".join(n[-32:].rjust(32, b"\0") for n in (raw[4:4 + raw[3]], raw[6 + raw[3]:]))

    def jwt(self, alg="ES256", **claims):
        now = int(time.time())
        parts = ({"alg": alg, "kid": self.name}, {"sub": "web", "iat": now, "exp": now + 3600, **claims})
        signed = ".".join(b64(json.dumps(part).encode()) for part in parts)
        return f"{signed}.{b64(self.signature(alg, signed.encode()))}"


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_args):
        pass

    def serve(self):
        self.server.paths.append(self.path)
        self.server.is_open.wait()
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/":
            status, answer = self.aws(body)
        elif self.path.startswith("/api"):
            status, answer = self.kubernetes(body)
        else:
            answer = self.documents().get(self.path, "")
            status = 200 if answer else 404
        data = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/xml" if self.path == "/" else "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = serve

    def documents(self):
        url, credentials = self.server.url, {"AccessKeyId": AWS_KEY, "SecretAccessKey": AWS_SECRET, "Token": "t"}
        if self.headers["X-aws-ec2-metadata-token"] == "session":
            roles = "/latest/meta-data/iam/security-credentials/"
            return {roles: "web", roles + "web": credentials}
        return {"/.well-known/openid-configuration": {"issuer": url, "jwks_uri": url + "/keys"},
                "/keys": {"keys": [key.jwk for key in self.server.keys]},
                "/latest/api/token": "session", "/task": credentials}

    def kubernetes(self, body):
        if self.headers["Authorization"] != f"Bearer {self.server.reviewer}":
            return 401, {"kind": "Status", "reason": "Unauthorized"}
        if self.path == "/apis/authentication.k8s.io/v1/tokenreviews":
            user = self.server.accounts.get(json.loads(body)["spec"]["token"])
            return 201, {"status": {"authenticated": bool(user), "user": {"username": user, "uid": "1"}}}
        renamed = self.path == "/api/v1/namespaces/shop/serviceaccounts/renamed"
        return 200, {"metadata": {"annotations": {"consul.hashicorp.com/service-name": "cart"} if renamed else {}}}

    def is_signed(self, body):
        scope, names, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=\w+/(\S+), SignedHeaders=(\S+), Signature=(\w+)",
            self.headers["Authorization"]).groups()
        lines = "".join(f"{name}:{self.headers[name]}\n" for name in sorted(names.split(";")))
        canonical = f"POST\n/\n\n{lines}\n{names}\n{hashlib.sha256(body).hexdigest()}".encode()
        text = f"AWS4-HMAC-SHA256\n{self.headers['X-Amz-Date']}\n{scope}\n{hashlib.sha256(canonical).hexdigest()}"
        key = f"AWS4{AWS_SECRET}".encode()
        for part in scope.split("/") + [text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == signature

    def aws(self, body):
        if not self.is_signed(body):
            return 403, "<ErrorResponse><Error><Code>SignatureDoesNotMatch</Code></Error></ErrorResponse>"
        action = urllib.parse.parse_qs(body.decode())["Action"][0]
        result = {
            "GetCallerIdentity": "<Arn>arn:aws:sts::123456789012:assumed-role/web/i-1</Arn>"
                                 "<UserId>AROA1:i-1</UserId><Account>123456789012</Account>",
            "GetRole": f"<Role><Path>/shop/</Path><Arn>{AWS_ROLE}/shop/web</Arn><RoleId>{self.server.role_id}</RoleId>"
                       "<Tags><member><Value>Cart</Value><Key>service</Key></member></Tags></Role>"}[action]
        return 200, f"<{action}Response><{action}Result>{result}</{action}Result></{action}Response>"


class Provider(http.server.ThreadingHTTPServer):
    """With a key it serves HTTPS."""

    def __init__(self, key=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http{'s' * bool(key)}://127.0.0.1:{self.server_port}"
        self.paths, self.keys, self.accounts, self.reviewer, self.role_id = [], [], {}, "", "AROA1"
        self.is_open = threading.Event()
        self.is_open.set()
        if key:
            self.ca = key.certificate()
            with open(key.path + ".crt", "w", encoding="ascii") as file:
                file.write(self.ca)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(key.path + ".crt", key.path)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

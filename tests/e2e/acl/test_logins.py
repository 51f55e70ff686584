"""The auth methods against mock providers."""
import concurrent.futures
import http.client
import json
import os
import socket
import subprocess

import lictor_e2e as e2e
from identity_providers import AWS_KEY, AWS_ROLE, AWS_SECRET, Key, Provider
from test_tokens import ROOT, TokenCase, ask, put
from test_why import lictor

SUBJECT = {"ClaimMappings": {"sub": "name"}}


class Logins(TokenCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.start("server")
        cls.key, cls.other = Key(cls.agent.folder, "one"), Key(cls.agent.folder, "other")
        cls.https, cls.http = Provider(cls.key), Provider()

    def method(self, kind, config, name="${value.name}", **rule):
        ask(self.agent, "DELETE", "acl/auth-method/m")
        put(self.agent, "acl/auth-method", {"Name": "m", "Type": kind, "Config": config})
        put(self.agent, "acl/binding-rule", {"AuthMethod": "m", "BindType": "service", "BindName": name, **rule})

    def login(self, bearer):
        """The service that the new token stands for, or the refusal."""
        status, value = ask(self.agent, "POST", "acl/login", {"AuthMethod": "m", "BearerToken": bearer})
        return value["ServiceIdentities"][0]["ServiceName"] if status == 200 else f"{status} {value}"

    def test_only_public_key_signatures_count(self):
        rsa, edwards = Key(self.agent.folder, "rsa", "RSA"), Key(self.agent.folder, "ed", "ED25519")
        self.http.keys = [rsa, edwards, self.key]
        good = [rsa.jwt("RS256"), rsa.jwt("RS512"), rsa.jwt("PS384"), edwards.jwt("EdDSA"), self.key.jwt()]
        forged = self.key.jwt(sub="root").rsplit(".", 1)[0] + "." + good[-1].rsplit(".", 1)[1]
        bad = [rsa.jwt("none"), rsa.jwt("HS256"), self.key.jwt("RS256"), self.other.jwt(), forged]
        for source in ({"JWTValidationPubKeys": [rsa.pem, edwards.pem, self.https.ca]},
                       {"JWKSURL": self.http.url + "/keys"}):
            self.method("jwt", {**SUBJECT, **source})
            self.assertEqual([self.login(bearer) for bearer in good], ["web"] * len(good))
            for bearer in bad:
                self.assertRegex(self.login(bearer), "^500 .*signature")
        self.assertIn("exceeds", self.login("a" * 200000))

    def test_discovered_keys_are_cached_until_they_change(self):
        url, self.https.keys = self.https.url, [self.key]
        config = {**SUBJECT, "OIDCDiscoveryURL": url, "OIDCDiscoveryCACert": self.https.ca}
        self.method("jwt", config)
        self.assertIn("unsupported algorithm", self.login(self.key.jwt(iss=url)))
        self.method("jwt", {**config, "JWTSupportedAlgs": ["ES256"]})
        self.assertEqual(self.login(self.key.jwt(iss=url, unrelated=2**64)), "web")
        self.https.paths.clear()
        self.assertIn("different provider", self.login(self.key.jwt(iss="another")))
        self.assertIn("expired", self.login(self.key.jwt(iss=url, exp=5)))
        self.assertEqual(self.https.paths, [])
        self.https.keys = [self.other]
        self.assertEqual(self.login(self.other.jwt(iss=url)), "web")
        self.assertIn("signature", self.login(self.key.jwt(iss=url)))
        self.assertEqual(self.https.paths, ["/keys"] * 2)

    def test_bad_signatures_share_a_fetch_and_leave_room_for_good_ones(self):
        self.http.keys, good, bad = [self.key], self.key.jwt(), self.other.jwt()
        self.method("jwt", {**SUBJECT, "JWKSURL": self.http.url + "/keys"})
        self.assertEqual(self.login(good), "web")
        self.http.paths.clear()
        self.http.is_open.clear()
        fetcher = http.client.HTTPConnection("127.0.0.1", self.agent.http_port, timeout=e2e.PATIENCE_S)
        self.addCleanup(fetcher.close)
        with concurrent.futures.ThreadPoolExecutor(130) as pool:
            try:
                # One fetches and 128 wait.
                fetcher.request("POST", "/v1/acl/login", json.dumps({"AuthMethod": "m", "BearerToken": bad}))
                self.assertTrue(e2e.eventually(lambda: self.http.paths))
                ended = concurrent.futures.as_completed([pool.submit(self.login, bad) for _ in range(129)])
                self.assertRegex(next(ended).result(), "^429")
                # The fetch goes on for them when its own client hangs up.
                fetcher.sock.shutdown(socket.SHUT_WR)
                fetcher.getresponse().read()
                self.assertEqual([self.login(good) for _ in range(5)], ["web"] * 5)
                self.assertEqual(self.http.paths, ["/keys"])
            finally:
                self.http.is_open.set()
            for login in ended:
                self.assertIn("signature", login.result())
        self.assertLessEqual(len(self.http.paths), 2)

    def test_a_source_of_keys_must_work(self):
        for config, text in (({"JWKSURL": self.https.url + "/keys", "JWKSCACert": self.other.certificate()}, "certif"),
                             ({"JWKSURL": self.http.url + "/none"}, "404"),
                             ({"OIDCDiscoveryURL": self.http.url + "/"}, "issuer did not match")):
            self.assertIn(text, ask(self.agent, "PUT", "acl/auth-method", {"Name": "x", "Type": "jwt",
                                                                           "Config": config})[1])

    def test_a_rule_may_bind_a_templated_policy(self):
        self.method("jwt", {**SUBJECT, "JWTValidationPubKeys": [self.key.pem]}, "builtin/service",
                    BindType="templated-policy", BindVars={"Name": "${value.name}"})
        secret = ask(self.agent, "POST", "acl/login", {"AuthMethod": "m", "BearerToken": self.key.jwt()})[1]["SecretID"]
        for name, status in (("web", 200), ("db", 403)):
            self.assertEqual(ask(self.agent, "PUT", "agent/service/register", {"Name": name}, secret)[0], status)

    def test_a_selector_that_gives_up_denies_the_login(self):
        self.method("jwt", {**SUBJECT, "JWTValidationPubKeys": [self.key.pem]},
                    Selector=r"value.name not matches `^(?=.)(\w+)+\W`")
        put(self.agent, "acl/binding-rule", {"AuthMethod": "m", "BindType": "node", "BindName": "any"})
        self.assertEqual(self.login(self.key.jwt()), "web")
        self.assertRegex(self.login(self.key.jwt(sub="a" * 40)), "^403 .*too many steps")

    def test_a_missing_list_claim_is_absent_and_empty(self):
        config = {**SUBJECT, "JWTValidationPubKeys": [self.key.pem], "ListClaimMappings": {"groups": "groups"}}
        bearers = self.key.jwt(), self.key.jwt(groups=["staff"])
        for selector, admitted in (('"groups" in list and "contractor" not in list.groups', [False, True]),
                                   ("list.groups is empty", [True, False]), ("list.groups is not empty", [False, True]),
                                   ("list.unmapped is empty", [True, True])):
            self.method("jwt", config, Selector=selector)
            self.assertEqual([self.login(bearer) == "web" for bearer in bearers], admitted, selector)

    def test_mappings_may_be_lists_and_a_jwt_has_no_padding(self):
        self.method("jwt", {"ClaimMappings": [{"sub": "name"}, {"a": "b"}], "ListClaimMappings": [],
                            "JWTValidationPubKeys": [self.key.pem]})
        self.assertEqual(self.login(self.key.jwt()), "web")
        self.assertRegex(self.login(self.key.jwt() + "=="), "^500 .*base64")

    def acl(self, *words):
        result = lictor(self.agent, "acl", *words, "-format=json", "-token", ROOT)
        return result.stderr if result.returncode else json.loads(result.stdout)

    def test_flags_make_a_kubernetes_method_and_its_rule(self):
        reviewer, create = self.key.jwt(), ("auth-method", "create", "-name=k", "-type=kubernetes", "-max-token-ttl=5m")
        flags = ["-kubernetes-host", self.https.url, "-kubernetes-ca-cert", "@" + self.agent.write("ca", self.https.ca),
                 "-kubernetes-service-account-jwt", reviewer]
        self.assertIn("'-kubernetes-service-account-jwt'", self.acl(*create, *flags[:4]))
        self.assertIn("Cannot use", self.acl(*create, *flags, "-config={}"))
        config = {"Host": self.https.url, "CACert": self.https.ca, "ServiceAccountJWT": reviewer}
        self.assertEqual(self.acl(*create, *flags)["Config"], config)
        changed = self.acl("auth-method", "update", "-name=k", "-kubernetes-host", self.http.url, "-max-token-ttl=0s")
        self.assertEqual((changed["Config"], changed["MaxTokenTTL"]), ({**config, "Host": self.http.url}, "5m0s"))
        rule = self.acl("binding-rule", "create", "-method=k", "-bind-type=templated-policy",
                        "-bind-name=builtin/service", "-bind-vars", "name=${serviceaccount.name}")
        self.assertEqual(list(rule["BindVars"].values()), ["${serviceaccount.name}"])

    def test_kubernetes_reviews_the_token(self):
        self.https.reviewer = self.key.jwt(sub="reviewer")
        self.method("kubernetes", {"Host": self.https.url, "CACert": self.https.ca,
                                   "ServiceAccountJWT": self.https.reviewer},
                    "${serviceaccount.name}", Selector="serviceaccount.namespace == shop")
        bearer = self.key.jwt()
        for user, wanted in (("system:serviceaccount:shop:web", "^web$"), ("system:serviceaccount:shop:renamed", "^cart$"),
                             ("system:serviceaccount:lab:web", "^403"), ("admin", "not a service account"),
                             (None, "jwt not valid")):
            self.https.accounts = {bearer: user}
            self.assertRegex(self.login(bearer), wanted)

    def aws_login(self, *flags, **environment):
        sink = os.path.join(self.agent.folder, "sink/token")
        inherited = {k: v for k, v in os.environ.items() if not k.startswith("AWS_")}
        result = subprocess.run(
            [e2e.BINARY, "login", f"-http-addr=127.0.0.1:{self.agent.http_port}", "-method=m", "-token-sink-file", sink,
             "-aws-auto-bearer-token", "-aws-region=eu-west-1", "-aws-sts-endpoint", self.http.url, *flags],
            env={**inherited, "HOME": self.agent.folder, **environment}, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            return result.stderr
        self.assertEqual(os.stat(sink).st_mode & 0o777, 0o600)
        with open(sink, encoding="ascii") as file:
            return ask(self.agent, "GET", "acl/token/self", token=file.read())[1]["ServiceIdentities"][0]["ServiceName"]

    def test_aws_tells_who_has_signed(self):
        config = {"STSEndpoint": self.http.url, "IAMEndpoint": self.http.url}
        keys = {"AWS_ACCESS_KEY_ID": AWS_KEY, "AWS_SECRET_ACCESS_KEY": AWS_SECRET}
        self.agent.write(".aws/credentials", f"[p]\naws_access_key_id={AWS_KEY}\naws_secret_access_key = {AWS_SECRET}\n")
        self.method("aws-iam", {**config, "BoundIAMPrincipalARNs": [AWS_ROLE + "/web"]}, "${entity_name}")
        for source in (keys, {"AWS_PROFILE": "p"}, {"AWS_EC2_METADATA_SERVICE_ENDPOINT": self.http.url},
                       {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.http.url + "/task"}):
            self.assertEqual(self.aws_login(**source), "web")
        self.assertIn("SignatureDoesNotMatch", self.aws_login("-aws-access-key-id=A", "-aws-secret-access-key=b"))
        self.method("aws-iam", {**config, "BoundIAMPrincipalARNs": [AWS_ROLE + "/we"]}, "any")
        self.assertIn("is not trusted", self.aws_login(**keys))

        self.method("aws-iam", {**config, "BoundIAMPrincipalARNs": [AWS_ROLE + "/shop/*"], "ServerIDHeaderValue": "dc1",
                                "EnableIAMEntityDetails": True, "IAMEntityTags": ["service"]},
                    "${entity_tags.service}", Selector='entity_path == "/shop/"')
        flags = ["-aws-include-entity", "-aws-server-id-header-value=dc1"]
        self.assertEqual(self.aws_login(*flags, **keys), "cart")
        for flag in flags:
            self.assertIn("missing header", self.aws_login(flag, **keys))
        self.http.role_id = "AROA2"
        self.assertIn("unique id mismatch", self.aws_login(*flags, **keys))


if __name__ == "__main__":
    e2e.main()

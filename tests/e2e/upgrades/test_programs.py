"""What was written against a release keeps working: its C interface, commands, flags, settings and routes.

stored/interface-VERSION.json has what a release offered, less what the next one's record holds unchanged.
Its "announced" are the changes of which the changelog warns. Additions are welcome.
"""
import concurrent.futures
import http.client
import json
import re
import subprocess
import tempfile
from pathlib import Path

from lictor_e2e import BINARY, DIES_WITH_TEST, PATIENCE_S, TestCase, eventually, main

E2E = Path(__file__).resolve().parents[1]
RECORDS = [json.loads(path.read_text()) for path in sorted(E2E.glob("stored/interface-*.json"))]
LIBRARY = Path(BINARY).parent / "dataplane/liblictor-dataplane.so"
ADDRESS = "127.0.15.93"  # a development agent is asked on its default ports
# Members that tell of the host, and routes that act or do not end.
OF_THE_HOST = ("DebugConfig", "Host", "CPU", "Memory", "Disk")
NOT_CALLED = re.compile("leave|join|monitor|capture|top$")


def run(*command, text=None):
    done = subprocess.run(command, input=text or "", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=PATIENCE_S, check=False)
    return done.returncode, done.stdout


def members(value, path=""):
    """The paths of all fields in an answer; keys that users chose are left out."""
    if isinstance(value, list):
        return {member for item in value for member in members(item, path + "[]")}
    if isinstance(value, dict):
        return {member for key, item in value.items() if re.fullmatch("[A-Z][A-Za-z]*", key) and key not in OF_THE_HOST
                for member in {f"{path}.{key}"} | members(item, f"{path}.{key}")}
    return set()


def ask(method, path, body=None):
    """(status, fields); of OPTIONS, (allowed methods, nothing)."""
    connection = http.client.HTTPConnection(ADDRESS, 8500, timeout=PATIENCE_S)
    try:
        connection.request(method, path, body, {"X-Consul-Token": "root"})
        response = connection.getresponse()
        if method == "OPTIONS":
            return response.getheader("Allow", ""), set()
        is_json = "json" in response.getheader("Content-Type", "") and "stream" not in path
        return response.status, members(json.loads(response.read() or "null")) if is_json else set()
    except ConnectionRefusedError:
        return None, set()
    finally:
        connection.close()


def try_route(route):
    method, path = route.split()
    if NOT_CALLED.search(path):
        return 200 if method in ask("OPTIONS", path)[0] else 405, set()
    return ask(method, path + "x" if path.startswith("/v1") and path.endswith("/") else path)


class Interface(TestCase):
    def test_both_releases_are_recorded(self):
        self.assertGreaterEqual(len(RECORDS), 2)

    def test_constants_layouts_and_functions(self):
        for c in (record["c"] for record in RECORDS):
            source = ["#include <stddef.h>", *(f"#include <lictor/{header}>" for header in c["headers"]),
                      *(f'_Static_assert(({term}) == {value}, "{term} was {value}");' for term, value in c["numbers"].items()),
                      *(f'_Static_assert(__builtin_types_compatible_p(__typeof__(&{name}), {kind}), "{name} has changed");'
                        for name, kind in c["functions"].items())]
            self.assertEqual(run("cc", "-std=gnu17", "-fsyntax-only", "-I", E2E.parents[1] / "include", "-xc", "-",
                                 text="\n".join(source)), (0, ""))

    def test_the_library_keeps_its_name_and_symbols(self):
        exported = re.findall(r" T (lictor_\w+)", run("nm", "-D", "--defined-only", LIBRARY)[1])
        for c in (record["c"] for record in RECORDS):
            self.assertEqual(set(c["exported"]) - set(exported), set())
            self.assertIn(f"[{c['soname']}]", run("readelf", "-d", LIBRARY)[1])

    def test_commands_and_flags(self):
        for command, flags in (item for record in RECORDS for item in record["commands"].items()):
            with self.subTest(command):
                usage = run(BINARY, *command.split(), "-help")[1]
                self.assertRegex(usage, rf"Usage: \w+ {command}\b")
                # A flag may be taken without being listed.
                for flag in set(flags) - set(re.findall(r"^  (-[a-z][\w.-]*)", usage, re.M)):
                    self.assertNotIn(f"not defined: {flag}", run(BINARY, *command.split(), f"{flag}=1", "-no-such-flag")[1])

    def test_settings(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "base.json").write_text(json.dumps({"data_dir": str(folder / "unused"), "bind_addr": "127.0.0.1"}))

        def validate(number, text):
            (folder / f"{number}.json").write_text(text)
            return run(BINARY, "validate", folder / "base.json", folder / f"{number}.json")
        for record in RECORDS:
            settings = record["settings"]
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                outcomes = list(pool.map(validate, range(len(settings)), settings))
            for text, (status, said) in zip(settings, outcomes):
                with self.subTest(text):
                    self.assertNotIn("invalid config key", said)
                    if settings[text] == "valid" and text not in record["announced"]:
                        self.assertEqual(status, 0, said)

    def check_routes(self, record):
        self.assertTrue(eventually(lambda: ask("PUT", "/v1/kv/x", "x")[0] == 200))
        ask("PUT", "/v1/agent/service/register", '{"Name": "x", "Check": {"CheckID": "x", "TTL": "1h"}}')
        self.assertTrue(eventually(lambda: ask("PUT", "/v1/session/create")[0] == 200))
        for route in sorted(record["routes"], key=lambda route: (not route.startswith("GET"), "deregister" in route, route)):
            was, had = record["routes"][route]
            with self.subTest(route):
                # Reads show the registration once it has reached the catalog.
                if route.startswith("GET") and was == 200 and had:
                    eventually(lambda route=route, had=had: try_route(route)[1] >= set(had))
                status, fields = try_route(route)
                if status == was:
                    self.assertEqual(set(had) - fields, set())
                elif route not in record["announced"]:
                    self.assertTrue(was >= 400 and status not in (404, 405, 501, None), f"was {was} and is {status}")

    def test_routes(self):
        for record in RECORDS:
            acls = ['-hcl=acl { enabled = true, tokens { initial_management = "root" } }'] if record["acls"] else []
            with subprocess.Popen([*DIES_WITH_TEST, BINARY, "agent", "-dev", "-node=x", f"-bind={ADDRESS}",
                                   f"-client={ADDRESS}", *acls], stdout=subprocess.DEVNULL) as agent:
                try:
                    self.check_routes(record)
                finally:
                    agent.kill()


if __name__ == "__main__":
    main()

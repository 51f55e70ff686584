#!/usr/bin/env python3
"""The manual's links, and its references held to the code, to a running agent and to Consul's recorded responses.

tests/control/config/test_defaults.c holds the defaults that end up in struct config.
"""
import json
import os
import re
import subprocess
import sys

import pages
from lictor_e2e import BINARY, Agent, TestCase, main
from pages import REFERENCE, SOURCE


def rows(name):
    """The cells of a reference's tables, by the name in the first."""
    cells = (line[2:-2].split(" | ") for line in (REFERENCE / name).read_text().splitlines() if line.startswith("| `"))
    return [(first.strip("`"), *rest) for first, *rest in cells]


def sections(name):
    _, *parts = re.split(r"^###? (.*)\n", (REFERENCE / name).read_text(), flags=re.M)
    return dict(zip(parts[::2], parts[1::2]))


def sources(folder):
    return "".join(path.read_text() for path in (SOURCE / folder).rglob("*.c") if "node_modules" not in path.parts)


def markdown_files():
    for folder, folders, names in os.walk(SOURCE):
        folders[:] = [name for name in folders if not re.match(r"build|\.git$|node_modules|results", name)]
        yield from (SOURCE / folder / name for name in names if name.endswith(".md"))


class Links(TestCase):
    def test_every_link_leads_to_a_file_and_a_heading(self):
        self.assertEqual(list(pages.broken_links(markdown_files())), [])

    def test_the_table_of_pages_has_every_page(self):
        table = (SOURCE / "docs/README.md").read_text() + (SOURCE / "docs/cards.md").read_text()
        self.assertEqual([page for page in SOURCE.glob("docs/**/*.md")
                          if f"]({page.relative_to(SOURCE / 'docs')})" not in table and page.name != "README.md"], [])

    def test_installed_pages_link_only_to_each_other(self):
        for page in [*SOURCE.glob("*.md"), *SOURCE.glob("docs/**/*.md")]:
            for link in re.findall(r"\]\((?!https?:|#)([^)#\s]+)", pages.prose(page)):
                self.assertRegex(str((page.parent / link).resolve().relative_to(SOURCE)), r"^docs/|^\w+\.md$", page)

    def test_the_pages_that_the_code_names_exist(self):
        named = set(re.findall(r"\bdocs/[\w/-]+\.md", sources("control") + sources("dataplane")))
        self.assertEqual([name for name in named if not (SOURCE / name).exists()], [])


class References(TestCase):
    def test_they_are_current_and_everything_has_its_sentence(self):
        done = subprocess.run([sys.executable, SOURCE / "scripts/docs/generate", "--check"], capture_output=True, text=True,
                              env={**os.environ, "LICTOR_BINARY": BINARY})
        self.assertEqual((done.stderr, done.returncode), ("", 0))

    def test_defaults_are_those_that_the_code_falls_back_on(self):
        stated = {row[0]: row[2].strip("`") for row in rows("configuration.md") if row[2:] and re.fullmatch("`[^`]*`", row[2])}
        reads = re.findall(r'setting_(?:bool|int|string)\(\s*([\w>.-]+),\s*"([\w.]+)",\s*(true|false|-?\d+|"[^"]+")\)',
                           sources("control"))
        # Within a block, the code names a key without its path.
        blocks = {**dict.fromkeys(("telemetry", "t->settings", "settings"), "telemetry."), "given": "dns_config.zones[]."}
        compared = 0
        for block, key, fallback in reads:
            key = key if block.endswith("merged") else blocks.get(block, "?") + key
            if key in stated:
                compared += 1
                self.assertEqual(re.sub("[./]", "", stated[key]), re.sub("[./]", "", fallback), key)
        self.assertGreater(compared, 50)

    def test_every_parameter_that_a_handler_reads_is_named(self):
        read = set(re.findall(r'(?:api_param|http_request_param(?:_at)?)\(\w+, "([\w-]+)"', sources("control/api")))
        text = (REFERENCE / "http.md").read_text() + (SOURCE / "docs/http-api.md").read_text()
        refused = {"ns", "partition", "authmethod-ns"}  # Consul Enterprise's
        self.assertGreater(len(read), 30)
        self.assertEqual([name for name in sorted(read - refused) if not re.search(rf"`\??{name}[`=]", text)], [])

    def test_every_field_of_a_recorded_response_is_named(self):
        described = sections("http.md")
        by_anchor = {title.lower().replace(" ", "-"): text for title, text in described.items()}
        endpoints = sorted(((title.rpartition(" ")[0], re.sub(r":\w+", ".*", title.rpartition(" ")[2]), text)
                            for title, text in described.items() if " /" in title), key=lambda one: -len(one[1]))
        # Consul repeats its headers in some bodies.
        headers = {"Index", "LastContact", "KnownLeader", "ConsistencyLevel", "NotModified", "Backend", "ResultsFilteredByACLs"}
        missing, compared = set(), 0
        for suite in SOURCE.glob("tests/conformance/suites*/*.json"):
            for step in json.loads(suite.read_text())["steps"]:
                body = step.get("expect", {}).get("body")
                if "http" not in step or step.get("expect", {}).get("status") != 200 or not isinstance(body, (list, dict)):
                    continue
                method, path = step["http"].get("method", "GET"), step["http"]["path"].partition("?")[0]
                pattern, text = next((pattern, text) for methods, pattern, text in endpoints
                                     if method in methods and re.fullmatch(pattern, path))
                if "Response: a map" in text:
                    continue
                text += "".join(by_anchor[name] for name in re.findall(r"\]\(#([\w-]+)\)", text))
                names = {name for item in (body if isinstance(body, list) else [body]) if isinstance(item, dict) for name in item}
                compared += len(names)
                missing |= {(pattern, name) for name in names - headers if name[0] != "<" and f"`{name}`" not in text}
        self.assertGreater(compared, 1000)
        self.assertEqual(sorted(missing), [])

    def test_the_metrics_of_an_agent_are_listed_with_their_kind(self):
        listed = {(name, kind) for name, kind, _ in rows("metrics.md")}
        with Agent({"leave_on_terminate": False, "acl": {"enabled": True}}) as agent:
            agent.get("/v1/catalog/service/web?cached")
            report = agent.get("/v1/agent/metrics")[1]
        reported = {(metric["Name"].replace("consul.consul.", "consul."), kind)
                    for kind in ("gauge", "counter", "sample") for metric in report[f"{kind.title()}s"]}
        self.assertGreater(len(reported), 150)
        self.assertEqual(reported - listed, set())

    def test_the_metrics_that_the_guides_name_exist(self):
        listed = {row[0] for row in rows("metrics.md")} | {"lictor.hcl", "lictor.service"}
        for page in pages.GUIDES:
            self.assertEqual(set(re.findall(r"`(lictor\.[\w.]*\w)`", pages.prose(page))) - listed, set(), page)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""How the files of the web page are served. tests/web/ has what they do in a browser."""
import concurrent.futures
import contextlib
import gzip
import http.client
import os
import pathlib
import re
import socket

from lictor_e2e import PATIENCE_S, Agent, TestCase, main

DIST = pathlib.Path(__file__).resolve().parents[3] / "control/api/ui/dist"
GZIP = {"Accept-Encoding": "gzip"}


def get(agent, path, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", agent.http_port, timeout=PATIENCE_S)) as link:
        link.request("GET", path, headers=headers or {})
        answer = link.getresponse()
        return answer.status, answer.read(), answer.headers


class BuiltIn(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(
            Agent({"datacenter": "west", "ui_config": {"enabled": True, "content_path": "/a/b"}}))

    def test_every_view_is_the_page_with_its_base_and_datacenter(self):
        for view in ("", "index.html", "west/services/web.v1", "west/kv/app/ui.js/edit"):
            status, body, headers = get(self.agent, "/a/b/" + view)
            self.assertEqual((status, headers["Cache-Control"]), (200, "no-cache"))
            self.assertIn(b'<base href="/a/b/"', body)
            self.assertIn(b'data-datacenter="west" data-acls="false"', body)

    def test_files_come_plain_or_compressed_and_stay_under_60_kb(self):
        page = get(self.agent, "/a/b/")[1]
        links, sent = re.findall(r'"(([\w.]+)\?v=\w+)"', page.decode()), len(page)
        self.assertEqual(len(links), 3)
        for link, name in links:
            _, packed, headers = get(self.agent, "/a/b/" + link, GZIP)
            self.assertEqual(headers.get_all("Content-Encoding"), ["gzip"])
            self.assertIn("immutable", headers["Cache-Control"])
            self.assertEqual(gzip.decompress(packed), (DIST / name).read_bytes())
            self.assertEqual(get(self.agent, "/a/b/" + link)[1], (DIST / name).read_bytes())
            sent += len(packed)
        self.assertLess(sent, 60000)

    def test_a_file_asked_for_under_another_version_is_revalidated(self):
        headers = get(self.agent, "/a/b/ui.js?v=0")[2]
        self.assertEqual(headers["Cache-Control"], "no-cache")
        self.assertEqual(get(self.agent, "/a/b/ui.js", {"If-None-Match": headers["ETag"]})[:2], (304, b""))
        self.assertEqual(get(self.agent, "/a/b/ui.css", {"If-None-Match": headers["ETag"]})[0], 200)

    def test_missing_files_are_not_found(self):
        for path in ("other.js", "ui.js.map", "assets/vendor.css"):
            self.assertEqual(get(self.agent, "/a/b/" + path)[0], 404, path)


class Directory(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(Agent(args=["-ui-dir", "site"], files={
            "site/index.html": "mine at {{.ContentPath}} {{.Other}} {", "site/js/app.js": "run();" * 1000,
            "site/empty.css": "", "site/.env": "private", "site/js/.git/config": "private",
            "site-other/key.txt": "private"}))
        cls.site = pathlib.Path(cls.agent.folder, "site")

    def test_it_replaces_the_page(self):
        for view in ("", "dc1/services", "js/", "x" * 5000):
            self.assertEqual(get(self.agent, "/ui/" + view)[:2], (200, b"mine at /ui/ {{.Other}} {"))
        _, body, headers = get(self.agent, "/ui/js/app.js", GZIP)
        self.assertEqual(headers["Content-Type"], "text/javascript; charset=utf-8")
        self.assertEqual(gzip.decompress(body), b"run();" * 1000)
        self.assertEqual(get(self.agent, "/ui/empty.css")[:2], (200, b""))
        self.assertEqual(get(self.agent, "/ui/ui.js")[0], 404)

    def test_a_changed_file_is_sent_again(self):
        self.agent.write("site/news.txt", "one")
        cached = {"If-None-Match": get(self.agent, "/ui/news.txt")[2]["ETag"]}
        self.assertEqual(get(self.agent, "/ui/news.txt", cached)[0], 304)
        self.agent.write("site/news.txt", "two")
        self.assertEqual(get(self.agent, "/ui/news.txt", cached)[:2], (200, b"two"))

    def test_only_its_own_regular_files_are_served(self):
        (self.site / "in.js").symlink_to("js/app.js")
        (self.site / "out.txt").symlink_to("../site-other/key.txt")
        os.mkfifo(self.site / "pipe.txt")
        os.truncate(self.agent.write("site/large.bin", ""), (16 << 20) + 1)
        for path, status in (("in.js", 200), ("out.txt", 404), ("pipe.txt", 404), (".env", 404), ("large.bin", 500)):
            self.assertEqual(get(self.agent, "/ui/" + path)[0], status, path)
        for path in ("../site-other/key.txt", "%2e%2e%2fsite-other/key.txt", "js/.git/config"):
            self.assertNotIn(b"private", get(self.agent, "/ui/" + path)[1], path)

    def test_many_ask_at_once_and_some_leave(self):
        def ask(_):
            with socket.create_connection(("127.0.0.1", self.agent.http_port)) as leaving:
                leaving.sendall(b"GET /ui/js/app.js HTTP/1.1\r\nHost: localhost\r\n\r\n")
            return get(self.agent, "/ui/js/app.js")[0]

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(set(pool.map(ask, range(100))), {200})


if __name__ == "__main__":
    main()

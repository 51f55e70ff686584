"""The packages by lintian's rules, the library's on a machine that has nothing else, and the image."""
import json
import shutil
import tempfile
from pathlib import Path

import pages
from lictor_e2e import TestCase, eventually
from machine import DEBIAN, SOURCE, Machine, packages, readme_line, run, slow


class Packages(TestCase):
    def test_lintian_is_quiet(self):
        run("lintian", "--fail-on", "error,warning", *packages().iterdir())

    def test_the_manual_s_links_work_in_the_package(self):
        with tempfile.TemporaryDirectory() as folder:
            run("dpkg-deb", "--extract", *packages().glob("lictor_*.deb"), folder)
            installed = list(Path(folder).glob("usr/share/doc/lictor/**/*.md"))
            self.assertGreater(len(installed), len(pages.GUIDES))
            self.assertEqual(list(pages.broken_links(installed)), [])

    def test_the_readme_s_embedding_lines_need_only_the_packages(self):
        with Machine() as machine:
            answer = readme_line("sudo apt install ./build/packages/liblictor").split()[3] + " g++"
            everything = "./build/packages/liblictor*.deb"
            machine.download(f"{everything} g++")
            machine.boot()
            machine.install(answer)
            self.assertNotRegex(machine.sh("dpkg --get-selections"), "dpdk|librte")
            machine.sh(readme_line("cp /usr/share/doc/liblictor"))
            machine.sh(readme_line("cc ") + "\nsystemd-run /a.out")
            self.assertTrue(eventually(lambda: machine.dig("web.service.consul", 8653) == "192.0.2.7"))
            self.assertEqual(machine.sh(readme_line("c++ ") + "\n./a.out"), "192.0.2.7")

            machine.install(everything)
            shutil.copy(SOURCE / "tests/embedding/embed.c", machine.root)
            self.assertIn("answered as expected", machine.sh(
                "cc embed.c $(pkg-config --cflags --libs lictor-dataplane)\n./a.out in.pcap out.pcap"))

    @slow
    def test_the_image_serves_as_an_ordinary_user(self):
        with Machine() as machine:
            buildah = ["env", "BUILDAH_ISOLATION=chroot", "buildah", "--storage-driver=vfs",
                       "--root", machine.folder / "images", "--runroot", machine.folder / "run"]
            run(*buildah, "from", "--name", "base", "scratch")
            run(*buildah, "add", "base", DEBIAN / "root", "/")
            run(*buildah, "commit", "--rm", "base", "localhost/base")
            run(*buildah, "build", "--pull-never", "--build-arg", "BASE=localhost/base", "-t", "localhost/lictor",
                "-f", SOURCE / "Containerfile", packages())
            config = json.loads(run(*buildah, "inspect", "localhost/lictor"))["OCIv1"]["config"]
            run(*buildah, "from", "--pull-never", "--name", "agent", "localhost/lictor")
            self.assertIn("librte_net_af_packet", run(*buildah, "run", "agent", "--", "/sbin/ldconfig", "-p"))
            script = """id -un; "$@" >/tmp/log & trap "kill $!; wait" EXIT
                timeout 60 sh -c 'until lictor kv put colour red; do sleep 0.2; done' >/dev/null 2>&1 || cat /tmp/log
                lictor kv get colour"""
            server = ["agent", "-server", "-bootstrap", "-bind=127.0.0.1", "-data-dir=/var/lib/lictor"]
            for arguments in (config["Cmd"], server):
                self.assertEqual(run("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *buildah, "run",
                                     "agent", "--", "sh", "-c", script, "sh", *config["Entrypoint"], *arguments), "lictor\nred")

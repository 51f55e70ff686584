"""cmake --install, uninstall and FetchContent, and the examples built with each."""
import os
import re
import tempfile
from pathlib import Path

import pages
from lictor_e2e import TestCase, eventually, free_port
from machine import BUILD, SOURCE, run, running


def files(folder):
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if not path.is_dir()}


class Install(TestCase):
    @classmethod
    def setUpClass(cls):
        run("cmake", "--build", BUILD, "--target", "lictor-installable")

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def install(self, prefix, *options, then="true"):
        run(SOURCE / "scripts/packaging/keep_manifests", BUILD, "sh", "-c", f'"$@" && {then}', "sh",
            "cmake", "--install", BUILD, "--prefix", self.folder / prefix, *options, cwd=BUILD)
        return self.folder / prefix

    def check_examples(self, **options):
        self.assertEqual(run(self.folder / "lookup", **options), "192.0.2.7")
        port = str(free_port())
        with running(self.folder / "udp_server", port, **options):
            self.assertTrue(eventually(lambda: "1 1 80 alpha.node.dc1.consul." in run(
                "dig", "@127.0.0.1", "-p", port, "web.service.consul", "SRV", check=False)))

    def test_the_components_add_up_to_the_whole(self):
        agent, dataplane = (files(self.install(name, "--component", name)) for name in ("agent", "dataplane"))
        self.assertEqual(sorted([*agent, *dataplane]), sorted(files(self.install("all"))))
        self.assertEqual(files(self.install("bare", "--component", "Unspecified")), {"bin/lictor"})
        self.assertIn("share/lictor/monitoring/grafana-dashboard.json", agent)
        self.assertIn(f"ExecStart={self.folder}/all/bin/lictor ",
                      (self.folder / "all/lib/systemd/system/lictor.service").read_text())

    def test_uninstall_leaves_only_what_is_not_ours(self):
        run("install", "-D", "/dev/null", self.folder / "a prefix/bin/other")
        for options in ([], ["--component", "dataplane"]):
            prefix = self.install("a prefix", *options, then="cmake --build . --target uninstall")
            self.assertEqual((files(prefix), list(prefix.rglob("*lictor*"))), ({"bin/other"}, []))

    def test_every_command_has_a_man_page_and_is_completed(self):
        prefix = self.install("agent", "--component", "agent")
        for command in re.findall(r"^    (\S+)", run(prefix / "bin/lictor", "-help"), re.M):
            page = (prefix / f"share/man/man1/lictor-{command}.1").read_text().replace(r"\-", "-")
            for flag in re.findall(r"^  (-[\w-]+)", run(prefix / "bin/lictor", command, "-help"), re.M):
                self.assertIn(flag, page, command)
        options = {"cwd": prefix / "share", "env": {"PATH": f"{prefix}/bin:/usr/bin:/bin", "HOME": self.folder}}
        self.assertIn("-recurse\t", run(
            "fish", "-c", "source fish/vendor_completions.d/lictor.fish; complete -C 'lictor kv get -rec'", **options))
        self.assertIn("-C 'lictor' lictor", run("bash", "-c", ". bash-completion/completions/lictor; complete", **options))
        run("timeout", "120", "zsh", "-fc", r"""zmodload zsh/zpty; zpty shell zsh -f
            zpty -w shell 'fpath+=$PWD/zsh/site-functions; autoload compinit; compinit -uD; echo $((6 * 7))!'
            zpty -r -m shell seen '*42!*'
            zpty -w -n shell $'lictor kv get -rec\t'
            zpty -r -m shell seen '*urse*'""", **options)

    def test_the_manual_is_installed_with_working_links_and_every_key_in_a_man_page(self):
        share = self.install("agent", "--component", "agent") / "share"
        self.assertIn("docs/reference/http.md", files(share / "doc/lictor"))
        self.assertEqual(list(pages.broken_links(share.glob("doc/lictor/**/*.md"))), [])
        page = (share / "man/man5/lictor.hcl.5").read_text()
        for key in re.findall(r"^\| `([\w.\[\]]+)`", (pages.REFERENCE / "configuration.md").read_text(), re.M):
            self.assertIn(rf"\fB{key}\fR", page)

    def test_the_examples_build_against_an_installation(self):
        prefix = self.install("prefix", "--component", "dataplane")
        pkgconfig = next(prefix.rglob("pkgconfig"))
        env = {**os.environ, "PKG_CONFIG_PATH": pkgconfig, "LD_LIBRARY_PATH": pkgconfig.parent}
        flags = ["-Wall", "-Wextra", "-Werror", *run("pkg-config", "--cflags", "--libs", "lictor-dataplane", env=env).split()]
        for compiler, name in (("cc", "udp_server.c"), ("c++", "lookup.cpp")):
            run(compiler, next(prefix.rglob(name)), "-o", self.folder / Path(name).stem, *flags)
        self.check_examples(env=env)
        for compiler, language in (("cc", "c"), ("c++", "c++")):
            run(compiler, "-fsyntax-only", "-x", language, *prefix.glob("include/lictor/*.h"), *flags)

    def test_the_examples_build_by_fetch_content(self):
        # A repository of the files as they are now, committed or not.
        repository = self.folder / "lictor.git"
        git = ["git", "--git-dir", repository, "--work-tree", ".", "-c", "user.name=test", "-c", "user.email="]
        run("git", "init", "--bare", "-b", "main", repository)
        run(*git, "add", "CMakeLists.txt", "dataplane", "include", "scripts", cwd=SOURCE)
        run(*git, "commit", "--no-gpg-sign", "-m", "sources", cwd=SOURCE)
        run("cmake", "-G", "Ninja", "-S", SOURCE / "dataplane/examples", "-B", self.folder, f"-DLICTOR_URL=file://{repository}")
        # Without a build type nothing is optimized, and RHEL's glibc would warn.
        self.assertNotIn("_FORTIFY_SOURCE", (self.folder / "build.ninja").read_text())
        run("ninja", "-C", self.folder, f"-j{os.cpu_count()}")
        self.check_examples()

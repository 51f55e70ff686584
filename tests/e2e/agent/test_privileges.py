#!/usr/bin/env python3
"""What the agent's process keeps and shows: capabilities, its command line, core dumps. Needs root."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import mock

import lictor_e2e
from lictor_e2e import BINARY, Agent, TestCase, eventually, main

KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
GIVEN = "+net_bind_service,+net_admin,+net_raw,+sys_admin,+dac_override"
NET_BIND_SERVICE, NET_ADMIN = 1 << 10, 1 << 12
TAP = {"driver": "dpdk", "lcores": [min(os.sched_getaffinity(0))],
       "eal": ["--no-huge", "--no-pci", "--no-shconf", "--no-telemetry", "-m", "256"],
       "ports": [{"device": "net_tap0,iface=lictor0", "mac": "02:00:00:00:00:02", "addresses": ["10.99.0.2/24"]}]}


def permitted(status):
    return int(re.search(r"CapPrm:\s*(\w+)", status)[1], 16)


class Privileges(TestCase):
    def as_nobody(self, agent):
        shutil.chown(agent.folder, "nobody")
        wrapper = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", f"--inh-caps={GIVEN}",
                   f"--ambient-caps={GIVEN}", "--pdeathsig=KILL", "env", f"XDG_RUNTIME_DIR={agent.folder}"]
        self.enterContext(mock.patch.object(lictor_e2e, "DIES_WITH_TEST", wrapper))
        return self.enterContext(agent)

    def assertKeeps(self, agent, wanted):
        threads = Path(f"/proc/{agent.process.pid}/task").glob("*/status")
        self.assertEqual({permitted(status.read_text()) for status in threads}, {wanted})

    def test_port_53_keeps_one_capability_and_scripts_get_none(self):
        agent = Agent({"enable_local_script_checks": True,
                       "check": {"name": "own", "args": ["cat", "/proc/self/status"], "interval": "1s"}})
        agent.dns_port = agent.config["ports"]["dns"] = 53
        self.as_nobody(agent)
        self.assertKeeps(agent, NET_BIND_SERVICE)
        self.assertTrue(eventually(lambda: agent.dig("consul.service.consul").data == ["127.0.0.1"]))
        self.assertTrue(eventually(lambda: "CapPrm" in agent.get("/v1/agent/checks")[1]["own"]["Output"]))
        self.assertEqual(permitted(agent.get("/v1/agent/checks")[1]["own"]["Output"]), 0)

    def test_a_tap_port_keeps_its_own(self):
        # The device may be root's alone on this machine.
        subprocess.run("mount -t tmpfs tmpfs /dev/net && mknod -m 666 /dev/net/tun c 10 200", shell=True, check=True)
        agent = self.as_nobody(Agent({"dataplane": TAP}))
        subprocess.run(["ip", "address", "add", "10.99.0.1/24", "dev", "lictor0"], check=True)
        self.assertKeeps(agent, NET_ADMIN)
        self.assertTrue(eventually(lambda: agent.dig("consul.service.consul", server="10.99.0.2").data))

    def test_neither_ps_the_log_nor_a_core_dump_shows_the_key(self):
        with Agent(args=[f"-encrypt={KEY}", "-hcl", f'encrypt = "{KEY}"',
                         "-retry-join", f"secret_access_key={KEY} provider=none token={KEY}",
                         "-retry-join", f"provider=none,token={KEY}"]) as agent:
            self.assertLogged("cloud providers are not supported", agent)
            self.assertNotIn(KEY, agent.log())
            self.assertEqual(agent.get("/v1/agent/self")[1]["DebugConfig"]["RetryJoinLAN"], ["provider=none hidden"] * 2)
            process = Path(f"/proc/{agent.process.pid}")
            self.assertIn(KEY, str(agent.get("/v1/operator/keyring")))
            self.assertNotIn(KEY, (process / "cmdline").read_text())
            self.assertEqual(int((process / "coredump_filter").read_text(), 16), 0)
            self.assertRegex((process / "limits").read_text(), r"core file size +[01] +[01] ")

    def test_ps_does_not_show_the_password_of_an_address(self):
        with Agent({"leave_on_terminate": False}) as agent:
            address = f"u:hunter2@127.0.0.1:{agent.http_port}"
            for flags in ([f"-http-addr=http://{address}"], [f"-http-addr={address}"], ["-http-addr", address]):
                shown = subprocess.check_output([BINARY, "lock", *flags, "key", "cat /proc/$PPID/cmdline"], text=True)
                self.assertIn("*@127.0.0.1", shown)
                self.assertNotIn("hunter2", shown)

    def test_a_reload_without_enable_debug_ends_core_dumps(self):
        with Agent({"enable_debug": True}) as agent:
            agent.write("agent.json", {**agent.config, "enable_debug": False})
            agent.put("/v1/agent/reload")
            self.assertEqual(int(Path(f"/proc/{agent.process.pid}/coredump_filter").read_text(), 16), 0)

    def test_a_command_cannot_be_dumped_but_its_child_can(self):
        # The kernel gives the files of a process that cannot be dumped to root.
        with Agent() as agent:
            groups = subprocess.check_output(
                [BINARY, "lock", f"-http-addr=127.0.0.1:{agent.http_port}", "key",
                 "stat -c %G /proc/$PPID/environ /proc/self/environ"], group="nogroup", text=True)
        self.assertEqual(groups.split(), ["root", "nogroup"])


if __name__ == "__main__":
    if "LICTOR_UNSHARED" not in os.environ:
        if subprocess.run(["unshare", "--net", "--mount", "true"], check=False).returncode != 0:
            lictor_e2e.skip("needs root, for network namespaces")
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv],
                   {**os.environ, "LICTOR_UNSHARED": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    Path("/proc/sys/net/ipv4/ping_group_range").write_text("0 65535", encoding="ascii")
    main()

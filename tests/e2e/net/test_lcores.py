#!/usr/bin/env python3
"""Lcores that are chosen by "auto", and that sleep on each driver's interrupts."""
import os
import socket
import time
from contextlib import ExitStack

from bridge import bridge
from frames import QUESTION
from namespaces import AGENT_IP, PATIENCE_S, Namespace, PortAgent, cpus, need_root_or_skip, raise_client, \
    run, wait_for_wire
from lictor_e2e import TestCase, eventually, main

MEMIF = "net_memif0,socket={},socket-abstract=no,role="


class Lcores(TestCase):
    def setUp(self):
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        self.agent = PortAgent(self.stack.enter_context(Namespace("lictor-lcores-a")), "net_null0,no-rx=1")
        self.dataplane = self.agent.config["dataplane"]

    def check_questions_wake(self, device, peer):
        agent, path = self.agent, os.path.join(self.agent.folder, "wire")
        self.dataplane["ports"][0]["device"] = device.format(path)
        client = self.stack.enter_context(Namespace("lictor-lcores-c"))
        self.stack.enter_context(agent)
        self.assertLogged("wake=interrupt", agent)
        report = agent.get("/v1/lictor/workers")[1]
        self.assertIn({"Address": AGENT_IP, "Port": agent.dns_port}, report["Ports"][0]["Listen"])
        self.assertIn(report["Ports"][0]["Workers"][0], [worker["Name"] for worker in report["Workers"]])
        self.stack.enter_context(bridge(client, peer.format(path), path + ".log"))
        raise_client(client, "client0")
        wait_for_wire(client)
        with client.entered():
            asker = self.stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        asker.settimeout(PATIENCE_S)

        def most_questions_wake():
            before = agent.counters("wakeups")[""]
            for _ in range(20):
                time.sleep(0.01)
                asker.sendto(QUESTION, (AGENT_IP, agent.dns_port))
                self.assertEqual(asker.recv(512)[:2], QUESTION[:2])
            return agent.counters("wakeups")[""] >= before + 10
        self.assertTrue(eventually(most_questions_wake, PATIENCE_S))
        self.assertEqual(agent.request_through_port(client, "GET", "/v1/status/leader")[0], 200)

    def test_vhost_user_kicks(self):
        self.check_questions_wake("net_vhost0,iface={}", "net_virtio_user0,path={}")

    def test_memif_interrupts(self):
        self.check_questions_wake(MEMIF + "server", MEMIF + "client")

    def test_a_driver_of_dpdk_interrupts_once_a_budget_is_stated(self):
        self.dataplane["max_idle_wake_us"] = 10000
        self.check_questions_wake("net_vhost0,iface={},tso=0", "net_virtio_user0,path={}")

    def test_auto_keeps_to_the_affinity_and_follows_the_cpuset(self):
        """The cgroup's files are the test's, mounted for the agent alone, in both versions' places."""
        agent, (first, last) = self.agent, cpus()
        if first == last:
            self.skipTest("one CPU only")
        os.makedirs(os.path.join(agent.folder, "cgroup/cpuset"))

        def set_cpuset(text):
            for name in ("cpuset.cpus.effective", "cpuset/cpuset.effective_cpus"):
                agent.write("cgroup/" + name, text + "\n")

        def affinities():
            threads = run("ps", "-L", "-o", "tid=,comm=", "-p", str(agent.process.pid)).splitlines()
            lcores = [int(line.split()[0]) for line in threads if "lcore" in line]
            return [os.sched_getaffinity(thread) for thread in (agent.process.pid, *lcores)]

        set_cpuset(f"{first}-{last}")
        agent.wrapper = ["taskset", "-c", f"{first},{last}", "unshare", "--mount",
                         "sh", "-c", 'mount --bind cgroup /sys/fs/cgroup && exec "$@"', "sh"]
        self.dataplane.update(lcores="auto", max_idle_wake_us=1000)
        self.dataplane["ports"][0]["queues"] = 2
        self.stack.enter_context(agent)
        self.assertLogged("limited_by=cpus", agent)
        self.assertLogged("wake=timer", agent)
        self.assertEqual(affinities(), [{first}, {last}])
        self.assertEqual(agent.request("PUT", "/v1/agent/reload")[0], 200)
        for text, wanted in ((f"{first}", [{first}, {first}]), (f"{first}-{last}", [{first}, {last}])):
            set_cpuset(text)
            self.assertTrue(eventually(lambda wanted=wanted: affinities() == wanted, PATIENCE_S), agent.log())


if __name__ == "__main__":
    need_root_or_skip()
    main()

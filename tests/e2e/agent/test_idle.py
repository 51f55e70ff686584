#!/usr/bin/env python3
"""An agent with nothing to do leaves the processor to others."""
import os
import time

from lictor_e2e import Agent, TestCase, eventually, main

WATCHED_S = 1.0
# Processor time between two sleeps of a thread: far above what a slow machine needs for one turn of a loop,
# far below what a thread that polls uses up even if others leave it little. bench/idle has the true share.
TURN_MAX_S = 0.01


def threads(pid):
    """For each the processor time it has used, how often it went to sleep by itself, and whether it sleeps."""
    found = {}
    for task in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{task}/stat", encoding="utf-8") as file:
            fields = file.read().rpartition(")")[2].split()
        with open(f"/proc/{pid}/task/{task}/status", encoding="utf-8") as file:
            sleeps = next(int(line.split()[1]) for line in file if line.startswith("voluntary_ctxt_switches"))
        used_s = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        found[task] = used_s, sleeps, fields[0] != "R"
    return found


class Idle(TestCase):
    def check(self, agent):
        busy = []

        def rests():
            before = threads(agent.process.pid)
            time.sleep(WATCHED_S)
            busy.clear()
            for task, (used_s, sleeps, is_asleep) in threads(agent.process.pid).items():
                used_before_s, sleeps_before, _ = before.get(task, (0.0, 0, True))
                used_s, sleeps = used_s - used_before_s, sleeps - sleeps_before
                # One that others keep from running has used nothing, and does not sleep.
                if used_s > TURN_MAX_S * (sleeps + 1) or not (sleeps or is_asleep):
                    busy.append(f"thread {task}: {used_s:.2f} s, {sleeps} sleeps")
            return not busy
        self.assertTrue(eventually(rests), busy)

    def test_with_kernel_sockets(self):
        with Agent() as agent:
            self.check(agent)

    def test_with_a_dpdk_port_that_never_had_a_packet(self):
        agent = Agent()
        agent.config["dataplane"] = {
            "driver": "dpdk", "lcores": [0],
            "eal": ["--no-pci", "--no-huge", "--no-shconf", "--no-telemetry", "-m", "64"],
            "ports": [{"device": f"net_vhost0,iface={agent.folder}/vhost",
                       "addresses": ["10.99.0.2/24"]}]}
        with agent:
            self.check(agent)


if __name__ == "__main__":
    main()

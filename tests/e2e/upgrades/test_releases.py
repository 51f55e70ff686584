"""Upgrades from each earlier release: one agent at a time by restarts, and in place by `lictor upgrade`."""
import os
import signal
import subprocess

from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main
from releases import needs_release, program_of
from test_tls_cluster import Member
from upgrading import WEB, asking, install, installed, upgrade


def version_of(program):
    return subprocess.check_output([program, "version"], text=True).split()[1].removeprefix("v")


class Cluster(TestCase):
    def start(self, begin):
        """Three servers and a client with a service and a lock. `begin` starts one agent."""
        self.agents, self.keys = [], []
        for i in range(4):
            role = {"bootstrap_expect": 3} if i < 3 else {"server": False}
            member = Member(f"n{i}", self.agents, leave_on_terminate=False, **role)
            member.ports.pop("grpc_tls")  # unknown to 0.1.0
            self.agents.append(begin(member))
        client = self.agents[-1]
        client.register("web", Address=WEB)
        self.assertAllAgree(client)
        self.session = client.put("/v1/session/create", {"Checks": [], "NodeChecks": []})["ID"]
        self.assertTrue(client.put(f"/v1/kv/lock?acquire={self.session}", 1))

    def assertAllAgree(self, writer):
        """A new write succeeds, and every agent knows all writes so far and the service."""
        self.keys.append(f"k/{len(self.keys):02}")
        self.assertTrue(eventually(lambda: writer.request("PUT", f"/v1/kv/{self.keys[-1]}", 1)[0] == 200), writer.log())
        for agent in self.agents:
            self.assertTrue(eventually(lambda a=agent: a.get("/v1/kv/k/?keys&stale") == (200, self.keys)), agent.log())
            self.assertEqual(agent.dig_until([WEB], "web.service.consul").data, [WEB])

    def assertUpgraded(self):
        for agent in self.agents:
            self.assertEqual(agent.get("/v1/agent/self")[1]["Config"]["LictorVersion"], version_of(BINARY))
            self.assertEqual(agent.get("/v1/kv/lock?stale")[1][0]["Session"], self.session)

    def roll(self, version, order):
        def begin(member):
            member.binary = program_of(version)
            return self.enterContext(member)
        self.start(begin)
        for agent in (self.agents[i] for i in order):
            with asking(self.agents[0] if agent is self.agents[-1] else self.agents[-1]):
                agent.signal(signal.SIGTERM)
                agent.wait()
                agent.binary = BINARY
                self.assertAllAgree(agent.start())
        self.assertUpgraded()

    @needs_release("0.1.0")
    def test_rolling_from_0_1_0(self):
        self.roll("0.1.0", (0, 1, 2, 3))

    @needs_release("0.2.0")
    def test_rolling_from_0_2_0_with_the_client_first(self):
        self.roll("0.2.0", (3, 0, 1, 2))

    def assertRepairs(self, server_program):
        server = Member("s", [], bootstrap_expect=1)
        server.ports.pop("grpc_tls")
        server.binary = server_program
        client = self.enterContext(Member("c", [self.enterContext(server)], server=False))
        client.register("web", Check={"CheckID": "up", "TTL": "1h"})

        def rows():
            return [(c["CheckID"], c["Status"]) for c in server.get("/v1/health/node/c")[1] if c["ServiceID"]]
        self.assertTrue(eventually(lambda: rows() == [("up", "critical")]), client.log())
        for check in ("up", "stray"):
            server.put("/v1/catalog/register", {"Node": "c", "SkipNodeUpdate": True, "Check": {
                "CheckID": check, "Name": check, "ServiceID": "web", "Status": "passing"}})
        # The interval of anti-entropy is longer than this waits.
        self.assertTrue(eventually(lambda: rows() == [("up", "critical")]), client.log())
        self.assertNotIn("not supported", client.log())

    def test_a_client_repairs_its_rows(self):
        self.assertRepairs(BINARY)

    @needs_release("0.2.0")
    def test_a_client_repairs_its_rows_at_a_server_of_0_2_0(self):
        self.assertRepairs(program_of("0.2.0"))

    @needs_release("0.2.0")
    def test_in_place_from_0_2_0_answers_every_query(self):
        def begin(member):
            member.binary = os.path.join(member.folder, "lictor")
            os.symlink(program_of("0.2.0"), member.binary)
            return self.enterContext(member)
        self.start(begin)
        for agent in self.agents:
            install(agent)
            with asking(agent):
                # That commit calls itself 0.1.0.
                self.assertIn(f"from=0.1.0 to={version_of(BINARY)} ", upgrade(agent))
            self.assertAllAgree(agent)
        self.assertUpgraded()


class WithoutHandover(TestCase):
    @needs_release("0.1.0")
    def test_0_1_0_is_not_upgraded_in_place_and_runs_on(self):
        with installed(Agent(), f'exec {program_of("0.1.0")} "$@"') as agent:
            agent.register("web", Address=WEB)
            agent.dig_until([WEB], "web.service.consul")
            with asking(agent):
                done = subprocess.run([BINARY, "upgrade", f"-pid={agent.process.pid}"], capture_output=True, text=True,
                                      timeout=PATIENCE_S, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn("restart", done.stderr)


if __name__ == "__main__":
    main()

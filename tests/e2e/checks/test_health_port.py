"""ports.health: load balancers' probes, answered from the registry by servers and client agents."""
import resource
import socket
import subprocess
from contextlib import ExitStack

from haproxy import follow_every_state, haproxy, set_status
from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, free_port, main

CONNECTION_MAX = 1024


class ProbedAgent(Agent):
    def __init__(self, **config):
        super().__init__({"leave_on_terminate": False, **config})
        self.port = self.config["ports"]["health"] = free_port()

    def connect(self):
        return socket.create_connection(("127.0.0.1", self.port), PATIENCE_S)

    def probe(self, request):
        with self.connect() as connection, connection.makefile("rb") as reply:
            connection.sendall(request.encode())
            return reply.read().decode()

    def expect(self, selector, line):
        assert eventually(lambda: self.probe(selector + "\n") == line + "\n"), self.probe(selector + "\n")

    def refused(self):
        return {counter["Labels"]["reason"]: counter["Sum"]
                for counter in self.get("/v1/agent/metrics")[1]["Counters"]
                if counter["Name"] == "lictor.health.port.refused" and counter["Sum"]}


class HealthPort(TestCase):
    def test_haproxy_follows_every_state(self):
        with ProbedAgent() as agent, haproxy("127.0.0.1", agent.port, agent.port) as expect:
            follow_every_state(agent, expect)

    def test_a_client_agent_answers_as_a_server_does_and_outlives_it(self):
        for consul_rpc in (False, True):
            with self.subTest(consul_rpc=consul_rpc), ProbedAgent() as server, ProbedAgent(
                    server=False, bootstrap=False, node_name="node2", consul_rpc=consul_rpc,
                    retry_join=[f"127.0.0.1:{server.config['ports']['serf_lan']}"]) as client:
                set_status(server, "pass")
                set_status(client, "pass", "a")
                set_status(client, "warn", "b")
                client.expect("web", "up ready 83%")
                server.put("/v1/kv/lictor/drain/web/node2/a")
                server.put("/v1/agent/maintenance?enable=true")
                for agent in (server, client):
                    agent.expect("web", "up ready 16%")
                    agent.expect("web/node1", "maint")
                    agent.expect("WEB/node2", "up ready 25%")
                    agent.expect("web/node2/a", "drain up")
                    agent.expect("other", "down ready")
                server.request("DELETE", "/v1/kv/lictor/drain/web/node2/a")
                client.expect("web/node2/a", "up ready 100%")
                server.put("/v1/kv/lictor/drain/web")
                client.expect("web", "drain up")
                server.process.terminate()
                server.wait()
                client.expect("web", "drain up")

    def test_an_agent_without_a_registry_does_not_call_a_service_down(self):
        agent = ProbedAgent(server=False, bootstrap=False)
        agent.is_ready = lambda: "agent running" in agent.log()
        with agent:
            self.assertEqual(agent.probe("web\n"), "\n")
            self.assertRegex(agent.probe("GET /health/web HTTP/1.0\r\n\r\n"), "(?s)^HTTP/1.1 503.*unknown\n$")

    def test_a_client_that_never_read_the_drain_keys_knows_nothing(self):
        with ProbedAgent() as server, ProbedAgent(
                server=False, bootstrap=False, node_name="node2", http_config={"block_endpoints": ["/v1/kv"]},
                retry_join=[f"127.0.0.1:{server.config['ports']['serf_lan']}"]) as client:
            self.assertTrue(eventually(lambda: "cannot read the keys" in client.log()))
            self.assertEqual(client.probe("web\n"), "\n")

    def test_a_client_without_an_http_api_does_not_start(self):
        agent = ProbedAgent(server=False, bootstrap=False)
        self.addCleanup(agent.clean)
        agent.config["ports"]["http"] = -1
        result = subprocess.run([BINARY, "agent", "-config-file", agent.write("agent.json", agent.config)],
                                capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(result.returncode, 1)
        self.assertIn("need ports.http", result.stdout + result.stderr)

    def test_bad_and_idle_connections_are_counted_and_keep_no_probe_out(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        with ExitStack() as stack, ProbedAgent() as agent:
            agent.register("web")
            agent.expect("web", "up ready 100%")
            for line, status in (("GET /v1/kv/a", 404), ("PUT /health/web", 405), ("GET /health/%", 400)):
                self.assertRegex(agent.probe(f"{line} HTTP/1.1\r\n\r\n"), f"^HTTP/1.1 {status} ")
            self.assertEqual(agent.probe("x" * 8192), "\n")
            self.assertEqual(agent.refused(), {"bad_path": 1, "bad_method": 1, "malformed": 1, "too_long": 1})
            idle = [stack.enter_context(agent.connect()) for _ in range(CONNECTION_MAX)]
            self.assertRegex(agent.probe("HEAD /health/web HTTP/1.1\r\n\r\n"), "(?s)^HTTP/1.1 200.*\r\n\r\n$")
            self.assertTrue({"evicted", "timed_out"} & set(agent.refused()))
            self.assertEqual(idle[0].recv(1), b"")


if __name__ == "__main__":
    main()

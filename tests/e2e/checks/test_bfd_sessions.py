"""dataplane.bfd on kernel sockets, before a router that the test plays on loopback. net/test_bfd.py has real ones."""
import collections
import contextlib
import hashlib
import json
import random
import signal
import socket
import struct
import subprocess

from lictor_e2e import BINARY, PATIENCE_S, Agent, TestCase, eventually, main

PORT, IP_RECVTTL = 3784, 12
DOWN, INIT, UP = 1, 2, 3
FINAL, AUTHENTICATED = 0x10, 0x04
PATH_DOWN, CONCATENATED_PATH_DOWN = 5, 6
HEAD = struct.Struct(">4B5I")
SECRET = "not for the log"
Heard = collections.namedtuple("Heard", "state diagnostic discriminator data")


def signed(unsigned, secret):
    return unsigned + hashlib.sha1(unsigned + secret.encode().ljust(20, b"\0")).digest()


class Router(socket.socket):
    """Promises a packet every ten minutes, so it has to speak only when a test wants it to."""

    def __init__(self, key=None):
        super().__init__(type=socket.SOCK_DGRAM)
        network = ".".join(map(str, [127, *random.SystemRandom().sample(range(1, 255), 2)]))
        self.own, self.agent, self.key, self.sequence, self.yours = f"{network}.1", f"{network}.2", key, 100, 0
        self.bind((self.own, PORT))
        self.setsockopt(socket.IPPROTO_IP, IP_RECVTTL, 1)
        self.settimeout(PATIENCE_S)

    def settings(self, drain_time="0s", **more):
        session = {"router": self.own, "local": self.agent, "interval": "50ms", **more}
        return {"leave_on_terminate": False, "dataplane": {"bfd": {"sessions": [session], "drain_time": drain_time}}}

    def packet(self, state, yours=None, sequence=None, key=None):
        key_id, secret = key or self.key or (None, None)
        head = HEAD.pack(0x20, state << 6 | FINAL | (AUTHENTICATED if secret else 0), 3, 52 if secret else 24, 9,
                         self.yours if yours is None else yours, 600_000_000, 50_000, 0)
        return signed(head + struct.pack(">4BI", 5, 28, key_id, 0, sequence or self.sequence + 1), secret) \
            if secret else head

    def send_as(self, data, ttl=255):
        self.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, ttl)
        self.sendto(data, (self.agent, PORT))

    def say(self, state):
        self.send_as(self.packet(state))
        self.sequence += 1

    def hear(self):
        data, control, _, (source, port) = self.recvmsg(100, 100)
        assert (source, port >= 49152, control[0][2]) == (self.agent, True, struct.pack("i", 255))
        first, second, _, _, self.yours, *_ = HEAD.unpack_from(data)
        return Heard(second >> 6, first & 31, self.yours, data)

    def hear_next(self):
        """A packet that was sent after this call began."""
        self.settimeout(0)
        with contextlib.suppress(BlockingIOError):
            while self.recv(100):
                pass
        self.settimeout(PATIENCE_S)
        return self.hear()

    def come_up(self):
        self.hear()
        assert eventually(lambda: self.say(INIT) or self.hear().state == UP, pause_s=0)
        self.say(UP)

    def await_down(self):
        return eventually(lambda: (heard := self.hear()).state == DOWN and heard.diagnostic, pause_s=0)


def dropped(agent):
    return {counter["Labels"]["reason"]: counter["Sum"] for counter in agent.get("/v1/agent/metrics")[1]["Counters"]
            if counter["Name"] == "lictor.bfd.dropped" and counter["Sum"]}


class Sessions(TestCase):
    def test_bad_packets_are_counted_and_change_nothing(self):
        router = self.enterContext(Router((1, SECRET)))
        keys = [{"id": 1, "secret": SECRET}, {"id": 2, "hex_secret": b"next".hex()}]
        agent = self.enterContext(Agent(router.settings(auth="meticulous-keyed-sha1", keys=keys)))
        router.come_up()
        before, good = router.hear_next(), router.packet(DOWN)
        self.assertEqual(before.data, signed(before.data[:32], SECRET))
        bad = [("bad_ttl", good, 254), ("malformed", good[:30], 255), ("malformed", b"", 255),
               ("bad_discriminator", router.packet(DOWN, yours=router.yours ^ 1), 255),
               ("bad_discriminator", router.packet(UP, yours=0), 255),
               ("bad_auth", router.packet(DOWN, key=(1, "a guess")), 255),
               ("bad_auth", router.packet(DOWN, key=(None, None)), 255),
               ("bad_sequence", router.packet(DOWN, sequence=router.sequence), 255),
               ("bad_sequence", router.packet(DOWN, sequence=router.sequence + 10), 255)]
        for _, data, ttl in bad:
            router.send_as(data, ttl)
        self.assertTrue(eventually(lambda: dropped(agent) == collections.Counter(row[0] for row in bad)), dropped(agent))
        for _, data, ttl in bad * 2000:
            router.send_as(data, ttl)
        self.assertTrue(eventually(lambda: sum(dropped(agent).values()) == 2001 * len(bad)), dropped(agent))
        self.assertEqual(router.hear_next()[:3], (UP, 0, before.discriminator))
        self.assertNotIn("went down", agent.log())

        router.key = 2, "next"
        router.say(DOWN)
        self.assertLogged("Session went down", agent)
        self.assertNotRegex(agent.log() + json.dumps(agent.get("/v1/agent/self")), f"{SECRET}|{b'next'.hex()}")

    def test_a_session_that_one_reload_removes_comes_back_with_the_next(self):
        router = self.enterContext(Router())
        agent = self.enterContext(Agent(router.settings()))
        bfd = agent.config["dataplane"]["bfd"]
        for sessions in [[], bfd["sessions"]] * 2:
            bfd["sessions"] = sessions
            agent.write("agent.json", agent.config)
            agent.put("/v1/agent/reload")
        router.hear_next()
        router.come_up()
        self.assertNotIn("in use", agent.log())

    def test_it_is_up_without_servers_until_max_stale_and_drains_without_them(self):
        router = self.enterContext(Router())
        server = self.enterContext(Agent({"leave_on_terminate": False}))
        client = self.enterContext(Agent({**router.settings(), "server": False, "bootstrap": False, "node_name": "node2",
                                          "dns_config": {"allow_stale": False},
                                          "retry_join": [f"127.0.0.1:{server.config['ports']['serf_lan']}"]}))
        router.come_up()
        server.signal(signal.SIGTERM)
        server.wait()
        self.assertEqual(router.hear_next().state, UP)
        client.config["dns_config"] = {"max_stale": "1s"}
        client.write("agent.json", client.config)
        client.signal(signal.SIGHUP)
        self.assertEqual(router.await_down(), CONCATENATED_PATH_DOWN)
        self.assertLogged("reason=beyond_max_stale", client)
        del client.config["dns_config"]
        client.write("agent.json", client.config)
        client.signal(signal.SIGHUP)
        router.come_up()
        with socket.create_connection(("127.0.0.1", client.http_port)) as request:
            request.sendall(b"PUT /v1/agent/maintenance?enable=true HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertEqual(router.await_down(), PATH_DOWN)
        router.say(DOWN)

    def test_an_agent_that_is_told_to_end_answers_on_until_it_is_told_again(self):
        router = self.enterContext(Router())
        agent = self.enterContext(Agent(router.settings(drain_time="30s")))
        router.come_up()
        agent.signal(signal.SIGTERM)
        self.assertEqual(router.await_down(), PATH_DOWN)
        router.say(INIT)
        self.assertEqual(router.hear_next().state, DOWN)
        self.assertEqual(agent.dig("consul.service.consul").status, "NOERROR")
        agent.signal(signal.SIGTERM)
        agent.wait(20)

    def test_a_reload_that_cannot_listen_leaves_the_sessions_as_they_were(self):
        router = self.enterContext(Router())
        agent = self.enterContext(Agent(router.settings()))
        router.come_up()
        agent.config["dataplane"]["bfd"]["sessions"].append({"router": router.agent, "local": router.own})
        agent.write("agent.json", agent.config)
        status, text, _ = agent.request("PUT", "/v1/agent/reload")
        self.assertEqual((status, "speaks BFD on this address" in text), (500, True), text)
        self.assertEqual(router.hear_next().state, UP)
        router.say(DOWN)
        self.assertLogged("diagnostic=neighbour_down", agent)
        agent.config["dataplane"]["bfd"]["sessions"] = []
        agent.write("agent.json", agent.config)
        agent.put("/v1/agent/reload")
        self.assertNotIn("lictor.bfd.up", json.dumps(agent.get("/v1/agent/metrics")))


class Settings(TestCase):
    def test_validate_names_each_mistake(self):
        agent = Agent()
        self.addCleanup(agent.clean)
        router, sha1 = {"router": "10.0.0.1"}, {"router": "10.0.0.1", "auth": "keyed-sha1"}
        dpdk = {"driver": "dpdk", "lcores": [0], "ports": [{"device": "net_tap0", "vlans": [
            {"id": vlan, "addresses": ["10.0.0.2/24"]} for vlan in (100, 200)]}]}
        many = [{"router": f"10.0.1.{host}", "interval": "10ms", "multiplier": 255} for host in range(1, 66)]
        for dataplane, sessions, said in (
                ({}, many[:64], "is valid"), ({}, many, "at most 64"), ({}, [router] * 2, "an earlier session"),
                ({}, [{"router": "10.0.0.1/24"}], "router must be"), ({}, [{**router, "local": "fd00::2"}], "family"),
                ({}, [{**router, "interval": "9ms"}], "between 10ms"), ({}, [{**router, "multiplier": 256}], "between 2"),
                ({}, [{"router": "fe80::1"}], "interface is needed"), ({}, [{**router, "node": "a"}], "need a service"),
                ({}, [sha1], "need each other"), ({}, [{**sha1, "keys": [{"id": 1, "secret": "x" * 21}]}], "1 to 20"),
                ({}, [{**sha1, "keys": [{"id": 1, "hex_secret": "0g"}]}], "hexadecimal"),
                (dpdk, [{**router, "vlan": 200}], "is valid"), (dpdk, [router], "several networks"),
                (dpdk, [{"router": "10.0.9.1"}], "in a subnet of a port")):
            agent.write("agent.json", {**agent.config, "dataplane": {**dataplane, "bfd": {"sessions": sessions}}})
            done = subprocess.run([BINARY, "validate", agent.config_path], capture_output=True, text=True, check=False)
            self.assertIn(said, done.stdout + done.stderr)
            self.assertEqual(done.returncode == 0, said == "is valid")


if __name__ == "__main__":
    main()

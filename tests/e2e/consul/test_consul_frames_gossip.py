#!/usr/bin/env python3
"""Gossip from recordings. Consul's UDP packets are sent to a client of ours byte for byte, and what agents of ours send, their
tags too, is compared with what Consul sent in their place."""
import contextlib
import select
import socket

import consul_gossip
from certificates import CLIENT, SERVER
from consul_gossip import ACK, PING, SUSPECT, messages
from consul_peer import RECORDS, Consul, in_background, pack
from consul_recording import Recording, as_text
from consul_replay import ACL, KEY, KEYED, Replay, client, settings
from lictor_e2e import PATIENCE_S, Agent, eventually, free_port, main

# Packets name the addresses for their answers, so every run has the same. No other test uses them.
MAIN, EDGE, GOSSIP_PORT, SERVER_PORT, CLAIM_PORT = "127.0.83.1", "127.0.83.2", 9831, 9830, 9832
INCARNATION = 100
LIVELY = {"gossip_lan": {"probe_interval": "1s", "suspicion_mult": 1000}, "disable_coordinates": False,
          "performance": {"leave_drain_time": "1ms"}}
VOLATILE = {"SeqNo", "LTime", "ID", "Incarnation", "build", "wan_join_port", "Error", "Height", "Timeout"}
SUBJECT = Consul if RECORDS else Agent


def read_by_consul(tags):
    """Without the tags that Consul passes over: ours, and acls on a client."""
    return {tag: text for tag, text in tags.items() if not tag.startswith("lictor_") and (tag, tags["role"]) != ("acls", "node")}


def essence(value):
    """Go reads a missing field as zero. Of counters, random IDs, coordinates and the release only the type counts."""
    if isinstance(value, dict):
        value = read_by_consul(value) if "role" in value else value
        return {key: type(item).__name__ if key in VOLATILE else len(item) if key == "Vec" else essence(item)
                for key, item in value.items() if (item or key in VOLATILE) and key != "Adjustment"}
    return [essence(item) for item in value] if isinstance(value, list) else value


class Member:
    """The test's UDP socket as a member of the pool. It answers probes while it listens, unless it is silent."""

    def __init__(self, host, peer):
        self.link, self.peer = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), (peer, GOSSIP_PORT)
        self.link.bind((host, GOSSIP_PORT))
        self.is_silent, self.refusing = False, [socket.socket(), socket.socket()]
        for link, port in zip(self.refusing, (GOSSIP_PORT, SERVER_PORT)):
            link.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            link.bind((host, port))

    def send(self, packet):
        self.link.sendto(packet, self.peer)

    def listen(self, kind, **wanted):
        """The next packet with such a message, and the message."""
        def heard():
            while select.select([self.link], [], [], 0)[0]:
                found = list(messages(packet := self.link.recv(65536)))
                for name, fields in found:
                    if name == "ping" and not self.is_silent:
                        self.send(pack(ACK) + pack({"SeqNo": fields["SeqNo"]}))
                for name, fields in found:
                    if name == kind and wanted.items() <= fields.items():
                        return packet, fields
            return None
        result = eventually(heard)
        assert result, f"no {kind} with {wanted}"
        return result

    def close(self):
        for link in self.link, *self.refusing:
            link.close()


class Packets(Replay):
    def setUp(self):
        """A run beside this one has the addresses first."""
        def take():
            with contextlib.suppress(OSError):
                claim.bind((MAIN, CLAIM_PORT))
                return True
        claim = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        self.assertTrue(eventually(take, 4 * PATIENCE_S))
        self.recording = Recording("packets-" + self.id().rsplit("_", 1)[1], RECORDS)

    def at(self, host, kind, config):
        agent = kind({**config, **LIVELY, "bind_addr": host, "serf_lan": host})
        agent.config["ports"].update(serf_lan=GOSSIP_PORT, server=SERVER_PORT)
        agent.is_ready = lambda: self.listens(agent) and (not agent.config["server"] or Agent.is_ready(agent))
        return agent

    def like_consul_s(self, name, fields):
        self.assertEqual(as_text(essence(fields)), as_text(essence(self.recording.note(name, lambda: fields))), name)

    def edge_state(self):
        with self.at(EDGE, Consul, client(**KEYED)) as edge:
            state = consul_gossip.capture(edge, "lan")
        state["members"][0]["Incarnation"] = INCARNATION
        return state

    def packets_of(self, kind):
        """By their kind, a packet and a message of a server that has the test for its client."""
        state, sent = self.recording.note("client", self.edge_state), {}
        with self.at(MAIN, kind, settings("main", **KEYED)) as server, contextlib.closing(Member(EDGE, MAIN)) as edge:
            consul_gossip.tell(server, "lan", state, GOSSIP_PORT, 0, socket.inet_aton(EDGE))
            for _ in range(4 if RECORDS else 1):  # until the news of the client are told
                sent["ping"] = edge.listen("ping")
            edge.send(pack(SUSPECT) + pack({"Incarnation": INCARNATION, "Node": "main", "From": "edge"}))
            sent["alive"] = edge.listen("alive", Node="main", Incarnation=INCARNATION + 1)
            edge.send(pack(PING) + pack({"SeqNo": 7, "Node": "main"}))
            sent["ack"] = edge.listen("ack", SeqNo=7)
            server.put("/v1/event/fire/deploy?node=edge", 1)
            sent["event"] = edge.listen("event", Name="consul:event:deploy")
            in_background(server.get, "/v1/operator/keyring?local-only=true")
            sent["query"] = edge.listen("query")
            edge.is_silent = True
            sent["suspect"] = edge.listen("suspect", Node="edge")
            in_background(server.request, "PUT", "/v1/agent/leave")
            sent["leave"] = edge.listen("leave", Node="main")
            sent["dead"] = edge.listen("dead", Node="main")
            server.wait()
        return sent

    def test_a_server(self):
        def scenario():
            for name, (_packet, fields) in self.packets_of(SUBJECT).items():
                with self.subTest(name):
                    self.like_consul_s(name, fields)
        self.play(scenario)

    def status_of_main(self):
        return [member["Status"] for member in self.agent.get("/v1/agent/members")[1] if member["Name"] == "main"]

    def receive(self):
        packets = self.recording.note("packets", lambda: {
            name: packet.hex() for name, (packet, _fields) in self.packets_of(Consul).items()})

        def send(name):
            server.send(packet := bytes.fromhex(packets[name]))
            return dict(messages(packet))[name]
        server = self.enterContext(contextlib.closing(Member(MAIN, EDGE)))
        self.agent = self.enterContext(self.at(EDGE, SUBJECT, client(**KEYED)))
        send("alive")
        self.assertTrue(eventually(lambda: self.status_of_main() == [1]))
        self.like_consul_s("ack", server.listen("ack", SeqNo=send("ping")["SeqNo"])[1])
        send("event")
        self.assertEqual([(event["Name"], event["Payload"], event["NodeFilter"]) for event in eventually(
            lambda: self.agent.get("/v1/event/list")[1])], [("deploy", "MQ==", "edge")])
        query = send("query")
        self.like_consul_s("response", server.listen("response", ID=query["ID"], LTime=query["LTime"])[1])
        send("suspect")
        self.like_consul_s("alive", server.listen("alive", Node="edge", Incarnation=INCARNATION + 1)[1])
        for name, status in ("leave", 2), ("dead", 3):
            send(name)
            self.assertTrue(eventually(lambda wanted=[status]: self.status_of_main() == wanted), name)

    def test_a_client(self):
        self.play(self.receive)

    def sealed_packets(self):
        """Consul's news of itself and an event. The test cannot read them, so it keeps the first two packets."""
        config = settings("main", **{**KEYED, "encrypt_verify_outgoing": True})
        state = self.edge_state()
        with self.at(MAIN, Consul, config) as server, contextlib.closing(Member(EDGE, MAIN)) as edge:
            server.put("/v1/event/fire/sealed")
            with contextlib.suppress(AssertionError):  # the answer is encrypted
                consul_gossip.tell(server, "lan", state, GOSSIP_PORT, 0, socket.inet_aton(EDGE))
            return [edge.link.recv(65536).hex() for _ in range(2)]

    def test_packets_that_are_encrypted(self):
        def scenario():
            packets = self.recording.note("packets", self.sealed_packets)
            server = self.enterContext(contextlib.closing(Member(MAIN, EDGE)))
            self.agent = self.enterContext(self.at(EDGE, SUBJECT, client(encrypt=KEY)))
            for packet in packets:
                server.send(bytes.fromhex(packet))
            self.assertTrue(eventually(lambda: self.status_of_main() == [1]))
            self.assertEqual([event["Name"] for event in eventually(lambda: self.agent.get("/v1/event/list")[1])], ["sealed"])
        self.play(scenario)


class Tags(Replay):
    def compare(self, name, agent, pools):
        ports = {str(port): f"<{use}>" for use, port in agent.config["ports"].items()}
        with agent:
            for pool in pools:
                def now(pool=pool):
                    member, = consul_gossip.capture(agent, pool)["members"]
                    # Consul takes no server without a version in its build.
                    self.assertRegex(member["Meta"].pop("build"), r"^\d+\.\d+\.\d+")
                    tags = {tag: ports.get(text, text) for tag, text in read_by_consul(member["Meta"]).items()}
                    return [member["Name"], member["Vsn"], tags]
                with self.subTest(name, pool=pool):
                    self.assertEqual(now(), self.recording.note(f"{name} {pool}", now))

    def scenario(self):
        secure = SUBJECT(settings("main", SERVER))
        secure.config["ports"].update(grpc=free_port(), grpc_tls=free_port())
        for name, agent in (("server", SUBJECT(settings("main"))), ("secure server", secure),
                            ("expecting server", SUBJECT(settings("main", bootstrap=False, bootstrap_expect=3))),
                            ("client", SUBJECT(client())), ("secure client", SUBJECT(client(CLIENT, acl=ACL)))):
            agent.config["ports"].setdefault("grpc_tls", -1)
            if not agent.config["bootstrap"]:
                agent.is_ready = lambda agent=agent: self.listens(agent)
            self.compare(name, agent, ("lan", "wan") if agent.config["server"] else ("lan",))

    def test_tags_and_protocol_versions_are_consul_s(self):
        self.recording = Recording("tags", RECORDS)
        self.play(self.scenario)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""A bond that needs no switch: active-backup over two veth pairs. LACP is in test_networks.py."""
from namespaces import AGENT_IP, PATIENCE_S, Namespace, PortAgent, need_root_or_skip, raise_client, wait_for_wire
from switch import cable

from lictor_e2e import TestCase, eventually, main  # isort: skip (namespaces puts it on the path)

WEB = "10.0.0.7"


class ActiveBackup(TestCase):
    def test_questions_are_answered_by_either_member(self):
        with Namespace("lictor-backup-a") as there, Namespace("lictor-backup-c") as client:
            for name in ("m0", "m1"):
                cable(there, client, name)
                raise_client(client, name)
            bond = {"mode": "active-backup", "members": [f"net_af_packet{n},iface=m{n}" for n in (0, 1)]}
            with PortAgent(there, "net_bonding0", bond=bond) as agent:
                agent.register("web", Address=WEB)
                self.expect(agent, client, (1, 0))
                client.ip("link", "delete", "m0")
                self.expect(agent, client, (0, 1))

    def expect(self, agent, client, active):
        def members():
            return tuple(agent.counters("bond_member_active", by="member").values())

        self.assertTrue(eventually(lambda: members() == active, PATIENCE_S), members())
        wait_for_wire(client)
        answer = client.run("dig", "+short", f"@{AGENT_IP}", "-p", str(agent.config["ports"]["dns"]), "web.service.consul")
        self.assertEqual(answer.split(), [WEB])


if __name__ == "__main__":
    need_root_or_skip()
    main()

"""From heartbeats to answers: loads across a cluster, dataplane.panic_share, and the histogram."""
import lictor_e2e as e2e
from heartbeats import CRITICAL, METRICS, PASSING, SILENT, Sender
from lictor_e2e import eventually
from test_client_agent import add_client
from test_cluster import Cluster


def enrol_web(agent, count):
    """One sender for so many instances of the service web."""
    checks = [f"c{i}" for i in range(count)]
    for i, check in enumerate(checks):
        agent.register("web", ID=f"web{i}", Port=80 + i, Weights={"Passing": 8, "Warning": 1},
                       Check={"CheckID": check, "TTL": "1h"})
    return Sender(agent.put("/v1/agent/beat/host/all", {"Checks": checks}))


def await_weights(agent, wanted):
    def weights():
        return [int(record.split()[1]) for record in agent.dig("web.service.consul", "SRV", "+tcp").data]
    assert eventually(lambda: weights() == wanted, pause_s=0.1), f"{weights()} are not {wanted}"


def prometheus(agent):
    return agent.get("/v1/agent/metrics?format=prometheus")[1]


class Edges(e2e.TestCase):
    def test_the_load_and_the_failure_of_a_clients_instance_reach_all_agents(self):
        with Cluster(config=METRICS) as cluster:
            client, _other = add_client(cluster, 4), add_client(cluster, 5)
            sender = enrol_web(client, 1)
            sender.beat([PASSING], load=150)
            for agent in cluster.servers:
                await_weights(agent, [4])
                self.assertEqual(agent.get("/v1/event/list")[1], [])
            sender.beat([CRITICAL])
            for agent in cluster.servers:
                await_weights(agent, [])
            self.assertTrue(eventually(lambda: "lictor_health_edge_to_answer_count 2\n" in prometheus(client)))
            client.put("/v1/agent/leave")
            self.assertEqual(client.wait(), 0, client.log())

    def test_answers_keep_instances_past_the_panic_share_until_it_is_lifted(self):
        with e2e.Agent({**METRICS, "dataplane": {"panic_share": 0.5}}) as agent:
            sender = enrol_web(agent, 4)
            sender.beat([PASSING] * 4)
            await_weights(agent, [8] * 4)
            for i in range(4):
                agent.put("/v1/agent/check/register", {"Name": f"c{i}", "ServiceID": f"web{i}", "TTL": "50ms"})
            self.assertTrue(eventually(lambda: "lictor_health_panic_held 2\n" in prometheus(agent)))
            await_weights(agent, [8] * 2)
            self.assertTrue(eventually(lambda: "service=web critical=2 instances=4" in agent.log()))
            statuses = [check["Status"] for _id, check in sorted(agent.get("/v1/agent/checks")[1].items())]
            sender.beat([SILENT] * statuses.index("passing") + [CRITICAL])
            await_weights(agent, [8])
            agent.write("agent.json", {**agent.config, "dataplane": {"panic_share": 50}})
            self.assertIn("panic_share cannot be 50", agent.request("PUT", "/v1/agent/reload")[1])
            agent.write("agent.json", {**agent.config, "dataplane": {}})
            agent.put("/v1/agent/reload")
            await_weights(agent, [])

            self.assertIn("# TYPE lictor_health_edge_to_answer histogram\n", prometheus(agent))
            self.assertIn('lictor_health_edge_to_answer_bucket{le="+Inf"} 6\n', prometheus(agent))
            sample, = (s for s in agent.get("/v1/agent/metrics")[1]["Samples"] if "edge_to_answer" in s["Name"])
            for bucket in sample["Buckets"]:
                self.assertEqual(bucket["Count"] == 6, sample["Max"] <= bucket["UpTo"], sample)


if __name__ == "__main__":
    e2e.main()

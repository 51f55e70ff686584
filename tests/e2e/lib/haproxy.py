"""Debian's HAProxy as a load balancer that only probes."""
import contextlib
import csv
import os
import socket
import subprocess
import tempfile

from lictor_e2e import DIES_WITH_TEST, PATIENCE_S, eventually, need_programs

CONFIG = """
global
    stats socket {socket}
    nbthread 1
    maxconn 32
defaults
    timeout connect 30s
    timeout client 30s
    timeout server 30s
    timeout check 30s
    default-server weight 100 inter {inter} agent-inter {inter} rise 1 fall 1
backend pool
    option httpchk GET /health/web
    server by_http {address}:{http_port} check
    server by_agent {address}:{http_port} agent-check agent-port {agent_port} agent-send "web\\n"
"""


@contextlib.contextmanager
def haproxy(address, http_port, agent_port, inter="100ms"):
    """Yields a function that waits for a status by HTTP, and a status and weight by agent-check.

    HAProxy also gives up connecting after `inter`.
    """
    need_programs("haproxy")
    with tempfile.TemporaryDirectory(prefix="lictor-haproxy-") as folder:
        stats, config = os.path.join(folder, "stats"), os.path.join(folder, "config")
        with open(config, "w", encoding="ascii") as file:
            file.write(CONFIG.format(socket=stats, address=address, http_port=http_port, agent_port=agent_port,
                                     inter=inter))

        def seen():
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
                connection.settimeout(PATIENCE_S)
                connection.connect(stats)
                connection.sendall(b"show stat\n")
                with connection.makefile() as lines:
                    rows = {row["svname"]: row for row in csv.DictReader(lines)}
                status = rows["by_agent"]["status"].replace("no check", "UP").split()[0]
                return int(rows["by_http"]["check_code"] or 0), status, int(rows["by_agent"]["weight"])
            return None

        def expect(*wanted):
            assert eventually(lambda: seen() == wanted), f"HAProxy sees {seen()}, not {wanted}"

        with subprocess.Popen(DIES_WITH_TEST + ["/usr/sbin/haproxy", "-q", "-db", "-f", config]) as process:
            try:
                yield expect
            finally:
                process.kill()


def set_status(agent, status, instance="web"):
    if instance not in agent.get("/v1/agent/services")[1]:
        agent.register("web", ID=instance, Weights={"Passing": 2, "Warning": 1}, Check={"TTL": "1h"})
    agent.put(f"/v1/agent/check/{status}/service:{instance}")


def follow_every_state(agent, expect):
    """Takes the service web into each state and out of it again."""
    set_status(agent, "warn")
    expect(200, "UP", 50)
    agent.put("/v1/agent/service/maintenance/web?enable=true")
    expect(503, "MAINT", 50)
    set_status(agent, "fail")
    agent.put("/v1/agent/service/maintenance/web?enable=false")
    expect(503, "DOWN", 50)
    agent.put("/v1/kv/lictor/drain/web")
    set_status(agent, "warn")
    expect(503, "DRAIN", 50)
    agent.request("DELETE", "/v1/kv/lictor/drain/web")
    set_status(agent, "pass")
    expect(200, "UP", 100)

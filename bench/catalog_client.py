"""The mix's catalog in an agent, through the HTTP API that Lictor and Consul share."""
import contextlib
import http.client
import itertools
import json
import os
import ssl
import threading
import time
import urllib.parse
from collections.abc import Iterator, Sequence
from typing import Any

import mix
from common import say

TXN_MAX = 64  # what every version takes
CHANGES_A_TXN = 10
PROGRESS_S = 3


class ApiError(Exception):
    """The text is for the user."""


class CatalogClient:
    """Takes the token and the CA from CONSUL_HTTP_TOKEN and CONSUL_CACERT, unless the agent is the benchmark's own."""

    def __init__(self, url: str, is_own: bool = False) -> None:
        token = "" if is_own else os.environ.get("CONSUL_HTTP_TOKEN", "")
        self.url, self.headers = url, {"X-Consul-Token": token} if token else {}
        try:
            parts = urllib.parse.urlsplit(url if "://" in url else f"http://{url}")
            if parts.scheme not in ("http", "https") or not parts.hostname:
                raise ValueError("write it as http://HOST:8500")
            self.connection = http.client.HTTPConnection(parts.hostname, parts.port or 8500, timeout=60)
            if parts.scheme == "https":
                context = ssl.create_default_context(cafile=os.environ.get("CONSUL_CACERT"))
                self.connection = http.client.HTTPSConnection(parts.hostname, parts.port or 8501, timeout=60,
                                                              context=context)
        except (ValueError, OSError, http.client.HTTPException) as error:
            raise ApiError(f"{url}: {error}") from None

    def call(self, method: str, path: str, body: object = None) -> bytes:
        try:
            self.connection.request(method, path, None if body is None else json.dumps(body).encode(), self.headers)
            response = self.connection.getresponse()
            text = response.read()
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise ApiError(f"no HTTP API at {self.url}: {error}") from None
        if response.status != 200:
            raise ApiError(f"{self.url}: {method} {path} is answered with {response.status} {text[:200]!r}")
        return text

    def fill(self, catalog: mix.Catalog) -> None:
        operations, total = catalog.operations(), catalog.node_count + catalog.instance_count()
        began = told = time.monotonic()
        for done in range(0, total, TXN_MAX):
            self.call("PUT", "/v1/txn", list(itertools.islice(operations, TXN_MAX)))
            if time.monotonic() > told + PROGRESS_S:
                told = time.monotonic()
                say(f"filling the catalog: {done / total:.0%}")
        say(f"registered {len(catalog.services):,} services with {catalog.instance_count():,} instances "
            f"in {time.monotonic() - began:.1f} s")

    def grant_heartbeats(self, count: int) -> list[dict[str, Any]]:
        """Registers so many checks, and returns their grants. Raises ApiError on an agent without heartbeats."""
        grants = []
        self.connection.close()
        for name in (f"pktgen-{number}" for number in range(count)):
            self.call("PUT", "/v1/agent/check/register", {"Name": name, "TTL": "24h", "Status": "passing"})
            try:
                grants.append(json.loads(self.call("PUT", f"/v1/agent/check/beat/{name}")))
            except (ApiError, ValueError) as error:
                self.call("PUT", f"/v1/agent/check/deregister/{name}")
                raise ApiError(str(error)) from None
        return grants

    def remove_checks(self, count: int) -> None:
        self.connection.close()
        with contextlib.suppress(ApiError):
            for number in range(count):
                self.call("PUT", f"/v1/agent/check/deregister/pktgen-{number}")

    def heartbeats_accepted(self) -> float | None:
        """None where the agent does not tell."""
        self.connection.close()
        with contextlib.suppress(ApiError):
            lines = self.call("GET", "/v1/agent/metrics?format=prometheus").splitlines()
            return sum(float(line.split()[-1]) for line in lines if line.startswith(b"lictor_beat_accepted"))
        return None

    @contextlib.contextmanager
    def changing(self, services: Sequence[mix.Service], rate: float) -> Iterator[list[float]]:
        """Meanwhile a thread changes the ports of instances. Afterwards the list holds the rate that it reached."""
        must_stop, reached, errors = threading.Event(), [0.0], []
        ports: dict[int, int] = {}

        def change(service: mix.Service) -> dict[str, object]:
            port = ports[service.number] = mix.SERVICE_PORT + mix.CHANGED_PORT - ports.get(service.number,
                                                                                          mix.SERVICE_PORT)
            return mix.set_instance(service, service.nodes[0], port)

        def run() -> None:
            began, count, changes = time.monotonic(), 0, map(change, itertools.cycle(services))
            try:
                while not must_stop.wait(began + count / rate - time.monotonic()):
                    self.call("PUT", "/v1/txn", list(itertools.islice(changes, CHANGES_A_TXN)))
                    count += CHANGES_A_TXN
            except ApiError as error:
                errors.append(error)
            reached[0] = min(rate, count / (time.monotonic() - began))

        self.connection.close()  # the agent may have closed an idle one
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            yield reached
        finally:
            must_stop.set()
            thread.join()
        if errors:
            raise errors[0]

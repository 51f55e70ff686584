"""An agent with -follow, and a proxy before the API it follows that misbehaves on request."""
import contextlib
import http.client
import http.server
import json
import threading

from lictor_e2e import Agent, eventually


class Front(Agent):
    def __init__(self, url, config=None, args=(), **follow):
        super().__init__({"follow": follow, **(config or {})}, ["-follow", url, *args])
        for key in ("server", "bootstrap", "bind_addr", "data_dir"):
            del self.config[key]

    def state(self):
        return self.get("/v1/agent/follow")[1]["Datacenters"][0]

    def await_copy(self):
        assert eventually(lambda: self.state()["Following"]), self.log()
        return self


def url_of(agent):
    return f"http://127.0.0.1:{agent.http_port}"


def put_instance(agent, service, node, address, status="passing", **fields):
    agent.put("/v1/catalog/register", {
        "Node": node, "Address": address, "NodeMeta": {"rack": "r1"},
        "Service": {"ID": service, "Service": service, "Port": 80, **fields},
        "Check": {"CheckID": service, "Name": service, "ServiceID": service, "Status": status}})


def exchange(agent, method, path, body=None):
    """(status, headers of Consul, bytes)."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", agent.http_port)) as link:
        link.request(method, path, body)
        answer = link.getresponse()
        headers = {name: value for name, value in answer.getheaders() if name.startswith("X-Consul")}
        return answer.status, headers, answer.read()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        proxy = self.server
        proxy.requests.append((self.path, self.headers["X-Consul-Token"]))
        try:
            status, headers, body = exchange(proxy.agent, "GET", self.path)
        except (OSError, http.client.HTTPException):
            self.send_error(502)
            return
        if self.path == "/v1/agent/self":
            about = json.loads(body)
            about["DebugConfig"].update(proxy.settings)
            body = json.dumps(about).encode()
        prefix, fault = proxy.fault
        if fault and self.path.startswith(prefix):
            status, headers, body = fault(status, headers, body)
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Proxy(http.server.ThreadingHTTPServer):
    """fault is (path prefix, function from an answer to another); settings go into /v1/agent/self."""
    request_queue_size = 128
    block_on_close = False

    def __init__(self, agent, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.agent, self.fault, self.settings, self.requests = agent, ("", None), {}, []
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def handle_error(self, *_):
        pass

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

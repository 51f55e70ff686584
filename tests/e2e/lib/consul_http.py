"""Consul's HTTP API as the other side of a test. A GET is a call like those of consul_peer.py, so the same recordings hold it."""
import http.client
import http.server
import json
import urllib.parse
from contextlib import closing

from followed import Proxy


class Api:
    """The caller's side."""

    def __init__(self, consul):
        self.consul = consul

    def ask(self, path, args, _via):
        query = args["Query"]
        if "MinQueryIndex" in args:
            query += f"&index={args['MinQueryIndex']}&wait={args['MaxQueryTime']}ns"
        with closing(http.client.HTTPConnection("127.0.0.1", self.consul.http_port)) as link:
            link.request("GET", f"{path}?{query}", headers={"X-Consul-Token": args["Token"]})
            answer = link.getresponse()
            body = answer.read().decode().replace(self.consul.folder, "")
        if path == "/v1/agent/self" and answer.status == 200:  # Stats tells of the machine
            body = json.dumps({**json.loads(body), "Stats": {}}, separators=(",", ":"))
        headers = {name: value for name, value in answer.getheaders() if name.startswith(("X-Consul", "Content-Type"))}
        return ["", {"Status": answer.status, "Index": int(headers.get("X-Consul-Index", 0)), "Headers": headers, "Body": body}]

    def close(self):
        pass


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        values = dict(urllib.parse.parse_qsl(url.query))
        args = {"Query": "&".join(part for part in url.query.split("&") if not part.startswith(("index=", "wait="))),
                "Token": self.headers.get("X-Consul-Token", "")}
        if "index" in values:
            args.update(MinQueryIndex=int(values["index"]), MaxQueryTime=int(values["wait"].removesuffix("ms")) * 10**6)
        error, answer = self.server.agent.ask(url.path, args, "http")
        answer = {"Status": 500, "Headers": {}, "Body": error} if error else answer
        body = answer["Body"].encode()
        self.send_response(answer["Status"])
        for name, value in {**answer["Headers"], "Content-Length": len(body)}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class ApiTap(Proxy):
    """An API whose requests go to callee.ask()."""

    def __init__(self, callee):
        super().__init__(callee)
        self.RequestHandlerClass = Handler

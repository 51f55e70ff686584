"""Asks 127.0.0.1:53 for web.service.consul, one query at a time and without retries, until SIGTERM.

Prints a line after the first query, and at the end the counts of outcomes and the longest wait as JSON.
usage: lookups.py EXPECTED_ADDRESS
"""
import json
import signal
import socket
import sys
import time

QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"


def ask():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(30)
        client.connect(("127.0.0.1", 53))
        try:
            client.send(QUERY)
            return "right" if socket.inet_aton(sys.argv[1]) in client.recv(512) else "wrong"
        except OSError:
            return "lost"


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print(ask(), flush=True)
report = {"right": 0, "wrong": 0, "lost": 0, "longest_ms": 0}
while signal.sigtimedwait([signal.SIGTERM], 0.002) is None:
    begin = time.monotonic()
    report[ask()] += 1
    report["longest_ms"] = max(report["longest_ms"], round(1000 * (time.monotonic() - begin)))
print(json.dumps(report))

"""A release that speaks version 1 of the upgrade protocol up to a step, and there dies, hangs or garbles.

usage: faulty_successor.py hello|prepared|caught_up|claim die|hang|garble
"""
import os
import signal
import socket
import struct
import sys

STEPS = {"hello": 4, "prepared": 5, "caught_up": 8, "claim": 9}
PROCEED = 7


def main(last_step, fault):
    channel = socket.socket(fileno=3)
    for step, kind in STEPS.items():
        channel.send(struct.pack(">2sBBIB", b"LU", 1, kind, os.getpid(), 0))
        while step != "hello" and channel.recv(70000)[3] != PROCEED:
            pass
        if step == last_step:
            break
    if fault == "garble":
        channel.send(b"LU\x63" + bytes(6))
    if fault != "die":
        signal.pause()


main(*sys.argv[1:])

"""A vhost-user front-end with one pair of rings, for what dpdk-testpmd cannot be made to do."""
import ctypes
import mmap
import os
import socket
import struct

from namespaces import PATIENCE_S

SET_FEATURES, SET_MEM_TABLE, SET_VRING_NUM, SET_VRING_ADDR, GET_VRING_BASE, SET_VRING_KICK = 2, 5, 8, 9, 11, 12
VERSION, NEED_REPLY, F_VERSION_1, WRITABLE, HEADER_BYTES = 1, 8, 1 << 32, 2, 12
RECEIVE, TRANSMIT = 0, 1
RING_SIZE = 8192
# Each ring has an area, which begins with its descriptors. These all name the area's one buffer.
AVAILABLE, USED, BUFFER, AREA = 0x20000, 0x30000, 0x50000, 0x60000


class FrontEnd:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(PATIENCE_S)
        self.socket.connect(path)
        self.kick = os.eventfd(0)
        self.file = os.memfd_create("guest", os.MFD_ALLOW_SEALING)
        os.ftruncate(self.file, 2 * AREA)
        self.memory = mmap.mmap(self.file, 0)

    def close(self):
        self.socket.close()
        os.close(self.kick)
        os.close(self.file)

    def say(self, request, payload, *descriptors):
        """returns the reply's payload, which is empty if the back-end hangs up."""
        header = struct.pack("3I", request, VERSION | NEED_REPLY, len(payload))
        socket.send_fds(self.socket, [header + payload], descriptors)
        return self.socket.recv(20)[len(header):]

    def share_memory(self, size=2 * AREA):
        return self.say(SET_MEM_TABLE, struct.pack("5Q", 1, 0, size, 0, 0), self.file)

    def boot(self, frame):
        """Stops the rings and starts empty ones. Every frame sent from now on is this one."""
        self.say(SET_FEATURES, struct.pack("Q", F_VERSION_1))
        self.share_memory()
        for ring, length, flags in ((RECEIVE, 2048, WRITABLE), (TRANSMIT, HEADER_BYTES + len(frame), 0)):
            area = ring * AREA
            self.say(GET_VRING_BASE, struct.pack("2I", ring, 0))
            for offset, content in ((0, struct.pack("QI2H", area + BUFFER, length, flags, 0) * RING_SIZE),
                                    (AVAILABLE, struct.pack(f"4x{RING_SIZE}H", *range(RING_SIZE))),
                                    (USED, bytes(4)), (BUFFER + HEADER_BYTES, frame)):
                os.pwrite(self.file, content, area + offset)
            self.say(SET_VRING_NUM, struct.pack("2I", ring, RING_SIZE))
            self.say(SET_VRING_ADDR, struct.pack("2I4Q", ring, 0, area, area + USED, area + AVAILABLE, 0))
            self.say(SET_VRING_KICK, struct.pack("Q", ring), self.kick)
        self.offer(RECEIVE, RING_SIZE)

    def index(self, ring, part):
        return ctypes.c_uint16.from_buffer(self.memory, ring * AREA + part + 2)

    def offer(self, ring, count):
        self.index(ring, AVAILABLE).value += count
        os.eventfd_write(self.kick, 1)

    def used(self, ring):
        return self.index(ring, USED).value

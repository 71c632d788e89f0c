"""`delay.py ONE OTHER MILLISECONDS LOSS` creates two TUN devices, and passes each packet from one to the other after that time.

LOSS is the share of packets that it drops at random, from 0 to 1.
It does the work of netem, which not every kernel has. It is written in Python because Node cannot call ioctl.
"""
import fcntl
import os
import random
import select
import struct
import sys
import time
from collections import deque
from contextlib import suppress

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000


def create(name: str) -> int:
    device = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def relay(one: int, other: int, seconds: float, loss: float) -> None:
    queue: deque[tuple[float, int, bytes]] = deque()
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for source in select.select([one, other], [], [], timeout)[0]:
            with suppress(BlockingIOError):
                while True:
                    packet = os.read(source, 2048)
                    if random.random() >= loss:
                        queue.append((time.monotonic() + seconds, other if source == one else one, packet))
        while queue and queue[0][0] <= time.monotonic():
            _, target, packet = queue.popleft()
            # A device that is not up yet refuses the packet.
            with suppress(OSError):
                os.write(target, packet)
        # Packets are handled in batches, which saves processor time and adds up to a millisecond.
        time.sleep(0.001)


# A relay that waits for a processor adds jitter, which makes TCP leave its slow start early.
with suppress(PermissionError):
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
relay(create(sys.argv[1]), create(sys.argv[2]), float(sys.argv[3]) / 1000, float(sys.argv[4]))

"""Links between nodes that can be slow or cut."""

import contextlib
import math
import socket
import threading
import time

from .cluster import Cluster
from .machine import HOST, free_ports

READ_BYTES = 64 << 10
# A link may make up for this much time that the proxy lost waiting for the processor.
CATCH_UP_SECONDS = 0.01


class Proxy:
    """Forwards each connection to `target_port` at no more than `bytes_per_second`.

    A node opens one connection to each peer and only sends on it, so a connection is a link.
    """

    def __init__(
        self, stack: contextlib.ExitStack, target_port: int, bytes_per_second: float = math.inf, buffer_bytes: int = 0
    ) -> None:
        self.target_port, self.bytes_per_second = target_port, bytes_per_second
        # A cut link swallows all bytes. A connection that has lost some is closed when the link heals.
        self.cut = False
        self.forwarded_bytes = 0
        self.lock = threading.Lock()
        (self.port,) = free_ports(1)
        self.listener = stack.enter_context(socket.create_server((HOST, self.port)))
        if buffer_bytes > 0:
            self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_bytes)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                source, _ = self.listener.accept()
                threading.Thread(target=self.forward, args=(source,), daemon=True).start()

    def forward(self, source: socket.socket) -> None:
        address = (HOST, self.target_port)
        with source, contextlib.suppress(OSError), socket.create_connection(address) as target:
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            free_at, lost = 0.0, False
            while (data := source.recv(READ_BYTES)) and (self.cut or not lost):
                lost |= self.cut
                if lost:
                    continue
                free_at = max(free_at, time.monotonic() - CATCH_UP_SECONDS)
                free_at += len(data) / self.bytes_per_second
                time.sleep(max(0.0, free_at - time.monotonic()))
                target.sendall(data)
                with self.lock:
                    self.forwarded_bytes += len(data)


def found_behind_proxies(cluster: Cluster, nodes: range, *flags: str) -> dict[tuple[int, int], Proxy]:
    """Starts the nodes, and returns the proxy from each node to each other one."""
    links = [(node, peer) for node in nodes for peer in nodes if peer != node]
    proxies = {link: Proxy(cluster.stack, cluster.peer_ports[link[1]]) for link in links}
    for node in nodes:
        own = cluster.peer_ports[node]
        peers = ",".join(f"{peer}={HOST}:{own if peer == node else proxies[node, peer].port}" for peer in nodes)
        cluster.flags[node] = ["--peers", peers, "--pin-peers", "--replicas", "3", *flags]
        cluster.start(node)
    cluster.wait_until_ready()
    cluster.wait_until_balanced(len(nodes))
    return proxies

# An image of the package that scripts/package has made; its folder is the context:
#
#   podman build -f Containerfile -t lictor build/packages
#   podman run -p 127.0.0.1:8500:8500 -p 127.0.0.1:8600:8600/udp lictor
#
# BASE must be of the Debian release that the package was built on.
ARG BASE=docker.io/library/debian:12-slim
FROM ${BASE}

COPY lictor_*.deb /tmp/
# A fixed ID, so that volumes outlive the image. The package's configuration is for loopback only.
# What it recommends are DPDK's drivers.
RUN useradd --uid 8500 --user-group --home-dir /var/lib/lictor --shell /usr/sbin/nologin lictor \
 && apt-get update -q \
 && DEBIAN_FRONTEND=noninteractive apt-get install -qy --install-recommends /tmp/lictor_*.deb \
 && apt-get clean \
 && rm -r /tmp/lictor_*.deb /var/lib/apt/lists/* /etc/lictor.d/*.hcl

USER 8500:8500
VOLUME /var/lib/lictor
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8600 8600/udp
ENTRYPOINT ["lictor"]
CMD ["agent", "-dev", "-client=0.0.0.0", "-config-dir=/etc/lictor.d"]

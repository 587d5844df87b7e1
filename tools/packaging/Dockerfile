# tools/package builds this with buildah. Docker can build it too:
# docker build -f tools/packaging/Dockerfile --build-arg BASE=debian:13-slim --build-arg DEB=FILE.deb .quadraft/packages
# The base must be the release of Debian that the name of the package ends with.
ARG BASE=debian:12-slim
FROM ${BASE}
ARG DEB
COPY ${DEB} /tmp/quadraft.deb
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/quadraft.deb ca-certificates curl && rm -rf /var/lib/apt/lists/* /tmp/quadraft.deb \
 && groupadd --gid 10001 node && useradd --uid 10001 --gid node --no-create-home node && install -d -o node -g node /data
USER 10001:10001
VOLUME /data
EXPOSE 7001 8001
STOPSIGNAL SIGTERM
ENTRYPOINT ["quadraft"]
CMD ["start", "--node", "1", "--listen", "127.0.0.1:7001", "--http", "0.0.0.0:8001", "--data", "/data"]

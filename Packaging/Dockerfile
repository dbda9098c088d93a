# The image of the program in dist/. After `make release`: docker build -t configsync -f Packaging/Dockerfile .
ARG BASE=docker.io/library/debian:12-slim
FROM $BASE
ARG TARGETARCH=amd64

RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates git gpgv openssh-client \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* \
 && useradd --uid 10001 --user-group --home-dir /var/lib/configsync configsync \
 && install -d -o configsync -g configsync /var/lib/configsync \
 && git config --system safe.directory /repo && git config --system --add safe.directory /repo/.git
COPY dist/configsync-linux-$TARGETARCH /usr/bin/configsync
COPY dist/configsync-linux-$TARGETARCH.notices.txt dist/configsync-linux-$TARGETARCH.cdx.json /usr/share/configsync/

LABEL org.opencontainers.image.title=configsync
USER 10001:10001
WORKDIR /var/lib/configsync
VOLUME /var/lib/configsync
EXPOSE 2379 2380
# The check is a client: CONFIGSYNC_ENDPOINTS and the variables for certificates count for it.
HEALTHCHECK --interval=10s --timeout=10s --start-period=30s CMD ["configsync", "endpoint", "health"]
ENTRYPOINT ["configsync"]
CMD ["help"]

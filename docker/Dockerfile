# The Meridian image.
#
#   docker build -f docker/Dockerfile -t meridian .                     compile from source
#   docker build -f docker/Dockerfile -t meridian --target prebuilt \
#     --build-arg BINARY=path/in/the/context/to/meridian CONTEXT        package an existing binary
#
# The legacy builder (docker-compose 1.29, Docker without buildx) runs every stage up to the target, in order. That is why
# `prebuilt` comes before `build` and succeeds without a binary.
#
# On a host without a registry, create both base images with docker/airgapped-base-images.sh and pass them as SWIFT_IMAGE and
# RUNTIME_IMAGE.
ARG SWIFT_IMAGE=swift:6.3-bookworm
ARG RUNTIME_IMAGE=debian:bookworm-slim

# ---- everything except the binary
FROM ${RUNTIME_IMAGE} AS runtime
# etcd, so that one image runs every role of a region; ca-certificates for public OpenID Connect issuers. Existing members keep
# running etcd 3.4 until they are upgraded to etcd-3.5, which cannot be undone.
COPY docker/fetch-etcd.sh /tmp/
RUN apt-get update -qq \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends etcd-server ca-certificates \
  && /tmp/fetch-etcd.sh /usr/bin/etcd-3.5 \
  && rm -rf /tmp/fetch-etcd.sh /var/lib/apt/lists/* /var/cache/apt/archives/*.deb
RUN groupadd --gid 10650 meridian \
  && useradd --uid 10650 --gid 10650 --home-dir /data --no-create-home --shell /usr/sbin/nologin meridian \
  && install -d -o meridian -g meridian -m 0750 /data /journal /certs /authority /cluster \
    /secrets /secrets/etcd /secrets/bookie /secrets/broker /secrets/proxy /secrets/admin \
  && ln -s /opt/meridian/meridian /usr/local/bin/meridian
# A crash prints the stack of every thread; the program that walks it is beside the binary. Registers are left out: what they
# point at may be a secret.
ENV SWIFT_BACKTRACE=enable=yes,interactive=no,color=no,threads=all,registers=none,images=mentioned,swift-backtrace=/opt/meridian/swift-backtrace-static \
  MERIDIAN_DATA=/data \
  MERIDIAN_SETTINGS_FROM_ENV=true
# Tells the scripts in docker/ that this image can run etcd 3.5 and `meridian ok-to-stop`.
LABEL io.meridian.tools=1
WORKDIR /data
VOLUME /data
EXPOSE 6650 6651 8080
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=12s --start-period=60s --retries=5 \
  CMD ["/opt/meridian/healthcheck.sh"]
ENTRYPOINT ["/opt/meridian/entrypoint.sh"]
CMD ["standalone"]

# ---- a binary from the build context; shared libraries that it needs beside it lie in the directory ${BINARY}.libs
FROM runtime AS prebuilt
RUN apt-get update -qq \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    libssl3 libzstd1 liblz4-1 zlib1g libsnappy1v5 libbz2-1.0 libyaml-0-2 libnghttp2-14 libstdc++6 \
  && rm -rf /var/lib/apt/lists/* /var/cache/apt/archives/*.deb
ARG BINARY=meridian
COPY docker/entrypoint.sh docker/healthcheck.sh docker/secrets.sh ${BINARY}* /opt/meridian/
USER 10650:10650

# ---- compile
FROM ${SWIFT_IMAGE} AS build
# libbz2-1.0 once more: a minimal image has it without its licence, which the package carries.
RUN apt-get update -qq \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends --reinstall libbz2-1.0 \
    libssl-dev libzstd-dev liblz4-dev zlib1g-dev librocksdb-dev libsnappy-dev libbz2-dev \
    libyaml-dev libnghttp2-dev \
  && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY Package.swift LICENSE ./
COPY Sources Sources
COPY Tests Tests
COPY scripts/build.sh scripts/
RUN scripts/build.sh
COPY Tools/package Tools/package
# The commit that `meridian --version` prints; it may be empty.
ARG MERIDIAN_COMMIT
# The symbols are included for crash reports.
RUN Tools/package/package.sh \
  && install -d /opt/meridian \
  && tar -C /opt/meridian -xzf .build/package/*-"$(dpkg --print-architecture)".tar.gz --strip-components 2 --wildcards '*/bin/meridian' '*/share/doc' \
  && tar -C /opt/meridian -xzf .build/package/*-symbols.tar.gz \
  && cp "$(dirname "$(dirname "$(readlink -f "$(command -v swift)")")")/libexec/swift/linux/swift-backtrace-static" \
    /opt/meridian/

# ---- the image
FROM runtime AS meridian
COPY docker/entrypoint.sh docker/healthcheck.sh docker/secrets.sh /opt/meridian/
COPY --from=build /opt/meridian /opt/meridian
USER 10650:10650

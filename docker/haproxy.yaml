# HAProxy for the shared addresses of namespaces. Run it beside each application, or as a pair; see
# docs/guides/failover-clients.md.
#
#   meridian failover client-config acme/orders --language haproxy --trust-file /srv/haproxy/all-regions.crt >haproxy.cfg &&
#     mv haproxy.cfg /srv/haproxy
#   docker compose -f docker/haproxy.yaml -p meridian-haproxy up -d
#   docker compose -f docker/haproxy.yaml -p meridian-haproxy exec -T haproxy sh -c 'kill -USR2 1'      reload both files
#
#   HAPROXY_DIR     the absolute path of a directory with both files, which every user can read (default: /srv/haproxy)
#   OPEN_FILES      the limit on open files, of which each client connection needs two (default: 16384)
#   RUNTIME_IMAGE   the Debian base image; without a registry, meridian-base/runtime from airgapped-base-images.sh

services:
  haproxy:
    image: meridian-haproxy
    build:
      context: .
      dockerfile: haproxy.Dockerfile
      network: host
      args:
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    restart: unless-stopped
    command: [haproxy, -W, -db, -f, "${HAPROXY_DIR:-/srv/haproxy}/haproxy.cfg"]
    # haproxy.cfg decides the ports, and a floating IP address belongs to the host.
    network_mode: host
    # At the same path, because haproxy.cfg has the absolute path of the trust file.
    volumes:
      - ${HAPROXY_DIR:-/srv/haproxy}:${HAPROXY_DIR:-/srv/haproxy}:ro
    read_only: true
    cap_drop: [ALL]
    ulimits:
      nofile: ${OPEN_FILES:-16384}
      core: 0
    logging:
      driver: json-file
      options: { max-size: 20m, max-file: "5" }

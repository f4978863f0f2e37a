# One region as a single process: a broker, three bookies and embedded metadata in one container, with its data in a volume.
#
#   REGION=us docker compose -p us -f docker/compose.yaml up -d --wait
#   REGION=eu MESH_EXISTS=true docker compose -p eu -f docker/compose.yaml up -d --wait
#   REGION=us-east PORTS=4 MESH_EXISTS=true docker compose -p us-east -f docker/compose.yaml up -d --wait
#
# With docker-compose 1.29, omit --wait. README.md describes how to join the regions.
#
# A region listens on the same ports inside its container as on the host, so the address that it advertises to clients
# (localhost:16650) is correct on the host. Regions reach each other as meridian-REGION on the network `meridian-mesh`.
#
# All regions on a host share one CA. Its key is in the volume `meridian-mesh-certs`, which only the `certificates` services
# mount. A region has its own certificate, its key and the CA certificate in /certs.
#
# Variables:
#   REGION               name of the region (us)
#   PORTS                digit in front of the standard ports: 4 publishes 46650, 46651 and 48080. Required for every region
#                        except us (1), eu (2) and ap (3). Set it to the empty string to choose the ports freely with
#                        PULSAR_PORT, PULSAR_TLS_PORT and ADMIN_PORT.
#   MESH_EXISTS          true if another region has created the shared network and volume (false)
#   ADVERTISED_ADDRESS   address that the region advertises to clients (localhost)
#   PUBLISH_ADDRESS      address of the host on which the ports are published (127.0.0.1)
#   MERIDIAN_IMAGE       image to run (meridian); built from this repository if the host does not have it
#   SWIFT_IMAGE, RUNTIME_IMAGE   base images for that build
#   LOG_LEVEL            log level (info)
#   STANDALONE_ENV       file with further settings as environment variables, such as maxProducersPerTopic=100 (none)
services:
  # Issues the region's certificate and renews it a month before it expires. The region reloads it without a restart.
  certificates:
    image: ${MERIDIAN_IMAGE:-meridian}
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        SWIFT_IMAGE: ${SWIFT_IMAGE:-swift:6.3-bookworm}
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    container_name: meridian-${REGION:-us}-certificates
    command: certificates
    environment:
      REGION: ${REGION:-us}
      ADVERTISED_ADDRESS: ${ADVERTISED_ADDRESS:-localhost}
    volumes:
      - authority:/authority
      - certs:/certs
    tmpfs: /data
    network_mode: none
    healthcheck:
      disable: true
    restart: unless-stopped

  meridian:
    extends:
      # regions/any.yaml if PORTS is set, otherwise regions/REGION.yaml. docker-compose 1.29 has no conditional substitution,
      # so the path is written such that `..` removes the file name that does not apply.
      file: regions/${REGION:-us}.yaml/_${PORTS-/_}/../../any.yaml/_${PORTS-/..}/..
      service: ports
    # Built once, for the service above.
    image: ${MERIDIAN_IMAGE:-meridian}
    pull_policy: never
    depends_on:
      - certificates
    container_name: meridian-${REGION:-us}
    hostname: meridian-${REGION:-us}
    env_file: ${STANDALONE_ENV:-./none.env}
    environment:
      REGION: ${REGION:-us}
      ADVERTISED_ADDRESS: ${ADVERTISED_ADDRESS:-localhost}
      LOG_LEVEL: ${LOG_LEVEL:-info}
      TLS_CERT: /certs/${REGION:-us}.crt
      TLS_KEY: /certs/${REGION:-us}.key
      TLS_TRUST: /certs/ca.crt
    volumes:
      - data:/data
      - certs:/certs:ro
    networks:
      mesh:
        aliases:
          - meridian-${REGION:-us}
    restart: unless-stopped
    stop_grace_period: 30s

volumes:
  data:
  certs:
  # Shared by the `certificates` services of all regions on this host.
  authority:
    name: meridian-mesh-certs
    external: ${MESH_EXISTS:-false}

networks:
  # Shared by all regions on this host.
  mesh:
    name: meridian-mesh
    external: ${MESH_EXISTS:-false}

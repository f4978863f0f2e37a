# A witness for the automatic failover of two sites. It has its own CA and token key, and publishes TLS ports only.
#
#   docker/site.sh witness NAME ADDRESS
#
# docs/two-sites.md describes the steps, and .env.example the variables.

x-service: &service
  image: ${MERIDIAN_IMAGE:-meridian}
  mem_limit: 512m
  ulimits: { core: 0 }
  cap_drop: [ALL]
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: "5" }

# Only these services can read the signing keys, so they have no network.
x-secrets: &secrets
  <<: *service
  network_mode: none
  healthcheck: { disable: true }
  environment:
    REGION: ${REGION}
    ADVERTISED_ADDRESS: ${ADVERTISED_ADDRESS:-localhost}
    CA_NAME: ${CA_NAME:-}
    CERT_NAMES: witness
  volumes:
    - authority:/authority
    - witness-certs:/secrets/broker
    - admin:/secrets/admin

services:
  # Issues certificates and tokens before anything starts.
  certs:
    <<: *secrets
    command: secrets once

  renewal:
    <<: *secrets
    restart: unless-stopped
    command: secrets
    depends_on:
      certs: { condition: service_completed_successfully }

  witness:
    <<: *service
    restart: unless-stopped
    # It advertises the ports that it listens on, so they are the same inside and outside.
    command: "witness --config /etc/meridian/witness.conf --data /data --cluster ${REGION}
      --advertised-address ${ADVERTISED_ADDRESS:-localhost} --pulsar-port off --admin-port off
      --pulsar-tls-port ${PORTS:-}${PULSAR_TLS_PORT:-6651} --admin-tls-port ${PORTS:-}${ADMIN_TLS_PORT:-8443}
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt"
    env_file: ${WITNESS_ENV:-./none.env}
    environment:
      MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}
      MERIDIAN_DEPLOYMENT: site:${ADVERTISED_ADDRESS:-localhost}
      MERIDIAN_TLS_TRUST: /certs/ca.crt
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS:-}${PULSAR_TLS_PORT:-6651}:${PORTS:-}${PULSAR_TLS_PORT:-6651}
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS:-}${ADMIN_TLS_PORT:-8443}:${PORTS:-}${ADMIN_TLS_PORT:-8443}
    volumes:
      - votes:/data
      - witness-certs:/certs:ro
      - ./witness.conf:/etc/meridian/witness.conf:ro
    depends_on:
      certs: { condition: service_completed_successfully }
    healthcheck:
      test: [CMD, meridian, health, --admin-url, "https://localhost:${PORTS:-}${ADMIN_TLS_PORT:-8443}"]
      interval: ${HEALTH_INTERVAL:-5s}
      timeout: 12s
      start_period: 60s
      retries: 3

  # The CLI, as the witness's superuser.
  meridian:
    <<: *service
    profiles: [tools]
    healthcheck: { disable: true }
    environment:
      MERIDIAN_ADMIN_URL: https://witness:${PORTS:-}${ADMIN_TLS_PORT:-8443}
      MERIDIAN_TLS_TRUST: /certs/ca.crt
      MERIDIAN_TOKEN: file:///certs/admin.token
    volumes: ["admin:/certs:ro"]

volumes:
  # Never restore it from a backup.
  votes:
  witness-certs:
  admin:
  # The CA and the token key.
  authority:
    name: ${AUTHORITY_VOLUME:-meridian-witness-authority}

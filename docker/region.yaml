# One region as a cluster on one host: three etcd members, four bookies, two brokers and a proxy. The published ports are in
# ports/, and .env.example describes the variables. mesh.sh and site.sh run this file; it also works by itself:
#
#   docker compose -p us -f docker/region.yaml --env-file topologies/active-active/us.env up -d

x-service: &service
  image: ${MERIDIAN_IMAGE:-meridian}
  restart: unless-stopped
  stop_grace_period: 30s
  networks: [region]
  cpus: ${CPUS:-2}
  mem_limit: 512m
  ulimits:
    nofile: ${OPEN_FILES:-16384}
    core: 0
  cap_drop: [ALL]
  logging: &logging
    driver: json-file
    options: { max-size: 20m, max-file: "5" }
  environment:
    MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}

# Compose abandons `up` when a dependency turns unhealthy, so the start period allows for a host that is short of CPU. It ends
# with the first successful check.
x-check: &check { interval: "${HEALTH_INTERVAL:-5s}", timeout: 12s, start_period: 600s, retries: 3 }

x-etcd: &etcd
  <<: *service
  mem_limit: ${ETCD_MEMORY:-2g}
  # `etcd run` lets an empty member rejoin. An image from before 0.4.0 has only etcd itself.
  entrypoint:
    - sh
    - -c
    - >-
      [ -x /usr/bin/etcd-3.5 ] || exec etcd "$$@";
      exec meridian etcd run --program etcd-3.5 --previous-program etcd --new-cluster-unless /cluster/formed -- "$$@"
    - etcd
  environment:
    MERIDIAN_METADATA_STORE_URL: ${ETCD_URL:-etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379}
    MERIDIAN_ETCD_UPGRADE: ${ETCD_UPGRADE:-false}
    ETCD_QUOTA_BACKEND_BYTES: ${ETCD_QUOTA_BYTES:-2147483648}
    ETCD_DATA_DIR: /data/etcd
    ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: ${ETCD_PEERS:-etcd-1=https://etcd-1:2380,etcd-2=https://etcd-2:2380,etcd-3=https://etcd-3:2380}
    ETCD_INITIAL_CLUSTER_TOKEN: ${REGION:?name the region, as in .env.example}
    ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
    ETCD_CERT_FILE: /certs/inside/etcd.crt
    ETCD_KEY_FILE: /certs/inside/etcd.key
    ETCD_TRUSTED_CA_FILE: /certs/inside/ca.crt
    ETCD_CLIENT_CERT_AUTH: "true"
    ETCD_PEER_CERT_FILE: /certs/inside/etcd.crt
    ETCD_PEER_KEY_FILE: /certs/inside/etcd.key
    ETCD_PEER_TRUSTED_CA_FILE: /certs/inside/ca.crt
    ETCD_PEER_CLIENT_CERT_AUTH: "true"
    ETCD_PEER_CERT_ALLOWED_CN: etcd
  depends_on:
    certs: { condition: service_completed_successfully }
  # Passes when the member has a leader and a quorum. From then on, empty members no longer form a new cluster.
  healthcheck:
    <<: *check
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2381 && printf "GET /health?exclude=NOSPACE HTTP/1.0\r\n\r\n" >&3 && grep -q true <&3 &&
      if [ -w /cluster ]; then : >>/cluster/formed; fi']

x-bookie-config: &bookie-config ${BOOKIE_CONFIG:-./bookie.conf}:/etc/meridian/bookie.conf:ro

x-bookie: &bookie
  <<: *service
  mem_limit: ${BOOKIE_MEMORY:-2g}
  env_file: ${BOOKIE_ENV:-./none.env}
  depends_on:
    etcd-1: { condition: service_healthy }
    etcd-2: { condition: service_healthy }
    etcd-3: { condition: service_healthy }
  healthcheck:
    <<: *check
    test: [CMD, meridian, health, --bookie, --admin-url, "http://127.0.0.1:8000"]

x-broker-config: &broker-config ${BROKER_CONFIG:-./broker.conf}:/etc/meridian/broker.conf:ro

x-broker: &broker
  <<: *service
  mem_limit: ${BROKER_MEMORY:-2g}
  env_file: ${BROKER_ENV:-./none.env}
  environment: &broker-environment
    MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}
    PUBLIC_URLS: ${PUBLIC_URLS:-}
    START_CLOSED: ${START_CLOSED:-false}
  depends_on:
    certs: { condition: service_completed_successfully }
    bookie-1: { condition: service_healthy }
    bookie-2: { condition: service_healthy }
    bookie-3: { condition: service_healthy }
  # Writes a message and reads it back.
  healthcheck:
    <<: *check
    test: [CMD, meridian, health, --local]

x-proxy: &proxy
  <<: *service
  mem_limit: 1g
  env_file: ${PROXY_ENV:-./none.env}
  command: >-
    proxy --metadata-store-url ${ETCD_URL:-etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379}
    --tls-cert /certs/proxy@${REGION}.crt --tls-key /certs/proxy@${REGION}.key --tls-trust /certs/ca.crt
    --max-pending-connections 512 --tls-crl /certs/revoked.crl --tls-with-brokers --admin-tls-port 8443
    --metadata-trust /certs/inside/ca.crt --metadata-cert /certs/inside/proxy.crt --metadata-key /certs/inside/proxy.key
  depends_on:
    broker-1: { condition: service_healthy }
    broker-2: { condition: service_healthy }
  healthcheck:
    <<: *check
    test: [CMD, meridian, health, --local]
  volumes: ["proxy-certs:/certs:ro"]
  networks: [region, edge]

x-task: &task
  <<: *service
  restart: "no"
  healthcheck: { disable: true }
  environment:
    MERIDIAN_ADMIN_URL: ${CLI_ADMIN_URL:-https://proxy:8443}
    MERIDIAN_SERVICE_URL: ${CLI_SERVICE_URL:-pulsar+ssl://proxy:6651}
    MERIDIAN_TLS_TRUST: /certs/ca.crt
    MERIDIAN_TOKEN: file:///certs/admin.token
  volumes: ["admin:/certs:ro"]

# Only these services can read the signing keys, so they have no network.
x-secrets: &secrets
  image: ${MERIDIAN_IMAGE:-meridian}
  network_mode: none
  mem_limit: 256m
  cap_drop: [ALL]
  logging: *logging
  healthcheck: { disable: true }
  environment:
    REGION: ${REGION}
    ADVERTISED_ADDRESS: ${ADVERTISED_ADDRESS:-localhost}
    CA_NAME: ${CA_NAME:-}
    CERT_NAMES: "etcd-1,etcd-2,etcd-3,bookie-1,bookie-2,bookie-3,bookie-4,proxy,${REGION}-broker-1,${REGION}-broker-2,\
      broker-1.${REGION}.internal,broker-2.${REGION}.internal${MORE_CERT_NAMES:-}"
    CERT_ADDRESSES: ${CERT_ADDRESSES:-}
    EXTRA_CERT_NAMES: ${EXTRA_CERT_NAMES:-}
  volumes:
    - authority:/authority
    - etcd-certs:/secrets/etcd
    - bookie-certs:/secrets/bookie
    - broker-certs:/secrets/broker
    - proxy-certs:/secrets/proxy
    - admin:/secrets/admin
    - cluster:/cluster

services:
  # Issues certificates and tokens before anything starts.
  certs:
    <<: *secrets
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        SWIFT_IMAGE: ${SWIFT_IMAGE:-swift:6.3-bookworm}
        RUNTIME_IMAGE: ${RUNTIME_IMAGE:-debian:bookworm-slim}
    command: secrets once

  # Renews certificates and tokens, which are valid for 90 days.
  renewal:
    <<: *secrets
    restart: unless-stopped
    command: secrets
    depends_on:
      certs: { condition: service_completed_successfully }

  # ---- the fixed members; a site has those of members.yaml instead
  etcd-1:
    <<: *etcd
    command: --name etcd-1 --advertise-client-urls https://etcd-1:2379 --initial-advertise-peer-urls https://etcd-1:2380
    volumes: ["etcd-1:/data", "cluster:/cluster", "etcd-certs:/certs:ro"]

  etcd-2:
    <<: *etcd
    command: --name etcd-2 --advertise-client-urls https://etcd-2:2379 --initial-advertise-peer-urls https://etcd-2:2380
    volumes: ["etcd-2:/data", "cluster:/cluster", "etcd-certs:/certs:ro"]

  etcd-3:
    <<: *etcd
    command: --name etcd-3 --advertise-client-urls https://etcd-3:2379 --initial-advertise-peer-urls https://etcd-3:2380
    volumes: ["etcd-3:/data", "cluster:/cluster", "etcd-certs:/certs:ro"]

  bookie-1:
    <<: *bookie
    command: >-
      bookie run --config /etc/meridian/bookie.conf --bookie-id bookie-1 --host bookie-1 --bind-address 0.0.0.0 --journal-dir /journal --ledger-dir /data
      --http-host 0.0.0.0 --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
    volumes: ["journal-1:/journal", "ledgers-1:/data", "bookie-certs:/certs:ro", *bookie-config]

  bookie-2:
    <<: *bookie
    command: >-
      bookie run --config /etc/meridian/bookie.conf --bookie-id bookie-2 --host bookie-2 --bind-address 0.0.0.0 --journal-dir /journal --ledger-dir /data
      --http-host 0.0.0.0 --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
    volumes: ["journal-2:/journal", "ledgers-2:/data", "bookie-certs:/certs:ro", *bookie-config]

  bookie-3:
    <<: *bookie
    command: >-
      bookie run --config /etc/meridian/bookie.conf --bookie-id bookie-3 --host bookie-3 --bind-address 0.0.0.0 --journal-dir /journal --ledger-dir /data
      --http-host 0.0.0.0 --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
    volumes: ["journal-3:/journal", "ledgers-3:/data", "bookie-certs:/certs:ro", *bookie-config]

  bookie-4:
    <<: *bookie
    command: >-
      bookie run --config /etc/meridian/bookie.conf --bookie-id bookie-4 --host bookie-4 --bind-address 0.0.0.0 --journal-dir /journal --ledger-dir /data
      --http-host 0.0.0.0 --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
    volumes: ["journal-4:/journal", "ledgers-4:/data", "bookie-certs:/certs:ro", *bookie-config]

  broker-1:
    <<: *broker
    extends: { file: "ports/${PORT_SET:-all}.yaml", service: broker-1 }
    # The file in ports/ adds the listeners as the command.
    entrypoint: "/opt/meridian/entrypoint.sh broker --config /etc/meridian/broker.conf --cluster ${REGION}
      --advertised-address broker-1.${REGION}.internal --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt"
    volumes: ["audit-1:/data", "broker-certs:/certs:ro", *broker-config]
    networks:
      region: { aliases: ["broker-1.${REGION}.internal", broker-1.this-region] }
      wan-1: { aliases: ["${REGION}-broker-1"] }
      wan-2: { aliases: ["${REGION}-broker-1"] }
      edge: {}

  broker-2:
    <<: *broker
    extends: { file: "ports/${PORT_SET:-all}.yaml", service: broker-2 }
    entrypoint: "/opt/meridian/entrypoint.sh broker --config /etc/meridian/broker.conf --cluster ${REGION}
      --advertised-address broker-2.${REGION}.internal --metadata-store-url etcd:https://etcd-1:2379,etcd-2:2379,etcd-3:2379
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt"
    volumes: ["audit-2:/data", "broker-certs:/certs:ro", *broker-config]
    networks:
      region: { aliases: ["broker-2.${REGION}.internal", broker-2.this-region] }
      wan-1: { aliases: ["${REGION}-broker-2"] }
      wan-2: { aliases: ["${REGION}-broker-2"] }
      edge: {}

  proxy:
    <<: *proxy
    extends: { file: "ports/${PORT_SET:-all}.yaml", service: proxy }
    environment:
      MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}
      MERIDIAN_MEMBER_NAME: proxy

  # Creates the first namespace unless it exists.
  init:
    <<: *task
    depends_on:
      proxy: { condition: service_healthy }
    entrypoint: [sh, -ec]
    command:
      - |
        meridian namespaces policies "$$0" >/dev/null 2>&1 && exit
        meridian tenants get "$${0%/*}" >/dev/null 2>&1 || meridian tenants create "$${0%/*}"
        meridian namespaces create "$$0"
        meridian namespaces set-deduplication "$$0" --enable
        meridian namespaces set-retention "$$0" --time 1d --size 1G
      - ${NAMESPACE:-demo/orders}
  # ---- end

  # The CLI, as the superuser: docker compose ... run --rm meridian lag
  meridian:
    <<: *task
    profiles: [tools]
    command: --help
    networks: [region, edge, wan-1, wan-2]

  # Injects faults: docker compose ... run --rm chaos pause broker-1. It mounts the Docker socket, which gives it root on the host.
  chaos:
    <<: *task
    profiles: [chaos]
    image: ${DOCKER_IMAGE:-docker:27-cli}
    user: root
    entrypoint: [sh, /chaos.sh]
    environment:
      REGION: ${REGION}
    volumes: ["./chaos.sh:/chaos.sh:ro", "/var/run/docker.sock:/var/run/docker.sock"]

  # An S3 server for trying tiered storage. It keeps one copy, and only the region's containers can reach it.
  object-store:
    <<: *service
    profiles: [object-store]
    image: ${OBJECT_STORE_IMAGE:-chrislusf/seaweedfs:4.18}
    mem_limit: 1g
    entrypoint: weed
    command: server -dir=/data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=1024 -volume.max=100
      -s3 -s3.ip.bind=0.0.0.0 -s3.port=8333 -s3.port.iceberg=0
    # The volume can belong to another user of the image.
    cap_add: [DAC_OVERRIDE]
    environment:
      AWS_ACCESS_KEY_ID: meridian
      AWS_SECRET_ACCESS_KEY: ${OBJECT_STORE_SECRET:-meridian-trial}
    volumes: ["objects:/data"]

  prometheus:
    <<: *service
    extends: { file: "ports/${PORT_SET:-all}.yaml", service: prometheus }
    profiles: [observability]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.53.0}
    mem_limit: 2g
    command: --config.file=/etc/prometheus/${PROMETHEUS_CONFIG:-prometheus.yml} --storage.tsdb.path=/prometheus
    environment:
      # Trusts the CA certificates that are stored with the targets of other regions.
      SSL_CERT_DIR: /etc/prometheus/peers
    volumes:
      - ./observability/prometheus:/etc/prometheus:ro
      - ${PROMETHEUS_PEERS:-./observability/prometheus/peers}:/etc/prometheus/peers:ro
      - prometheus:/prometheus
    networks: [region, edge]

  grafana:
    <<: *service
    extends: { file: "ports/${PORT_SET:-all}.yaml", service: grafana }
    profiles: [observability]
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.1.0}
    volumes: ["./observability/grafana:/etc/grafana/provisioning:ro", "grafana:/var/lib/grafana"]
    networks: [edge]

volumes:
  etcd-certs:
  bookie-certs:
  broker-certs:
  proxy-certs:
  admin:
  # Records that etcd has formed its cluster.
  cluster:
  objects:
  prometheus:
  grafana:
  # ---- the fixed members
  audit-1:
  audit-2:
  etcd-1:
  etcd-2:
  etcd-3:
  journal-1:
  journal-2:
  journal-3:
  journal-4:
  ledgers-1:
  ledgers-2:
  ledgers-3:
  ledgers-4:
  # ---- end
  # The CA and the token key. Regions that use the same volume trust each other's certificates and tokens.
  authority:
    name: ${AUTHORITY_VOLUME:-meridian-cluster-authority}

networks:
  # The only network that etcd and the bookies are on.
  region: { internal: true }
  # For published ports.
  edge: {}
  # Each is shared with one other region on this host. mesh.sh adds more for a mesh of more than three regions.
  wan-1: { internal: true, name: "meridian-wan-${WAN_1:?see .env.example}" }
  wan-2: { internal: true, name: "meridian-wan-${WAN_2:?see .env.example}" }

# The services of one machine, in a region that runs on three or more machines. See README.md and .env.example.
#
#   docker compose -f docker/machine.yaml --env-file .env up -d

x-service: &service
  image: ${MERIDIAN_IMAGE:-meridian}
  restart: unless-stopped
  stop_grace_period: 30s
  network_mode: ${NETWORK_MODE:-host}
  cpus: ${CPUS:-2}
  mem_limit: 512m
  ulimits:
    nofile: ${OPEN_FILES:-16384}
    core: 0
  cap_drop: [ALL]
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: "5" }
  environment:
    MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}

x-check: &check { interval: 5s, timeout: 12s, start_period: 600s, retries: 3 }

services:
  etcd:
    <<: *service
    profiles: [etcd]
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
      MERIDIAN_ETCD_UPGRADE: ${ETCD_UPGRADE:-false}
      ETCD_QUOTA_BACKEND_BYTES: ${ETCD_QUOTA_BYTES:-2147483648}
      ETCD_LISTEN_METRICS_URLS: http://127.0.0.1:2381,http://${ADDRESS}:2381
      ETCD_CERT_FILE: /certs/inside/etcd.crt
      ETCD_KEY_FILE: /certs/inside/etcd.key
      ETCD_TRUSTED_CA_FILE: /certs/inside/ca.crt
      ETCD_CLIENT_CERT_AUTH: "true"
      ETCD_PEER_CERT_FILE: /certs/inside/etcd.crt
      ETCD_PEER_KEY_FILE: /certs/inside/etcd.key
      ETCD_PEER_TRUSTED_CA_FILE: /certs/inside/ca.crt
      ETCD_PEER_CLIENT_CERT_AUTH: "true"
      ETCD_PEER_CERT_ALLOWED_CN: etcd
    command: >-
      --name ${ADDRESS:?see .env.example} --data-dir /data/etcd --initial-cluster-token ${REGION:?see .env.example}
      --listen-client-urls https://${ADDRESS}:2379 --advertise-client-urls https://${ADDRESS}:2379
      --listen-peer-urls https://${ADDRESS}:2380 --initial-advertise-peer-urls https://${ADDRESS}:2380
      --initial-cluster ${MACHINE_1}=https://${MACHINE_1}:2380,${MACHINE_2}=https://${MACHINE_2}:2380,${MACHINE_3}=https://${MACHINE_3}:2380
    volumes: ["etcd:/data", "cluster:/cluster", "${CERTS:-./certs}/etcd:/certs:ro"]
    healthcheck:
      <<: *check
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2381 && printf "GET /health?exclude=NOSPACE HTTP/1.0\r\n\r\n" >&3 && grep -q true <&3 &&
        if [ -w /cluster ]; then : >>/cluster/formed; fi']

  # Until etcd has a quorum, the services below exit and Docker restarts them.
  bookie:
    <<: *service
    profiles: [bookie]
    mem_limit: ${BOOKIE_MEMORY:-2g}
    command: >-
      bookie run --config /etc/meridian/bookie.conf --host ${ADDRESS} --network-location /${ADDRESS} --journal-dir /journal --ledger-dir /data
      --http-host ${ADDRESS} --metadata-store-url etcd:https://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
    volumes:
      - ${JOURNAL:-journal}:/journal
      - ${LEDGERS:-ledgers}:/data
      - ${CERTS:-./certs}/bookie:/certs:ro
      - ${BOOKIE_CONFIG:-./bookie.conf}:/etc/meridian/bookie.conf:ro

  broker:
    <<: *service
    profiles: [broker]
    mem_limit: ${BROKER_MEMORY:-2g}
    environment:
      MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}
      PUBLIC_URLS: ${PUBLIC_URLS:-}
      START_CLOSED: ${START_CLOSED:-false}
    command: >-
      broker --config /etc/meridian/broker.conf --cluster ${REGION} --advertised-address ${ADDRESS} --bind-address ${ADDRESS}
      --metadata-store-url etcd:https://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt
    volumes: ["audit:/data", "${CERTS:-./certs}/broker:/certs:ro", "${BROKER_CONFIG:-./broker.conf}:/etc/meridian/broker.conf:ro"]

  proxy:
    <<: *service
    profiles: [proxy]
    mem_limit: 1g
    command: >-
      proxy --bind-address ${ADDRESS} --pulsar-port 7650 --pulsar-tls-port 7651 --admin-port 7080
      --metadata-store-url etcd:https://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
      --tls-cert /certs/proxy@${REGION}.crt --tls-key /certs/proxy@${REGION}.key --tls-trust /certs/ca.crt
      --max-pending-connections 512 --tls-crl /certs/revoked.crl --tls-with-brokers --admin-tls-port 7443
      --metadata-trust /certs/inside/ca.crt --metadata-cert /certs/inside/proxy.crt --metadata-key /certs/inside/proxy.key
    volumes: ["${CERTS:-./certs}/proxy:/certs:ro"]
    healthcheck:
      <<: *check
      test: [CMD, meridian, health, --admin-url, "http://${ADDRESS}:7080"]

volumes:
  audit:
  cluster:
  etcd:
  journal:
  ledgers:

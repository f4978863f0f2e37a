# One machine's part of a region that runs on three or more. See README.md and .env.example.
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
  cap_drop: [ALL]
  logging:
    driver: json-file
    options: { max-size: 20m, max-file: "5" }
  environment:
    MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}

x-check: &check { interval: 5s, timeout: 12s, start_period: 60s, retries: 3 }

services:
  etcd:
    <<: *service
    profiles: [etcd]
    mem_limit: ${ETCD_MEMORY:-2g}
    entrypoint: etcd
    command: >-
      --name ${ADDRESS:?see .env.example} --data-dir /data/etcd --initial-cluster-token ${REGION:?see .env.example}
      --listen-client-urls http://${ADDRESS}:2379 --advertise-client-urls http://${ADDRESS}:2379
      --listen-peer-urls http://${ADDRESS}:2380 --initial-advertise-peer-urls http://${ADDRESS}:2380
      --initial-cluster ${MACHINE_1}=http://${MACHINE_1}:2380,${MACHINE_2}=http://${MACHINE_2}:2380,${MACHINE_3}=http://${MACHINE_3}:2380
    volumes: ["etcd:/data"]
    healthcheck:
      <<: *check
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/${ADDRESS}/2379 && printf "GET /health HTTP/1.0\r\n\r\n" >&3 && grep -q true <&3']

  # Until etcd has a quorum, the others end and are started again.
  bookie:
    <<: *service
    profiles: [bookie]
    mem_limit: ${BOOKIE_MEMORY:-2g}
    command: >-
      bookie run --host ${ADDRESS} --network-location /${ADDRESS} --journal-dir /journal --ledger-dir /data
      --http-host ${ADDRESS} --metadata-store-url etcd://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
    volumes: ["${JOURNAL:-journal}:/journal", "${LEDGERS:-ledgers}:/data"]

  broker:
    <<: *service
    profiles: [broker]
    mem_limit: ${BROKER_MEMORY:-2g}
    command: >-
      broker --config /etc/meridian/broker.conf --cluster ${REGION} --advertised-address ${ADDRESS} --bind-address ${ADDRESS}
      --metadata-store-url etcd://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt
    volumes: ["${CERTS:-./certs}:/certs:ro", "${BROKER_CONFIG:-./broker.conf}:/etc/meridian/broker.conf:ro"]

  proxy:
    <<: *service
    profiles: [proxy]
    command: >-
      proxy --bind-address ${ADDRESS} --pulsar-port 7650 --pulsar-tls-port 7651 --admin-port 7080
      --metadata-store-url etcd://${MACHINE_1}:2379,${MACHINE_2}:2379,${MACHINE_3}:2379
      --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt
    volumes: ["${CERTS:-./certs}:/certs:ro"]
    healthcheck:
      <<: *check
      test: [CMD, meridian, health, --admin-url, "http://${ADDRESS}:7080"]

volumes:
  etcd:
  journal:
  ledgers:

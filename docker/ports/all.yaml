# Published ports and broker listeners of region.yaml for regions that share a host: every port, with and without TLS.
# Links use the listener `mesh` on the WAN networks, and clients on the host use `external`.
services:
  proxy:
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${PULSAR_PORT:-6650}:6650
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${PULSAR_TLS_PORT:-6651}:6651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${ADMIN_PORT:-8080}:8080
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${ADMIN_TLS_PORT:-8443}:8443

  broker-1:
    environment: &proxy
      PROXY_URLS: "pulsar://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${PULSAR_PORT:-6650},\
        pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${PULSAR_TLS_PORT:-6651},\
        http://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${ADMIN_PORT:-8080},\
        https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${ADMIN_TLS_PORT:-8443}"
    command: "--bind-addresses external:pulsar://0.0.0.0:7650,external:pulsar+ssl://0.0.0.0:7651
      --advertised-listeners internal:pulsar://broker-1.${REGION}.internal:6650,\
      internal:pulsar+ssl://broker-1.${REGION}.internal:6651,\
      mesh:pulsar+ssl://${REGION}-broker-1:6651,mesh:http://${REGION}-broker-1:8080,mesh:https://${REGION}-broker-1:8443,\
      external:pulsar://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_PORT:-6660},\
      external:pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_TLS_PORT:-6661},\
      external:http://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_ADMIN_PORT:-8081},\
      external:https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_ADMIN_TLS_PORT:-8444}"
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_PORT:-6660}:7650
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_TLS_PORT:-6661}:7651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_ADMIN_PORT:-8081}:8080
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_ADMIN_TLS_PORT:-8444}:8443

  broker-2:
    environment: *proxy
    command: "--bind-addresses external:pulsar://0.0.0.0:7650,external:pulsar+ssl://0.0.0.0:7651
      --advertised-listeners internal:pulsar://broker-2.${REGION}.internal:6650,\
      internal:pulsar+ssl://broker-2.${REGION}.internal:6651,\
      mesh:pulsar+ssl://${REGION}-broker-2:6651,mesh:http://${REGION}-broker-2:8080,mesh:https://${REGION}-broker-2:8443,\
      external:pulsar://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_PORT:-6670},\
      external:pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_TLS_PORT:-6671},\
      external:http://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_ADMIN_PORT:-8082},\
      external:https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_ADMIN_TLS_PORT:-8445}"
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_PORT:-6670}:7650
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_TLS_PORT:-6671}:7651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_ADMIN_PORT:-8082}:8080
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_ADMIN_TLS_PORT:-8445}:8443

  prometheus:
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${PROMETHEUS_PORT:-9090}:9090

  grafana:
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${GRAFANA_PORT:-3000}:3000

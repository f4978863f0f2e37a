# Published ports and broker listeners of region.yaml for a site that other hosts connect to (PORT_SET=tls): TLS ports only.
# Links use the listener `mesh`, at the host's own address. Prometheus and Grafana have no TLS, so they stay on loopback.
services:
  proxy:
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${PULSAR_TLS_PORT:-6651}:6651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${ADMIN_TLS_PORT:-8443}:8443

  broker-1:
    environment: &proxy
      PROXY_URLS: "pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${PULSAR_TLS_PORT:-6651},\
        https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${ADMIN_TLS_PORT:-8443}"
    command: "--bind-addresses mesh:pulsar+ssl://0.0.0.0:7651
      --advertised-listeners internal:pulsar://broker-1.${REGION}.internal:6650,\
      internal:pulsar+ssl://broker-1.${REGION}.internal:6651,\
      mesh:pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_TLS_PORT:-6661},\
      mesh:https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_1_ADMIN_TLS_PORT:-8444}"
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_TLS_PORT:-6661}:7651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_1_ADMIN_TLS_PORT:-8444}:8443

  broker-2:
    environment: *proxy
    command: "--bind-addresses mesh:pulsar+ssl://0.0.0.0:7651
      --advertised-listeners internal:pulsar://broker-2.${REGION}.internal:6650,\
      internal:pulsar+ssl://broker-2.${REGION}.internal:6651,\
      mesh:pulsar+ssl://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_TLS_PORT:-6671},\
      mesh:https://${ADVERTISED_ADDRESS:-localhost}:${PORTS-1}${BROKER_2_ADMIN_TLS_PORT:-8445}"
    ports:
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_TLS_PORT:-6671}:7651
      - ${PUBLISH_ADDRESS:-127.0.0.1}:${PORTS-1}${BROKER_2_ADMIN_TLS_PORT:-8445}:8443

  prometheus:
    ports:
      - 127.0.0.1:${PORTS-1}${PROMETHEUS_PORT:-9090}:9090

  grafana:
    ports:
      - 127.0.0.1:${PORTS-1}${GRAFANA_PORT:-3000}:3000

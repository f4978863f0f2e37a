# The services of a site's members, one template for each kind. layout.sh fills in the @WORDS@, and puts the result in place of
# the fixed members of region.yaml. Lines that start with #+ apply only to a site on several hosts.

# ---- etcd
  @NAME@:
    <<: *etcd
    image: ${TOOLS_IMAGE}
    command: --name @NAME@ --advertise-client-urls https://@ADDRESS@:@PORT@ --initial-advertise-peer-urls https://@ADDRESS@:@SECOND@
      # Docker's NAT hides a peer's address. Its certificate must still be one of this site's etcd.
#+    --experimental-peer-skip-client-san-verification
    volumes: ["@NAME@:/data", "cluster:/cluster", "etcd-certs:/certs:ro"]
#+  ports: ["@BIND@:@PORT@:2379", "@BIND@:@SECOND@:2380", "@BIND@:@HTTP@:2381"]
#+  networks: [region, edge]

# ---- bookie
  @NAME@:
    <<: *bookie
    command: bookie run --config /etc/meridian/bookie.conf --bookie-id @NAME@ --host @ADDRESS@ --bind-address 0.0.0.0
      --journal-dir /journal --ledger-dir /data --http-host 0.0.0.0 --metadata-store-url ${ETCD_URL}
#+    --port @PORT@ --http-port @HTTP@ --network-location /@ADDRESS@
    depends_on: {@AFTER@}
    healthcheck: { <<: *check, test: [CMD, meridian, health, --bookie, --admin-url, "http://127.0.0.1:@HTTP@"] }
    volumes: ["journal-@NUMBER@:/journal", "ledgers-@NUMBER@:/data", "bookie-certs:/certs:ro", *bookie-config]
#+  ports: ["@BIND@:@PORT@:@PORT@", "@BIND@:@HTTP@:@HTTP@"]
#+  networks: [region, edge]

# ---- broker
  @NAME@:
    <<: *broker
    command: broker --config /etc/meridian/broker.conf --cluster ${REGION} --advertised-address @ADDRESS@
      --metadata-store-url ${ETCD_URL} --tls-cert /certs/${REGION}.crt --tls-key /certs/${REGION}.key --tls-trust /certs/ca.crt
      --bind-addresses mesh:pulsar+ssl://0.0.0.0:7651 --advertised-listeners
      internal:pulsar://@ADDRESS@:@SECOND@,internal:pulsar+ssl://@ADDRESS@:@PORT@,mesh:pulsar+ssl://@HOST@:@PULSAR@,mesh:https://@HOST@:@ADMIN@
#+    --pulsar-port @SECOND@ --pulsar-tls-port @PORT@ --admin-port @HTTP@ --admin-tls-port @HTTPS@
    environment:
      <<: *broker-environment
      PROXY_URLS: ${PROXY_URLS}
      ALL_PROXY_URLS: ${ALL_PROXY_URLS}
      MERIDIAN_DEPLOYMENT: "site:@HOST@"
    depends_on: {@AFTER@}
    healthcheck: { <<: *check, test: [CMD, meridian, health, --local, --port, "@HTTP@"] }
    volumes: ["audit-@NUMBER@:/data", "broker-certs:/certs:ro", *broker-config]
    ports:
      - "@BIND@:@PULSAR@:7651"
      - "@BIND@:@ADMIN@:@HTTPS@"
#+    - "@BIND@:@PORT@:@PORT@"
#+    - "@BIND@:@HTTP@:@HTTP@"
    networks:
      region: { aliases: ["@NAME@.${REGION}.internal", "@NAME@.this-region"] }
      edge: {}

# ---- proxy
  @NAME@:
    <<: *proxy
    environment:
      MERIDIAN_LOG_FORMAT: ${LOG_FORMAT:-text}
      MERIDIAN_MEMBER_NAME: "@NAME@"
    depends_on: {@AFTER@}
    ports:
      - "@BIND@:@PULSAR@:6651"
      - "@BIND@:@ADMIN@:8443"
#+    - "@BIND@:@HTTP@:8080"

authentication: true
regions:
  us: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
  eu: { pulsar: 26650, pulsarTls: 26651, admin: 28080 }
links:
  - { between: [us, eu], rtt: 75ms }
tenants:
  demo: { regions: [us, eu] }
namespaces:
  demo/orders: { deduplication: true, retentionTime: 1d, retentionSize: 1G, syncPolicies: true, replicateSubscriptions: true }

authentication: true
regions:
  us: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
  eu: { pulsar: 26650, pulsarTls: 26651, admin: 28080 }
  ap: { pulsar: 36650, pulsarTls: 36651, admin: 38080 }
links:
  - { between: [us, eu], rtt: 75ms }
  - { between: [us, ap], rtt: 150ms }
tenants:
  demo: { regions: [us, eu, ap] }
namespaces:
  demo/orders: { relay: true, deduplication: true, retentionTime: 1d, retentionSize: 1G }

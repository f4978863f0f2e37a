# Two regions that fail over by themselves: `meridian mesh up topologies/auto-failover.yaml --detach`.
#
# Kill the process of us, which `meridian mesh status` shows, and watch `meridian failover status demo/orders`. Another
# `mesh up` starts us again, as the standby. `meridian mesh wan us ap --cut` cuts a path to the witness.
regions:
  us: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
  eu: { pulsar: 26650, pulsarTls: 26651, admin: 28080 }

# The third voter. It stores no messages.
witness: ap

links:
  - { between: [us, eu], rtt: 75ms }
  - { between: [us, ap], rtt: 120ms }
  - { between: [eu, ap], rtt: 160ms }

tenants:
  demo: { regions: [us, eu] }

namespaces:
  demo/orders:
    deduplication: true
    retentionTime: 1d
    retentionSize: 1G
    syncPolicies: true
    replicateSubscriptions: true
    replicationQuorum: 2
    # With `true` instead, the survivor would hold producers until the other region returns.
    autoFailover: { continueAlone: true }

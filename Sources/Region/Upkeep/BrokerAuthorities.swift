import Catalog
import EventLoops
import MetadataStore
import Ownership

/// The CAs that the running brokers of a region use. Brokers that were given no certificate each generate a CA, and a peer
/// region must trust all of them, whichever broker it has asked.
actor BrokerAuthorities {
  private let metadata: any MetadataStore
  private let key: String
  private let timeToLive: Duration
  /// Ends the trust in the CA of a broker that is gone.
  private var lease: MetadataLease?

  init(broker: String, timeToLive: Duration, metadata: any MetadataStore) {
    self.metadata = metadata
    self.key = RegionKeys.authorities + broker
    self.timeToLive = timeToLive
  }

  /// Stores the CAs that this broker's certificates chain to, unless the store has them already.
  func publish(_ trust: RegionTrust) async throws {
    let used: [RegionAuthority] = trust.authorities.filter { trust.inUse.contains($0.fingerprint) }
    let value: [UInt8] = try PolicyJSON.encode(used)
    let stored: MetadataRecord? = try await metadata.get(key)
    guard stored?.value != value || lease?.isExpired != false else { return }
    // A new lease, because a restored store may not know the previous one.
    let next: MetadataLease = try await metadata.grantLease(ttl: timeToLive)
    try await metadata.put(key, value, expected: .any, lease: next)
    lease = next
  }

  /// The CAs of the other brokers.
  func others() async throws -> [RegionAuthority] {
    var all: [RegionAuthority] = []
    let records: [MetadataRecord] = try await metadata.list(prefix: RegionKeys.authorities)
    for record in records where record.key != key {
      all += try PolicyJSON.decode([RegionAuthority].self, from: record.value, what: "record at \(record.key)")
    }
    return all
  }
}

import EventLoops
import MetadataStore

/// A region's metadata, as an etcd keeps them.
final class MetadataServer {
  private(set) var records: [String: MetadataRecord] = [:]
  var sequences: [String: Int64] = [:]
  /// How often leases were ended before their time.
  private(set) var betrayals = 0
  /// How often all records were lost, which ``onChange`` is not told.
  private(set) var wipes = 0
  var clients: [MetadataClient] = []
  /// Is told the key of each change.
  var onChange: (String) -> Void = { _ in }
  /// Who has made the latest `put`.
  var lastWriter: Machine?
  /// Requests of all clients so far.
  var requests = 0
  private(set) var revision: Int64 = 0
  /// The latest revision, if further changes of its client can share it.
  private var transaction: (client: ObjectIdentifier, revision: Int64, lastRequest: Int, keys: Set<String>)?
  private var holders: [Int64: MetadataClient] = [:]
  private var leaseOfKey: [String: Int64] = [:]

  /// Whose lease a key is bound to.
  func holder(of key: String) -> Machine? { leaseOfKey[key].flatMap { holders[$0]?.machine } }

  /// Sets a key, or deletes it if there is no value.
  @discardableResult
  func change(_ key: String, to value: [UInt8]?, expected: ExpectedVersion, lease: Int64? = nil) throws
    -> MetadataVersion
  {
    guard expected.allows(records[key]?.version) else { throw MetadataError.versionMismatch(key: key) }
    if let lease, holders[lease] == nil { throw MetadataError.leaseExpired }
    return commit(key, value, lease)
  }

  /// A change without a lease. As in a batch of `EtcdStore`, it shares the revision of its client's previous change if both were
  /// waiting together and no other request came between them.
  /// - Parameter sentAt: the revision when the client was asked for the change.
  func change(_ key: String, to value: [UInt8]?, expected: ExpectedVersion, by client: MetadataClient, sentAt: Int64)
    throws -> MetadataVersion
  {
    guard expected.allows(records[key]?.version) else { throw MetadataError.versionMismatch(key: key) }
    let id = ObjectIdentifier(client)
    if let open = transaction, open.client == id, open.revision == revision, open.lastRequest == requests - 1,
      sentAt < revision, !open.keys.contains(key)
    {
      transaction = (id, revision, requests, open.keys.union([key]))
      return commit(key, value, nil, sharesRevision: true)
    }
    transaction = (id, revision + 1, requests, [key])
    return commit(key, value, nil)
  }

  @discardableResult
  private func commit(_ key: String, _ value: [UInt8]?, _ lease: Int64?, sharesRevision: Bool = false)
    -> MetadataVersion
  {
    if !sharesRevision { revision += 1 }
    let version = MetadataVersion(rawValue: revision)
    guard value != nil || records[key] != nil else { return version }
    records[key] = value.map { MetadataRecord(key: key, value: $0, version: version) }
    leaseOfKey[key] = lease
    onChange(key)
    for client in clients {
      client.tell(MetadataEvent(kind: value == nil ? .delete : .put, key: key, version: version))
    }
    return version
  }

  func list(prefix: String, after: String?, limit: Int) -> [MetadataRecord] {
    Array(
      records.values.filter { $0.key.hasPrefix(prefix) && $0.key > after ?? "" }.sorted { $0.key < $1.key }.prefix(
        limit))
  }

  /// Returns a function that restores the present state. No client may be running at either time.
  func backUp() -> () -> Void {
    let saved = (records.filter { leaseOfKey[$0.key] == nil }, sequences)
    return { [self] in
      (records, sequences) = saved
      leaseOfKey = [:]
    }
  }

  /// No client may be running.
  func wipe() { (records, sequences, leaseOfKey, wipes) = ([:], [:], [:], wipes + 1) }

  func grant(to client: MetadataClient) -> Int64 {
    revision += 1
    holders[revision] = client
    return revision
  }

  func holds(_ lease: Int64) -> Bool { holders[lease] != nil }

  func revoke(_ lease: Int64) {
    holders[lease] = nil
    for key in leaseOfKey.filter({ $0.value == lease }).keys.sorted() { commit(key, nil, nil) }
  }

  /// Ends a machine's leases before their time. It finds out with its next renewal.
  func expireLeases(of machine: Machine) {
    betrayals += 1
    for lease in holders.filter({ $0.value.machine === machine }).keys.sorted() { revoke(lease) }
  }
}

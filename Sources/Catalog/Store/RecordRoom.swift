import Bytes
import JSONCoding
import MetadataStore
import Telemetry

/// How large a change may make a record of policies. Each kind of change leaves room for the more urgent kinds.
///
/// Earlier releases let tenants fill a record up to `MetadataKey.maximumValueLength`, so that room lies above it.
package enum RecordRoom: CaseIterable, Sendable {
  case ordinary
  /// Changes of other regions, which may have added to the record at the same time as this one.
  case synced
  /// In a synced namespace, a removal stores a stamp that can be larger than what it removes.
  case removal
  case superuser
  /// A failover, a refill or a deletion.
  case reserve

  package var bytes: Int {
    switch self {
    case .ordinary: 1 << 20
    case .synced: MetadataKey.maximumValueLength
    case .removal: MetadataKey.maximumValueLength + MetadataKey.policyReserve / 4
    case .superuser: MetadataKey.maximumValueLength + MetadataKey.policyReserve / 4 * 3
    case .reserve: MetadataKey.maximumValueLength + MetadataKey.policyReserve
    }
  }

  /// The room for a change of a namespace's policies, before it is stamped.
  static func forChange(from old: NamespacePolicies, to new: NamespacePolicies, in cluster: String) -> RecordRoom {
    func isReserved(_ field: some PolicyDeclaration) -> Bool {
      field.facts.isForSuperusers && old[field, in: cluster] != new[field, in: cluster]
    }
    if old.home != new.home || old.clientMove != new.clientMove || old.seriesEnrolment != new.seriesEnrolment {
      return .reserve
    }
    if old.copyRecord != new.copyRecord { return .reserve }
    if old.refill != new.refill || old.refilled != new.refilled || old.restore != new.restore { return .reserve }
    // The list of clusters is short, because each of them must exist.
    if old.bundles != new.bundles || old.replicationClusters != new.replicationClusters { return .superuser }
    for field in PolicyTable.all where isReserved(field) { return .superuser }
    return forChange(from: old.sharedValues(in: cluster), to: new.sharedValues(in: cluster))
  }

  /// The room for a change of the values that regions share.
  static func forChange(from old: NameMap<String>, to new: NameMap<String>) -> RecordRoom {
    new.count < old.count && new.allSatisfy({ old[$0.key] == $0.value }) ? .removal : .ordinary
  }

  /// Throws `preconditionFailed` if the record has grown, and beyond the room. `room` is called only for a large record.
  static func check(_ record: [UInt8], insteadOf size: Int, at key: PolicyKey, room: () -> RecordRoom)
    throws(PolicyError)
  {
    guard record.count > max(size, RecordRoom.ordinary.bytes) else { return }
    let limit: Int = room().bytes
    guard record.count > limit else { return }
    Limit.texts.reached()
    throw PolicyError(
      .preconditionFailed,
      "The record \(key.path) would have \(record.count) bytes, but at most \(limit) are allowed"
        + "\(largestPart(of: record)); remove policies or grants first")
  }

  private static func largestPart(of record: [UInt8]) -> String {
    // The hint is optional.
    guard let fields = try? PolicyJSON.decodeStored(NameMap<JSONValue>.self, from: record, at: "") else { return "" }
    var largest: (name: String, size: Int) = ("", 0)
    for (name, value) in fields {
      let size: Int = (try? PolicyJSON.encode(value))?.count ?? 0
      if size > largest.size { largest = (name, size) }
    }
    return ". Its largest field is \(largest.name), with \(largest.size) bytes"
  }
}

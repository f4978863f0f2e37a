import Catalog
import TopicLog

/// What the next owner of a topic must know about its quorum. It is saved in the properties of the progress cursor.
struct QuorumRecord: Equatable, Sendable {
  /// The quorum that is in force.
  var quorum: ReplicationQuorum
  /// Every local entry up to here is safe, has failed, or is older than the quorum.
  var settled: Position
  /// See ``RegionCopies/starts``.
  var starts: [String: Position] = [:]
  /// The highest sequence ID that failed, by ``ReceiptGate/Sender/bucket``.
  var failures: [Int: Int64] = [:]

  /// Replaces the record in a cursor's properties; nil removes it.
  static func write(_ record: QuorumRecord?, into properties: inout [String: Int64]) {
    properties.removeAll(.quorumStartLedger)
    properties.removeAll(.quorumStartEntry)
    properties.removeAll(.quorumFailed)
    properties[.quorumRegions] = record.map { Int64($0.quorum.regions) }
    properties[.quorumMaxLagMs] = record?.quorum.maxLagMs
    properties[.quorumLedger, .quorumEntry] = record?.settled
    guard let record else { return }
    for (region, start) in record.starts { properties[.quorumStartLedger, .quorumStartEntry, for: region] = start }
    for (bucket, sequence) in record.failures { properties[.quorumFailed, for: String(bucket)] = sequence }
  }
}

extension QuorumRecord {
  /// Nil if no quorum was in force.
  init?(properties: [String: Int64]) {
    guard let regions = properties[.quorumRegions] else { return nil }
    self.init(
      quorum: ReplicationQuorum(regions: max(2, Int(regions)), maxLagMs: properties[.quorumMaxLagMs] ?? 0),
      settled: Position(ledgerID: properties[.quorumLedger] ?? -1, entryID: properties[.quorumEntry] ?? -1))
    for part in properties.parts(of: .quorumFailed) {
      if let bucket = Int(part) { failures[bucket] = properties[.quorumFailed, for: part] }
    }
    for region in properties.parts(of: .quorumStartLedger) {
      let entry: Int64 = properties[.quorumStartEntry, for: region] ?? .max
      starts[region] = properties[.quorumStartLedger, for: region].map { Position(ledgerID: $0, entryID: entry) }
    }
  }
}

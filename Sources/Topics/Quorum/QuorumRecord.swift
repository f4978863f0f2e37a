import Catalog
import TopicLog

/// What the next owner of a topic must know about its quorum. It is saved in the properties of the progress cursor.
struct QuorumRecord: Equatable, Sendable {
  private static let prefix: String = "meridian.quorum."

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
    properties = properties.filter { !$0.key.hasPrefix(prefix) }
    guard let record else { return }
    properties[prefix + "regions"] = Int64(record.quorum.regions)
    properties[prefix + "maxLagMs"] = record.quorum.maxLagMs
    properties[prefix + "ledger"] = record.settled.ledgerID
    properties[prefix + "entry"] = record.settled.entryID
    for (region, start) in record.starts {
      properties[prefix + "startLedger." + region] = start.ledgerID
      properties[prefix + "startEntry." + region] = start.entryID
    }
    for (bucket, sequence) in record.failures { properties[prefix + "failed.\(bucket)"] = sequence }
  }
}

extension QuorumRecord {
  /// Nil if no quorum was in force.
  init?(properties: [String: Int64]) {
    func value(_ name: String) -> Int64? { properties[Self.prefix + name] }
    guard let regions = value("regions") else { return nil }
    self.init(
      quorum: ReplicationQuorum(regions: max(2, Int(regions)), maxLagMs: value("maxLagMs") ?? 0),
      settled: Position(ledgerID: value("ledger") ?? -1, entryID: value("entry") ?? -1))
    for (key, number) in properties where key.hasPrefix(Self.prefix) {
      let parts = key.dropFirst(Self.prefix.count).split(separator: ".", maxSplits: 1).map(String.init)
      guard parts.count == 2 else { continue }
      if parts[0] == "failed", let bucket = Int(parts[1]) { failures[bucket] = number }
      if parts[0] == "startLedger" {
        starts[parts[1]] = Position(ledgerID: number, entryID: value("startEntry." + parts[1]) ?? .max)
      }
    }
  }
}

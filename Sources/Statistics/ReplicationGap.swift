import LogModel

/// Entries of one topic partition that a remote region lacks for good, and why. Both sides keep the record. Positions are
/// the source's.
public struct ReplicationGap: Codable, Hashable, Sendable {
  /// Why a region lacks them.
  public enum Reason: String, Codable, Hashable, Sendable, CaseIterable {
    /// It had them and lost them, and the region that they come from has them no longer.
    case lost
    /// The topic was deleted there.
    case deleted
    /// It was set up anew, and the policies say that a region begins with new messages, or at a time.
    case startsAtLatest
    /// An operator or the replication backlog limit skipped them.
    case skipped

    /// In a cursor's properties, which are numbers.
    fileprivate var code: Int64 {
      switch self {
      case .lost: 0
      case .deleted: 1
      case .startsAtLatest: 2
      case .skipped: 3
      }
    }

    fileprivate init?(code: Int64) {
      guard let reason = Self.allCases.first(where: { $0.code == code }) else { return nil }
      self = reason
    }
  }

  /// Ledger of the last entry before the gap; -1 if nothing is before it.
  public var fromLedgerId: Int64
  /// That entry.
  public var fromEntryId: Int64
  /// Ledger of the last entry of the gap.
  public var throughLedgerId: Int64
  /// That entry.
  public var throughEntryId: Int64
  /// When the source found it, in milliseconds since 1970.
  public var recordedAtMs: Int64
  /// Why the region lacks them; absent in records of earlier versions.
  public var reason: Reason?
  /// True if the replication backlog limit skipped them. It is not a ``Reason``, because earlier releases reject unknown ones.
  public var byBacklogLimit: Bool?

  /// The last entry before the gap.
  package var from: Position { Position(ledgerID: fromLedgerId, entryID: fromEntryId) }
  /// The last entry of the gap.
  package var through: Position { Position(ledgerID: throughLedgerId, entryID: throughEntryId) }

  /// Whether an operator's command is known to have caused it. `deleted` is only inferred from a missing topic, which lost
  /// metadata causes too.
  package var isIntended: Bool { reason == .skipped && byBacklogLimit != true }

  /// A gap of its parts.
  public init(
    fromLedgerId: Int64, fromEntryId: Int64, throughLedgerId: Int64, throughEntryId: Int64, recordedAtMs: Int64,
    reason: Reason? = nil
  ) {
    self.fromLedgerId = fromLedgerId
    self.fromEntryId = fromEntryId
    self.throughLedgerId = throughLedgerId
    self.throughEntryId = throughEntryId
    self.recordedAtMs = recordedAtMs
    self.reason = reason
  }

  /// The entries behind `from` up to `through`.
  public init(from: Position, through: Position, recordedAtMs: Int64, reason: Reason) {
    self.init(
      fromLedgerId: from.ledgerID, fromEntryId: from.entryID, throughLedgerId: through.ledgerID,
      throughEntryId: through.entryID, recordedAtMs: recordedAtMs, reason: reason)
  }

  /// Whether an entry is in the gap.
  public func contains(_ position: Position) -> Bool {
    position > Position(ledgerID: fromLedgerId, entryID: fromEntryId)
      && position <= Position(ledgerID: throughLedgerId, entryID: throughEntryId)
  }

  /// Whether both tell of one finding: a later record of it may reach further, or say why.
  fileprivate func isSame(as other: ReplicationGap) -> Bool {
    fromLedgerId == other.fromLedgerId && fromEntryId == other.fromEntryId && recordedAtMs == other.recordedAtMs
  }

  fileprivate static let fields: [(key: CursorKey, path: WritableKeyPath<ReplicationGap, Int64> & Sendable)] = [
    (.gapFromLedger, \.fromLedgerId), (.gapFromEntry, \.fromEntryId), (.gapThroughLedger, \.throughLedgerId),
    (.gapThroughEntry, \.throughEntryId), (.gapRecordedAtMs, \.recordedAtMs),
  ]
}

/// The gaps between one topic partition and one remote region: how many there were, and the last of them.
///
/// Kept in the properties of a cursor: the replicator's at the source, that of the topic's progress at the destination.
public struct ReplicationGaps: Hashable, Sendable {
  /// Records that are kept.
  public static let maximumRecords = 8

  /// How many there were in all.
  public private(set) var count: Int64 = 0
  /// The last of them, oldest first.
  public private(set) var records: [ReplicationGap] = []
  /// How many of the gaps without a record an operator's command caused.
  private var unlistedIntended: Int64 = 0

  /// None.
  public init() {}

  /// Adds a gap, or what is new of it. Returns whether anything was.
  @discardableResult
  public mutating func add(_ gap: ReplicationGap) -> Bool {
    if let known = records.firstIndex(where: { $0.isSame(as: gap) }) {
      var gap = gap
      gap.reason = gap.reason ?? records[known].reason
      gap.byBacklogLimit = gap.byBacklogLimit ?? records[known].byBacklogLimit
      // Reports of a growing gap can arrive out of order over different paths.
      guard records[known] != gap, gap.through >= records[known].through else { return false }
      records[known] = gap
      return true
    }
    count = count == .max ? .max : count + 1
    records.append(gap)
    if records.count > Self.maximumRecords, records.removeFirst().isIntended { unlistedIntended &+= 1 }
    return true
  }

  /// Whether operators decided that the region does not get an entry.
  public func isSkipped(_ position: Position) -> Bool {
    records.contains { $0.reason == .skipped && $0.contains(position) }
  }

  /// The region was set up anew, and is owed everything again but what operators skipped.
  public mutating func keepSkipped() {
    records.removeAll { $0.reason != .skipped }
    (count, unlistedIntended) = (Int64(records.count), 0)
  }

  package func tally(in namespace: String) -> GapTally {
    GapTally(
      namespace: namespace, records: records, unlisted: max(0, Int(count) - records.count),
      intended: Int(unlistedIntended))
  }

  // MARK: In a cursor's properties

  /// The regions of which there is something in the properties of a cursor.
  public static func regions(in properties: [String: Int64]) -> [String] {
    properties.parts(of: .gapCount)
  }

  /// What ``write(into:region:)`` wrote.
  public init(properties: [String: Int64], region: String) {
    guard let count = properties[.gapCount, for: region], count > 0 else { return }
    // Relays send these properties too, and the counts of all topics are added up.
    self.count = min(count, 1 << 32)
    unlistedIntended = min(max(0, properties[.gapsIntended, for: region] ?? 0), self.count)
    for index in 0..<Self.maximumRecords {
      var gap = ReplicationGap(
        fromLedgerId: -1, fromEntryId: -1, throughLedgerId: -1, throughEntryId: -1, recordedAtMs: 0)
      let slot: String = "\(region).\(index)"
      for field in ReplicationGap.fields {
        guard let value = properties[field.key, for: slot] else { return }
        gap[keyPath: field.path] = value
      }
      gap.reason = properties[.gapReason, for: slot].flatMap(ReplicationGap.Reason.init(code:))
      if properties[.gapByBacklogLimit, for: slot] == 1 { gap.byBacklogLimit = true }
      records.append(gap)
    }
  }

  /// Puts them into the properties of a cursor, in place of what was there of the region.
  public func write(into properties: inout [String: Int64], region: String) {
    guard count > 0 || properties[.gapCount, for: region] != nil else { return }
    properties[.gapCount, for: region] = count > 0 ? count : nil
    properties[.gapsIntended, for: region] = unlistedIntended > 0 ? unlistedIntended : nil
    for index in 0..<Self.maximumRecords {
      let slot: String = "\(region).\(index)"
      let gap: ReplicationGap? = index < records.count ? records[index] : nil
      guard gap != nil || properties[.gapFromLedger, for: slot] != nil else { return }
      for field in ReplicationGap.fields { properties[field.key, for: slot] = gap?[keyPath: field.path] }
      properties[.gapReason, for: slot] = gap?.reason?.code
      properties[.gapByBacklogLimit, for: slot] = gap?.byBacklogLimit == true ? 1 : nil
    }
  }

  // MARK: As text, for a stream's PRODUCER command

  /// The records; numbers with commas, records with semicolons.
  public var text: String {
    records.map { gap in ReplicationGap.fields.map { String(gap[keyPath: $0.path]) }.joined(separator: ",") }
      .joined(separator: ";")
  }

  /// Why the region lacks each of ``text``, in the same order: apart from it, as an earlier version reads that.
  public var reasons: String { records.map { $0.reason?.rawValue ?? "" }.joined(separator: ";") }

  /// Reads ``text`` and ``reasons``; `nil` if the text is none, or longer than it can be.
  public init?(text: String, reasons: String = "") {
    guard text.utf8.count <= 1024 else { return nil }
    let reasons = reasons.split(separator: ";", omittingEmptySubsequences: false)
    for (index, part) in text.split(separator: ";").enumerated() {
      let numbers = part.split(separator: ",", omittingEmptySubsequences: false).compactMap { Int64($0) }
      guard numbers.count == ReplicationGap.fields.count else { return nil }
      var gap = ReplicationGap(
        fromLedgerId: -1, fromEntryId: -1, throughLedgerId: -1, throughEntryId: -1, recordedAtMs: 0)
      for (field, number) in zip(ReplicationGap.fields, numbers) { gap[keyPath: field.path] = number }
      if index < reasons.count { gap.reason = ReplicationGap.Reason(rawValue: String(reasons[index])) }
      add(gap)
    }
  }
}

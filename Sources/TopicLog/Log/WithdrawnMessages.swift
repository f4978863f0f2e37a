import PulsarWire

/// The parts of a log whose messages got no receipt before an election, and are neither shown nor replicated.
package struct WithdrawnMessages: Equatable, Sendable {
  private struct Part: Equatable, Sendable {
    let after: Position
    let through: Position
  }

  private let parts: [Part]

  /// Nil if the log has none left.
  package init?(properties: [String: Int64], trimmedThrough: Position) {
    parts = properties.parts(of: .withdrawnThroughLedger).sorted().compactMap { epoch in
      guard let after = properties[.withdrawnAfterLedger, .withdrawnAfterEntry, for: epoch],
        let through = properties[.withdrawnThroughLedger, .withdrawnThroughEntry, for: epoch], through > trimmedThrough
      else { return nil }
      return Part(after: after, through: through)
    }
    if parts.isEmpty { return nil }
  }

  /// Adds the part of the election that began `epoch` to a cursor's properties, and removes the trimmed parts.
  package static func write(
    after: Position, through: Position, epoch: Int, trimmedThrough: Position, into properties: inout [String: Int64]
  ) {
    for old in properties.parts(of: .withdrawnThroughLedger)
    where properties[.withdrawnThroughLedger, .withdrawnThroughEntry, for: old] ?? .earliest <= trimmedThrough {
      properties[.withdrawnAfterLedger, .withdrawnAfterEntry, for: old] = nil
      properties[.withdrawnThroughLedger, .withdrawnThroughEntry, for: old] = nil
    }
    let earlier: Position = properties[.withdrawnAfterLedger, .withdrawnAfterEntry, for: "\(epoch)"] ?? after
    properties[.withdrawnAfterLedger, .withdrawnAfterEntry, for: "\(epoch)"] = min(earlier, after)
    properties[.withdrawnThroughLedger, .withdrawnThroughEntry, for: "\(epoch)"] = through
  }

  /// Whether the entry at `position` may be withdrawn.
  package func covers(_ position: Position) -> Bool { parts.contains { $0.after < position && position <= $0.through } }

  package func contains(_ entry: LogEntry) -> Bool {
    entry.payload.withUnsafeReadableBytes { contains($0, at: entry.position) }
  }

  /// A message with its own region list may have needed no other region, and a transaction has its own verdict.
  package func contains(_ entry: UnsafeRawBufferPointer, at position: Position) -> Bool {
    guard covers(position), let summary = EntrySummary(entry), !summary.hasOrigin, !summary.isTransactional,
      let facts = try? EntryLayout(entry).facts(of: entry)
    else { return false }
    return facts.markerType == nil && !facts.isReplicated && !facts.hasReplicateTo
  }
}

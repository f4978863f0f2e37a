import MetadataStore

/// Which session owns each hash of one namespace. It is one record, so two owners of one topic cannot be written down.
///
/// Stored as a line for each range: its first hash, its owner, and the next owner while it moves.
package struct OwnerTable: Equatable, Sendable {
  /// Anybody may name a `next`, or replace an owner whose session has ended. Only a living owner itself hands over.
  package struct Holder: Equatable, Sendable {
    package var owner: BrokerSession.ID = "-"
    package var next: BrokerSession.ID?

    func isLeaving(_ session: BrokerSession.ID) -> Bool { owner == session && next != nil }

    /// Whether this session may serve the topics.
    package func isServed(by session: BrokerSession.ID?) -> Bool { owner == session && next == nil }
  }

  private var starts: [UInt32] = [0]
  private var holders = [Holder()]

  init() {}

  package init(_ record: MetadataRecord) throws(MetadataError) {
    (starts, holders) = ([], [])
    let damaged = MetadataError.storage(
      """
      \(record.key) is damaged or was written by a newer version; delete the key, and it will be rebuilt \
      automatically.
      """)
    for line in String(decoding: record.value, as: UTF8.self).split(separator: "\n") {
      let words = line.split(separator: " ").map(String.init)
      guard (2...3).contains(words.count), let start = UInt32(words[0], radix: 16), start < .max,
        starts.last.map({ $0 < start }) ?? (start == 0)
      else { throw damaged }
      starts.append(start)
      holders.append(Holder(owner: words[1], next: words.dropFirst(2).first))
    }
    if starts.isEmpty { throw damaged }
  }

  var encoded: [UInt8] {
    var text = ""
    for (index, holder) in holders.enumerated() where index == 0 || holder != holders[index - 1] {
      text += "\(String(starts[index], radix: 16)) \(holder.owner)\(holder.next.map { " " + $0 } ?? "")\n"
    }
    return Array(text.utf8)
  }

  package subscript(hash: UInt32) -> Holder { holders[starts.lastIndex(atMost: hash)] }

  var spans: [(range: HashRange, holder: Holder)] { starts.indices.map { (range(at: $0), holders[$0]) } }

  /// The sessions that serve a hash which they did not serve in an earlier table.
  func gainers(since earlier: OwnerTable) -> Set<BrokerSession.ID> {
    Set((starts + earlier.starts).filter { self[$0].next == nil && self[$0] != earlier[$0] }.map { self[$0].owner })
  }

  /// The same owners, with a span for each bundle.
  func divided(_ bundles: BundleMap) -> OwnerTable {
    var table = self
    table.starts = Set(starts + bundles.bounds.dropLast()).sorted()
    table.holders = table.starts.map { self[$0] }
    return table
  }

  mutating func update(_ change: (HashRange, inout Holder) throws -> Void) rethrows {
    for index in starts.indices { try change(range(at: index), &holders[index]) }
  }

  /// Gives the ranges that are to leave `session` to their next owners. Returns how many.
  @discardableResult
  mutating func handOver(from session: BrokerSession.ID, where isClosed: (HashRange) -> Bool) -> Int {
    var count = 0
    update { range, holder in
      guard holder.owner == session, let next = holder.next, isClosed(range) else { return }
      holder = Holder(owner: next)
      count += 1
    }
    return count
  }

  private func range(at index: Int) -> HashRange {
    HashRange(starts[index], index + 1 < starts.count ? starts[index + 1] : .max)
  }
}

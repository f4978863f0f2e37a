/// What a region has received from one incarnation of another region.
package struct OriginHolding: Codable, Sendable, Equatable {
  /// What the receiver knows about the incarnation.
  package enum State: String, Codable, Sendable {
    case live
    /// Nothing is heard from it.
    case silent
    /// The region runs under another incarnation.
    case replaced
    /// It is not live, and an operator has accepted the loss.
    case accepted
  }

  /// The watermark of one topic partition.
  package struct Mark: Codable, Sendable, Equatable {
    package var topic: String
    package var ledger: Int64
    package var entry: Int64
    /// When the origin stored the entry, by its own clock.
    package var storedAtMs: Int64
    /// By region: how many of the messages stored here are missing there. A region is absent until it has been counted.
    package var missing: [String: UInt64]?
    /// Whether `missing` holds lower bounds.
    package var isPartial: Bool?

    package init(topic: String, ledger: Int64, entry: Int64, storedAtMs: Int64) {
      (self.topic, self.ledger, self.entry, self.storedAtMs) = (topic, ledger, entry, storedAtMs)
    }

    /// `tenant/namespace` of `persistent://tenant/namespace/topic`.
    var namespace: String {
      topic.utf8.split(separator: UInt8(ascii: "/")).dropFirst().prefix(2).map { String(decoding: $0, as: UTF8.self) }
        .joined(separator: "/")
    }

    /// Whether it is certain that `region` lacks none of the messages that are still stored here.
    func isSettled(for region: String) -> Bool { missing?[region] == 0 && isPartial != true }
  }

  package static let maximumMarks: Int = 200

  package var origin: OriginID
  package var state: State
  /// The newest of all watermarks, by the origin's clock.
  package var newestMs: Int64 = 0
  /// The newest watermarks; empty while the origin is live.
  package var marks: [Mark] = []
  /// Namespaces that may hold messages of the origin in topics that `marks` omits.
  package var otherNamespaces: [String] = []
  /// The newest watermark that `marks` omits; nil if it omits none.
  package var omittedThroughMs: Int64?
  /// By namespace, a sum over all watermarks. Nil if some were not read.
  package var checksums: [String: UInt32]?
  /// False while topics are being loaded to read their watermarks.
  package var isComplete: Bool = true
  /// The namespaces in which a refill has returned these messages to the region's current incarnation.
  package var refilledNamespaces: [String]?

  package init(origin: OriginID, state: State) { (self.origin, self.state) = (origin, state) }

  /// Adds the topics of another broker of the same region.
  package mutating func add(_ other: OriginHolding) {
    // Marks are complete only if no broker considers the origin live.
    if other.state == .live || state == .silent { state = other.state }
    newestMs = max(newestMs, other.newestMs)
    marks += other.marks
    checksums = other.checksums.flatMap { checksums?.merging($0, uniquingKeysWith: &+) }
    refilledNamespaces = refilledNamespaces ?? other.refilledNamespaces
    otherNamespaces = Set(otherNamespaces + other.otherNamespaces).sorted()
    omittedThroughMs = [omittedThroughMs, other.omittedThroughMs].compactMap { $0 }.max()
    isComplete = isComplete && other.isComplete
    keepNewestMarks(Self.maximumMarks)
  }

  /// Call it while `marks` has all watermarks of this broker.
  package mutating func sumMarks() {
    guard omittedThroughMs == nil else { return }
    checksums = marks.reduce(into: [:]) { sums, mark in
      sums[mark.namespace, default: 0] &+= "\(mark.entry):\(mark.ledger):\(mark.topic)".utf8.reduce(0x811C_9DC5) {
        ($0 ^ UInt32($1)) &* 0x0100_0193
      }
    }
  }

  package mutating func keepNewestMarks(_ limit: Int) {
    marks.sort { ($1.storedAtMs, $0.topic) < ($0.storedAtMs, $1.topic) }
    let omitted = marks.dropFirst(limit)
    guard let newest = omitted.first else { return }
    omittedThroughMs = max(omittedThroughMs ?? 0, newest.storedAtMs)
    let namespaces = omitted.filter { !$0.isSettled(for: origin.region) }.map(\.namespace)
    otherNamespaces = Set(otherNamespaces + namespaces).sorted()
    marks.removeLast(omitted.count)
  }
}

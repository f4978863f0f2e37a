import EventLoops
import LogModel

/// Checks that every region has the messages which a topic had when it was tallied. Producers may go on meanwhile.
///
/// An idle topic needs only its counters, and a busy one also the entries at its watermarks. The logs are scanned only if
/// some entry was not replicated, because it may be hidden or trimmed.
struct MessageComparison: Sendable {
  private enum Arrival {
    case counted, needsScan
    case awaited(RegionDifference, at: Position)
  }

  /// The second pass knows where each log begins. Trimming or an aborted transaction can spoil a pass.
  private static let passes: Int = 3

  let regions: SeriesRegions
  let tallied: TopicCopies

  /// Throws the difference.
  func run() async throws {
    if try await !awaitArrival() { try await scan() }
  }

  /// Waits until no message is on its way. Returns whether the counters show that the regions have the same ones.
  func awaitArrival() async throws -> Bool {
    if tallied.all.allSatisfy(tallied.isComplete) { return tallied.isCountable }
    var copies: TopicCopies = tallied
    var wait: (at: Position, until: NIODeadline)?
    while true {
      switch try await arrival(in: copies) {
      case .counted: return true
      case .needsScan: return false
      case .awaited(let difference, let position):
        if wait?.at != position { wait = (position, .now() + regions.patience) }
        if let wait, .now() >= wait.until { throw difference }
        try await pause(for: .milliseconds(100))
        copies = try await tally()
      }
    }
  }

  private func tally() async throws -> TopicCopies { try await regions.copies(of: [tallied.topic])[0] }

  private func arrival(in copies: TopicCopies) async throws -> Arrival {
    var isCounted: Bool = copies.isCountable
    for copy in copies.all {
      var expected: UInt64 = 0
      for source in copies.all where source.region != copy.region {
        let start = TailScan(
          of: source, after: copy.watermark(of: source.origin), through: tallied.end(of: source.origin))
        let tail: TailScan = try await regions.finish(start, of: copies.topic, in: source.region)
        if let message = tail.message {
          guard source.destinations.contains(copy.region) else {
            throw copies.difference(.unreplicatedTopic, in: source, "does not replicate a topic to \(copy.region)")
          }
          guard !message.isRestricted else { throw copies.restriction(in: source) }
          let lack: String = "has not received all messages of \(source.region)"
          return .awaited(copies.difference(.messages, in: copy, lack), at: message.position)
        }
        if let published = tail.published { expected &+= published } else { isCounted = false }
      }
      if expected != copy.received { isCounted = false }
    }
    return isCounted ? .counted : .needsScan
  }

  private func scan() async throws {
    var copies: TopicCopies = try await tally()
    var scans: [DigestScan] = []
    for pass in 1...Self.passes {
      scans = try await copies.all.concurrentMap { [earlier = scans] copy in
        let start = DigestScan(through: copy.end, ends: tallied.ends, after: earlier)
        return try await regions.finish(start, of: tallied.topic, in: copy.region)
      }
      // Again, to learn what was trimmed meanwhile.
      copies = try await tally()
      guard let difference = copies.difference(in: scans) else { return }
      if pass == Self.passes || difference.kind == .localMessages { throw difference }
      try await pause(for: .milliseconds(200))
    }
  }
}

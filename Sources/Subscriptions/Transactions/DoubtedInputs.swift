import Access
import TopicLog

/// Messages that a transaction may have consumed, although this region does not show its output. They are named by their
/// origins' positions, because they can arrive after the transaction was lost. Saved in the progress cursor's properties.
package struct DoubtedInputs: Equatable, Sendable {
  private struct Scope: Hashable, Sendable {
    /// Empty for every region.
    let reporter: String
    let origin: OriginKey
  }

  /// Further spans of one scope are joined, which doubts more messages.
  package static let maximumSpans: Int = 64

  private var spans: [Scope: SpanSet] = [:]
  /// By region, the end of a skipped gap that may have consumed any message of another origin.
  private var unboundedGaps: [String: Position] = [:]
  /// Whether every message is in doubt. Not saved, because each report's barrier shows it again.
  package var includesAll: Bool = false

  package init(properties: [String: Int64] = [:]) {
    for region in properties.parts(of: .unboundedGapLedger) {
      unboundedGaps[region] = properties[.unboundedGapLedger, .unboundedGapEntry, for: region]
    }
    for part in properties.parts(of: .doubtedThroughLedger) {
      let fields: [Substring] = part.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
      guard fields.count == 4, let incarnation = UInt64(fields[2]),
        let after = properties[.doubtedAfterLedger, .doubtedAfterEntry, for: part],
        let last = properties[.doubtedThroughLedger, .doubtedThroughEntry, for: part]
      else { continue }
      add(
        OriginKey(region: String(fields[3]), incarnation: incarnation), after: after, through: last,
        reportedBy: String(fields[1]))
    }
  }

  package func write(into properties: inout [String: Int64]) {
    let keys: [CursorKey] = [
      .unboundedGapLedger, .unboundedGapEntry, .doubtedAfterLedger, .doubtedAfterEntry, .doubtedThroughLedger,
      .doubtedThroughEntry,
    ]
    for key in keys { properties.removeAll(key) }
    for (region, end) in unboundedGaps { properties[.unboundedGapLedger, .unboundedGapEntry, for: region] = end }
    for (scope, set) in spans {
      for (index, span) in set.spans.prefix(Self.maximumSpans).enumerated() {
        let part: String = "\(index)/\(scope.reporter)/\(scope.origin.incarnation)/\(scope.origin.region)"
        properties[.doubtedAfterLedger, .doubtedAfterEntry, for: part] = span.after
        properties[.doubtedThroughLedger, .doubtedThroughEntry, for: part] =
          index == Self.maximumSpans - 1 ? set.last : span.last
      }
    }
  }

  /// - Parameter reporter: empty if no region is believed.
  package mutating func add(
    _ origin: OriginKey, after: Position = .earliest, through last: Position, reportedBy reporter: String = ""
  ) {
    let scope: Scope = Scope(reporter: reporter, origin: origin)
    guard after < last, spans[scope] != nil || spans.count < MessageSet.maximumOrigins else { return }
    spans[scope, default: SpanSet()].insert(after: after, through: last)
  }

  /// Adds each origin's messages up to the last one that is reported.
  package mutating func add(_ report: SubscriptionReport.Progress, reportedBy reporter: String) {
    for (origin, last) in report.acknowledged.ends { add(origin, through: last, reportedBy: reporter) }
  }

  package mutating func noteSkip(by region: String, through end: Position) { unboundedGaps[region] = end }

  /// A gap's transactions have consumed only what their region had when it passed the gap. If another region has become
  /// active first, what that one has is the limit.
  package mutating func hear(_ barrier: ReportBarrier, from sender: String, active: String?, watermarks: OriginVector) {
    guard let passed: Position = barrier.delivered.values.max() else { return }
    var bounded: [String] = unboundedGaps.filter { $0.key == sender ? passed >= $0.value : sender == active }.map(\.key)
    for region in bounded { unboundedGaps[region] = nil }
    // The report has overtaken the notice of its gap.
    if barrier.revealsGap(after: watermarks) { bounded.append(sender) }
    for (origin, last) in barrier.held where bounded.contains(where: { $0 != origin.region }) {
      add(origin, through: last)
    }
  }

  func messages(among reported: MessageSet, reportedBy region: String) -> MessageSet {
    guard !includesAll else { return MessageSet(through: reported.ends) }
    var all: MessageSet = MessageSet()
    for (scope, set) in spans where scope.reporter.isEmpty || scope.reporter == region {
      for span in set.spans { all.insert(scope.origin, after: span.after, through: span.last) }
    }
    for skipper in unboundedGaps.keys {
      all.formUnion(MessageSet(through: reported.ends.filter { $0.key.region != skipper }))
    }
    return all
  }
}

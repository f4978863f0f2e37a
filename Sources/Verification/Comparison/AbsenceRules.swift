import LogModel
import Statistics

/// Decides what it means that one region lacks an entry of one origin.
struct AbsenceRules: Sendable {
  enum Absence: Equatable, Sendable {
    case notOwed
    case unknownDuty
    case beyondRetention
    /// The region may store the entry after an undecided transaction.
    case heldBack
    /// The region need not retain the entry, but has trimmed nothing, so it may never have had it.
    case unprovenDelivery
    case difference(VerifyReport.Difference.Kind, reason: String?)
  }

  private let duty: TopicSurvey.Duty
  private let gaps: [ReplicationGap]
  private let watermark: Position
  private let stream: TopicCopy.Destination?
  private let isOriginAlive: Bool
  private let hasAdvanced: Bool
  private let hasTopic: Bool
  private let compactedThrough: Position
  private let removedTail: Position
  private let origin: MessageOrigin
  private let isOrigin: Bool
  private let hidden: HiddenMessages
  /// The region's later entries of the origin could not be read.
  private let readThrough: Position
  private let lastReleased: Position
  private var start: Position
  private var retention: RetentionState

  init(_ region: String, _ origin: MessageOrigin, survey: TopicSurvey, scan: ScannedCopy) {
    (duty, gaps) = (survey.duty(of: region, origin), survey.gaps(of: origin, in: region))
    watermark = survey.copies[region]?.watermark(of: origin) ?? .earliest
    (stream, hasAdvanced) = (survey.stream(of: origin, to: region), survey.hasAdvanced(region, origin))
    (isOriginAlive, hasTopic) = (survey.copies[origin.region]?.origin == origin, survey.copies[region]?.exists == true)
    (start, retention) = (scan.starts[origin] ?? .latest, scan.retention)
    compactedThrough = scan.compactedThrough[origin] ?? .earliest
    removedTail = survey.removedTail(of: origin, in: region)
    (self.origin, hidden, lastReleased) = (origin, scan.hidden, survey.lastReleased(by: origin))
    isOrigin = region == origin.region
    readThrough = survey.heldBack.contains(region) ? scan.ends[origin] ?? .earliest : .latest
  }

  /// The region has trimmed the entries before `position` since it was scanned.
  mutating func narrow(to position: Position, _ retention: RetentionState) {
    (start, self.retention) = (max(start, position), retention)
  }

  /// Nil unless the same holds for all entries of the digest.
  func absence(of digest: OriginDigest) -> Absence? {
    let (first, last): (Position, Position) = (digest.first.position, digest.last.position)
    guard !hidden.overlaps(min(first, last)...max(first, last), of: origin) else { return nil }
    let borders: [Position] = gaps.flatMap {
      [
        Position(ledgerID: $0.fromLedgerId, entryID: $0.fromEntryId),
        Position(ledgerID: $0.throughLedgerId, entryID: $0.throughEntryId),
      ]
    }
    let result: Absence = absence(at: digest.first)
    return result == absence(at: digest.last) && !borders.contains { first <= $0 && $0 < last } ? result : nil
  }

  func absence(at place: EntryPlace) -> Absence {
    guard duty != .notOwed else { return .notOwed }
    if hidden.overlaps(place.position...place.position, of: origin) {
      // Nothing explains that another region shows what its origin has aborted.
      return isOrigin
        ? .difference(.missing, reason: "their transaction was aborted there") : .difference(.void, reason: nil)
    }
    let isAhead: Bool = place.position > watermark
    if !isAhead, place.position > readThrough { return .heldBack }
    let isBacklog: Bool = isAhead && place.position > stream?.passed ?? .latest
    // A topic that was deleted as inactive has forgotten its watermarks, but a living origin knows what it delivered.
    let wasDelivered: Bool = !isAhead || (isOriginAlive && watermark == .earliest)
    let isExpired: Bool = place.storedAtMs <= retention.expiredThroughMs
    let hasTrimmed: Bool = retention.trimmedThrough > .earliest
    let isReleased: Bool =
      place.position < start && !isBacklog && (isExpired || (retention.isExhausted && wasDelivered))
    if isReleased, !isAhead, hasTrimmed { return .beyondRetention }
    if let gap = gaps.last(where: { $0.contains(place.position) }) {
      return .difference(.gap, reason: gap.byBacklogLimit == true ? "backlogLimit" : (gap.reason ?? .lost).rawValue)
    }
    if place.position <= compactedThrough || isAhead && place.position <= removedTail { return .beyondRetention }
    if isReleased { return isExpired || hasTrimmed ? .beyondRetention : .unprovenDelivery }
    guard duty == .owed else { return .unknownDuty }
    if isAhead, hasAdvanced || isBacklog && place.position > lastReleased {
      return .difference(.catchingUp, reason: stream?.problem)
    }
    if isBacklog { return .difference(.stalled, reason: stream?.problem) }
    guard hasTopic else { return .difference(.missing, reason: "the topic does not exist there") }
    return .difference(.missing, reason: !isAhead && place.position < start ? "within its retention" : nil)
  }
}

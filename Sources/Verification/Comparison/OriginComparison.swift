import Catalog
import LogModel

/// Compares one origin's messages in all copies of a topic partition, bucket by bucket in the origin's order.
struct OriginComparison: Sendable {
  /// An entry that some regions lack, or hold with other contents.
  struct Lack: Sendable {
    let holder: String
    let place: EntryPlace
    var regions: [String] = []
  }

  private typealias Difference = VerifyReport.Difference

  private let topic: TopicName
  private let origin: MessageOrigin
  private let regions: [String]
  private let misplaced: [String: OriginDigest]
  private var rules: [String: AbsenceRules] = [:]
  private var row: VerifyReport.Origin
  private var report: VerifyReport = VerifyReport()
  private var omissions: Set<VerifyReport.Omission> = []
  /// The regions that no longer retain some of the messages.
  private(set) var trimmedRegions: Set<String> = []

  init(_ origin: MessageOrigin, of topic: TopicName, survey: TopicSurvey, scans: [String: ScannedCopy]) {
    (self.topic, self.origin, regions) = (topic, origin, scans.keys.sorted())
    misplaced = scans.compactMapValues { $0.misplaced[origin] }
    row = VerifyReport.Origin(
      origin: origin, isEarlierIncarnation: survey.copies[origin.region].map { $0.origin != origin } ?? false)
    for (region, scan) in scans { rules[region] = AbsenceRules(region, origin, survey: survey, scan: scan) }
  }

  /// Whether the digests of a bucket, by region, say enough without a list of its entries.
  func isConclusive(_ bucket: [String: [OriginDigest]], listsLacks: Bool) -> Bool {
    guard !misplaced.contains(where: { bucket[$0.key]?.first?.bucket == $0.value.bucket }) else { return false }
    return bucket.values.joined().allSatisfy { digest in
      regions.allSatisfy { region in
        if let own = bucket[region]?.first(where: { $0.recipients == digest.recipients }) {
          return own.sum == digest.sum
        }
        guard digest.isAddressed(to: region) else { return true }
        switch rules[region]?.absence(of: digest) {
        case nil: return false
        case .difference: return !listsLacks && bucket[region] == nil
        default: return true
        }
      }
    }
  }

  mutating func narrow(_ region: String, to position: Position, _ retention: RetentionState) {
    rules[region]?.narrow(to: position, retention)
  }

  /// Takes the conclusive digests of a bucket, or else the list of its entries, by region.
  mutating func compare(_ bucket: [String: [OriginDigest]]) -> [Lack] {
    var held: [Position: [String: [OriginDigest]]] = [:]
    for (region, digests) in bucket {
      for digest in digests { held[digest.first.position, default: [:]][region, default: []].append(digest) }
    }
    return held.sorted { $0.key < $1.key }.compactMap { compare(copies: $0.value) }
  }

  mutating func finish() -> VerifyReport {
    for (region, digest) in misplaced.sorted(by: { $0.key < $1.key })
    where !report.differences.contains(where: { $0.region == region && $0.kind == .duplicated }) {
      note(.outOfOrder, in: region, digest, heldBy: region)
    }
    report.notCompared = Array(omissions)
    (report.origins, report.comparedMessages) = (row.comparedMessages > 0 ? [row] : [], row.comparedMessages)
    return report
  }

  private mutating func compare(copies: [String: [OriginDigest]]) -> Lack? {
    // The origin's copy is the reference. Without it, the most common one is.
    func weight(_ region: String) -> Int {
      guard let sum = copies[region]?.first?.sum else { return 0 }
      return region == origin.region && !row.isEarlierIncarnation ? .max : copies.values.count { $0.first?.sum == sum }
    }
    guard let holder = regions.max(by: { weight($0) < weight($1) }), let reference = copies[holder]?.first else {
      return nil
    }
    var lack: Lack = Lack(holder: holder, place: reference.first)
    var (isTrimmed, isUnproven): (Bool, Bool) = (false, false)
    for region in regions {
      if let own = copies[region], let first = own.first {
        if copies.count > 1 { row.regions[region, default: 0] += reference.messages }
        for extra in own.dropFirst() { note(.duplicated, in: region, reference, heldBy: holder, differing: extra) }
        guard first.sum != reference.sum else { continue }
        if let own = first.schema, let other = reference.schema, own.isRemoved != other.isRemoved,
          own.sumWithoutSchema == other.sumWithoutSchema
        {
          omit(own.isRemoved ? region : holder, "a schema was removed there, so its messages were compared without it")
          continue
        }
        note(.changed, in: region, reference, heldBy: holder, differing: first)
        lack.regions.append(region)
      } else if reference.isAddressed(to: region) {
        switch rules[region]?.absence(at: reference.first) {
        case .notOwed where copies.count > 1:
          report.outside.notSent[origin.region, default: [:]][region, default: 0] += reference.messages
        case .notOwed, nil: break
        case .unknownDuty: omit(region, "it has no messages from \(origin.region), whose destinations are unknown")
        case .unprovenDelivery:
          isUnproven = true
          omit(
            region,
            "it lacks older messages from \(origin.region) but has trimmed nothing, so it may never have received them")
        case .heldBack: isUnproven = true
        case .beyondRetention:
          isTrimmed = true
          trimmedRegions.insert(region)
        case .difference(let kind, let reason):
          note(kind, in: region, reference, heldBy: holder, reason: reason)
          lack.regions.append(region)
        }
      }
    }
    if isTrimmed { report.outside.beyondRetention += reference.messages }
    if copies.count > 1 {
      row.comparedMessages += reference.messages
      report.comparedBytes += reference.bytes
    } else if !isTrimmed, !isUnproven, lack.regions.isEmpty {
      report.outside.notReplicated += reference.messages
    }
    return lack.regions.isEmpty ? nil : lack
  }

  private mutating func omit(_ region: String, _ reason: String) {
    omissions.insert(.init(region: region, topic: topic, reason: reason))
  }

  private mutating func note(
    _ kind: Difference.Kind, in region: String, _ digest: OriginDigest, heldBy holder: String,
    differing: OriginDigest? = nil, reason: String? = nil
  ) {
    if let index = report.differences.firstIndex(where: {
      $0.region == region && $0.kind == kind && $0.reason == reason
    }) {
      report.differences[index].messages += digest.messages
      return
    }
    var first: Difference.Message = Difference.Message(digest.first, in: holder)
    first.differingMessageId = differing?.first.local.description
    report.differences.append(
      Difference(
        topic: topic, region: region, origin: origin, kind: kind, reason: reason, messages: digest.messages,
        first: first))
  }
}

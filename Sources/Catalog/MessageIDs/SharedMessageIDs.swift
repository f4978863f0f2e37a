import Bytes

/// The part of the failover record that only a namespace with the choice `shared` has.
package struct SharedMessageIDs: Codable, Hashable, Sendable {
  /// A planned failover that will start a series, or end one without moving the namespace.
  package struct Change: Codable, Hashable, Sendable {
    /// Nil if the active region ends its series.
    package let series: MessageIDSeries?
    /// Whether the regions still had the same messages after the drain.
    package var isVerified: Bool = false
    /// Why they did not.
    package var obstacle: RenumberingReason?

    package init(to series: MessageIDSeries?) { self.series = series }
  }

  /// It never changes within an epoch.
  package var series: MessageIDSeries?
  /// True once no region has anything that the target of this epoch's forced failover lacked.
  package var isConfirmed: Bool?
  /// Why there is no series, or why the next failover will end it.
  package var setback: RenumberingReason?
  /// It belongs to the failover in progress.
  package var change: Change?
  /// The highest epoch that the target of a change may have used. It outlasts the change if an election replaces that.
  package var claimedEpoch: Int?
  /// How many epochs before this one were left out to make room for a series; 0 if a series began without that.
  package var skippedEpochs: Int?

  package init() {}

  /// Orders records that are otherwise equal. Any finding prevails over none, and a bad one over a good one.
  var details: [String] {
    let progress: [Bool] = [setback != nil, change?.obstacle != nil, change?.isVerified == true, isConfirmed == true]
    let numbers: [Int?] = [claimedEpoch, skippedEpochs]
    let both: [MessageIDSeries?] = [series, change?.series]
    var texts: [String] = progress.map { $0 ? "1" : "0" }
    texts += numbers.map { "\($0 ?? -1)" }
    texts += both.map { $0.map { "\($0.id) \($0.firstEpoch) \($0.firstRegion) \($0.hasLocalHistory)" } ?? "" }
    return texts + [change == nil ? "0" : "1"] + reasons.flatMap(\.texts)
  }

  private var reasons: [RenumberingReason] { [setback, change?.obstacle].compactMap { $0 } }

  /// The rule that it breaks as a part of `home`, whose epoch is in range; nil for none.
  func fault(in home: NamespaceHome) -> String? {
    if let series, home.region == nil || !series.covers(home.epoch) {
      return "the series of message IDs does not fit epoch \(home.epoch)"
    }
    if let claimedEpoch, claimedEpoch <= home.epoch || claimedEpoch > home.epoch + home.epochsLeft {
      return "the claimed epoch \(claimedEpoch) is out of range"
    }
    if change != nil, home.transition == nil || claimedEpoch == nil {
      return "a change of message IDs requires a failover in progress"
    }
    if let next = change?.series {
      guard next.firstEpoch == claimedEpoch, next.firstRegion == home.transition?.to, next.covers(next.firstEpoch),
        next.historyEpoch(in: next.firstEpoch) > home.epoch
      else { return "the next series of message IDs does not fit the failover in progress" }
    }
    guard (0...home.idEpoch).contains(skippedEpochs ?? 0) else { return "the number of skipped epochs is out of range" }
    guard series.map({ NamespaceName.isValidPart($0.firstRegion) }) ?? true else {
      return "the first region of the series has an invalid name"
    }
    let isLong: Bool = reasons.flatMap(\.texts).contains { $0.utf8.count > RenumberingReason.maximumBytes }
    return isLong ? "a reason is too long" : nil
  }
}

extension SharedMessageIDs {
  /// Every loaded topic has a copy of the record, so this part takes only a reference there.
  struct Stored: Codable, Hashable, Sendable {
    let box: Boxed<SharedMessageIDs>

    init(_ value: SharedMessageIDs) { box = Boxed(value) }

    init(from decoder: any Decoder) throws { self.init(try SharedMessageIDs(from: decoder)) }

    func encode(to encoder: any Encoder) throws { try box.value.encode(to: encoder) }
  }
}

/// The features and steps of one run. A seed draws one, and a directed test writes one as text:
///
///     elections quorum >0:publish:active:0:0 +20:kill:active:0:15000
struct Mix: Equatable, CustomStringConvertible {
  enum Feature: String, CaseIterable {
    case thirdRegion, lateRegion, twoBrokers, threeBookies, farApart, proxies, smallBuffers, shortLedgers
    case elections, quorum, continueAlone, allActive, relays, sharedIDs, policySync, sharedCredentials
    case transactions, secondNamespace, deduplication, batches, partitions, schemas, compaction, cumulativeAcks
    case noRetention, finiteRetention, backlogQuota, backlogLimit, bandwidthLimit, offload, backups, protection
    case idleUnloading, manyTopics, steadyTraffic, sharedAddress
    /// At the end, a standby is lost instead of the active region.
    case standbyLost
    /// At the end, the active region is lost with a replication backlog.
    case backlogLost

    var needs: [Feature] {
      switch self {
      case .lateRegion, .relays: [.thirdRegion]
      case .continueAlone: [.elections, .quorum]
      case .secondNamespace: [.transactions]
      default: []
      }
    }

    /// The product refuses these combinations, or they contradict each other.
    var excludes: [Feature] {
      switch self {
      case .allActive: [.elections, .sharedIDs, .quorum]
      case .finiteRetention: [.noRetention]
      // Several brokers need a proxy, and the simulated one has no TLS.
      case .sharedAddress: [.twoBrokers, .proxies, .allActive]
      case .backlogLost: [.quorum, .standbyLost]
      default: []
      }
    }
  }

  /// Selects a region when the step begins.
  enum Role: String, CaseIterable { case active, standby, lastStandby }

  struct Step: Equatable {
    /// Whether the delay counts from the end of the previous step (`>`), or from its start (`+`).
    let awaitsPrevious: Bool
    let delayMs: Int
    let action: Action
    let role: Role
    /// An index into ``Mix/topics``.
    let topic: Int
    /// How long a fault, a transaction or a wrong setting lasts, or the age of a copy that is restored.
    let lengthMs: Int
  }

  /// `Tools/simulate` relies on this range.
  static let seeds: Range<UInt64> = 7_000_000..<1_000_000_000

  /// The pairs of features, operations and mistakes that one seed can have.
  static var possiblePairs: [String] {
    let parts: [(name: String, needs: [Feature], excludes: [Feature])] =
      Feature.allCases.map { ($0.rawValue, [$0] + $0.needs, []) }
      + Action.groups[1...2].joined().map { ($0.name, $0.needs, $0.excludes) }
    return parts.enumerated().flatMap { index, one in
      parts[..<index].compactMap { other in
        let needs: [Feature] = one.needs + other.needs
        return (needs.flatMap(\.excludes) + one.excludes + other.excludes).contains(where: needs.contains)
          ? nil : "\(other.name)+\(one.name)"
      }
    }
  }

  let features: Set<Feature>
  let steps: [Step]

  func has(_ feature: Feature) -> Bool { features.contains(feature) }

  var description: String {
    let words: [String] = steps.map {
      "\($0.awaitsPrevious ? ">" : "+")\($0.delayMs):\($0.action.name):\($0.role):\($0.topic):\($0.lengthMs)"
    }
    return (Feature.allCases.filter(has).map(\.rawValue) + words).joined(separator: " ")
  }
}

extension Mix {
  init(_ text: String) throws(Violation) {
    let words: [String] = text.split(whereSeparator: \.isWhitespace).map(String.init)
    features = Set(words.compactMap(Feature.init))
    steps = try words.filter { Feature(rawValue: $0) == nil }.map(Step.init)
    if let lacking = (features.flatMap(\.needs) + steps.flatMap(\.action.needs)).first(where: { !has($0) }) {
      throw Violation("invalid mix: it needs the feature \(lacking)")
    }
    if let excluded = (features.flatMap(\.excludes) + steps.flatMap(\.action.excludes)).first(where: has) {
      throw Violation("invalid mix: it cannot have the feature \(excluded)")
    }
  }
}

extension Mix.Step {
  fileprivate init(_ word: String) throws(Violation) {
    let fields: [String] = word.dropFirst().split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    guard word.first == ">" || word.first == "+", fields.count == 5, let delay = UInt16(fields[0]),
      let action = Action.all.first(where: { $0.name == fields[1] }), let role = Mix.Role(rawValue: fields[2]),
      let topic = Int(fields[3]), Mix.topics.indices.contains(topic), let length = UInt16(fields[4])
    else {
      throw Violation(
        "invalid word \(word.debugDescription): expected a feature, or a step such as >500:kill:active:0:9000")
    }
    self.init(
      awaitsPrevious: word.first == ">", delayMs: Int(delay), action: action, role: role, topic: topic,
      lengthMs: Int(length))
  }
}

/// A region's report is the union of those of its brokers. A sum of which a part is missing is unknown (rule R7).
extension LagReport {
  /// - Parameter missing: why the reports do not cover all topics; nil if they do.
  package func united(with others: [LagReport], missing: String?) -> LagReport {
    let parts = [self] + others
    var union = self
    union.links = Dictionary(grouping: parts.flatMap(\.links), by: \.to).sorted { $0.key < $1.key }.map {
      LinkLag(uniting: $0.value, missing: missing)
    }
    let unknown = Set(union.links.filter { $0.behindMessages == nil }.map(\.to))
    union.namespaces = Dictionary(grouping: parts.flatMap(\.namespaces)) { [$0.to, $0.namespace] }.values
      .map { NamespaceLag(uniting: $0, isComplete: !unknown.contains($0[0].to)) }.sorted {
        ($0.to, $0.namespace) < ($1.to, $1.namespace)
      }
    if certificates != nil {
      union.certificates = Set(parts.flatMap { $0.certificates ?? [] }).sorted { $0.file < $1.file }
    }
    return union
  }
}

extension LinkLag {
  private var severity: Int {
    [State.ok, .catchingUp, .behind, .connecting, .blocked, .down].firstIndex(of: state) ?? 0
  }

  /// State, reason and history are those of the broker that is worst off.
  package init(uniting parts: [LinkLag], missing: String?) {
    self = parts.max { ($0.severity, $1.sinceMs) < ($1.severity, $0.sinceMs) } ?? parts[0]
    connected = parts.allSatisfy(\.connected)
    pausedTopics = parts.sumUnlessZero(\.pausedTopics)
    pauses = parts.compactMap(\.pauses).first
    canary = CanaryStatus.uniting(parts.compactMap(\.canary))
    if !connected { via = via ?? parts.compactMap(\.via).first }
    let known = missing == nil ? parts : nil
    behindSeconds = known?.all(\.behindSeconds)?.max()
    behindMessages = known?.all(\.behindMessages)?.reduce(0, &+)
    behindBytes = known?.all(\.behindBytes)?.reduce(0, &+)
    etaSeconds = known?.all(\.etaSeconds)?.max()
    wire = known?.all(\.wire)?.reduce(.zero, +)
    isPulsar = parts.compactMap(\.isPulsar).first
    for rate in [
      \Self.inBytesPerSecond, \.inMessagesPerSecond, \.outBytesPerSecond, \.outMessagesPerSecond, \.drainBytesPerSecond,
    ] {
      self[keyPath: rate] = parts.reduce(0) { $0 + $1[keyPath: rate] }
    }
    for count in [\Self.inFlightBytes, \.windowBytes, \.topics, \.blockedTopics, \.resentEntries, \.gaps] {
      self[keyPath: count] = parts.reduce(0) { $0 &+ $1[keyPath: count] }
    }
    let records = parts.flatMap { $0.gapRecords ?? [] }.sorted { $0.gap.recordedAtMs > $1.gap.recordedAtMs }
    gapRecords = records.isEmpty ? nil : Array(records.prefix(Self.maximumGapRecords))
    gapsByNamespace = GapTally.uniting(parts.flatMap(\.gapTallies))
    let distinct: Set<String> = Set(parts.flatMap { $0.warnings ?? [] })
    warnings = distinct.isEmpty ? nil : distinct.sorted()
    guard let missing else { return }
    if state == .ok || state == .catchingUp { state = .behind }
    reason = reason.isEmpty ? missing : "\(missing); \(reason)"
  }
}

extension NamespaceLag {
  private var trouble: (Int, Double) { (min(1, blockedTopics ?? 0), behindSeconds ?? .infinity) }

  fileprivate init(uniting parts: [NamespaceLag], isComplete: Bool) {
    self = parts.max { $0.trouble < $1.trouble } ?? parts[0]
    via = via ?? parts.compactMap(\.via).first
    // Each broker reports the region's total.
    backlogLimit = parts.compactMap(\.backlogLimit).min { $0.secondsLeft ?? .infinity < $1.secondsLeft ?? .infinity }
    let known = isComplete ? parts : nil
    behindSeconds = known?.all(\.behindSeconds)?.max()
    behindMessages = known?.all(\.behindMessages)?.reduce(0, &+)
    behindBytes = known?.all(\.behindBytes)?.reduce(0, &+)
    rates = NamespaceRates.sum(parts.compactMap(\.rates))
    topics = parts.reduce(0) { $0 + $1.topics }
    pausedTopics = parts.sumUnlessZero(\.pausedTopics)
    blockedTopics = parts.all(\.blockedTopics)?.reduce(0, +)
  }
}

extension Array {
  /// A figure of every element; nil if one lacks it.
  fileprivate func all<Figure>(_ figure: (Element) -> Figure?) -> [Figure]? {
    let figures = compactMap(figure)
    return figures.count == count ? figures : nil
  }
}

extension Sequence {
  /// The sum of a count that reports omit while it is zero.
  package func sumUnlessZero(_ count: (Element) -> Int?) -> Int? {
    let sum: Int = reduce(0) { $0 &+ (count($1) ?? 0) }
    return sum == 0 ? nil : sum
  }
}

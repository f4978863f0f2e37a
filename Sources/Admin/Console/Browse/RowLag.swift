import GeoReplication
import Statistics

/// The replication lag of a topic or a namespace, on one link or on several. Unknown figures are nil.
struct RowLag: Codable, Equatable, Sendable {
  /// From best to worst.
  enum State: String, Codable, CaseIterable, Sendable {
    case local, ok, connecting, behind, unknown, paused, down, blocked

    fileprivate var severity: Int { Self.allCases.firstIndex(of: self) ?? 0 }
  }

  /// A younger backlog is normally in flight. Sorting by it would reorder a healthy list at every refresh.
  private static let toleranceSeconds: Double = 1
  static let settled: RowLag = RowLag(state: .ok, behindSeconds: 0, behindMessages: 0, behindBytes: 0)

  var state: State
  var behindSeconds: Double?
  /// The oldest backlog that is known, if `behindSeconds` is unknown because of another link.
  var behindSecondsAtLeast: Double?
  var behindMessages: UInt64?
  var behindBytes: UInt64?
  var reason: String?

  var isLagging: Bool { urgency.0 > 0 }

  /// Unknown lag follows known lag: after a restart, it would otherwise hide every backlog that has been measured.
  var urgency: (Int, Double, Int) {
    if state == .blocked { return (3, behindSeconds ?? .infinity, 0) }
    guard let behindSeconds = behindSeconds ?? behindSecondsAtLeast else {
      return (state == .local ? 0 : 1, 0, state.severity)
    }
    if behindSeconds >= Self.toleranceSeconds || state == .paused { return (2, behindSeconds, state.severity) }
    return (state == .unknown ? 1 : 0, 0, state.severity)
  }

  /// The element with the worst state, and among those, with the oldest backlog.
  static func worst<Element>(of all: [Element], _ lag: (Element) -> RowLag) -> Element? {
    all.max {
      (lag($0).state.severity, lag($0).behindSeconds ?? .infinity)
        < (lag($1).state.severity, lag($1).behindSeconds ?? .infinity)
    }
  }
}

extension RowLag {
  /// The worst state, the oldest age and the sum of the backlogs. A figure is unknown if it is unknown in any part.
  init(uniting parts: [RowLag]) {
    self = Self.worst(of: parts) { $0 } ?? RowLag(state: .local)
    guard parts.count > 1 else { return }
    func unite<Value>(_ figure: (RowLag) -> Value?, _ combine: (Value, Value) -> Value) -> Value? {
      let known: [Value] = parts.compactMap(figure)
      return known.count == parts.count ? known.dropFirst().reduce(known[0], combine) : nil
    }
    func add(_ a: UInt64, _ b: UInt64) -> UInt64 { a + min(b, .max - a) }
    behindSeconds = unite(\.behindSeconds, max)
    let ages: [Double] = parts.compactMap { $0.behindSeconds ?? $0.behindSecondsAtLeast }
    behindSecondsAtLeast = behindSeconds == nil ? ages.filter { $0 >= Self.toleranceSeconds }.max() : nil
    behindMessages = unite(\.behindMessages, add)
    behindBytes = unite(\.behindBytes, add)
  }

  init(_ status: ReplicatorStatus) {
    self.init(
      state: .ok, behindSeconds: status.backlog?.seconds, behindMessages: status.backlog?.messages,
      behindBytes: status.backlog?.bytes, reason: status.reason.isEmpty ? nil : status.reason)
    classify(
      isDown: status.isLinkDown && status.via.isEmpty, isBlocked: status.isBlocked, isPaused: status.isPaused,
      status.phase)
  }

  init(_ lag: NamespaceLag, isLinkDown: Bool) {
    self.init(
      state: .ok, behindSeconds: lag.behindSeconds, behindMessages: lag.behindMessages, behindBytes: lag.behindBytes,
      reason: lag.reason.isEmpty ? nil : lag.reason)
    classify(
      isDown: isLinkDown && lag.via == nil, isBlocked: lag.blockedTopics ?? 0 > 0, isPaused: lag.pausedTopics != nil,
      lag.phase)
  }

  private mutating func classify(isDown: Bool, isBlocked: Bool, isPaused: Bool, _ phase: ReplicatorPhase) {
    if isDown || isBlocked || isPaused {
      state = isDown ? .down : isBlocked ? .blocked : .paused
    } else if let behindSeconds {
      state = behindSeconds >= Self.toleranceSeconds ? .behind : phase == .backingOff ? .connecting : .ok
    } else {
      state = .unknown
    }
  }
}

import Bytes
import EventLoops
import Statistics
import TopicLog

/// Decides which markers a topic sends to Apache Pulsar clusters, and when.
///
/// A snapshot pairs a position in Pulsar's log with a local position at which all of those messages have arrived. The first
/// round asks each Pulsar cluster for the end of its log; the response follows the cluster's own entries. That log also holds
/// entries of third regions, so a second round waits until their entries have arrived as well.
struct MarkerRounds: Sendable {
  enum Action: Hashable, Sendable {
    case send(SubscriptionMarker, to: String)
    /// Waits for the entries of a Meridian region. It ends with `responded` or `barrierFailed`.
    case barrier(id: String, region: String)
  }

  private struct Cluster: Sendable {
    var answers: MarkerAnswers = MarkerAnswers()
    var snapshots: MarkerSnapshots = MarkerSnapshots()
    var copies: NameMap<MarkerCopy> = [:]
    var createsCopiesAtEnd: Bool = false
  }

  private struct Round: Sendable {
    /// Each round has its own, so that a resent response is not counted for the next.
    var id: String
    let covered: Position
    let startedAt: NIODeadline
    /// Clusters that are asked once they have stored the local entries up to `covered`.
    var unasked: Set<String>
    var unanswered: Set<String>
    var ends: [String: Position] = [:]
    var isSecond: Bool = false
  }

  private static let firstTimeoutSeconds: Int64 = 10
  /// Requests pile up in a cluster that does not answer, so a topic without new entries gives up.
  private static let idleAttempts: Int = 3

  private let idPrefix: String
  private var lastID: Int = 0
  private var peers: [String: MarkerPeer] = [:]
  private var clusters: [String: Cluster] = [:]
  private var round: Round?
  /// How far the last snapshot covers the local log, and where that log ended when it began.
  private var covered: Position = .earliest
  private var lastStart: Position = .earliest
  private var timeouts: Int = 0
  private var failure: String?
  private var lastTick: NIODeadline
  /// Where the log ended at the last tick, when the subscriptions were sampled.
  private var lastHead: Position = .earliest

  /// - Parameter idPrefix: differs from that of every earlier load of the topic.
  init(idPrefix: String, now: NIODeadline) {
    (self.idPrefix, lastTick) = (idPrefix, now - .seconds(1))
  }

  /// Takes the state of all other regions. Call it before every other event.
  mutating func observe(_ new: [String: MarkerPeer]) -> [Action] {
    for region in Set(peers.keys).union(new.keys) {
      let (old, peer) = (peers[region], new[region])
      clusters[region] = peer?.isPulsar == true ? clusters[region] ?? Cluster() : nil
      if let peer, peer.stream != nil { clusters[region]?.createsCopiesAtEnd = peer.createsCopiesAtEnd }
      if old?.stream != peer?.stream, let cluster = clusters[region] {
        // The cluster may have been rebuilt, and then its old positions refer to other messages.
        clusters[region]?.snapshots = MarkerSnapshots()
        for name in cluster.copies.keys { clusters[region]?.copies[name]?.streamEnded() }
      }
      if old?.stream != peer?.stream || old?.isReady != peer?.isReady {
        (round, covered, timeouts, failure) = (nil, .earliest, 0, nil)
      }
    }
    peers = new
    return release()
  }

  /// Whether a marker waits only for `region` to have stored the local entries up to `stored`.
  func isReleased(by stored: Position, in region: String) -> Bool {
    if let round, round.covered <= stored, round.unasked.contains(region) { return true }
    return clusters[region]?.answers.awaited.map { $0 <= stored } ?? false
  }

  /// To be called about once per second with all replicated subscriptions.
  mutating func tick(_ samples: [MarkerCopy.Sample], head: Position, now: NIODeadline) -> [Action] {
    // The replicator of each Pulsar cluster calls it.
    guard now - lastTick >= .milliseconds(500) else { return [] }
    for (region, cluster) in clusters {
      var copies: NameMap<MarkerCopy> = [:]
      for sample in samples {
        var copy = cluster.copies[sample.name] ?? MarkerCopy(sample)
        copy.observe(sample, since: lastTick)
        copies[sample.name] = copy
      }
      clusters[region]?.copies = copies
    }
    (lastTick, lastHead) = (now, head)
    // The timeout doubles, because a response may be queued after a long backlog.
    if let round, now - round.startedAt >= .seconds(Self.firstTimeoutSeconds << min(timeouts, 6)) {
      failure = "no response to a snapshot request from \(round.unanswered.sorted().joined(separator: ", "))"
      if head > round.covered || timeouts + 1 < Self.idleAttempts { (self.round, timeouts) = (nil, timeouts + 1) }
    }
    if round == nil, head > covered, !samples.isEmpty, !clusters.isEmpty, peers.values.allSatisfy(\.isReady) {
      let all = Set(clusters.keys)
      round = Round(id: makeID(), covered: head, startedAt: now, unasked: all, unanswered: all)
    }
    return updates() + release()
  }

  /// A cluster's request, after the entries before it were stored.
  mutating func requested(id: String, fingerprint: Int, by region: String, head: Position) -> [Action] {
    clusters[region]?.answers.requested(id: id, fingerprint: fingerprint, end: head)
    return release()
  }

  /// A response, after the entries before it were stored. `end` is nil for a Meridian region.
  mutating func responded(id: String, end: Position?, by region: String, head: Position) -> [Action] {
    guard var current = round, current.id == id, current.unanswered.remove(region) != nil else { return [] }
    if !current.isSecond { current.ends[region] = end }
    round = current
    guard current.unanswered.isEmpty else { return [] }
    let third = peers.keys.filter { peer in clusters.keys.contains { $0 != peer } }
    if !current.isSecond, !third.isEmpty {
      let id = makeID()
      (current.id, current.unanswered, current.isSecond) = (id, Set(third), true)
      round = current
      return third.sorted().map { clusters[$0] == nil ? .barrier(id: id, region: $0) : .send(.request(id: id), to: $0) }
    }
    // A third region's entries can reach this region before they reach Pulsar, so the next snapshot covers them.
    covered = third.isEmpty ? current.covered : lastStart
    for (region, end) in current.ends {
      clusters[region]?.snapshots.add(MarkerSnapshots.Snapshot(remote: end, local: head, covered: covered))
      guard let cluster = clusters[region] else { continue }
      for name in cluster.copies.keys { clusters[region]?.copies[name]?.snapshotEnded(head: head) }
    }
    (round, lastStart, timeouts, failure) = (nil, current.covered, 0, nil)
    return updates()
  }

  /// The round stays open until it times out, which limits the rate of new requests.
  mutating func barrierFailed(id: String, reason: String) {
    if round?.id == id { failure = reason }
  }

  mutating func updateStored(of subscription: String, in region: String) {
    clusters[region]?.copies[subscription]?.updateStored()
  }

  /// A cluster's update. Returns the other regions whose entries it covers, or nil if it must be ignored.
  ///
  /// Meridian regions are left out. Each gets the update too, and only it knows which of its entries the cluster never got.
  mutating func updated(
    _ subscription: String, through position: Position, listing listed: Set<String>, by region: String, head: Position
  ) -> Set<String>? {
    // A later position is from an earlier incarnation of this region.
    guard clusters[region] != nil, position <= head else { return nil }
    clusters[region]?.copies[subscription]?.confirm(through: position)
    return listed.filter { clusters[$0] != nil }.union([region])
  }

  /// Nil unless the region is a Pulsar cluster and the subscription was sampled.
  func copy(of name: String, in region: String, lastAcknowledgedMs: Int64, now: NIODeadline) -> SubscriptionCopyStats? {
    let problem = peers.values.compactMap(\.obstacle).min() ?? failure
    guard let cluster = clusters[region], let copy = cluster.copies[name] else { return nil }
    var skip: String?
    if copy.isAhead {
      skip = "the subscription was moved back here: reset its cursor in \(region) too"
    } else if cluster.createsCopiesAtEnd, copy.mayStartInBacklog(head: lastHead) {
      skip =
        "\(region) may have created its copy after messages that are still unacknowledged here; "
        + "Pulsar does so before 2.10.5, 2.11.2 and 3.0.2"
    }
    let age = copy.staleness(lastAcknowledgedMs: lastAcknowledgedMs, sampledAt: lastTick, now: now)
    return SubscriptionCopyStats(
      subscription: name, region: region, staleSeconds: age.map { Double($0.nanoseconds) / 1e9 },
      wouldSkip: skip != nil, problem: skip ?? problem)
  }

  private mutating func makeID() -> String {
    lastID += 1
    return "\(idPrefix)-\(lastID)"
  }

  private mutating func release() -> [Action] {
    var actions: [Action] = []
    for region in clusters.keys.sorted() {
      guard let peer = peers[region], peer.stream != nil else { continue }
      var markers = clusters[region]?.answers.takeResponses(stored: peer.stored) ?? []
      if let current = round, current.covered <= peer.stored, round?.unasked.remove(region) != nil {
        markers.append(.request(id: current.id))
      }
      actions += markers.map { .send($0, to: region) }
    }
    return actions
  }

  private mutating func updates() -> [Action] {
    var actions: [Action] = []
    for (region, cluster) in clusters.sorted(by: { $0.key < $1.key }) where peers[region]?.isReady == true {
      for name in cluster.copies.keys {
        guard let snapshot = clusters[region]?.copies[name]?.takeUpdate(from: cluster.snapshots) else { continue }
        actions.append(.send(.update(subscription: name, positions: [region: snapshot.remote]), to: region))
      }
    }
    return actions
  }
}

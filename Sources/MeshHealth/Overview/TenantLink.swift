import Catalog
import Statistics

/// A link as it concerns some namespaces. It is built field by field, so that nothing about other namespaces gets in.
struct TenantLink {
  /// A younger backlog is in flight.
  private static let transitSeconds: Double = 1

  private(set) var link: MeshLag.Link
  /// False if the rates in `link` are not known.
  let hasRates: Bool

  /// - Parameters:
  ///   - rows: the lag of the namespaces on the link. A namespace without topics has no row.
  ///   - names: the namespaces.
  init(_ whole: MeshLag.Link, rows: [NamespaceLag], names: Set<String>, source: RegionStatus) {
    let all: LinkLag = whole.lag
    let lacksRows: Bool = rows.count < names.count
    var lag: LinkLag = LinkLag(to: all.to, state: .ok, reason: "", sinceMs: all.sinceMs, connected: all.connected)
    let isKnown: Bool = !lacksRows || (source.isTruncated ? all.behindMessages == 0 : all.behindMessages != nil)
    if isKnown, rows.allSatisfy({ $0.behindSeconds != nil && $0.behindMessages != nil && $0.behindBytes != nil }) {
      lag.behindSeconds = rows.compactMap(\.behindSeconds).max() ?? 0
      lag.behindMessages = rows.compactMap(\.behindMessages).reduce(0, &+)
      lag.behindBytes = rows.compactMap(\.behindBytes).reduce(0, &+)
    }
    // The releases that report `wire` also report the rates of namespaces.
    hasRates = all.wire != nil && !(lacksRows && source.isTruncated)
    if let rates = NamespaceRates.sum(rows.compactMap(\.rates)) {
      (lag.inMessagesPerSecond, lag.inBytesPerSecond) = (rates.inMessages, rates.inBytes)
      (lag.outMessagesPerSecond, lag.outBytesPerSecond) = (rates.outMessages, rates.outBytes)
    }
    (lag.rttMs, lag.isPulsar, lag.via) = (all.rttMs, all.isPulsar, rows.compactMap(\.via).first)
    lag.isIndirect = !rows.isEmpty && rows.allSatisfy { $0.isIndirect == true } ? true : all.isIndirect
    lag.canary = all.canary
    // A storage error can name bookies and metadata servers.
    if all.canary?.isFailing == true { lag.canary?.problem = "test messages do not reach \(all.to)" }
    lag.topics = rows.map(\.topics).reduce(0, &+)
    lag.blockedTopics = rows.compactMap(\.blockedTopics).reduce(0, &+)
    let paused: Int = rows.compactMap(\.pausedTopics).reduce(0, &+)
    lag.pausedTopics = paused > 0 ? paused : nil
    // An operator's reason for a pause can mention any tenant.
    let pauses: [ReplicationPause] = (all.pauses ?? [])
      .filter { pause in pause.scope.namespace.map { names.contains($0.description) } ?? true }
      .map { ReplicationPause($0.scope, sinceMs: $0.sinceMs) }
    lag.pauses = pauses.isEmpty ? nil : pauses
    lag.gapRecords = all.gapRecords?.filter { names.contains($0.namespace ?? "") }
    lag.gapsByNamespace = all.gapTallies.filter { names.contains($0.namespace ?? "") }
    lag.gaps = lag.gapTallies.reduce(0) { $0 &+ $1.count }
    (lag.state, lag.reason) = Self.state(of: lag, rows: rows, whole: all.state)
    link = whole
    link.lag = lag
    link.stoppedSeconds = lag.state == .down || lag.state == .blocked ? whole.stoppedSeconds ?? 0 : nil
  }

  private static func state(of lag: LinkLag, rows: [NamespaceLag], whole: LinkLag.State) -> (LinkLag.State, String) {
    if lag.isIndirect != true, whole == .down || whole == .connecting { return (whole, "no connection to \(lag.to)") }
    if let row = rows.first(where: { $0.blockedTopics ?? 0 > 0 }) {
      return (.blocked, "\(row.namespace): \(row.reason)")
    }
    guard let seconds = lag.behindSeconds else { return (.behind, "the backlog is unknown") }
    if lag.pausedTopics != nil { return (.behind, "replication is paused") }
    if whole == .ok || seconds <= transitSeconds + 3 * (lag.rttMs ?? 0) / 1000 { return (.ok, "") }
    return (lag.outBytesPerSecond > lag.inBytesPerSecond ? .catchingUp : .behind, "")
  }
}

/// Encodes the fields of the link's `lag` that are known for a part of a link.
extension TenantLink: Encodable {
  private enum CodingKeys: CodingKey {
    case to, state, reason, connected, topics, blockedTopics, behindSeconds, behindMessages, behindBytes, rttMs, via
    case isIndirect, pausedTopics, pauses, canary
    case inMessagesPerSecond, inBytesPerSecond, outMessagesPerSecond,
      outBytesPerSecond
  }

  func encode(to encoder: any Encoder) throws {
    let lag: LinkLag = link.lag.shortened
    var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try fields.encode(lag.to, forKey: .to)
    try fields.encode(lag.state, forKey: .state)
    try fields.encode(lag.reason, forKey: .reason)
    try fields.encode(lag.connected, forKey: .connected)
    try fields.encode(lag.topics, forKey: .topics)
    try fields.encode(lag.blockedTopics, forKey: .blockedTopics)
    try fields.encodeIfPresent(lag.behindSeconds, forKey: .behindSeconds)
    try fields.encodeIfPresent(lag.behindMessages, forKey: .behindMessages)
    try fields.encodeIfPresent(lag.behindBytes, forKey: .behindBytes)
    try fields.encodeIfPresent(lag.rttMs, forKey: .rttMs)
    try fields.encodeIfPresent(lag.via, forKey: .via)
    try fields.encodeIfPresent(lag.isIndirect, forKey: .isIndirect)
    try fields.encodeIfPresent(lag.pausedTopics, forKey: .pausedTopics)
    try fields.encodeIfPresent(lag.pauses, forKey: .pauses)
    try fields.encodeIfPresent(lag.canary, forKey: .canary)
    guard hasRates else { return }
    try fields.encode(lag.inMessagesPerSecond, forKey: .inMessagesPerSecond)
    try fields.encode(lag.inBytesPerSecond, forKey: .inBytesPerSecond)
    try fields.encode(lag.outMessagesPerSecond, forKey: .outMessagesPerSecond)
    try fields.encode(lag.outBytesPerSecond, forKey: .outBytesPerSecond)
  }
}

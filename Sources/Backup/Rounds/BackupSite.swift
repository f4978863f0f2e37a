import Broker
import Catalog
import EventLoops
import Ownership
import Telemetry

/// What the parts of a broker's backup service share. Thread-safe.
final class BackupSite: Sendable {
  typealias InboundLag = @Sendable (NamespaceName) -> [String: Int64]

  let broker: Broker
  let settings: BackupSettings
  let registry: SeriesRegistry
  let capture: BackupCapture
  let loop: any EventLoop
  let inboundLagMs: NIOLockedValueBox<InboundLag?> = NIOLockedValueBox(nil)
  private let access: BackupAccess

  init(_ broker: Broker, settings: BackupSettings, access: BackupAccess, on loop: any EventLoop) {
    (self.broker, self.settings, self.access, self.loop) = (broker, settings, access, loop)
    registry = SeriesRegistry(policies: broker.policies)
    capture = BackupCapture(broker: broker, settings: settings) { await Self.requestRound(of: $0, from: broker) }
  }

  /// Every broker of the region; nil is this one.
  var brokers: [BrokerSession?] { [nil] + (broker.ownership?.others ?? []) }

  /// Says which broker a failure is from, if the region can have several.
  func attribute(_ failure: String, to session: BrokerSession?) -> String {
    (session?.broker ?? broker.ownership?.name).map { "broker \($0): \(failure)" } ?? failure
  }

  /// Reads the key file each time, because an operator can add a key.
  func open(_ policy: BackupPolicy) async throws -> SeriesStore {
    let text: String = try await request(to: policy.keyFile) { [access] in try await access.readKeyFile(policy.keyFile)
    }
    let keys = try BackupKeys(text: text, file: policy.keyFile)
    return BackupBucket(store: try access.openStore(policy.to), prefix: policy.to.prefix, keys: keys)
      .series(policy.series)
  }

  /// Runs a small request with a timeout.
  func request<Value: Sendable>(
    to place: String, within limit: TimeAmount? = nil, _ work: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    do {
      return try await withTimeout(limit ?? settings.requestTimeout, on: loop, work)
    } catch {
      throw error is TimeoutError ? BrokerError.notReady("\(place): \(error)") : error
    }
  }

  func residencyRefusal(of policy: BackupPolicy, _ policies: NamespacePolicies, in namespace: NamespaceName) -> String?
  {
    policy.residencyRefusal(
      policies, limits: broker.policies.cachedLimits(for: namespace), local: broker.policies.localCluster)
  }

  func send(_ call: BackupCall, to session: BrokerSession?) async throws -> BackupAnswer {
    try await Self.send(call, to: session, from: broker)
  }

  /// Returns when the leader has run a round, or has failed to.
  static func requestRound(of namespace: NamespaceName, from broker: Broker) async {
    let leader: BrokerSession? = broker.ownership.flatMap { $0.isLeader ? nil : $0.watch.map.leader }
    do {
      _ = try await send(.round(namespace: namespace), to: leader, from: broker)
    } catch {
      // Callers ask again until they see the effect.
      await pauseUnlessCancelled(for: .milliseconds(200))
    }
  }

  private static func send(_ call: BackupCall, to session: BrokerSession?, from broker: Broker) async throws
    -> BackupAnswer
  {
    let text = String(decoding: try PolicyJSON.encode(call), as: UTF8.self)
    let answer: String
    if let session {
      answer = try await broker.peers.ask(session, .backup(call: text))
    } else {
      answer = try await broker.backups.answer(text)
    }
    return try PolicyJSON.decode(BackupAnswer.self, from: Array(answer.utf8), what: "backup response")
  }
}

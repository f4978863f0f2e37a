import MeshOperations
import Transport

/// What an action would do, and the work that does it.
package struct ActionPlan: Sendable {
  package typealias Work = @Sendable (_ progress: @escaping @Sendable ([String]) -> Void) async -> Outcome

  package enum Outcome: Sendable {
    case succeeded([String])
    case failed([String])
  }

  package enum Level: String, CaseIterable, Encodable, Sendable { case blocker, warning, info }

  struct Finding: Encodable, Sendable {
    let level: Level
    let text: String
  }

  package var steps: [String] = []
  /// It does not run if there is a blocker.
  package var work: Work?
  private var added: [Finding] = []

  package init() {}

  /// Changes nothing.
  init(_ action: ConsoleAction, in regions: ActionRegions) async {
    do {
      switch action {
      case .enable(let enable): try await EnableAction(request: enable, regions: regions).prepare(&self)
      case .pause(let scope, let from, let reason, let isForced):
        try await PauseAction(scope, in: from, regions).preparePause(&self, reason: reason, isForced: isForced)
      case .resume(let scope, let from): try await PauseAction(scope, in: from, regions).prepareResume(&self)
      case .verify(let namespace, let topic):
        try await VerifyAction(namespace: namespace, topic: topic, regions: regions).prepare(&self)
      case .failover(let move): try await FailoverAction(move.namespace, regions).prepare(&self, move)
      case .cancel(let namespace): try await FailoverAction(namespace, regions).prepareCancel(&self)
      case .release(let namespace): try await FailoverAction(namespace, regions).prepareRelease(&self)
      }
    } catch {
      add(.blocker, Self.lines(of: error))
    }
  }

  /// The most serious first.
  var findings: [Finding] { Level.allCases.flatMap { level in added.filter { $0.level == level } } }

  /// The first blocker.
  package var whyNot: String? { added.first { $0.level == .blocker }?.text }

  /// Adds one finding, unless there are no lines.
  package mutating func add(_ level: Level, _ lines: [String]) {
    if !lines.isEmpty { added.append(Finding(level: level, text: ActionRecord.text(lines))) }
  }

  /// Sets the work, which returns its result or throws.
  mutating func perform(_ body: @escaping @Sendable (@escaping @Sendable ([String]) -> Void) async throws -> [String]) {
    work = { progress in
      do { return .succeeded(try await body(progress)) } catch { return .failed(Self.lines(of: error)) }
    }
  }

  private static func lines(of error: any Error) -> [String] { (error as? MeshError)?.lines ?? ["\(error)"] }
}

/// What a broker needs to run the console's actions.
package struct ActionSources: Sendable {
  /// The regions that are sent the user's token.
  let sharedTokenClusters: [String]
  /// The CAs for the admin ports of other regions. It has no certificate, which would be the broker's credential.
  private(set) var trust: TLSConfiguration

  package init(
    sharedTokenClusters: [String], trustRootsFile: String?, rules: TLSRules,
    peerAuthorities: PeerAuthorities?
  ) {
    self.sharedTokenClusters = sharedTokenClusters
    trust = TLSConfiguration(trustRootsFile: trustRootsFile)
    trust.rules = rules
    trust.peerAuthorities = peerAuthorities
  }
}

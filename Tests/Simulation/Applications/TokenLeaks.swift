import Credentials
import EventLoops
import MeshOperations
import PulsarClient

/// Leaks and revokes tokens during a story. No broker may accept them again, even after its region has been rebuilt.
final class TokenLeaks: @unchecked Sendable {
  static let milestone: String = "revoked token"

  private let mesh: TopicSimulation
  private let admin: StoryOperator
  /// Separate, so that these choices do not change the rest of a story.
  private let dice: Dice
  private var revoked: [String] = []
  private var openConnections: Int = 0

  init(_ mesh: TopicSimulation, _ admin: StoryOperator) {
    (self.mesh, self.admin, dice) = (mesh, admin, mesh.stage.dice.fork())
  }

  private var stage: Stage { mesh.stage }

  /// Returns whether a token has leaked. `disturb` runs just before its revocation.
  @discardableResult
  func leak(percent: Int, disturb: () -> Void = {}) throws -> Bool {
    let home: RegionLife = dice.pick(admin.regions)
    guard let issuer = home.issuer, dice.percent(percent) else { return false }
    let role: String = "leak-\(revoked.count)"
    let text: String = try issuer.sign(["sub": .string(role), "jti": .string(role)])
    let subject: RevokeOperation.Subject = dice.pick([
      .id(role), .token(try Token(text)), .role(role, issuedBeforeMs: nil, kept: []),
    ])
    let thief: Machine = Machine("thief", in: Operator.office, home.internet)
    defer { thief.crash() }
    let wasUsed: Bool = try !connect(with: text, from: thief).isEmpty
    disturb()
    try Operator(mesh, regions: [home.name]).complete("revoke \(role) in \(home.name)") { [members = admin.members] in
      let operation: RevokeOperation = RevokeOperation(
        [subject], in: $0, choosesAll: true, allowsOwn: false, wait: .seconds(5))
      let outcome: RevokeOperation.Outcome = try await operation.run { _ in }
      let enforcing: Set<String> = Set(outcome.regions.filter { $0.state == .enforced }.map(\.region))
      guard enforcing.isSuperset(of: members) else { throw Violation("\(outcome.regions)") }
    }
    try stage.run(atMost: .seconds(10)) { openConnections == 0 ? nil : "a connection with a revoked token stays open" }
    revoked.append(text)
    if wasUsed { stage.tally.note(Self.milestone) }
    return true
  }

  func requireRefused() throws {
    for text in revoked {
      let thief: Machine = Machine("thief", in: Operator.office, mesh.regions[0].internet)
      defer { thief.crash() }
      if let host = try connect(with: text, from: thief).first { throw Violation("\(host) accepts a revoked token") }
    }
  }

  /// Returns the brokers that have accepted the token.
  private func connect(with token: String, from machine: Machine) throws -> [String] {
    var options: ConnectionOptions = ConnectionOptions()
    (options.connectionTimeout, options.keepAliveInterval) = (.seconds(1), .seconds(2))
    options.authentication = ("token", Array(token.utf8))
    let hosts: [String] = admin.members.flatMap { region in (1...mesh.shape.brokers).map { "\(region)-broker-\($0)" } }
    let accepted: NIOLockedValueBox<[String: Bool]> = NIOLockedValueBox([:])
    let loop: any EventLoop = machine.process.next()
    for host in hosts {
      stage.after(.zero, on: loop) { [self] in
        PulsarConnection.connect(
          to: ServiceAddress(host: host, port: 6650, isTLS: false), options: options, on: loop,
          logger: stage.logger(machine.name)
        ).whenComplete { [self] result in
          let connection: PulsarConnection? = try? result.get()
          accepted.withLockedValue { $0[host] = connection != nil }
          if connection != nil { openConnections += 1 }
          connection?.closeFuture.whenComplete { _ in self.openConnections -= 1 }
        }
      }
    }
    try stage.run(atMost: .seconds(10)) { accepted.withLockedValue(\.count) == hosts.count ? nil : "a CONNECT hangs" }
    return hosts.filter { host in accepted.withLockedValue { $0[host] == true } }
  }
}

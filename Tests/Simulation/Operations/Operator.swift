import AdminClient
import EventLoops
import MeshOperations

/// Runs commands against the regions' admin servers, each in a process of its own. Methods that throw advance the time.
final class Operator: @unchecked Sendable {
  typealias Command<Value> = @Sendable (RegionSet) async throws -> Value

  /// A place outside all regions, which cuts between regions do not affect.
  static let office: String = "office"

  private let mesh: TopicSimulation
  private let names: [String]
  private var machines: [Machine] = []

  /// - Parameter regions: those that the operator has contexts for; nil for all.
  init(_ mesh: TopicSimulation, regions: [String]? = nil) { (self.mesh, names) = (mesh, regions ?? mesh.shape.regions) }

  private var stage: Stage { mesh.stage }

  /// All regions, as a command on `machine` reaches them.
  func regions(from machine: Machine, beforeChange: @escaping @Sendable () -> Void = {}) throws -> RegionSet {
    RegionSet(try endpoints(from: machine, beforeChange: beforeChange), group: machine.process)
  }

  func endpoints(from machine: Machine, beforeChange: @escaping @Sendable () -> Void = {}) throws -> [RegionEndpoint] {
    try names.map { name in
      let url: String = mesh.shape.adminURL(of: name)
      let transport: OperatorTransport = try OperatorTransport(
        to: name, at: url, from: machine, beforeChange: beforeChange)
      return RegionEndpoint(name: name, adminURL: url, identity: AdminIdentity(over: transport))
    }
  }

  /// Starts a command in any region, and sometimes kills it while a change is in flight. It replaces an earlier command of
  /// the same name.
  func begin(_ name: String, _ command: @escaping Command<Void>) {
    for machine in machines where machine.name == name { machine.crash() }
    launch(name, in: stage.dice.pick(mesh.shape.regions), killPercent: 8, command) { _ in }
  }

  func awaitCommands() throws {
    try stage.run(atMost: .seconds(90)) { machines.first { !$0.isDead }.map { "the command \($0.name) hangs" } }
  }

  /// Runs a command once.
  func attempt<Value: Sendable>(_ name: String, _ command: @escaping Command<Value>) throws -> Result<Value, any Error>
  {
    var result: Result<Value, any Error> = .failure(CancellationError())
    launch(name, in: Self.office, killPercent: 0, command) { result = $0 }
    try awaitCommands()
    return result
  }

  /// Repeats a command until it succeeds.
  func complete<Value: Sendable>(_ name: String, _ command: @escaping Command<Value>) throws -> Value {
    let end: NIODeadline = stage.now + .seconds(30)
    while true {
      switch try attempt(name, command) {
      case .success(let value): return value
      case .failure(let error): if stage.now >= end { throw Violation("\(name) does not succeed: \(error)") }
      }
    }
  }

  private func launch<Value: Sendable>(
    _ name: String, in place: String, killPercent: Int, _ command: @escaping Command<Value>,
    then done: @escaping (Result<Value, any Error>) -> Void
  ) {
    let machine: Machine = Machine(name, in: place, mesh.regions[0].internet)
    let done: OneThread<(Result<Value, any Error>) -> Void> = OneThread(done)
    machines.append(machine)
    stage.note("OPERATOR in \(place): \(name)")
    machine.run { [self] in
      do {
        let value: Value = try await command(
          regions(from: machine) { if self.stage.dice.percent(killPercent) { self.killSoon(machine) } })
        stage.note("OPERATOR has finished \(name)")
        done.value(.success(value))
      } catch {
        stage.note("OPERATOR has failed to \(name): \(error)")
        done.value(.failure(error))
      }
      machine.crash()
    }
  }

  private func killSoon(_ machine: Machine) {
    stage.after(stage.microseconds(0...2000)) { [stage] in
      stage.note("FAULT the command \(machine.name) is killed")
      stage.tally.note(.killedCommand)
      machine.crash()
    }
  }
}

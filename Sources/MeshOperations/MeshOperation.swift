import MeshHealth

/// Work that spans regions. The command line, the console and the simulator run the same operations, so an operation
/// prints nothing, opens no file, and takes its clocks from `EventLoops`.
package protocol MeshOperation: Sendable {
  associatedtype Plan: OperationPlan
  associatedtype Progress: Sendable
  associatedtype Outcome: Sendable

  /// Reads the regions, and changes nothing.
  func plan() async throws -> Plan

  /// Carries out a plan of this operation. After an interruption, it is safe to plan and run again.
  func run(_ plan: Plan, progress: @escaping @Sendable (Progress) -> Void) async throws -> Outcome
}

/// What an operator reads before an operation runs.
package protocol OperationPlan: Sendable {
  /// What the run will do, in order.
  var steps: [String] { get }
  var findings: [Finding] { get }
}

extension MeshOperation {
  /// Plans and runs, with no confirmation in between.
  package func run(progress: @escaping @Sendable (Progress) -> Void) async throws -> Outcome {
    let plan: Plan = try await plan()
    return try await run(plan, progress: progress)
  }
}

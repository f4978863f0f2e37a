import Admin
import AdminClient
import ClientCommands
import Commands
import MeshOperations

/// Plans the actions of the web console with the code of their commands. It runs in a broker, so it prints nothing and
/// reads neither contexts nor environment variables.
enum ActionPlanner {
  /// For the first answers of a region.
  static let timeout: Duration = .seconds(10)

  @Sendable static func plan(_ action: ConsoleAction, in regions: ActionRegions) async -> ActionPlan {
    var plan: ActionPlan = ActionPlan()
    do {
      switch action {
      case .enable(let enable): try await EnableAction(request: enable, regions: regions).prepare(&plan)
      case .pause(let scope, let from, let reason, let isForced):
        try await PauseAction(scope, in: from, regions).preparePause(&plan, reason: reason, isForced: isForced)
      case .resume(let scope, let from): try await PauseAction(scope, in: from, regions).prepareResume(&plan)
      case .verify(let namespace, let topic):
        try await VerifyAction(namespace: namespace, topic: topic, regions: regions).prepare(&plan)
      case .failover(let move): try await FailoverAction(move.namespace, regions).prepare(&plan, move)
      case .cancel(let namespace): try await FailoverAction(namespace, regions).prepareCancel(&plan)
      case .release(let namespace): try await FailoverAction(namespace, regions).prepareRelease(&plan)
      }
    } catch {
      plan.add(.blocker, lines(of: error))
    }
    return plan
  }

  fileprivate static func lines(of error: any Error) -> [String] {
    (error as? any MultilineError)?.lines ?? ["\(error)"]
  }
}

extension ActionPlan {
  /// Sets the work, which returns its result or throws.
  mutating func perform(_ body: @escaping @Sendable (@escaping @Sendable ([String]) -> Void) async throws -> [String]) {
    work = { progress in
      do { return .succeeded(try await body(progress)) } catch { return .failed(ActionPlanner.lines(of: error)) }
    }
  }
}

extension ActionRegions {
  /// Why an action cannot run without a region, whether or not that region is lost.
  func absence(of name: String, reason: String = "") async -> String {
    await obstacle(in: name, reason: reason) ?? "Region \(name) does not answer."
  }

  /// Also checks that the region's address does not lead to another region.
  func admin(of name: String) async throws -> RegionAdmin {
    guard let endpoint = endpoint(name) else { throw CommandFailure(await absence(of: name)) }
    do { return try await RegionAdmin(endpoint, expecting: name, group: loop) } catch {
      throw CommandFailure(await absence(of: name, reason: "\(error)."))
    }
  }
}

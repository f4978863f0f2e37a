import AdminClient
import Catalog
import EventLoops
import MeshHealth

/// The producers and consumers that a failover has moved.
package struct MovedClients: Encodable, Sendable {
  private enum CodingKeys: CodingKey { case left, arrived, lastReportedBy, uncounted }

  /// Counting must not hold up a failover.
  private static let callTimeout: TimeAmount = .seconds(2)

  package private(set) var left: ClientCount = .zero
  /// Nil if the target has not counted them.
  package private(set) var arrived: ClientCount?
  /// The regions whose part of `left` comes from their last report.
  private var lastReportedBy: [String] = []
  /// The regions that failed to count their clients, with the reasons.
  private var uncounted: [String: String] = [:]
  private var isExpected: Bool = true
  private let namespace: NamespaceName
  private let target: RegionClient
  private let loop: any EventLoop

  /// Counts the clients that are about to leave, and has the target expect them.
  init(leavingIn plan: FailoverPlan, _ mesh: FailoverMesh) async throws {
    (namespace, target, loop) = (plan.namespace, try mesh.region(plan.to).client, mesh.group.any())
    guard plan.home.region != plan.to else { return }
    let sources: [String] = plan.atRisk.map(\.region).filter(plan.home.isActive)
    let counts: [Result<NamespaceClients, any Error>] = await sources.results { [self] name in
      guard plan.unreachable[name] == nil else { throw MeshError("it is unreachable") }
      return try await clients(in: mesh.region(name).client)
    }
    var ageMs: Int64 = 0
    for (name, count) in zip(sources, counts) {
      do { left = try left + count.get().connected } catch {
        guard let report = mesh.lastReport(of: name), let known = report.status.state(of: "\(namespace)")?.clients
        else {
          uncounted[name] = "\(error)"
          continue
        }
        left = left + known
        lastReportedBy.append(name)
        ageMs = max(ageMs, min(report.ageMs, .max / 2) + WallClock.nowMs() - mesh.lag.asOfMs)
      }
    }
    do {
      // The clients of a lost region can have moved to an active target by themselves.
      let present: ClientCount =
        plan.home.isActive(plan.to) ? try await clients(in: target, minimumAgeMs: ageMs).connected : .zero
      let change: RegionChange = try RegionChange(
        target.name, "", "PUT", AdminPath.failover(namespace, "clients"),
        ClientMove(epoch: plan.home.epoch, left: left, present: present))
      let isStored: Bool = try await withTimeout(Self.callTimeout, on: loop) { [target] in
        try await MovedClients.send(change, to: target)
      }
      guard isStored else { throw MeshError("it runs an earlier release") }
    } catch {
      (uncounted[target.name], isExpected) = ("\(error)", false)
    }
  }

  /// Asks the target at least once.
  mutating func awaitArrival(until deadline: NIODeadline) async {
    while isExpected {
      do {
        let arrival: ClientArrival? = try await clients(in: target).arrival
        (left, arrived, uncounted[target.name]) = (arrival?.left ?? left, arrival?.arrived ?? .zero, nil)
      } catch {
        uncounted[target.name] = "\(error)"
      }
      guard arrived != left, .now() < deadline, !Task.isCancelled else { return }
      await pauseUnlessCancelled(for: .milliseconds(100))
    }
  }

  var lines: [String] {
    let arrival: ClientArrival? = arrived.map {
      ClientArrival(namespace: namespace, region: target.name, left: left, arrived: $0)
    }
    let bound: String = uncounted.keys.contains { $0 != target.name } ? "at least " : ""
    var lines: [String] = ["Clients: \(bound)\(arrival?.summary ?? "\(left) left")."]
    lines += lastReportedBy.map { "  The count for \($0) comes from its last report." }
    lines += uncounted.map { "  Not counted in \($0): \($1)" }.sorted()
    return lines + (arrival?.finding?.lines ?? [])
  }

  /// Ends the warning about the clients that have not arrived. Returns the active region; nil if all are active.
  package static func dismiss(_ namespace: NamespaceName, in mesh: FailoverMesh) async throws -> String? {
    guard let active = try await mesh.survey(of: namespace).home.region else { return nil }
    let change: RegionChange = try RegionChange(active, "", "DELETE", AdminPath.failover(namespace, "clients"))
    let region: RegionClient = try mesh.region(active).client
    guard try await send(change, to: region) else {
      throw MeshError(
        "region \(active) runs an earlier release that does not count clients, so there is no warning to dismiss")
    }
    return active
  }

  /// Returns false if the region's release lacks the route.
  private static func send(_ change: RegionChange, to region: RegionClient) async throws -> Bool {
    do { _ = try await region.client.send(change.method, change.path, body: change.body) } catch {
      guard error.status == 404 else { throw region.failure(error) }
      return false
    }
    return true
  }

  private func clients(in region: RegionClient, minimumAgeMs: Int64 = 0) async throws -> NamespaceClients {
    let found: NamespaceClients? = try await withTimeout(Self.callTimeout, on: loop) { [namespace] in
      try await region.find(AdminPath.failover(namespace, "clients"), query: ["minimumAgeMs": "\(minimumAgeMs)"])
    }
    guard let found else { throw MeshError("it runs an earlier release") }
    return found
  }
}

extension FailoverResult {
  /// How long a command waits for clients by default.
  package static let clientWaitSeconds: Int64 = 5

  /// Separate from the run, so that no other namespace's failover waits for these clients.
  package func awaitingClients(until deadline: NIODeadline) async -> FailoverResult {
    var result: FailoverResult = self
    // Producers get no receipts until the operator has read the result and removed the quorum.
    let isUrgent: Bool = findings?.contains { $0.code == .quorum } == true
    await result.clients?.awaitArrival(until: isUrgent ? .now() : deadline)
    return result
  }
}

import Inputs

/// Pauses have their own record, so nothing that copies or replaces policies and clusters can touch them.
extension PolicyStore {
  /// The pauses as they are stored now.
  package func storedPauses() async throws -> ReplicationPauses {
    try await read(.pauses(source: localCluster), ReplicationPauses.self) ?? ReplicationPauses(of: localCluster)
  }

  /// Stores a pause. Without `force`, throws `conflict` if it would stall a replication quorum.
  /// - Parameter isPreview: whether to return the outcome without storing anything.
  @discardableResult
  package func pauseReplication(_ pause: ReplicationPause, force: Bool = false, isPreview: Bool = false) async throws
    -> PauseOutcome
  {
    if let size = pause.reason?.utf8.count, size > ReplicationPause.maximumReasonSize {
      throw PolicyError(
        .badRequest, "The reason is \(size) bytes long: expected at most \(ReplicationPause.maximumReasonSize)")
    }
    try await validate(pause.scope)
    let impact: PauseImpact = PauseImpact(of: pause.scope, in: self)
    var stall: String?
    var outcome: PauseOutcome = try await changePauses(pause.scope, isPreview: isPreview) { pauses in
      let before: ReplicationPauses = pauses
      try pauses.add(pause)
      stall = impact.quorumStall(before: before, after: pauses)
      if let stall, !force {
        throw PolicyError(.conflict, "\(stall) Lower the quorum first, or use --force (force=true)")
      }
    }
    outcome.warnings = [stall].compactMap { $0 } + impact.warnings
    return outcome
  }

  /// Removes the pause with exactly this scope.
  @discardableResult
  package func resumeReplication(_ scope: ReplicationPause.Scope) async throws -> PauseOutcome {
    // A misspelled name must not look like success.
    if try await storedPauses()[scope] == nil { try await validate(scope) }
    return try await changePauses(scope) { $0.remove { $0 == scope } }
  }

  /// For each destination, a pause that holds back stored messages of the namespace.
  package func pausedDestinations(of namespace: NamespaceName) -> [String: ReplicationPause] {
    let pauses: ReplicationPauses = cachedPauses
    return pauses.pauses.isEmpty ? [:] : PauseImpact(of: .init(namespace: namespace), in: self).obstacles(in: pauses)
  }

  /// Removes the pauses of a deleted cluster. A namespace keeps its pauses, because its tenant could delete it to end them.
  func removePauses(within scope: ReplicationPause.Scope) async throws {
    guard cachedPauses.pauses.contains(where: { scope.covers($0.scope) }) else { return }
    _ = try await changePauses(scope) { $0.remove(where: scope.covers) }
  }

  private func changePauses(
    _ scope: ReplicationPause.Scope, isPreview: Bool = false, _ change: (inout ReplicationPauses) throws -> Void
  )
    async throws -> PauseOutcome
  {
    if isPreview {
      let before: ReplicationPauses = try await storedPauses()
      var after: ReplicationPauses = before
      try change(&after)
      return PauseOutcome(scope, before: before, after: after)
    }
    let none: ReplicationPauses = ReplicationPauses(of: localCluster)
    var before: ReplicationPauses = none
    let after: ReplicationPauses? = try await update(.pauses(source: localCluster), ReplicationPauses.self) { present in
      before = present ?? none
      var pauses: ReplicationPauses = before
      try change(&pauses)
      return pauses
    }
    return PauseOutcome(scope, before: before, after: after ?? none)
  }

  private func validate(_ scope: ReplicationPause.Scope) async throws {
    guard scope.namespace != nil || scope.to != nil else {
      throw PolicyError(.badRequest, "Specify a namespace, a topic or a destination region")
    }
    if let topic = scope.topic {
      try TextLimits.check(topic.localName, "topic name")
      guard topic.partition == nil else {
        throw PolicyError(.preconditionFailed, "A pause applies to all partitions: specify \(topic.partitionedTopic)")
      }
    }
    if let namespace = scope.namespace { _ = try await policies(for: namespace) }
    guard let to = scope.to else { return }
    guard NamespaceName.isValidPart(to), to != localCluster else {
      throw PolicyError(
        .preconditionFailed, "Invalid destination \(to.shown): expected a region that \(localCluster) sends messages to"
      )
    }
    _ = try await cluster(to)
  }
}

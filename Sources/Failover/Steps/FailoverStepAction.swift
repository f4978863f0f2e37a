import Catalog

/// What ``FailoverSteps`` asks its driver to do. An action that fails ends the failover.
enum FailoverStepAction: Equatable, Sendable {
  case report(FailoverCoordinator.Event)
  case order(AutoFailoverOrder, to: String)
  case sendSchemas(from: [String], before: NamespaceHome)
  /// Fails unless the region has this record afterwards.
  case decide(FailoverDecision, in: String)
  /// Never fails.
  case copy(FailoverDecision, to: Set<String>)
  case collect(origins: Set<String>, from: Set<String>)
  /// If it is required, it fails unless every region finishes.
  case drain(NamespaceHome, in: Set<String>, isRequired: Bool)
  /// Compares the regions again. Never fails.
  case verify(MessageIDSeries, under: NamespaceHome)
  /// Waits until the target serves. If it has to take over, it gets more time once it is elected.
  case awaitElection(takesOver: Bool, failingAs: FailoverError.Kind)
  /// Stores and announces a record that needs no drain.
  case conclude(NamespaceHome)
  case announce(NamespaceHome)
  /// Withdraws the options that the target has stored, and fails.
  case giveUp(FailoverError)
}

/// How a ``FailoverStepAction`` ended.
enum FailoverStepEvent: Sendable {
  /// For the actions without a result.
  case done
  case answered(AutoFailoverAnswer)
  case collected(SurvivorCollection.Outcome)
  case drained(except: Set<String>)
  case verified(obstacle: RenumberingReason?)
  /// The target has stored its activation without the series, because it was marked in the meantime.
  case amended(NamespaceHome)
  case elected(NamespaceHome)
  case announced(FailoverCoordinator.Outcome)
}

import Catalog
import PulsarWire

/// What happens to a ``CoordinatorState``.
///
/// Each action that names an event as its result gets that event once, also if the action fails or times out.
package enum CoordinatorEvent: Sendable {
  /// A client's request. The host numbers requests and questions. Each gets one `answer` within about 20 seconds.
  case request(UInt64, CoordinatorRequest, by: TransactionCaller)
  /// An operator's abort, which also makes a stuck part of another region's transaction void. It gets one `answer`.
  case abort(UInt64, TransactionID)
  /// Another region's question, authorized for its namespace. It gets one `respond` within about 20 seconds.
  case question(UInt64, RegionQuestion)
  /// The next `count` records of `log` actions are durable.
  case logged(count: Int)
  /// The result of `order`. Every failure to reach the topic is a `retry`.
  case replied(TopicName, ParticipantOrder, ParticipantReply)
  case reported([TransactionPart])
  /// The result of `ask`. Every failure is `unavailable`.
  case answered(RegionCall, RegionAnswer)
  /// The result of `survey`: the parts for all coordinators, or nil if a topic has not answered.
  case surveyed(NamespaceSurvey, [TransactionPart]?)
  /// The result of `checkArrival`.
  case checked(ArrivalCheck, ArrivalCheck.Result)
  /// The result of `listNamespaces`, or nil after a failure.
  case listed([NamespaceName]?)
  /// Due after loading, every ``CoordinatorSettings/tickMs`` while ``CoordinatorState/needsTicks``, and best also when
  /// a failover record changes. It drives retries and timeouts, never the normal path.
  case tick
}

/// What the host of a ``CoordinatorState`` does for it.
///
/// The state holds an action back until the records that justify it are durable, so the host performs each at once.
package enum CoordinatorAction: Hashable, Sendable {
  /// Appends to the coordinator's log, in order. The result is `logged`. If a write fails, the host discards the state,
  /// fails its unanswered requests with a retryable error, and loads a new state from the log.
  case log(CoordinatorRecord)
  case answer(UInt64, CoordinatorAnswer)
  case respond(UInt64, RegionAnswer)
  /// The result is `replied`.
  case order(TopicName, ParticipantOrder)
  /// Goes to the coordinator of the same number in another region. The result is `answered`.
  case ask(RegionCall)
  /// Collects the parts of all topics of the namespace in this region, active or not. The result is `surveyed`.
  case survey(NamespaceSurvey)
  /// The result is `checked`.
  case checkArrival(ArrivalCheck)
  /// Lists this region's namespaces that have an active region or a failover in progress. The result is `listed`.
  case listNamespaces
}

/// The answer to a client or an operator.
package enum CoordinatorAnswer: Hashable, Sendable {
  case done(TransactionID)
  case refused(TransactionError)
  /// The client should try again. The request may still take effect.
  case unavailable(reason: String)
}

/// A request for all undecided parts in a namespace.
package struct NamespaceSurvey: Hashable, Sendable {
  package var namespace: NamespaceName
  /// The epoch that the topics must have entered.
  package var epoch: Int
  var number: UInt64
}

/// Asks whether the missing parts of finished transactions can still arrive.
package struct ArrivalCheck: Hashable, Sendable {
  package enum Result: Hashable, Sendable {
    /// Something may be on its way, or the host cannot tell. The check is repeated.
    case pending
    /// All that the regions had stored in the namespace when the check began has been delivered here. `lastGapMs` is
    /// the latest time at which a topic of the namespace recorded an inbound gap by a skip or a backlog limit.
    case delivered(lastGapMs: Int64?)
  }

  package var namespace: NamespaceName
  /// Other regions, sorted.
  package var regions: [String]
  var number: UInt64
}

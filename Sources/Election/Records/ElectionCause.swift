/// Why a region stands for election.
package enum ElectionCause: String, Codable, Sendable {
  case silence, sickness, reelection, planned, operatorOrder, operatorAcceptsLoss

  package var isAutomatic: Bool { self == .silence || self == .sickness }

  package var explanation: String {
    switch self {
    case .silence: "the active region stopped renewing its lease"
    case .sickness: "the active region cannot write to its storage"
    case .reelection: "another region's election or takeover did not succeed"
    case .planned: "a planned failover has drained the active region"
    case .operatorOrder: "an operator ordered it"
    case .operatorAcceptsLoss: "an operator ordered it and accepted the loss of messages"
    }
  }
}

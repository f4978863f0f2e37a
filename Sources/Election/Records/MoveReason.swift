/// Why a region makes a planned failover by itself. The other voters only see ``ElectionCause/planned``.
package enum MoveReason: String, Codable, Sendable {
  case shutdown, deadAddress

  package var explanation: String {
    switch self {
    case .shutdown: "its last broker is stopping"
    case .deadAddress: "its public address does not answer"
    }
  }
}

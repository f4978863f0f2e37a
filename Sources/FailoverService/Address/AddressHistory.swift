import EventLoops
import Failover

/// The results of a region's connections to the hosts of its own public address. A value without I/O.
struct AddressHistory: Sendable {
  private enum Host {
    case neverWorked, working
    case failing(since: NIODeadline, reason: String)
  }

  /// A proxy restarts within this time, so health does not report it.
  private static let grace: TimeAmount = .seconds(10)

  private var hosts: [String: Host] = [:]

  /// - Parameter problem: nil if the connection succeeded.
  mutating func note(_ host: String, problem: String?, at now: NIODeadline) {
    guard let problem else { return hosts[host] = .working }
    switch hosts[host] ?? .neverWorked {
    case .neverWorked: hosts[host] = .neverWorked
    case .working: hosts[host] = .failing(since: now, reason: problem)
    case .failing(let since, _): hosts[host] = .failing(since: since, reason: problem)
    }
  }

  func status(at now: NIODeadline) -> AddressStatus {
    var (status, ages): (AddressStatus, [Int64]) = (AddressStatus(), [])
    for (name, host) in hosts.sorted(by: { $0.key < $1.key }) {
      switch host {
      case .neverWorked: status.unchecked.append(name)
      case .working: status.works = true
      case .failing(let since, let reason):
        guard now - since >= Self.grace else { continue }
        status.failing.append("\(name) (\(reason))")
        ages.append((now - since).nanoseconds / 1_000_000)
      }
    }
    if ages.count == hosts.count { status.deadForMs = ages.min() }
    return status
  }
}

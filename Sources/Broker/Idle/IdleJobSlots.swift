import Catalog
import EventLoops

/// Decides how many topics one job works on at the same time.
///
/// The topics of all namespaces share `width` slots. One that takes long, as when its object store hangs, leaves its slot to
/// the others, but still counts towards the limits of its namespace and tenant, and towards the ceiling.
struct IdleJobSlots: Sendable {
  private static let slowAfter: TimeAmount = .seconds(1)

  private let width: Int
  private let ceiling: Int
  private var lastTicket: Int = 0
  private var running: [Int: (namespace: NamespaceName, slowAt: NIODeadline)] = [:]
  private var namespaces: [NamespaceName: Int] = [:]
  private var tenants: [String: Int] = [:]

  init(width: Int, ceiling: Int) { (self.width, self.ceiling) = (width, ceiling) }

  func hasRoom(now: NIODeadline) -> Bool {
    guard running.count >= width else { return true }
    guard running.count < ceiling else { return false }
    let recent: Int = running.values.count(where: { $0.slowAt > now })
    return recent < width
  }

  func admits(_ namespace: NamespaceName) -> Bool {
    let tenantLimit: Int = max(2 * width, ceiling / 4)
    let held: Int = tenants[namespace.tenant, default: 0]
    return namespaces[namespace, default: 0] < width && held < tenantLimit
      && (running.count < width || FairShare(limit: ceiling).admits(holding: held, of: running.count))
  }

  /// Returns the ticket for ``end(_:)``.
  mutating func begin(in namespace: NamespaceName, now: NIODeadline) -> Int {
    lastTicket += 1
    running[lastTicket] = (namespace, now + Self.slowAfter)
    count(1, in: namespace)
    return lastTicket
  }

  mutating func end(_ ticket: Int) {
    if let namespace: NamespaceName = running.removeValue(forKey: ticket)?.namespace { count(-1, in: namespace) }
  }

  private mutating func count(_ change: Int, in namespace: NamespaceName) {
    let own: Int = namespaces[namespace, default: 0] + change
    let all: Int = tenants[namespace.tenant, default: 0] + change
    namespaces[namespace] = own == 0 ? nil : own
    tenants[namespace.tenant] = all == 0 ? nil : all
  }
}

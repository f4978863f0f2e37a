import Catalog
import PulsarClient
import TopicLog
import Topics

/// The messages of the namespace that fails over, and the rules of fencing.
///
/// Unlike a message of ``History``, an order has no fixed origin, because its producer follows redirects. The checker
/// observes bookies, the metadata store and clients.
final class FailoverHistory {
  final class Order: CustomStringConvertible, @unchecked Sendable {
    let number: Int
    /// The first region whose bookies saw it, until a receipt identifies the region.
    var origin: RegionLife?
    var isAcknowledged: Bool = false
    var isConsumed: Bool = false
    /// Why a resend may have stored it again.
    var repeatExcuse: Excuse?
    /// The bookies that it has reached, by region.
    var copies: [String: Set<String>] = [:]

    init(_ number: Int) { self.number = number }

    var description: String { "order \(number)" }
    var payload: String { History.payload(History.firstOrder + number) }
    var mustSurvive: Bool { isAcknowledged && origin?.isLost != true }

    func isStored(in region: String) -> Bool { copies[region]?.count ?? 0 >= 2 }
  }

  /// A region must not acknowledge any order but the `exempt` ones, until a later record makes it active.
  private struct Fence {
    let home: NamespaceHome
    let exempt: Set<Int>
  }

  private(set) var orders: [Order] = []
  /// The greatest record that any region has stored.
  private(set) var latest: NamespaceHome = NamespaceHome()
  private var wasForced: Bool = false
  /// By the number of a region's life.
  private var fences: [Int: Fence] = [:]
  private let mesh: TopicSimulation

  init(_ mesh: TopicSimulation) {
    self.mesh = mesh
    mesh.history.onOrder = { [self] number, bookie, region in
      orders[number].copies[region.name, default: []].insert(bookie)
      if orders[number].origin == nil { orders[number].origin = region }
    }
    mesh.history.onMetadataChange = { [self] key, region in
      if key == Self.key { stored(home(in: region), in: region) }
    }
  }

  private static let key: String = PolicyKey.namespaces + "sim/\(MeshShape.Kind.moving)"
  private var stage: Stage { mesh.stage }
  private var wasRebuilt: Bool { mesh.history.lives.contains(where: \.isLost) }

  /// Whether every failover so far has drained all regions.
  var isOrderly: Bool { !wasForced && !wasRebuilt }

  func home(in region: RegionLife) -> NamespaceHome { region.home(of: .moving) }

  func add() -> Order {
    orders.append(Order(orders.count))
    return orders[orders.count - 1]
  }

  func order(in message: ReceivedMessage) -> Order {
    orders[History.numbers(in: message.payload)[0] - History.firstOrder]
  }

  /// From now on, the region must not accept new orders.
  func fence(_ region: RegionLife, by home: NamespaceHome) {
    if fences[region.number] == nil { fences[region.number] = Fence(home: home, exempt: Set(orders.indices)) }
  }

  func acknowledged(_ order: Order, at id: MessageID) {
    order.isAcknowledged = true
    stage.tally.note("orders acknowledged")
    // The receipt of a duplicate has no position.
    guard id.ledgerID >= 0 else { return stage.note("\(order) is acknowledged as a duplicate") }
    let ledger = ClientMessageIDs.stored(Position(ledgerID: id.ledgerID, entryID: id.entryID)).ledgerID
    guard let region = mesh.history.lives.first(where: { $0.hasCreated(ledger: ledger) }) else {
      return stage.fail("\(order) is acknowledged as \(id), which is in no region's ledger")
    }
    stage.note("\(order) is acknowledged by \(region.name) as \(id)")
    order.origin = region
    if let fence = fences[region.number], !fence.exempt.contains(order.number) {
      stage.fail("Fencing: \(region.name) acknowledges \(order) after the failover to \(fence.home.region ?? "")")
    }
  }

  private func stored(_ home: NamespaceHome, in region: RegionLife) {
    let step = home.transition.map { ", \($0.step) to \($0.to)" } ?? ""
    stage.note("HOME in \(region.name): \(home.region ?? "all") at \(home.epoch).\(home.revision)\(step)")
    if home.takeover != nil { wasForced = true }
    if let fence = fences[region.number], home.isActive(region.name), home > fence.home || wasRebuilt {
      fences[region.number] = nil
    }
    defer { latest = max(latest, home) }
    guard home.epoch > latest.epoch, let target = home.region else { return }
    stage.tally.note(home.takeover == nil ? "planned failovers" : "forced failovers")
    let arrived = Set(orders.filter { $0.isStored(in: target) }.map(\.number))
    for drained in mesh.regions where drained.name != target && home.takeover?.regions.contains(drained.name) != true {
      // A region that was rebuilt after it had confirmed the step knows nothing of it.
      if wasRebuilt, self.home(in: drained).transition == nil { continue }
      fences[drained.number] = Fence(home: home, exempt: arrived)
      for order in orders where order.isAcknowledged && order.origin === drained && !arrived.contains(order.number) {
        stage.fail("Fencing: \(target) becomes active without \(order), which \(drained.name) has acknowledged")
      }
    }
  }
}

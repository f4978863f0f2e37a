import Catalog
import Failover
import TopicLog

@testable import Broker
@testable import Simulation
@testable import Topics

/// What a region of a ``ModelMesh`` shows its clients at one moment, by the real numbering.
struct ModelBroker {
  struct Delivery: Equatable, CustomStringConvertible {
    var id: Position
    let number: Int

    var description: String { "m\(number) as \(id.short)" }
  }

  private(set) var deliveries: [Delivery] = []
  let entries: [ModelRegion.Entry]
  private let mesh: ModelMesh
  private let region: ModelRegion
  private var numbering: MessageNumbering

  init(_ region: ModelRegion, of mesh: ModelMesh, knowsSeries: Bool = true) throws {
    (self.mesh, self.region, entries) = (mesh, region, mesh.visible(in: region))
    numbering = MessageNumbering(ClientMessageIDs(epoch: Int64(mesh.home.epoch)))
    if let series = mesh.home.series, knowsSeries, mesh.mutant != .alwaysLocalIDs {
      let shared = MessageNumbering(region.index, through: mesh.inherited, epoch: mesh.home.epoch, series: series)
      // A broker falls back to local IDs, and a mutant must be noticed by what that does to clients.
      if shared == nil, mesh.mutant == nil { throw Violation("\(region.name) has no numbering: \(region.index.rows)") }
      numbering = shared ?? numbering
    }
    deliveries = entries.map { Delivery(id: id(of: $0), number: $0.message.number) }
  }

  /// What a reader is sent, beginning with its start ID.
  func read(from id: Position) -> [Delivery] {
    let isChanged = mesh.mutant?.changesIDs == true
    if isChanged, deliveries.contains(where: { $0.id.ledgerID == id.ledgerID }) {
      return deliveries.filter { $0.id >= id }
    }
    let known = isChanged || mesh.mutant == .alwaysTranslates ? nil : numbering.start(at: id)
    let start = known ?? translate(ClientMessageIDs.stored(id))
    let first = region.log.first { $0.position >= start.position }
    let falls = known == nil && first.map { self.id(of: $0) < id } == true && mesh.mutant != .neverRaises
    let raised = falls ? numbering.local.continuing(after: id, at: start.position) : nil
    let ids = ConsumerIDs(
      numbering: raised.map(MessageNumbering.init) ?? numbering, alias: start.isExact ? (start.position, id) : nil)
    return entries.filter { $0.position >= start.position }.map {
      Delivery(id: isChanged && !falls ? self.id(of: $0) : ids.shown($0.position), number: $0.message.number)
    }
  }

  /// Cumulatively. A position that the log does not have is ignored.
  func acknowledge(_ id: Position) {
    let (position, stored) = (numbering.acknowledged(id), ClientMessageIDs.stored(id))
    let last = entries.lastIndex {
      if mesh.mutant?.changesIDs == true { return self.id(of: $0) == id || $0.position == stored }
      return $0.position == position || mesh.mutant == .acknowledgesByOrigin && $0.message.position == stored
    }
    if let last { region.acknowledged.formUnion(entries[...last].map(\.message.number)) }
  }

  private func id(of entry: ModelRegion.Entry) -> Position {
    func id(_ position: Position, at level: Int) -> Position { ClientMessageIDs(epoch: Int64(level)).shown(position) }
    let (position, message) = entry
    switch (mesh.mutant, mesh.home.series) {
    case (.alwaysOriginIDs, _) where mesh.active != nil:
      let reached = region.log.prefix { $0.position <= position }.map(\.message.epoch).max() ?? 0
      return id(reached > message.epoch || reached == 0 ? position : message.position, at: reached)
    case (.lateMessageKeepsID, let series?) where message.epoch >= series.firstEpoch:
      return id(message.position, at: message.epoch)
    case (.historyKeepsLevel, let series?) where series.hasLocalHistory && message.epoch < series.firstEpoch:
      return id(position, at: series.historyEpoch(in: series.firstEpoch))
    default: return numbering.shown(position)
    }
  }

  /// Finds the first visible entry that is not known to precede the position in its issuer's log.
  private func translate(_ position: Position) -> (position: Position, isExact: Bool) {
    guard let issuer = mesh.regions.first(where: { $0.hasIssued(position) }), issuer !== region else {
      return (position, true)
    }
    var same = region.log.first { $0.message.position == position }
    if let same, mesh.mutant == .findsStartByOrigin { return (same.position, true) }
    var read: [OwedEntries.Origin: Position] = [.init(issuer.name): position.moved(by: -1)]
    if issuer.isUp {
      (read, same) = (issuer.watermarks(before: position), issuer.log.first { $0.position == position })
    } else {
      let start = region.starts.values.filter { issuer.hasIssued($0.first) && $0.first <= position }.max {
        $0.epoch < $1.epoch
      }
      for mark in start?.watermarks ?? [] { read[mark.origin] = mark.last }
    }
    guard let first = entries.first(where: { $0.message.position > read[.init($0.message.origin)] ?? .earliest }) else {
      return (region.next, false)
    }
    return (first.position, first.message.number == same?.message.number)
  }
}

extension Position {
  /// The level, the region's range, the ledger and the entry.
  var short: String { "\(ledgerID >> 53)/\(ledgerID >> 33 & 0xFF).\(ledgerID & 0xFFFF):\(entryID)" }
}

import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// A durable consumer with a backlog, whose acknowledgements wait through failovers. Like the libraries, it drops the IDs up
/// to its last cumulative acknowledgement, and those whose acknowledgements are pending. Confined to its client's loop.
final class LaggingConsumer: @unchecked Sendable {
  /// Otherwise its subscription is shared, and it acknowledges some messages negatively.
  let isCumulative: Bool
  /// Whether it takes all messages at once.
  var isCatchingUp: Bool = false { didSet { work() } }
  /// Gets the last message ID, which a cumulative consumer keeps asking for.
  var onLastID: (MessageID, RegionLife) -> Void = { _, _ in }
  private(set) var seen: Set<String> = []
  private var fates: [String: String] = [:]
  private var floor: MessageID = .earliest
  private var pending: [MessageID] = []
  private var appetite: Int = 0
  private var attachment: Attachment?
  private(set) var hasSubscribed: Bool = false
  private let topic: TopicName
  private let client: LibraryClient
  private let series: SeriesHistory

  init(of topic: TopicName, isCumulative: Bool, _ client: LibraryClient, _ series: SeriesHistory) {
    (self.topic, self.isCumulative, self.client, self.series) = (topic, isCumulative, client, series)
    client.persist { try await self.run() }
  }

  var name: String { isCumulative ? "lagging-cumulative" : "lagging-shared" }

  /// Sends the pending acknowledgements, and takes another entry.
  func work() {
    client.execute { [self] in
      appetite = 1
      attachment?.wake()
    }
  }

  func fate(of row: String) -> String { fates[row] ?? "it was never delivered" }

  private func run() async throws {
    let link: Attachment = try await Attachment(to: topic, of: client, after: attachment)
    attachment = link
    var request = ProtoCommandSubscribe()
    (request.topic, request.subscription, request.subType) = ("\(topic)", name, isCumulative ? .exclusive : .shared)
    (request.consumerID, request.requestID, request.initialPosition) = (link.id, link.id, .earliest)
    request.replicateSubscriptionState = true
    _ = try await link.connection.ask(.init(request), link.id)
    defer { link.closeConsumer() }
    hasSubscribed = true
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 10_000))
    var queue: [[Row]] = []
    for await input in link.inputs where link.isOpen {
      if case .entry(let command, let entry) = input {
        queue.append(try Row.all(in: entry, command).filter { accepts($0, from: link) })
      } else {
        acknowledge(link)
        if isCumulative { onLastID(MessageID(try await link.lastMessageID()), link.region) }
      }
      while link.isOpen, appetite > 0 || isCatchingUp, !queue.isEmpty { take(queue.removeFirst(), link) }
    }
    throw Violation("\(link.region.name) has closed \(name)")
  }

  private func accepts(_ row: Row, from link: Attachment) -> Bool {
    guard row.id <= floor || pending.contains(row.id.entry) else { return true }
    note("drops", [row], link)
    // Otherwise the broker would wait for it forever.
    if pending.isEmpty { pending = [floor.entry] }
    return false
  }

  private func take(_ rows: [Row], _ link: Attachment) {
    guard let last = rows.last else { return }
    appetite = 0
    if !isCumulative, !last.isChunk, client.stage.workload.percent(20) {
      note("puts back", rows, link)
      var command = ProtoCommandRedeliverUnacknowledgedMessages()
      (command.consumerID, command.messageIds) = (link.id, [last.id.entry.data.proto])
      return link.connection.send(ProtoBaseCommand(command))
    }
    note("takes", rows, link)
    seen.formUnion(rows.map(\.name))
    if isCumulative { (floor, pending) = (last.id, []) }
    pending.append(last.id.entry)
  }

  private func acknowledge(_ link: Attachment) {
    guard !pending.isEmpty else { return }
    client.stage.note("IDS \(name) acknowledges \(pending.map(series.show)) in \(link.region.name)")
    link.connection.send(
      AckCommand(consumerID: link.id, type: isCumulative ? .cumulative : .individual, messageIDs: pending.map(\.data)))
    pending = []
  }

  private func note(_ verb: String, _ rows: [Row], _ link: Attachment) {
    let text: String = "\(verb) \(series.show(rows)) from \(link.region.name), with the floor \(series.show(floor))"
    client.stage.note("IDS \(name) \(text)")
    for row in rows { fates[row.name] = "at \(Stage.show(client.stage.nowMs)) it \(text)" }
  }
}

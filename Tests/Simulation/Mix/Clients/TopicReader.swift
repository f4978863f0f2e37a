import Bytes
import Catalog
import EventLoops
import FoundationEssentials
import PulsarClient
import PulsarWire

/// The consumer of one partition's subscription, and its readers. Each call connects and leaves again, so that the topic
/// can unload. Confined to its client's loop.
final class TopicReader: @unchecked Sendable {
  private struct Delivery {
    let id: MessageID
    let messages: [Promise]
  }

  private let topic: TopicName
  private let client: LibraryClient
  private let judge: Judge
  private let sites: Deployment
  private let storedEnd: StoredEnd
  private var storedID: MessageID?
  /// The last cumulative acknowledgement. The libraries silently drop messages at or below it.
  private var floor: MessageID = .earliest
  /// Whether a region has confirmed the subscription, and no operator has deleted it since.
  var hasSubscribed: Bool = false

  init(_ topic: TopicName, _ client: LibraryClient, _ judge: Judge, _ sites: Deployment) {
    (self.topic, self.client, self.judge, self.sites) = (topic, client, judge, sites)
    storedEnd = StoredEnd(of: topic, judge, sites)
  }

  var hasStoredID: Bool { storedID != nil }

  /// As the manual requires when an operation changes the topic's message IDs.
  func restart() { (storedID, floor) = (nil, .earliest) }

  /// Processes and acknowledges up to `count` entries.
  func consume(count: Int, expecting: [Promise] = []) async throws {
    let isCumulative: Bool = sites.mix.has(.cumulativeAcks)
    try await visit(from: nil, expecting: expecting) { [self] deliveries, link in
      for message in deliveries.flatMap(\.messages) where message.isAcknowledgedEverywhere {
        judge.report(.redelivery, "\(link.region.name) delivers the acknowledged \(message) again", about: [message])
      }
      let new: [Delivery] = deliveries.filter { $0.id > floor }
      for delivery in isCumulative ? Array(new.prefix(count)) : client.stage.workload.pick(count, of: new) {
        for message in delivery.messages { message.isConsumed = true }
        // Otherwise, the broker takes the next visit for a new consumer, whose IDs need not rise.
        if isCumulative, sites.home.region != nil, topic != Mix.foreignTopic { floor = delivery.id }
        try await acknowledge(delivery, isCumulative: isCumulative, on: link)
      }
    }
  }

  /// Reads up to `count` entries after the stored ID, and stores the last one's.
  func resume(count: Int, expecting: [Promise] = []) async throws {
    let start: MessageID = storedID ?? .earliest
    try await visit(from: start, expecting: expecting) { [self] deliveries, _ in
      for delivery in deliveries.prefix(count) {
        for message in delivery.messages { message.isRead = true }
        storedID = delivery.id
      }
    }
  }

  func readLog(isCompacted: Bool = false, expecting: [Promise]) async throws -> [Promise] {
    var log: [Promise] = []
    try await visit(from: .earliest, isCompacted: isCompacted, expecting: expecting) { deliveries, _ in
      log = deliveries.flatMap(\.messages)
    }
    return log
  }

  private func acknowledge(_ delivery: Delivery, isCumulative: Bool, on link: Attachment) async throws {
    let command = AckCommand(
      consumerID: link.id, type: isCumulative ? .cumulative : .individual, messageIDs: [delivery.id.data])
    let answer: ProtoCommandAckResponse = try await link.connection.request(command, timeout: .seconds(4)).get()
      .ackResponse
    client.stage.note("\(delivery.messages) consumed in \(link.region.name) as \(delivery.id)")
    // Delivery is at least once, so only an undisturbed acknowledgement of a single copy is certain to last.
    client.stage.after(.seconds(3)) { [self] in
      guard !answer.hasError, sites.isCalm(for: .seconds(10)) else { return }
      for message in delivery.messages where message.attempts.count == 1 && message.damage.isEmpty {
        message.isAcknowledgedEverywhere = judge.holders(of: message).count == sites.mesh.shape.regions.count
      }
    }
  }

  /// Reconnects for a minute, as a library does.
  /// - Parameter start: nil for the subscription.
  private func visit(
    from start: MessageID?, isCompacted: Bool = false, expecting: [Promise],
    _ body: ([Delivery], Attachment) async throws -> Void
  ) async throws {
    let end: NIODeadline = client.stage.now + .seconds(60)
    var previous: Attachment?
    while true {
      do {
        let link: Attachment = try await Attachment(to: topic, of: client, after: previous.take())
        previous = link
        var request = ProtoCommandSubscribe()
        (request.topic, request.subType, request.initialPosition) = ("\(topic)", .exclusive, .earliest)
        (request.consumerID, request.requestID, request.readCompacted) = (link.id, link.id, isCompacted)
        request.subscription = start == nil ? Mix.subscription : "reader-\(client.stage.now.uptimeNanoseconds)"
        if let start { (request.durable, request.startMessageID) = (false, start.data.proto) }
        _ = try await link.connection.ask(.init(request), link.id)
        defer { link.closeConsumer() }
        if start == nil { hasSubscribed = true }
        // A reader that continues after an ID may get raised ones.
        let last: MessageID? =
          isCompacted || start ?? .earliest != .earliest ? nil : try await storedEnd.renew(on: link)
        let deliveries: [Delivery] = try await receive(on: link, expecting: expecting)
        if let last, start != nil { storedEnd.check(last, among: deliveries.map(\.id)) }
        return try await body(deliveries, link)
      } catch {
        client.stage.note("a client failed to read \(topic.localName): \(error)")
        guard client.stage.now < end else { throw Violation("\(topic.localName) cannot be read: \(error)") }
        await client.backOff()
      }
    }
  }

  /// Ends when no message has come for a while. It waits much longer for one that is expected.
  private func receive(on link: Attachment, expecting: [Promise]) async throws -> [Delivery] {
    var (deliveries, missing): ([Delivery], Set<Int>) = ([], Set(expecting.map(\.number)))
    var latest: NIODeadline = client.stage.now
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 100_000))
    link.wake()
    for await input in link.inputs {
      if case .entry(let command, let entry) = input {
        let messages: [Promise] = try await decode(entry)
        client.stage.note("\(messages) delivered by \(link.region.name) as \(MessageID(command.messageID))")
        deliveries.append(Delivery(id: MessageID(command.messageID).entry, messages: messages))
        missing.subtract(messages.map(\.number))
        latest = client.stage.now
      } else if client.stage.now >= latest + (missing.isEmpty ? .milliseconds(500) : .seconds(10)) {
        return deliveries
      } else {
        client.execute(after: .milliseconds(300)) { link.wake() }
      }
    }
    throw Violation("\(link.region.name) has closed the consumer")
  }

  private var schemas: [Data: String] = [:]

  private func decode(_ entry: ByteBuffer) async throws -> [Promise] {
    let messages: [Promise] = History.numbers(in: entry).map { judge.messages[$0] }
    for message in messages
    where message.transaction.map({ !$0.wasAskedToCommit || $0.answer == .aborted && $0.voidExcuse == nil }) == true {
      judge.report(.abortedShown, "\(message) is delivered without a commit", about: [message])
    }
    guard let message = messages.first, let schema = message.schema else { return messages }
    let version = Data(
      try MessageMetadata(decoding: EntryHeader.parse(entry).metadata).schemaVersion?.readableBytesView
        ?? ByteBuffer().readableBytesView)
    if schemas[version] != schema.text { schemas[version] = try await client.schema(version: version) }
    if schemas[version] == nil, sites.stage.excuse("the schema of \(message)", by: message.schemaExcuse) {
      return messages
    }
    if schemas[version] != schema.text {
      judge.report(
        .schema, "\(message) of f\(schema.field) is decoded with \(schemas[version] ?? "nothing")", about: [message])
    }
    return messages
  }
}

import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// A topic, or its compacted form.
struct Feed: Hashable, CustomStringConvertible {
  let topic: TopicName
  var isCompacted: Bool = false

  var description: String { topic.localName + (isCompacted ? " (compacted)" : "") }
}

/// Reads a feed from a stored ID. It drops every ID below that one, as Go does; Java and C++ drop fewer.
/// Confined to its client's loop.
final class RowReader: @unchecked Sendable {
  enum Way {
    case after
    /// As Spark does.
    case including
    /// As Flink does, with a durable subscription.
    case seeking
    /// It continues after its last message when it reconnects. The others start over.
    case following
  }

  let feed: Feed
  let way: Way
  private(set) var start: MessageID
  private(set) var rows: [Row] = []
  private(set) var dropped: [Row] = []
  /// The topic's last message ID when the reader connected; nil before that.
  private(set) var end: MessageID?
  /// Why the broker does not accept the start ID.
  private(set) var refusal: String?
  private(set) var lastError: String = "none"
  private(set) var hasSubscription: Bool = false
  private var isClosed: Bool = false
  private let name: String
  private let client: LibraryClient
  private var attachment: Attachment?

  init(_ feed: Feed, _ way: Way, _ start: MessageID, _ client: LibraryClient) {
    (self.feed, self.way, self.start, self.client) = (feed, way, start, client)
    name = "\(way)-\(client.stage.workload.number(0...999_999_999))"
    client.persist { [self] in
      do { try await run() } catch {
        lastError = "\(error)"
        throw error
      }
    }
  }

  var isAtEnd: Bool { end.map { end in end.entryID < 0 || rows.contains { $0.id.entry == end.entry } } ?? false }

  /// Also deletes its subscription.
  func close() {
    isClosed = true
    client.execute { self.attachment?.wake() }
  }

  private func run() async throws {
    guard !isClosed || hasSubscription else { return }
    if way == .following { start = rows.last?.id ?? start } else { (rows, dropped, end) = ([], [], nil) }
    if way == .seeking, !isClosed { try await seek() }
    let link: Attachment = try await subscribe()
    defer { link.closeConsumer() }
    if !isClosed, way != .following { end = MessageID(try await link.lastMessageID()) }
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 10_000))
    link.wake()
    for await input in link.inputs {
      if isClosed { return try await unsubscribe(link) }
      guard case .entry(let command, let entry) = input else { continue }
      for row in try Row.all(in: entry, command) {
        let isTaken: Bool = way == .seeking || row.id > start || way == .including && row.id == start
        if isTaken { rows.append(row) } else { dropped.append(row) }
      }
    }
    throw Violation("\(link.region.name) has closed \(name)")
  }

  private func subscribe() async throws -> Attachment {
    let link: Attachment = try await Attachment(to: feed.topic, of: client, after: attachment)
    var request = ProtoCommandSubscribe()
    (request.topic, request.subscription, request.subType) = ("\(feed.topic)", name, .exclusive)
    (request.consumerID, request.requestID, request.readCompacted) = (link.id, link.id, feed.isCompacted)
    (attachment, request.durable, hasSubscription) = (link, way == .seeking, way == .seeking)
    if way != .seeking {
      request.startMessageID = start.data.proto
    } else if !client.witness.story.has(.namespaceSubscriptions) {
      request.replicateSubscriptionState = true
    }
    _ = try await link.connection.ask(.init(request), link.id)
    return link
  }

  private func seek() async throws {
    let link: Attachment = try await subscribe()
    defer { link.closeConsumer() }
    var request = ProtoCommandSeek()
    (request.consumerID, request.requestID, request.messageID) = (link.id, link.connection.makeID(), start.data.proto)
    do {
      _ = try await link.connection.ask(.init(request), request.requestID)
    } catch PulsarClientError.broker(let code, let text) where code == .notAllowedError || text.contains("not issued") {
      refusal = text
    }
  }

  private func unsubscribe(_ link: Attachment) async throws {
    guard hasSubscription else { return }
    let request: ProtoCommandUnsubscribe = .with { ($0.consumerID, $0.requestID) = (link.id, link.id) }
    _ = try await link.connection.ask(.init(request), link.id)
    hasSubscription = false
  }
}

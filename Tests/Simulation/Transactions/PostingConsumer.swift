import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import TopicLog

/// A Java consumer or reader of postings. Confined to its client's loop.
final class PostingConsumer: @unchecked Sendable {
  struct Delivery {
    let id: MessageIDData
    let batchSize: Int
    /// Those that are not acknowledged.
    let messages: [(index: Int, posting: Posting)]
  }

  let topic: TopicName
  private(set) var isSubscribed: Bool = false
  private let client: LibraryClient
  private let books: Books
  private var request: ProtoCommandSubscribe = ProtoCommandSubscribe()
  private var attachment: Attachment?

  /// A consumer of a replicated subscription.
  init(_ name: String, of topic: TopicName, isShared: Bool, _ client: LibraryClient, _ books: Books) {
    (self.topic, self.client, self.books) = (topic, client, books)
    (request.topic, request.subscription, request.subType) = ("\(topic)", name, isShared ? .shared : .exclusive)
    (request.initialPosition, request.replicateSubscriptionState) = (.earliest, true)
  }

  /// What a reader gets up to the last message ID.
  static func read(_ topic: TopicName, compacted: Bool, _ client: LibraryClient, _ books: Books) async throws
    -> [Posting]
  {
    let name: String = "reader-\(books.stage.now.uptimeNanoseconds)"
    let reader: PostingConsumer = PostingConsumer(name, of: topic, isShared: false, client, books)
    reader.request.replicateSubscriptionState = false
    (reader.request.durable, reader.request.readCompacted) = (false, compacted)
    reader.request.startMessageID = MessageIDData(ledgerID: -1, entryID: -1).proto
    defer { reader.close() }
    let link: Attachment = try await reader.link()
    let question: ProtoCommandGetLastMessageId = .with { ($0.consumerID, $0.requestID) = (link.id, link.id) }
    let end: MessageIDData = MessageIDData(
      try await link.connection.ask(.init(question), link.id).getLastMessageIDResponse.lastMessageID)
    books.stage.note("TXN \(client.machine.name) reads \(topic.localName) to \(end.ledgerID):\(end.entryID)")
    var (postings, isAtEnd): ([Posting], Bool) = ([], end.entryID < 0)
    while !isAtEnd {
      let delivery: Delivery = try await reader.receive(on: link)
      postings += delivery.messages.map(\.posting)
      isAtEnd = delivery.id.stored >= end.stored
    }
    return postings
  }

  func receive() async throws -> Delivery { try await receive(on: link()) }

  /// After a reconnect, the library sends the ID that it got on the earlier connection.
  func acknowledge(_ id: MessageIDData, isCumulative: Bool, in deal: Deal) async throws {
    guard let transaction = deal.id else { throw Violation("\(deal) is not open") }
    let link: Attachment = try await link()
    let command: AckCommand = AckCommand(
      consumerID: link.id, type: isCumulative ? .cumulative : .individual, messageIDs: [id],
      txnLeastBits: transaction.number, txnMostBits: transaction.coordinator)
    let answer: ProtoCommandAckResponse = try await link.connection.request(command, timeout: .seconds(4)).get()
      .ackResponse
    guard !answer.hasError else { throw PulsarClientError.broker(answer.error, answer.message) }
    books.note(deal, "has acknowledged \(id.stored) \(id.ackSet) of \(topic.localName) in \(link.region.name)")
  }

  /// The next call subscribes again, and gets all that is not acknowledged.
  func close() {
    guard let link = attachment, link.isOpen, isSubscribed else { return }
    isSubscribed = false
    let close: ProtoCommandCloseConsumer = .with { ($0.consumerID, $0.requestID) = (link.id, link.id) }
    link.connection.send(ProtoBaseCommand(close))
  }

  private func link() async throws -> Attachment {
    if let attachment, attachment.isOpen, isSubscribed { return attachment }
    isSubscribed = false
    let link: Attachment = try await Attachment(to: topic, of: client, after: attachment)
    (attachment, request.consumerID, request.requestID) = (link, link.id, link.id)
    _ = try await link.connection.ask(.init(request), link.id)
    isSubscribed = true
    link.connection.send(FlowCommand(consumerID: link.id, messagePermits: 10_000))
    return link
  }

  private func receive(on link: Attachment) async throws -> Delivery {
    for await case .entry(let command, let entry) in link.inputs {
      let postings: [Posting] = books.postings(in: entry)
      let position: Position = command.messageID.stored
      if postings.isEmpty {
        books.witness.report("R18, records", "\(link.region.name) delivers a record at \(position) of \(topic)")
      }
      for posting in postings { books.shown(posting, at: position, in: link.region) }
      let messages: [(index: Int, posting: Posting)] = postings.enumerated()
        .filter { (command.ackSet.first ?? -1) >> $0.offset & 1 == 1 }.map { ($0.offset, $0.element) }
      return Delivery(id: command.messageID, batchSize: postings.count, messages: messages)
    }
    throw Violation("\(link.region.name) has closed \(request.subscription)")
  }
}

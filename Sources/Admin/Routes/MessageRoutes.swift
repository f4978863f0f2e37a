import Catalog
import Broker
import Bytes
import Compression
import PulsarWire
import TopicLog

/// Single stored messages: peek, by position. The payload is the body, what is known of the message stands in headers.
struct MessageRoutes {
  /// Payloads beyond this are not decompressed for a peek.
  static let maximumPayload = 64 << 20

  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let domain = domain
    let one = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"

    routes.get("\(one)/subscription/:subscription/position/:index", needs: .consume) { request in
      let topic = try request.topic(domain)
      let index = try request.number("index")
      guard index > 0, index <= 100_000 else {
        throw PolicyError(
          .preconditionFailed, "The message position in the backlog must be from 1 to 100000")
      }
      let subscription: String = try request.parameter("subscription")
      if try Self.readsUncommitted(request), let messages: MessageInspector = services.sources.member?.messages {
        return try await respond(to: request, with: messages.peekUncommitted(Int(index), of: subscription, on: topic))
      }
      return try await respond(
        to: request, with: services.broker.messages.peekMessage(Int(index), of: subscription, on: topic))
    }
    routes.get("\(one)/ledger/:ledger/entry/:entry", needs: .consume) { request in
      let position = Position(ledgerID: try request.number("ledger"), entryID: try request.number("entry"))
      return try await respond(
        to: request, with: services.broker.messages.message(at: position, of: request.topic(domain)))
    }
    routes.get("\(one)/examinemessage", needs: .consume) { request in
      let fromLatest = try request.word("initialPosition", of: ["earliest", "latest"]) != "earliest"
      let number = try request.queryNumber("messagePosition") ?? 1
      return try await respond(
        to: request,
        with: services.broker.messages.examineMessage(number, fromLatest: fromLatest, of: request.topic(domain))
      )
    }
    routes.get("\(one)/getMessageIdByIndex", needs: .consume) { request in
      let topic = try request.topic(domain)
      guard let text = request.query["index"], let index = Int64(text), index >= 0 else {
        throw PolicyError(.badRequest, "The query parameter index must be a non-negative integer")
      }
      guard let position = try await services.broker.messages.position(ofIndex: index, in: topic) else {
        throw PolicyError(code: .messageNotFound, "Message not found: \(topic) has no message with index \(index)")
      }
      return try .json(
        MessageIDBody(await AdminMessageIDs(for: request, services).shown(position, in: topic), of: topic))
    }
    routes.get("\(one)/messageid/:timestamp", needs: .consume) { request in
      let topic = try request.topic(domain)
      let since = try request.number("timestamp")
      // Read first, so that a message that is published during the search is not before the result.
      let last: MessageIDData = try await services.broker.messages.lastMessageID(of: topic)
      let ids = AdminMessageIDs(for: request, services)
      if let found: Position = try await services.broker.messages.position(storedSinceMs: since, in: topic) {
        return try .json(MessageIDBody(await ids.shown(found, in: topic), of: topic))
      }
      let end: Position = try await ids.shown(Position(ledgerID: last.ledgerID, entryID: last.entryID), in: topic)
      let next = Position(ledgerID: end.ledgerID, entryID: end.entryID + 1)
      return try .json(MessageIDBody(last.entryID < 0 ? .earliest : next, of: topic))
    }
  }

  private func respond(to request: AdminRequest, with message: PeekedMessage) async throws -> AdminResponse {
    try Self.response(await AdminMessageIDs(for: request, services).shown(message, in: request.topic(domain)))
  }

  /// Pulsar's Java client does not send its isolation level: from 3.3 on, it filters by the response's headers. Other
  /// clients would show an aborted message like any other, so they must ask for it.
  private static func readsUncommitted(_ request: AdminRequest) throws -> Bool {
    if let level = try request.word("transactionIsolationLevel", of: ["READ_COMMITTED", "READ_UNCOMMITTED"]) {
      return level == "READ_UNCOMMITTED"
    }
    let java: String = "Pulsar-Java-v"
    guard let agent: String = request.headers["User-Agent"], agent.hasPrefix(java) else { return false }
    return !agent.dropFirst(java.count).split(separator: ".").prefix(2).map { Int($0) ?? 0 }.lexicographicallyPrecedes([
      3, 3,
    ])
  }

  static func response(_ message: PeekedMessage) throws -> AdminResponse {
    let metadata = try MessageMetadata(decoding: message.metadata.encoded)
    var payload = message.payload
    var isCompressed = metadata.compression != .none
    // What its producer compressed wrongly, or too well, is shown as it is stored.
    if isCompressed, metadata.encryptionKeys.isEmpty,
      let plain = try? metadata.compression.codec?.decompress(
        payload, uncompressedSize: Int(metadata.uncompressedSize), limit: maximumPayload)
    {
      payload = plain
      isCompressed = false
    }
    var answer = AdminResponse(status: 200, contentType: "application/octet-stream")
    answer.body = Array(payload.readableBytesView)
    answer.headers = MessageHeaders(message, metadata, isCompressed: isCompressed).fields
    return answer
  }
}

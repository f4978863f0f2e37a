import EventLoops
import LinkWire
import Protobuf
import PulsarClient
import PulsarWire

/// Sends link messages to one region over the link's control connection, so that no backlog of entries delays them.
///
/// There is a new channel for each new connection: compare with `===` to learn that the other region may have lost state.
/// Heartbeats share the connection, so a sender keeps one message of about 128 KiB in flight at most. Thread-safe.
package final class LinkChannel: Sendable {
  package let remote: String
  /// The kinds of messages that both regions support.
  package let capabilities: LinkCapabilities
  /// The incarnation of the other region; nil for Apache Pulsar.
  package let remoteIncarnation: UInt64?
  private let connection: PulsarConnection
  private let timeout: TimeAmount

  init(to remote: String, over connection: PulsarConnection, timeout: TimeAmount) {
    (self.remote, self.connection, self.timeout) = (remote, connection, timeout)
    (capabilities, remoteIncarnation) = (connection.linkCapabilities, connection.peer?.incarnation)
  }

  /// Sends a message and returns the reply. Throws `PulsarClientError.broker` if the other region refuses it.
  package func request<Request: LinkMessage>(_ message: Request) async throws -> Request.Reply {
    try await connection.eventLoop.perform { [self] in connection.request(message, timeout: timeout) }.get()
  }

  func request(_ command: ProtoCommandGetSchema) async throws -> ProtoCommandGetSchemaResponse {
    let answer: EventLoopFuture<ProtoBaseCommand> = await connection.eventLoop.perform { [self] in
      var numbered: ProtoCommandGetSchema = command
      numbered.requestID = connection.makeID()
      return connection.request(ProtoBaseCommand(numbered), id: numbered.requestID, timeout: timeout)
    }
    return try await answer.get().getSchemaResponse
  }
}

extension PulsarConnection {
  /// The kinds of link messages that were negotiated on this connection.
  var linkCapabilities: LinkCapabilities { LinkCapabilities(rawValue: peer?.capabilities ?? 0).intersection(.all) }

  /// Sends a link message; call it on the connection's loop. Fails without sending if its kind was not negotiated.
  func request<Request: LinkMessage>(_ message: Request, timeout: TimeAmount) -> EventLoopFuture<Request.Reply> {
    guard linkCapabilities.supports(Request.kind) else {
      return eventLoop.makeFailedFuture(LinkError("\(address) does not support link messages of kind \(Request.kind)"))
    }
    var command = ProtoCommandMeridianLink()
    (command.requestID, command.kind) = (makeID(), Request.kind.rawValue)
    do { command.body = try message.serializedData() } catch { return eventLoop.makeFailedFuture(error) }
    return request(ProtoBaseCommand(command), id: command.requestID, timeout: timeout).flatMapThrowing {
      try Request.Reply(serializedBytes: $0.meridianLinkResponse.body)
    }
  }
}

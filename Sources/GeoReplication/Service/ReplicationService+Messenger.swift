import LinkWire

extension ReplicationService: LinkMessenger {
  package func peer(_ region: String) -> LinkPeer {
    let link = link(to: region)
    guard let channel = link.channel else { return .unreachable(reason: Self.downReason(link)) }
    return channel.remoteIncarnation == nil ? .pulsar : .meridian(channel.capabilities)
  }

  package func request<Request: LinkMessage>(_ message: Request, to region: String) async throws -> Request.Reply {
    let link = link(to: region)
    guard let channel = link.channel else { throw LinkError(Self.downReason(link)) }
    return try await channel.request(message)
  }

  private static func downReason(_ link: Link) -> String {
    let reason = link.status.reason
    return reason.isEmpty ? LinkPeer.connecting : reason
  }
}

import Access
import Catalog
import LinkWire
import PulsarWire
import Topics

extension ClientSession {
  /// This broker's answer to a region that introduces itself in CONNECT.
  func negotiateLink(with other: ProtoMeridianPeer) -> ProtoMeridianPeer {
    var peer = ProtoMeridianPeer()
    peer.region = broker.configuration.clusterName
    peer.incarnation = broker.configuration.incarnation
    peer.linkVersion = min(LinkCapabilities.linkVersion, other.linkVersion)
    var own: LinkCapabilities = broker.linkInbox.capabilities.union(.streams)
    if broker.initialConfiguration.transactionCoordinatorEnabled {
      own.formUnion([.transactions, .resumedTransactions])
    }
    peer.capabilities = own.rawValue & other.capabilities
    return peer
  }

  /// Goes out with each watermark. It is read after the entries are stored: a takeover that begins later collects them.
  func promisedTerm(in topic: LoadedTopic) -> Int64 {
    guard broker.leases.isInUse, case .persistent(let topic) = topic else { return 0 }
    return topic.lease.terms.promised
  }

  /// Goes out with each watermark, like ``promisedTerm(in:)``.
  func vouch(in topic: LoadedTopic) -> Vouch {
    guard broker.initialConfiguration.transactionCoordinatorEnabled, case .persistent(let topic) = topic else {
      return .withheld
    }
    return topic.vouch
  }

  func handle(_ command: ProtoCommandMeridianLink) {
    let region: ProtoMeridianPeer
    do { region = try replicatorAdmission.provenRegion() } catch { return send(.error(command.requestID, error)) }
    let sender = LinkSender(
      region: region.region, incarnation: region.incarnation, principal: identity.principal,
      authority: connection.peer?.peerAuthority)
    // Each handler checks the permissions for what its message names.
    run(needing: Permission(.probe)) {
      try await self.broker.linkInbox.handle(kind: command.kind, body: command.body, from: sender)
    } then: { session, result in
      switch result {
      case .failure(let error): session.send(.error(command.requestID, error))
      case .success(let body):
        var response = ProtoCommandMeridianLinkResponse()
        (response.requestID, response.body) = (command.requestID, body)
        session.send(ProtoBaseCommand(response))
      }
    }
  }
}

import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// Tells one region what is set on topics for all regions (``GlobalTopicPolicies``), over the link. ``PolicyTelling`` decides
/// what and when.
///
/// Confined to the link's loop, but for ``tick(_:_:)``.
final class PolicyTeller: @unchecked Sendable {
  private var telling = PolicyTelling()
  private weak var connection: PulsarConnection?
  private var all: [GlobalTopicPolicies] = []
  private var revision: UInt64?
  private var lastFailure = ""

  /// Tells what is new; called every second, from anywhere.
  func tick(_ link: Link, _ policies: PolicyStore) {
    link.eventLoop.execute { [self] in
      let revision = policies.revision
      if revision != self.revision {
        self.revision = revision
        all = policies.globalPolicies(for: link.remote)
      }
      guard !all.isEmpty, link.status.isUp, let (endpoint, connections) = try? link.entrance(on: link.eventLoop) else {
        return
      }
      connections.connection(to: endpoint.target.address, options: endpoint.options).whenSuccess {
        self.tell(link, over: $0)
      }
    }
  }

  private func tell(_ link: Link, over connection: PulsarConnection) {
    if connection !== self.connection {
      self.connection = connection
      telling.restart()
    }
    // Regions of earlier versions, and Pulsar clusters, would take the command for a producer's.
    guard connection.isActive, let peer = connection.peer, peer.region == link.remote,
      peer.linkVersion >= GlobalTopicPolicies.linkVersion
    else { return }
    let batch = telling.next(of: all, now: .now())
    guard let first = batch.first, let text = try? PolicyJSON.encode(batch) else { return }
    var command = ProtoCommandProducer()
    command.topic = first.topic
    command.producerID = connection.makeID()
    command.requestID = connection.makeID()
    command.producerName = "pulsar.repl.\(link.region)-->\(link.remote)"
    command.userProvidedProducerName = true
    command.meridianStream.region = link.region
    command.meridianStream.incarnation = link.incarnation
    command.meridianStream.epoch = 0
    var property = ProtoKeyValue()
    property.key = GlobalTopicPolicies.property
    property.value = String(decoding: text, as: UTF8.self)
    command.metadata = [property]
    connection.request(ProtoBaseCommand(command), id: command.requestID, timeout: link.configuration.requestTimeout)
      .whenComplete { [weak self] result in
        guard let self, connection === self.connection else { return }
        switch result {
        case .success:
          telling.answered(isTaken: true, now: .now())
          tell(link, over: connection)
        case .failure(let error):
          telling.answered(isTaken: false, now: .now())
          let reason = ErrorText.describe(error)
          if batch.count == 1, reason != lastFailure {
            lastFailure = reason
            link.logger.warning(
              "global policies are not taken there", metadata: ["topic": "\(first.topic)", "reason": "\(reason)"])
          }
        }
      }
  }
}

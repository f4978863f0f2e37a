import EventLoops
import LinkWire
import PulsarClient
import Topics

extension Replicator: SubscriptionTransport {
  var reportRoute: ReportRoute {
    guard let stream, state.stage.flow != nil else {
      if link.status.isUp, link.remoteIncarnation == nil { return .pulsar }
      if state.isCopyDeleted { return .deleted }
      return .closed(reason: state.reason.isEmpty ? nil : state.reason)
    }
    guard stream.mode == .watermark else { return .pulsar }
    guard stream.connection.linkCapabilities.supports(.subscriptions) else { return .unsupported }
    // A frame may exceed maxMessageSize by 10 KiB.
    return .open(maxBytes: min(stream.connection.maxMessageSize + 4096, 1 << 20))
  }

  func send(reports: [[UInt8]]) -> EventLoopFuture<[[UInt8]]> {
    guard let stream else { return eventLoop.makeFailedFuture(LinkError("the replication stream is closed")) }
    var message = LinkSubscriptions()
    (message.topic, message.reports) = (topic.name.description, reports.map { .init($0) })
    return stream.connection.request(message, timeout: configuration.requestTimeout).map {
      $0.replies.map { Array($0) }
    }
  }
}

import PulsarClient
import PulsarWire

/// Hears the reason for which the control connection ends.
final class ControlWatcher: ConnectionProducer {
  private let onClose: (PulsarClientError) -> Void

  init(onClose: @escaping (PulsarClientError) -> Void) {
    self.onClose = onClose
  }

  func received(receipt: SendReceiptCommand) {}
  func received(error: ProtoCommandSendError) {}
  func closedByBroker(_ command: ProtoCommandCloseProducer) {}
  func connectionClosed(_ error: PulsarClientError) { onClose(error) }
}

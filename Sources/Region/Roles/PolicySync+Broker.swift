import Access
import Broker
import Catalog
import GeoReplication
import Inputs
import LinkWire
import Telemetry

extension PolicySync {
  /// Lets the broker accept synced policies. Each change is logged and audited with the region where it was made,
  /// and each refusal is audited.
  package func receive(at broker: Broker, logger: Logger) {
    let doorkeeper = broker.configuration.doorkeeper
    broker.linkInbox.register(LinkPolicySync.self) { [self] message, sender in
      try await receive(message, from: sender.region) { change in
        let entry = change.entry
        // A narrowed grant keeps the stamp of the region that granted it.
        let origin: String = entry.removedActions.isEmpty ? entry.stamp.region : "unknown"
        doorkeeper.audit?.record(
          sender.principal, "sync \(entry.key) of \(change.subject)", .allowed,
          "origin \(origin), received from \(sender.region): \(entry.value.map { "set to \($0)" } ?? "removed")")
        logger.info(
          "synced a policy change", metadata: ["of": change.subject.shown, "key": entry.key.shown, "origin": origin])
      } refused: { refusal in
        doorkeeper.audit?.record(
          sender.principal, "sync \(refusal.key) of \(refusal.subject)", .refused,
          "received from \(sender.region): \(refusal.reason)")
      }
    }
  }
}

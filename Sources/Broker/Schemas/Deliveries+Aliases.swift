import Bytes
import PulsarWire
import Schemas
import Subscriptions

extension Deliveries {
  /// Replaces ambiguous schema versions, because the consumer may have cached another region's meaning of them.
  func translated(by aliases: [Int64: Int64]) -> Deliveries {
    guard !aliases.isEmpty else { return self }
    var result: Deliveries = self
    result.entries = BufferList<Delivery>()
    for index in entries.indices {
      var buffer: ByteBuffer = entries[index].buffer
      if let label = SchemaLabel(of: buffer), let alias = aliases[label.version] {
        buffer = label.entry(withVersion: alias)
        result.shared.removeAll { $0.entry.position == entries.label(at: index).position }
      }
      result.entries.append(Delivery(label: entries.label(at: index), buffer: buffer))
    }
    return result
  }
}

import Access
import Bytes
import LogModel
import PulsarWire
import Subscriptions

/// Numbers a log's restored entries, and translates its cursors to those numbers.
struct LogNumbering {
  private let source: OriginKey
  private let acknowledged: [AcknowledgedMessages]
  private(set) var subscriptions: [RestoredSubscription]
  private(set) var entries: Int64 = 0
  private(set) var messages: Int64 = 0
  private(set) var bytes: Int64 = 0

  init(_ log: LogCut, source: OriginKey) {
    let cursors: [CursorCut] = log.cursors.sorted { $0.key < $1.key }.map(\.value).filter(\.exists)
    (self.source, acknowledged) = (source, cursors.map(\.acknowledged))
    subscriptions = cursors.map(\.saved).map {
      RestoredSubscription(
        $0.name, properties: SubscriptionProperties.decode($0.attachment?.bytes ?? []),
        isReplicated: $0.properties[.replicated] == 1, isExempt: $0.properties[.replicationOff] != nil)
    }
  }

  /// Takes the next entries, and returns them without the markers.
  @_optimize(speed)
  mutating func add(_ list: LogEntries) -> LogEntries {
    var kept = LogEntries()
    kept.reserveCapacity(list.count)
    for index in list.indices {
      // The writer reports a malformed entry.
      let facts: MessageFacts? = list.withBytes(at: index) { try? EntryLayout($0).facts(of: $0) }
      guard facts?.markerType == nil else { continue }
      let count: Int = facts?.messageCount(inBytes: list.size(at: index)) ?? 1
      for cursor in acknowledged.indices {
        let extent = acknowledged[cursor].extent(at: list.label(at: index).position, messages: count) {
          .init(of: list[index], local: source)
        }
        subscriptions[cursor].add(extent, of: entries)
      }
      kept.append(list.label(at: index), bytesAt: index, of: list)
      (entries, messages, bytes) = (entries + 1, messages + Int64(count), bytes + Int64(list.size(at: index)))
    }
    return kept
  }
}

extension RestoredSubscription {
  fileprivate mutating func add(_ extent: AcknowledgedMessages.Extent, of entry: Int64) {
    switch extent {
    case .nothing: break
    case .part(let remaining): partial.append(PartialBatch(entry: entry, remaining: remaining))
    case .whole:
      let first: Int64 = acknowledged.last?.upperBound == entry ? acknowledged.removeLast().lowerBound : entry
      acknowledged.append(first..<entry + 1)
    }
  }
}

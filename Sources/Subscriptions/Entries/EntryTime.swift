import Bytes
import PulsarWire

/// What "time" means wherever a topic is searched, expired or limited by it: when an entry was stored in this region, by
/// the broker's clock.
///
/// Producers' clocks disagree, and what another region published during a cut lies behind what is newer. The time of
/// storing grows along the log, and no message is stored before it is published: whoever begins at a time gets every
/// message published since.
package enum EntryTime {
  /// Milliseconds since 1970; the publish time for an entry on which no broker has put its own.
  package static func storedMs(_ entry: ByteBuffer) -> Int64 {
    let broker = (try? EntryHeader.parse(entry))?.brokerEntryMetadata
    // Callers subtract it from the present.
    return max(0, broker?.brokerTimestampMs ?? EntryFacts(entry, needsKey: false).publishTimeMs)
  }
}

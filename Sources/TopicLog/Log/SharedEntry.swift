import Bytes
import EventLoops

/// A large entry on its way to consumers. It is kept and counted once, until the last socket has taken it.
package final class SharedEntry: Sendable {
  /// Up to this size, each connection counts an entry for itself.
  package static let smallest: Int = MemoryBudget.smallPiece + 1

  package let entry: LogEntry
  private let reservation: MemoryBudget.Reservation

  package init(_ entry: LogEntry, chargedTo memory: MemoryBudget.Share) {
    var payload: ByteBuffer = entry.payload
    if memory.budget.isTight, !payload.fillsStorage {
      payload = ByteBuffer(capacity: payload.readableBytes)
      payload.writeImmutableBuffer(entry.payload)
    }
    self.entry = LogEntry(label: entry.label, buffer: payload)
    reservation = MemoryBudget.Reservation(charging: payload.readableBytes, to: memory)
  }
}

/// Finds the entries of one log that sockets still hold, so that a slow consumer does not read a copy of its own.
struct SharedEntries {
  private struct Reference { weak var shared: SharedEntry? }

  private var entries: [Position: Reference] = [:]

  var isEmpty: Bool { entries.isEmpty }

  subscript(position: Position) -> SharedEntry? { entries.isEmpty ? nil : entries[position]?.shared }

  mutating func share(_ entry: LogEntry, chargedTo memory: MemoryBudget.Share) -> SharedEntry {
    if let known: SharedEntry = self[entry.position] { return known }
    let shared: SharedEntry = SharedEntry(entry, chargedTo: memory)
    entries[entry.position] = Reference(shared: shared)
    return shared
  }

  mutating func sweep() {
    if !entries.isEmpty { entries = entries.filter { $0.value.shared != nil } }
  }
}

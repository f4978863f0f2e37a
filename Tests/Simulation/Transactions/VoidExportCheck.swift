import Bytes
import Catalog
import EventLoops
import Failover
import Foundation
import LogModel
import PulsarWire
import Transactions

import Topics

/// Checks that an export would find every message of a transaction that has met a failover, should it become void.
struct VoidExportCheck: @unchecked Sendable {
  let topic: Topic
  let part: TransactionPart
  let witness: Witness

  func run() async {
    var found: Int = 0
    let reader = VoidReader(of: topic.name) { try await VoidScan(of: topic).page($1) }
    do {
      try await reader.read(from: [(topic.localCluster, ["\(part.id)"])]) { _, entries in
        for entry in entries {
          let header = try EntryHeader.parse(ByteBuffer(bytes: Array(Data(base64Encoded: entry.data) ?? Data())))
          found += Int(try MessageMetadata(decoding: header.metadata).numMessagesInBatch ?? 1)
        }
      }
    } catch { return }
    guard found < part.messages, await topic.perform({ $0.log.trimmedThrough == .earliest }) else { return }
    witness.report("export", "\(topic.localCluster) exports \(found) messages of \(part)")
  }
}

import EventLoops
import Bytes
import Ledgers

/// Reads a ledger's object through the broker's cache, and reads ahead for sequential readers.
///
/// A read of one entry, as in a seek, prefetches nothing. Read-ahead does not cross into the next ledger.
struct CachedReader: Sendable {
  /// Read-ahead requests cover aligned groups of this many blocks, so that they stay large as the reader advances.
  private static let blocksPerRequest: Int = 4

  let object: LedgerObject
  let engine: OffloadEngine
  let owner: SlotOwner

  /// Returns entries of one block. A read of a single entry, as in a seek, causes no read-ahead.
  func read(from first: Int64, maxEntries: Int, maxBytes: Int) async throws -> LedgerEntries {
    let cached: BlockCache.Item = try await engine.cache.item(key(nil), on: engine.group) { _ in
      [.success(.index(try await engine.reads.withSlot(for: owner) { try await object.readIndex() }))]
    }
    guard case .index(let index) = cached, let number = index.block(containing: first) else { throw noEntry(first) }
    let fetch: BlockCache.Fetch = { try await self.fetch($0, in: index) }
    let block: BlockCache.Item = try await engine.cache.item(key(number), on: engine.group, fetch: fetch) {
      if maxEntries > 1 { readAhead(after: number, in: index, fetch: fetch) }
    }
    guard case .entries(let entries, _) = block else { throw noEntry(first) }
    let start: Int = Int(first - index.blocks[number].entries.lowerBound)
    var end: Int = start + 1
    var bytes: Int = entries.size(at: start)
    while end < entries.count, end - start < maxEntries, bytes + entries.size(at: end) <= maxBytes {
      bytes += entries.size(at: end)
      end += 1
    }
    return entries.part(start..<end)
  }

  private func noEntry(_ entry: Int64) -> OffloadError {
    object.error(FormatError(.invalid, "no entry \(entry) among its \(object.ledger.entries) entries"))
  }

  private func key(_ block: Int?) -> BlockCache.Key {
    BlockCache.Key(ledgerID: object.ledger.ledgerID, token: object.ledger.token, block: block)
  }

  private func readAhead(after number: Int, in index: ObjectIndex, fetch: @escaping BlockCache.Fetch) {
    let position: Int64 = index.blocks[number].bytes.upperBound
    var start: Int = number + 1
    while start < index.blocks.count,
      index.blocks[start].bytes.lowerBound - position < engine.configuration.readAheadBytes
    {
      let end: Int = min(index.blocks.count, (start / Self.blocksPerRequest + 1) * Self.blocksPerRequest)
      let wanted: [(key: BlockCache.Key, cost: Int)] = (start..<end).map { (key($0), index.blocks[$0].cost) }
      guard engine.cache.readAhead(wanted, from: owner.store, on: engine.group, fetch: fetch) else { return }
      start = end
    }
  }

  /// Fetches consecutive blocks. A damaged block fails only its own readers.
  private func fetch(_ keys: [BlockCache.Key], in index: ObjectIndex) async throws -> [Result<
    BlockCache.Item, any Error
  >] {
    let blocks: ArraySlice<Block> = index.blocks[(keys.first?.block ?? 0)...].prefix(keys.count)
    var bytes: Int = 0
    for block in blocks {
      // The entries before a block's last one have less than 1 MiB.
      guard block.bytes.count - (2 << 20) <= engine.configuration.largestEntryBytes else {
        throw object.error(
          FormatError(
            .invalid, "it has a block of \(block.bytes.count) bytes, which is more than any message needs"))
      }
      bytes += block.bytes.count
    }
    let contents: [ByteBuffer] = try await engine.reads.withSlot(for: owner, cost: max(1, bytes >> 20)) {
      try await object.read(blocks)
    }
    return zip(blocks, contents).map { block, content in
      // A slice would keep the whole response in memory for as long as one of its blocks is cached.
      var own: ByteBuffer = ByteBuffer(capacity: content.readableBytes)
      own.writeImmutableBuffer(content)
      do throws(FormatError) {
        let entries: LedgerEntries = try block.decode(own, ledgerID: object.ledger.ledgerID)
        return .success(.entries(entries, cost: block.cost))
      } catch {
        return .failure(object.error(error))
      }
    }
  }
}

import EventLoops

/// Makes the changes that wait together in one transaction, and gives each caller its own outcome. Thread-safe.
///
/// The transaction has all their conditions and one marker, so it is made entirely or not at all, and `EtcdWrite` finds out which
/// after a lost answer. If a condition fails, a read shows whose, and the other changes are sent again.
final class EtcdChanges: Sendable {
  private struct Waiter: Sendable {
    /// All are made, or none.
    let parts: [EtcdChange.Part]
    let caller: CheckedContinuation<MetadataVersion, any Error>
  }

  /// A batch of such changes has at most a third of etcd's default `--max-request-bytes`.
  private static let largestShared: Int = 8 << 10
  /// After so many transactions with a failed condition, each change goes alone, so that contended keys cannot starve the others.
  private static let sharedRounds: Int = 2

  private let writer: EtcdChange
  private let batches: EtcdBatches<Waiter>

  init(_ writer: EtcdChange) {
    self.writer = writer
    // The marker is an operation too.
    batches = EtcdBatches(limit: EtcdTxnRequest.mostOperations - 1, on: writer.client.eventLoop) {
      await Self.send($0, writer)
    }
  }

  /// A change that was begun is finished even if its caller is cancelled, so that its marker can be used again.
  /// - Throws: `MetadataError`, or `EtcdFailure` if etcd is full.
  func make(_ parts: [EtcdChange.Part], lease: MetadataLease?) async throws -> MetadataVersion {
    // An expired lease would fail the whole transaction, and sessions and locks should not wait for other changes.
    guard lease == nil, parts.allSatisfy({ $0.byteCount <= Self.largestShared }) else {
      return try await Task(on: writer.client.eventLoop) { [writer] in
        try await writer.run(parts, lease: lease, patience: writer.client.patience())
      }.value
    }
    return try await withCheckedThrowingContinuation { batches.add(Waiter(parts: parts, caller: $0)) }
  }

  private static func send(_ batch: [Waiter], _ writer: EtcdChange) async {
    let patience: EtcdPatience = writer.client.patience()
    var keys: Set<String> = []
    var shared: [Waiter] = []
    var later: [Waiter] = []
    for waiter in batch {
      if waiter.parts.contains(where: { keys.contains($0.key) }) {
        // etcd rejects a transaction that changes a key twice.
        start(waiter, writer, patience)
      } else if shared.isEmpty || keys.count + waiter.parts.count < EtcdTxnRequest.mostOperations {
        keys.formUnion(waiter.parts.lazy.map(\.key))
        shared.append(waiter)
      } else {
        later.append(waiter)
      }
    }
    if !later.isEmpty { Task(on: writer.client.eventLoop) { [later] in await send(later, writer) } }
    for _ in 0..<sharedRounds where shared.count > 1 {
      do {
        let version: MetadataVersion = try await writer.run(shared.flatMap(\.parts), lease: nil, patience: patience)
        for waiter in shared { waiter.caller.resume(returning: version) }
        return
      } catch MetadataError.versionMismatch {
        shared = await rejectMismatches(in: shared, writer.client)
      } catch let failure as EtcdFailure where !failure.isFull {
        // This etcd has lower limits than the default ones.
        break
      } catch {
        for waiter in shared { waiter.caller.resume(throwing: error) }
        return
      }
    }
    guard shared.count != 1 else { return await sendAlone(shared[0], writer, patience) }
    for waiter in shared { start(waiter, writer, patience) }
  }

  /// Returns the changes whose conditions may hold. None of the changes has been made, or can still be.
  private static func rejectMismatches(in waiters: [Waiter], _ client: EtcdClient) async -> [Waiter] {
    let ranges: [EtcdRangeRequest] = waiters.flatMap(\.parts).map { part in
      .with { ($0.key, $0.keysOnly) = (part.record, true) }
    }
    // Without an answer, each change finds out by itself.
    guard let results = try? await client.call(.txn, .reading(ranges)).responses, results.count == ranges.count
    else { return waiters }
    var remaining: [Waiter] = []
    var next: Int = 0
    for waiter in waiters {
      let failed = zip(waiter.parts, results[next...]).first { part, result in
        guard let expected = part.revision, case .responseRange(let found)? = result.response else { return false }
        return expected != found.kvs.first?.modRevision ?? 0
      }
      next += waiter.parts.count
      if let failed {
        waiter.caller.resume(throwing: MetadataError.versionMismatch(key: failed.0.key))
      } else {
        remaining.append(waiter)
      }
    }
    return remaining
  }

  private static func start(_ waiter: Waiter, _ writer: EtcdChange, _ patience: EtcdPatience) {
    Task(on: writer.client.eventLoop) { await sendAlone(waiter, writer, patience) }
  }

  private static func sendAlone(_ waiter: Waiter, _ writer: EtcdChange, _ patience: EtcdPatience) async {
    do {
      waiter.caller.resume(returning: try await writer.run(waiter.parts, lease: nil, patience: patience))
    } catch {
      waiter.caller.resume(throwing: error)
    }
  }
}

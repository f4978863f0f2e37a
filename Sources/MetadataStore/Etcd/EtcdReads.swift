import EventLoops

/// Sends reads that wait together as one transaction, because a request costs etcd far more than a key does. Every read is sent
/// after it was asked for, so it is linearizable. Thread-safe.
final class EtcdReads: Sendable {
  private typealias Read = (
    request: EtcdRangeRequest, answer: AsyncThrowingStream<EtcdRangeResponse, any Error>.Continuation
  )

  private let client: EtcdClient
  private let batches: EtcdBatches<Read>

  init(client: EtcdClient) {
    self.client = client
    batches = EtcdBatches(limit: EtcdTxnRequest.mostOperations, on: client.eventLoop) { await Self.send($0, client) }
  }

  /// Throws as ``EtcdClient/call(_:_:)`` does.
  func read(_ request: EtcdRangeRequest) async throws -> EtcdRangeResponse {
    // A stream, because waiting for it can be cancelled.
    let (answers, answer) = AsyncThrowingStream.makeStream(of: EtcdRangeResponse.self)
    batches.add((request, answer))
    for try await answer in answers { return answer }
    try Task.checkCancellation()
    return try await client.call(.range, request)
  }

  /// Whoever gets neither an answer nor an error asks alone.
  private static func send(_ reads: [Read], _ client: EtcdClient) async {
    var failure: (any Error)?
    do {
      if reads.count == 1 {
        reads[0].answer.yield(try await client.call(.range, reads[0].request))
      } else {
        for (read, result) in zip(reads, try await client.call(.txn, .reading(reads.map(\.request))).responses) {
          if case .responseRange(let found)? = result.response { read.answer.yield(found) }
        }
      }
    } catch EtcdFailure.refused where reads.count > 1 {
      // Too much for one answer, or an etcd that is full and takes no transaction.
    } catch {
      failure = error
    }
    for read in reads { read.answer.finish(throwing: failure) }
  }
}

extension EtcdTxnRequest {
  /// Half of etcd's default `--max-txn-ops`.
  static let mostOperations: Int = 64

  static func reading(_ ranges: [EtcdRangeRequest]) -> EtcdTxnRequest {
    .with { $0.success = ranges.map { range in .with { $0.request = .requestRange(range) } } }
  }
}

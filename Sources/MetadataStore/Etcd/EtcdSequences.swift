import EventLoops
import FoundationEssentials

/// Numbers that are given once. A number is how often the sequence's key was put, plus what the sequence was raised by.
final class EtcdSequences: Sendable {
  private struct Waiter: Sendable {
    let name: String
    let answer: AsyncThrowingStream<Int64, any Error>.Continuation
  }

  private let client: EtcdClient
  private let keys: EtcdKeys
  private let batches: EtcdBatches<Waiter>
  /// The last number that this process was given of each sequence.
  private let given = NIOLockedValueBox<[String: Int64]>([:])

  init(client: EtcdClient, keys: EtcdKeys) {
    self.client = client
    self.keys = keys
    batches = EtcdBatches(limit: 1024, on: client.eventLoop) { waiters in
      for name in Set(waiters.map(\.name)).sorted() {
        await Self.serve(waiters.filter { $0.name == name }[...], of: name, client, keys)
      }
    }
  }

  /// The next number. A repetition after a lost answer passes one over.
  func next(_ name: String) async throws -> Int64 {
    while true {
      let last = given.withLockedValue { $0[name] ?? 0 }
      let number = try await take(name)
      if number > last {
        given.withLockedValue { $0[name] = max($0[name] ?? 0, number) }
        return number
      }
      // etcd was restored from an older state.
      try await raise(name, to: last)
    }
  }

  private func take(_ name: String) async throws -> Int64 {
    // A stream, because waiting for it can be cancelled.
    let (answers, answer) = AsyncThrowingStream.makeStream(of: Int64.self)
    batches.add(Waiter(name: name, answer: answer))
    for try await number in answers { return number }
    throw CancellationError()
  }

  /// Takes numbers only for callers that are already waiting. A stock of numbers would be below those that other processes take later.
  private static func serve(_ waiters: ArraySlice<Waiter>, of name: String, _ client: EtcdClient, _ keys: EtcdKeys)
    async
  {
    var waiters: ArraySlice<Waiter> = waiters
    do {
      var raised: EtcdRangeResponse? = waiters.count > 1 ? try await client.call(.range, range(keys.raised(name))) : nil
      while !waiters.isEmpty {
        let request: EtcdTxnRequest = try transaction(taking: waiters.count, of: name, raised: raised, keys)
        let answer: EtcdTxnResponse = try await client.call(.txn, request)
        guard answer.responses.count >= 2, case .responsePut(let before)? = answer.responses[0].response,
          case .responseRange(let found)? = answer.responses[1].response
        else { throw unexpected }
        let first: Int64 = try before.prevKv.version + 1 + number(found, of: name)
        for offset in 0..<(answer.succeeded ? waiters.count : 1) {
          waiters.removeFirst().answer.yield(first + Int64(offset))
        }
        raised = found
      }
    } catch {
      for waiter in waiters { waiter.answer.finish(throwing: error) }
    }
  }

  /// Takes one number, and the others by raising the sequence. If another process has raised it meanwhile, it takes only the one.
  private static func transaction(
    taking count: Int, of name: String, raised: EtcdRangeResponse?, _ keys: EtcdKeys
  ) throws -> EtcdTxnRequest {
    let key: Data = keys.raised(name)
    var transaction = EtcdTxnRequest()
    transaction.success = [
      .with { $0.request = .requestPut(.with { ($0.key, $0.prevKv) = (keys.sequence(name), true) }) },
      .with { $0.request = .requestRange(range(key)) },
    ]
    guard count > 1, let raised else { return transaction }
    let value = Data("\(try number(raised, of: name) + Int64(count - 1))".utf8)
    transaction.compare = [.revision(of: key, is: raised.kvs.first?.modRevision ?? 0)]
    transaction.failure = transaction.success
    transaction.success.append(.with { $0.request = .requestPut(.with { ($0.key, $0.value) = (key, value) }) })
    return transaction
  }

  /// Has every later number be above `number`.
  func raise(_ name: String, to number: Int64) async throws {
    guard number < SequenceNumbers.usable.upperBound else { throw SequenceNumbers.error(name, at: number) }
    while true {
      // Both only grow: read one after the other they are not more than they are together.
      let raised = try await client.call(.range, Self.range(keys.raised(name)))
      let count = try await client.call(.range, Self.range(keys.sequence(name))).kvs.first?.version ?? 0
      guard try count + Self.number(raised, of: name) < number else { return }
      var put = EtcdPutRequest()
      (put.key, put.value) = (keys.raised(name), Data("\(number - count)".utf8))
      var operation = EtcdRequestOp()
      operation.request = .requestPut(put)
      var transaction = EtcdTxnRequest()
      transaction.compare = [.revision(of: put.key, is: raised.kvs.first?.modRevision ?? 0)]
      transaction.success = [operation]
      // Another one may have raised it meanwhile, by less.
      if try await client.call(.txn, transaction).succeeded { return }
    }
  }

  private static func range(_ key: Data) -> EtcdRangeRequest {
    var range = EtcdRangeRequest()
    range.key = key
    return range
  }

  private static func number(_ raised: EtcdRangeResponse, of name: String) throws -> Int64 {
    let number: Int64 = raised.kvs.first.flatMap { Int64(String(decoding: $0.value, as: UTF8.self)) } ?? 0
    guard SequenceNumbers.usable.contains(number) else { throw SequenceNumbers.error(name, at: number) }
    return number
  }

  private static let unexpected = MetadataError.storage("etcd returned an unexpected response.")
}

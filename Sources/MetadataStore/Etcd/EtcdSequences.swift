import EventLoops
import FoundationEssentials

/// Numbers that are given once. A number is how often the sequence's key was put, plus what the sequence was raised by.
final class EtcdSequences: Sendable {
  private let client: EtcdClient
  private let keys: EtcdKeys
  /// The last number that this process was given of each sequence.
  private let given = NIOLockedValueBox<[String: Int64]>([:])

  init(client: EtcdClient, keys: EtcdKeys) {
    self.client = client
    self.keys = keys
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
    var put = EtcdPutRequest()
    put.key = keys.sequence(name)
    put.prevKv = true
    var count = EtcdRequestOp()
    count.request = .requestPut(put)
    var look = EtcdRequestOp()
    look.request = .requestRange(Self.range(keys.raised(name)))
    var transaction = EtcdTxnRequest()
    transaction.success = [count, look]
    let answer = try await client.call(.txn, transaction).responses
    guard answer.count == 2, case .responsePut(let before)? = answer[0].response,
      case .responseRange(let raised)? = answer[1].response
    else { throw Self.unexpected }
    return try before.prevKv.version + 1 + Self.number(raised, of: name)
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

import EventLoops
import FoundationEssentials

/// Carries out one transaction as `EtcdWrite` decides.
struct EtcdChange: Sendable {
  /// The change of one record.
  struct Part: Sendable {
    let key: String
    /// The key in etcd.
    let record: Data
    /// Nil deletes the record.
    let value: Data?
    /// The revision that the record must have, 0 if it must be absent, or nil for any.
    let revision: Int64?
    /// Whether the record only has to be at `revision`, and stays as it is.
    var isCondition: Bool = false

    /// The key is in both the condition and the operation.
    var byteCount: Int { 2 * record.count + (value?.count ?? 0) }

    fileprivate func operation(lease: MetadataLease?) -> EtcdRequestOp {
      guard let value else { return .with { $0.request = .requestDeleteRange(.with { $0.key = record }) } }
      return .with {
        $0.request = .requestPut(.with { ($0.key, $0.value, $0.lease) = (record, value, lease?.id ?? 0) })
      }
    }
  }

  let client: EtcdClient
  let session: EtcdSession
  let leases: EtcdLeases

  /// Makes all parts or none. There must be at least one, and their keys must differ.
  /// - Returns: the version of the change.
  /// - Throws: `MetadataError`, or `EtcdFailure` if etcd is full, or has rejected several parts without making them.
  func run(_ parts: [Part], lease: MetadataLease?, patience: EtcdPatience) async throws -> MetadataVersion {
    var patience: EtcdPatience = patience
    func unknown(_ reason: String) -> MetadataError {
      let subject: String = parts.count == 1 ? "the change to \(parts[0].key)" : "the change"
      return .storage("etcd is not responding (\(reason)); \(subject) may or may not have been applied.")
    }
    while true {
      var slot: EtcdSession.Slot
      do {
        slot = try await session.take()
      } catch let failure as EtcdFailure where !failure.isFull {
        throw failure.metadataError
      }
      var write = EtcdWrite(markerRevision: slot.revision)
      var reason = "the etcd session expired"
      while write.step == .change || write.step == .settle {
        do {
          let answer = try await client.attempt(
            .txn, transaction(parts, lease, write, slot), timeout: patience.attempt(client.configuration.attemptTimeout)
          )
          write.receive(Self.read(answer))
          continue
        } catch {
          switch error {
          case .closed: throw MetadataError.closed
          case .lost(let text):
            write.receive(.lost)
            reason = text
          case .busy(let text), .unable(let text): reason = text
          case .refused(.notFound, _):
            // One of the two leases has ended.
            if let lease, try await !exists(lease) {
              lease.markExpired()
              throw MetadataError.leaseExpired
            }
            session.forget(slot.lease)
            write.receive(.sessionEnded)
            continue
          case .refused where error.isFull: throw error
          case .refused where parts.count > 1 && !write.isUncertain:
            session.give(slot)
            throw error
          case .refused: throw error.metadataError
          }
        }
        guard let wait = patience.pause() else { throw unknown(reason) }
        try await pause(for: wait)
      }
      slot.revision = write.markerRevision
      switch write.step {
      case .made(let revision):
        session.give(slot)
        return MetadataVersion(rawValue: revision)
      case .mismatch:
        session.give(slot)
        throw MetadataError.versionMismatch(key: parts[0].key)
      case .sessionLost:
        session.forget(slot.lease)
        guard let wait = patience.pause() else { throw unknown(reason) }
        try await pause(for: wait)
      case .unknown, .change, .settle:
        throw unknown(reason)
      }
    }
  }

  private func exists(_ lease: MetadataLease) async throws -> Bool {
    do {
      return try await leases.exists(lease.id)
    } catch let failure as EtcdFailure {
      throw failure.metadataError
    }
  }

  private func transaction(_ parts: [Part], _ lease: MetadataLease?, _ write: EtcdWrite, _ slot: EtcdSession.Slot)
    -> EtcdTxnRequest
  {
    let marker = Data(slot.key)
    let isChange = write.step == .change
    var put = EtcdPutRequest()
    (put.key, put.value, put.lease) = (marker, Data([isChange ? 1 : 0]), slot.lease.id)
    var mark = EtcdRequestOp()
    mark.request = .requestPut(put)
    var range = EtcdRangeRequest()
    range.key = marker
    var look = EtcdRequestOp()
    look.request = .requestRange(range)
    var transaction = EtcdTxnRequest()
    transaction.compare = [.revision(of: marker, is: write.markerRevision)]
    for part in parts where isChange {
      if let revision = part.revision { transaction.compare.append(.revision(of: part.record, is: revision)) }
      if !part.isCondition { transaction.success.append(part.operation(lease: lease)) }
    }
    transaction.success.append(mark)
    transaction.failure = [look]
    return transaction
  }

  private static func read(_ answer: EtcdTxnResponse) -> EtcdWrite.Answer {
    if answer.succeeded { return .done(revision: answer.header.revision) }
    guard case .responseRange(let found)? = answer.responses.first?.response, let marker = found.kvs.first else {
      return .refused(nil)
    }
    return .refused(EtcdWrite.Marker(revision: marker.modRevision, isOfChange: marker.value.first == 1))
  }
}

extension EtcdCompare {
  /// That the key was last changed at `revision`; 0: that there is no such key.
  static func revision(of key: Data, is revision: Int64) -> EtcdCompare {
    var compare = EtcdCompare()
    compare.result = .equal
    compare.target = .mod
    compare.key = key
    compare.modRevision = revision
    return compare
  }
}

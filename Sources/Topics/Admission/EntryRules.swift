import Bytes
import Catalog
import PulsarWire

/// The checks that persistent and non-persistent topics apply to each entry. It holds only numbers, so it is cheap to
/// make for each one.
struct EntryRules {
  private let maxMessageSize: Int
  private let topicMessageSize: Int?
  private let isEncryptionRequired: Bool
  private let limits: EntryLimits

  @inline(__always)
  init(_ policies: Boxed<EffectivePolicies>) {
    maxMessageSize = policies.value.maxMessageSize
    topicMessageSize = policies.value.ownMessageSize
    isEncryptionRequired = policies.value.isEncryptionRequired
    limits = policies.value.entryLimits
  }

  /// Why the entry is rejected, if it is. An entry that another region has accepted only has to be intact and to fit.
  @inline(__always)
  func refusal(of send: PublishRun.Send, in run: PublishRun, isOfClient: Bool) -> BrokerError? {
    switch run.fault(of: send) {
    case .checksum(let reason): return BrokerError(.checksum, reason)
    case .malformed(let reason): return BrokerError(.notAllowed, "The message cannot be stored: \(reason)")
    case .tooLarge(let size): return Self.tooLarge(size, limit: maxMessageSize)
    case nil: break
    }
    let size = send.body.count
    if size > maxMessageSize + PulsarProtocol.frameOverhead { return Self.tooLarge(size, limit: maxMessageSize) }
    guard isOfClient else { return nil }
    // Clients make chunks as large as the broker allows.
    if let limit = topicMessageSize, size > limit, !send.isChunk { return Self.tooLarge(size, limit: limit) }
    if isEncryptionRequired, !send.isEncrypted { return BrokerError(.notAllowed, "Messages must be encrypted") }
    if let refusal = limits.refusal(ofMessages: Int(send.claimedMessages), run.metadata(of: send)) { return refusal }
    if !send.isClaimPossible { return Self.impossibleBatch(send) }
    return send.isPlain ? nil : Self.refusal(ofReservedFields: run.metadata(of: send))
  }

  private static func tooLarge(_ size: Int, limit: Int) -> BrokerError {
    BrokerError(.notAllowed, "A message of \(size) bytes is larger than the limit of \(limit)")
  }

  private static func impossibleBatch(_ send: PublishRun.Send) -> BrokerError {
    BrokerError(
      .notAllowed,
      "Invalid num_messages_in_batch \(send.claimedMessages): expected at least 1 and no more than the payload can hold"
    )
  }

  /// These fields would keep an acknowledged message from being replicated.
  private static func refusal(ofReservedFields metadata: MessageMetadataView) -> BrokerError? {
    guard metadata.isReplicated || metadata.markerType != nil else { return nil }
    return BrokerError(.notAllowed, "Only replicators may publish messages with replicated_from or marker_type")
  }
}

import Bytes
import EventLoops

/// What a connection keeps for its TLS: the engine, and the writes that are not encrypted yet. Confined to the connection's loop.
final class TLSSession {
  let engine: TLSEngine
  private let context: TLSContext
  var writes = WriteQueue()
  /// Ends a handshake that takes too long, and later checks that the peer's certificate is still valid.
  var timer: Scheduled<Void>?
  var isHandshaking = true
  /// The engine must not be used to send any more.
  var hasFailed = false
  private var saidGoodbye = false

  init(_ context: TLSContext, _ serverHostname: String?) throws(TLSError) {
    self.context = context
    engine = try TLSEngine(context: context.current, serverHostname: serverHostname)
  }

  /// Moves handshake messages and alerts to `queue`. Answers whether there were any.
  func takeOutput(into queue: inout WriteQueue) -> Bool {
    guard engine.hasOutput else { return false }
    var bytes = ByteBuffer()
    engine.takeOutput(into: &bytes)
    queue.append(bytes, nil)
    queue.markFlush()
    return true
  }

  /// Puts close_notify into `queue`, once. Answers whether it did.
  func sayGoodbye(into queue: inout WriteQueue) -> Bool {
    guard !isHandshaking, !hasFailed, !saidGoodbye else { return false }
    saidGoodbye = true
    engine.closeOutput()
    return takeOutput(into: &queue)
  }

  /// Ends everything; answers the promises of what was not encrypted.
  func end() -> [EventLoopPromise<Void>] {
    timer?.cancel()
    return writes.removeAll()
  }

  /// Closes the connection when the other end's verified chain expires or is revoked, or the CA of a peer or client is removed.
  func watchCertificate(of connection: Connection) {
    guard connection.peer?.isVerified == true || engine.peerProof != nil || engine.guestChain != nil,
      let expiryMs = engine.peerExpiryMs
    else {
      return
    }
    scheduleCheck(of: connection, expiryMs: expiryMs)
  }

  private func scheduleCheck(of connection: Connection, expiryMs: Int64) {
    // Even without a CRL the wait is bounded, because the wall clock can be set.
    let hasCRL = context.configuration.rules.revocationsFile != nil
    let intervalMs: Int64 = engine.peerProof != nil ? 1000 : hasCRL ? 5000 : 60_000
    let delay = TimeAmount.milliseconds(max(1, min(intervalMs, expiryMs - WallClock.nowMs())))
    timer = connection.eventLoop.scheduleTask(in: delay) { [weak connection] in
      if let connection, connection.isActive { connection.tlsSession?.check(connection, expiryMs: expiryMs) }
    }
  }

  private func check(_ connection: Connection, expiryMs: Int64) {
    if WallClock.nowMs() >= expiryMs {
      connection.close(TLSError.certificateRejected("certificate has expired"))
    } else if isRevoked {
      connection.close(TLSError.certificateRejected("certificate revoked"))
    } else if engine.hasLostRoot(in: context.current) {
      connection.close(TLSError.certificateRejected("its CA was removed from the trust file"))
    } else {
      scheduleCheck(of: connection, expiryMs: expiryMs)
    }
  }

  /// Why the other end is not who was called, though its certificate is valid.
  func refusal(of peer: TLSPeer?) -> TLSError? {
    guard let called = context.configuration.rules.calledRegion, let issuer = peer?.issuingRegion, issuer != called
    else { return nil }
    return .certificateRejected("the CA of region \(issuer) may not issue certificates for region \(called)")
  }

  private var isRevoked: Bool {
    if let proof = engine.peerProof, context.configuration.peerAuthorities?.isTrusted(proof) != true { return true }
    return engine.isRevoked(by: context.current)
  }
}

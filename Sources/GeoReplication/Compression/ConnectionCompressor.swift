import Bytes
import EventLoops
import PulsarClient
import PulsarWire

/// The zstd stream that all replication streams of one connection share. Confined to the connection's loop.
final class ConnectionCompressor: @unchecked Sendable {
  private static let idleTime: TimeAmount = .seconds(30)

  /// May be changed from any thread.
  let setting: NIOLockedValueBox<LinkCompression>
  let pacer: CompressionPacer
  private let connection: PulsarConnection
  private var frames: FrameCompressor
  private var cpu: CPUBackoff
  /// Nil while there is no zstd context, and so no timer.
  private var lastUse: NIODeadline?

  init(of connection: PulsarConnection, setting: LinkCompression, pacer: CompressionPacer) {
    (self.connection, self.setting, self.pacer) = (connection, NIOLockedValueBox(setting), pacer)
    frames = FrameCompressor(maxMessageSize: connection.maxMessageSize)
    cpu = CPUBackoff(zstdTime: pacer.zstdTime, now: .now())
  }

  /// The level at which a stream compresses now; nil if it does not.
  func level(for ratio: RatioBackoff, now: NIODeadline) -> Int? {
    switch setting.withLockedValue({ $0 }) {
    case .off: nil
    case .level(let level): level
    case .auto: cpu.allowsCompression(zstdTime: pacer.zstdTime, now: now) && ratio.allowsCompression(now: now) ? 1 : nil
    }
  }

  /// Returns the frames that must be written in place of `head` and `tail`; nil if those are to be written unchanged.
  func compress(_ head: ByteBuffer, _ tail: ByteBuffer, ratio: inout RatioBackoff) -> ByteBuffer? {
    let (size, start): (Int, NIODeadline) = (head.readableBytes + tail.readableBytes, .now())
    defer { cpu.sent(size, isPathFull: !connection.isWritable) }
    // zstd fails only for lack of memory, and replication works without it.
    guard let level = level(for: ratio, now: start), !pacer.isOverrun(level: level),
      let output = try? frames.compress(head, tail, level: level)
    else {
      return nil
    }
    let end: NIODeadline = .now()
    pacer.compressed(size, level: level, in: end - start)
    ratio.compressed(bytes: size, to: output.readableBytes, now: end)
    if lastUse == nil { endIfUnused(since: end) }
    lastUse = end
    return output
  }

  private func endIfUnused(since time: NIODeadline) {
    connection.eventLoop.scheduleTask(deadline: time + Self.idleTime) { [weak self] in
      guard let self else { return }
      if let lastUse, lastUse > time { return endIfUnused(since: lastUse) }
      lastUse = nil
      connection.write(frames.end())
      connection.flush()
    }
  }
}

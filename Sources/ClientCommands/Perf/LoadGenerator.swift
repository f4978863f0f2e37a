import EventLoops
import Glibc
import PulsarClient

/// One producer under load: as fast as it can, or at a steady rate.
struct LoadGenerator {
  let producer: Producer
  let size: Int
  /// Messages a second; `nil` is as fast as it goes.
  let rate: Double?
  /// Put the time of publishing into the payload's first 8 bytes.
  let stampsTime: Bool
  /// Fill each payload with new random bytes. A link would compress a repeated payload to almost nothing.
  var randomizes: Bool = false
  /// Receipts; with a rate the latency counts from the moment the message was due.
  let recorder: LatencyRecorder

  /// Publishes until the task is cancelled or the producer is closed.
  func run() async {
    var message = Message(PayloadSource.payload(bytes: stampsTime ? max(8, size) : size))
    let clock = ContinuousClock()
    // Producers in phase would send all their messages in bursts.
    var pacer = rate.map { Pacer(rate: $0, start: clock.now + .seconds(min(1, 1 / $0) * .random(in: 0..<1))) }
    var sinceYield = 0
    var noise: UInt64 = .random(in: 1 ... .max)
    while !Task.isCancelled {
      var start = NIODeadline.now()
      if let due = pacer?.next() {
        let rest = due - clock.now
        start = start + TimeAmount(rest)
        if rest > .microseconds(200) {
          do { try await pause(for: rest) } catch { return }
        }

      }
      if randomizes { message.payload.withUnsafeMutableReadableBytes { Self.fill($0, from: &noise) } }
      if stampsTime { message.payload.setInteger(Clock.nowMicroseconds(), at: message.payload.readerIndex) }

      let bytes = message.payload.readableBytes
      let recorder = self.recorder
      while !producer.enqueue(
        message,
        completion: { [start] result in
          switch result {
          case .success: recorder.record(.now() - start, bytes: bytes)
          case .failure(.closed): break
          case .failure(let error): recorder.fail(error)
          }
        })
      {
        if Task.isCancelled { return }
        await producer.waitForRoom(for: message)
      }
      sinceYield += 1
      if sinceYield & 1023 == 0 { await Task.yield() }
    }
  }

  /// Xorshift, because the system's generator would limit the load.
  @_optimize(speed)
  private static func fill(_ bytes: UnsafeMutableRawBufferPointer, from state: inout UInt64) {
    for offset in stride(from: 0, through: bytes.count - 8, by: 8) {
      state ^= state << 13
      state ^= state >> 7
      state ^= state << 17
      bytes.storeBytes(of: state, toByteOffset: offset, as: UInt64.self)
    }
  }
}

extension Clock {
  /// Microseconds since 1970.
  static func nowMicroseconds() -> Int64 {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1000
  }
}

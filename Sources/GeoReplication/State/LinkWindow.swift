import EventLoops

/// How many bytes a stream may have under way, so that throughput does not depend on the round trip.
///
/// The window is twice the bandwidth-delay product, from the best delivery rate and the shortest round trip seen of
/// late, within fixed bounds. While the path is not full, the rate that is measured is the window divided by the round
/// trip. So as long as round trips show no queue, the window is 32 times the product: it fills a long path after one round trip.
/// Before that, a new stream takes the path for a fast one. The socket, not the window, keeps a slow path from being flooded.
public struct LinkWindow: Sendable {
  /// Smallest and largest window, in bytes.
  public struct Bounds: Sendable, Equatable {
    /// The window on a short path before anything was measured.
    public var minimum: Int
    /// The memory that one stream may hold on to.
    public var maximum: Int

    /// Bounds in bytes; the larger of the two is the maximum.
    public init(minimum: Int, maximum: Int) {
      self.minimum = max(1, min(minimum, maximum))
      self.maximum = max(minimum, maximum, 1)
    }
  }

  /// Time over which the best delivery rate counts.
  static let rateMemory = TimeAmount.seconds(10)
  /// Time over which the shortest round trip counts.
  static let roundTripMemory = TimeAmount.seconds(60)

  /// Bytes a second that a new stream may send until its first acknowledgement.
  static let assumedRate = 400e6

  private let bounds: Bounds
  /// Of a new stream, until its first acknowledgement.
  private var firstSize = 0
  private var delivered: Int = 0
  private var lastRoundTrip: Int64 = 0
  private var rate = WindowedExtreme<Double>(memory: rateMemory, isBetter: { $0 > $1 })
  private var roundTrip = WindowedExtreme<Int64>(memory: roundTripMemory, isBetter: { $0 < $1 })

  /// A window for which nothing was measured.
  public init(bounds: Bounds) {
    self.bounds = bounds
  }

  /// Total of the bytes that were acknowledged; a sender notes it with every entry that it sends.
  public var deliveredBytes: Int { delivered }

  /// Bytes that may be under way now.
  public var size: Int { max(firstSize, measuredSize) }

  private var measuredSize: Int {
    guard let rate = rate.value, let roundTrip = roundTrip.value else { return bounds.minimum }
    let product = rate * Double(roundTrip) / 1e9
    guard product.isFinite else { return bounds.minimum }
    let gain = lastRoundTrip - roundTrip < roundTrip / 2 ? 32.0 : 2
    return Int(min(max(gain * product, Double(bounds.minimum)), Double(bounds.maximum)))
  }

  /// The shortest round trip of late, from sending an entry to the word that it is stored.
  public var minimumRoundTrip: TimeAmount? { roundTrip.value.map { .nanoseconds($0) } }

  /// A stream begins on a path with this round trip. Its first round trip would otherwise be nearly idle.
  public mutating func begin(roundTrip: TimeAmount) {
    firstSize = Int(min(Self.assumedRate * Double(roundTrip.nanoseconds) / 1e9, Double(bounds.maximum)))
  }

  /// Takes note of an acknowledgement.
  ///
  /// - Parameters:
  ///   - bytes: how much was acknowledged.
  ///   - sentAt: when the newest of the acknowledged entries was sent.
  ///   - deliveredWhenSent: ``deliveredBytes`` at that time.
  ///   - now: the time of the acknowledgement.
  public mutating func acknowledged(bytes: Int, sentAt: NIODeadline, deliveredWhenSent: Int, now: NIODeadline) {
    delivered += bytes
    firstSize = 0
    let elapsed = (now - sentAt).nanoseconds
    guard elapsed > 0 else { return }
    lastRoundTrip = elapsed
    roundTrip.add(elapsed, now: now)
    rate.add(Double(delivered - deliveredWhenSent) * 1e9 / Double(elapsed), now: now)
  }
}

/// The best of the samples of a sliding time, kept as the few samples that can still become the best.
struct WindowedExtreme<Value: Comparable & Sendable>: Sendable {
  private let memory: TimeAmount
  private let isBetter: @Sendable (Value, Value) -> Bool
  private var samples: [(value: Value, at: NIODeadline)] = []

  init(memory: TimeAmount, isBetter: @escaping @Sendable (Value, Value) -> Bool) {
    self.memory = memory
    self.isBetter = isBetter
  }

  var value: Value? { samples.first?.value }

  mutating func add(_ value: Value, now: NIODeadline) {
    while let last = samples.last, !isBetter(last.value, value) { samples.removeLast() }
    samples.append((value, now))
    while let first = samples.first, samples.count > 1, now - first.at > memory { samples.removeFirst() }
    // Samples that come fast and get ever worse would pile up; the memory needs no finer grain than this.
    if samples.count > 64 { samples.removeSubrange(1..<2) }
  }
}

import Statistics

/// The metrics of a link in one step of its history. NaN stands for an unknown value, which keeps a sample at 24 bytes.
struct LinkSample: Sendable {
  static let unknown: LinkSample = LinkSample()

  var behindSeconds: Float = .nan
  var behindBytes: Float = .nan
  var messagesPerSecond: Float = .nan
  var bytesPerSecond: Float = .nan
  var rttMs: Float = .nan
  var compressionRatio: Float = .nan

  private init() {}

  init(_ link: MeshLag.Link, hasRates: Bool) {
    guard link.isCurrent else { return }
    behindSeconds = Float(link.lag.behindSeconds ?? .nan)
    behindBytes = link.lag.behindBytes.map { Float($0) } ?? .nan
    if link.lag.connected { rttMs = Float(link.lag.rttMs ?? .nan) }
    compressionRatio = Float(link.lag.wire?.compressionRatio ?? .nan)
    guard hasRates else { return }
    (messagesPerSecond, bytesPerSecond) = (Float(link.lag.outMessagesPerSecond), Float(link.lag.outBytesPerSecond))
  }

  /// Takes a later sample of the same step. It keeps the peak of the lag, and the latest known value of the others.
  mutating func update(with later: LinkSample) {
    behindSeconds = .maximum(behindSeconds, later.behindSeconds)
    behindBytes = .maximum(behindBytes, later.behindBytes)
    for metric in [\Self.messagesPerSecond, \.bytesPerSecond, \.rttMs, \.compressionRatio]
    where !later[keyPath: metric].isNaN {
      self[keyPath: metric] = later[keyPath: metric]
    }
  }

  /// The sum of two tenants on the same link. It is unknown if either part is unknown.
  static func + (a: LinkSample, b: LinkSample) -> LinkSample {
    var sum: LinkSample = .unknown
    if !a.behindSeconds.isNaN, !b.behindSeconds.isNaN { sum.behindSeconds = max(a.behindSeconds, b.behindSeconds) }
    sum.behindBytes = a.behindBytes + b.behindBytes
    sum.messagesPerSecond = a.messagesPerSecond + b.messagesPerSecond
    sum.bytesPerSecond = a.bytesPerSecond + b.bytesPerSecond
    sum.rttMs = .maximum(a.rttMs, b.rttMs)
    return sum
  }
}

extension MeshHistory.Link {
  init(from: String, to: String, samples: [LinkSample]) {
    func values(_ metric: (LinkSample) -> Float, scale: Double) -> [Double?] {
      samples.map { metric($0).isFinite ? (Double(metric($0)) * scale).rounded() / scale : nil }
    }
    self.init(
      from: from, to: to, behindSeconds: values(\.behindSeconds, scale: 1000),
      behindBytes: values(\.behindBytes, scale: 1), messagesPerSecond: values(\.messagesPerSecond, scale: 10),
      bytesPerSecond: values(\.bytesPerSecond, scale: 1), rttMs: values(\.rttMs, scale: 100),
      compressionRatio: values(\.compressionRatio, scale: 100))
  }
}

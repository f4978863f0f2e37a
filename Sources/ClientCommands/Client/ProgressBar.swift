import MeshHealth

/// Shows a count of messages, their rate and the remaining time on the ``ProgressLine``.
struct ProgressBar {
  private let total: Int?
  private let start = ContinuousClock.now
  private var drawn: ContinuousClock.Instant?

  init(total: Int?) {
    self.total = total
  }

  /// - Parameter estimate: replaces a total that was not known at the start.
  mutating func update(_ done: Int, of estimate: Int? = nil) {
    guard ProgressLine.isAvailable else { return }
    let now = ContinuousClock.now
    guard now - start > .milliseconds(500), drawn.map({ now - $0 > .milliseconds(200) }) ?? true else { return }
    drawn = now
    let seconds = (now - start).inSeconds
    let rate = Double(done) / seconds
    var line = "\(done) messages  \(Humanize.fixed(rate, digits: 0))/s"
    if let total = estimate ?? total, total > 0 {
      let part = min(1, Double(done) / Double(total))
      let filled = Int(part * 20)
      let bar = String(repeating: "#", count: filled) + String(repeating: ".", count: 20 - filled)
      let left = rate > 0 ? Humanize.seconds(Double(max(0, total - done)) / rate) : "?"
      line = "[\(bar)] \(Int(part * 100)) %  \(done)/\(total)  \(Humanize.fixed(rate, digits: 0))/s  \(left) left"
    }
    ProgressLine.update(line)
  }
}

extension Duration {
  package var inSeconds: Double { Double(components.seconds) + Double(components.attoseconds) / 1e18 }
}

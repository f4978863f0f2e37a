/// The samples of one link in the latest steps. Steps are numbered from 1970.
struct SampleRing: Sendable {
  static let capacity: Int64 = 720

  private var samples: [LinkSample] = Array(repeating: .unknown, count: Int(SampleRing.capacity))
  private(set) var steps: ClosedRange<Int64>

  init(step: Int64) { steps = step...step }

  subscript(step: Int64) -> LinkSample { steps.contains(step) ? samples[Self.slot(step)] : .unknown }

  /// Skipped steps are unknown. If the clock was set back, the steps after `step` are dropped.
  mutating func record(_ sample: LinkSample, step: Int64) {
    if step < steps.lowerBound || step - steps.upperBound >= Self.capacity { self = SampleRing(step: step) }
    for skipped in stride(from: steps.upperBound + 1, through: step, by: 1) { samples[Self.slot(skipped)] = .unknown }
    steps = max(steps.lowerBound, step - Self.capacity + 1)...step
    samples[Self.slot(step)].update(with: sample)
  }

  private static func slot(_ step: Int64) -> Int { Int((step % capacity + capacity) % capacity) }
}

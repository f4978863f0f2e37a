/// When each namespace must be looked at again. A tick on which nothing is due touches none of them.
struct Agenda: Sendable {
  private var due: [String: BootTime] = [:]
  private var earliest: BootTime = .distantFuture

  mutating func set(_ namespace: String, to time: BootTime) {
    due[namespace] = time == .distantFuture ? nil : time
    earliest = min(earliest, time)
  }

  mutating func takeDue(at now: BootTime) -> [String] {
    guard earliest <= now else { return [] }
    let taken: [String] = due.filter { $0.value <= now }.keys.sorted()
    for namespace in taken { due[namespace] = nil }
    earliest = due.values.min() ?? .distantFuture
    return taken
  }
}

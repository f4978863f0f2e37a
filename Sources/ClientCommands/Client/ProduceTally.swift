import EventLoops
import MeshHealth
import PulsarClient

/// Counts what `produce` publishes, so that it can be said at any moment.
final class ProduceTally: Sendable {
  private struct State {
    var start = ContinuousClock.now
    var handed = 0
    var stored = 0
    var failed = 0
    var bytes = 0
    var firstError: PulsarClientError?
    /// Its message, counted from 1: of a file, its line.
    var firstFailed = 0
  }

  private let topic: String
  private let state = NIOLockedValueBox(State())

  init(topic: String) {
    self.topic = topic
  }

  /// The time begins now.
  func begin() {
    state.withLockedValue { $0.start = .now }
  }

  /// So many messages were given to the producer.
  func handed(_ count: Int) {
    state.withLockedValue { $0.handed = count }
  }

  /// What became of a message.
  func note(_ result: Result<MessageID, PulsarClientError>, number: Int, bytes: Int) {
    state.withLockedValue { state in
      switch result {
      case .success:
        state.stored += 1
        state.bytes += bytes
      case .failure(let error):
        state.failed += 1
        if state.firstError == nil { (state.firstError, state.firstFailed) = (error, number) }
      }
    }
  }

  /// How many were stored, and the first error.
  var progress: (stored: Int, failure: PulsarClientError?) {
    state.withLockedValue { ($0.stored, $0.firstError) }
  }

  var summary: ProduceSummary {
    let state = state.withLockedValue { $0 }
    return ProduceSummary(
      topic: topic, published: state.stored, failed: state.failed,
      unanswered: max(0, state.handed - state.stored - state.failed), bytes: state.bytes,
      seconds: (ContinuousClock.now - state.start).inSeconds,
      firstError: state.firstError.map { Self.sentence($0, state.firstFailed) })
  }

  private static func sentence(_ error: PulsarClientError, _ number: Int) -> String {
    guard case .messageTooLarge = error else { return "\(error)" }
    return "message \(number): \(error), or use --chunking"
  }
}

/// What `produce` did.
struct ProduceSummary: Encodable {
  let topic: String
  let published: Int
  let failed: Int
  /// Given to the region, which had not answered when the command was ended.
  let unanswered: Int
  let bytes: Int
  let seconds: Double
  let messagesPerSecond: Double
  let megabytesPerSecond: Double
  let firstError: String?

  init(
    topic: String, published: Int, failed: Int, unanswered: Int, bytes: Int, seconds: Double, firstError: String?
  ) {
    self.topic = topic
    self.published = published
    self.failed = failed
    self.unanswered = unanswered
    self.bytes = bytes
    self.seconds = seconds
    messagesPerSecond = seconds > 0 ? Double(published) / seconds : 0
    megabytesPerSecond = seconds > 0 ? Double(bytes) / 1e6 / seconds : 0
    self.firstError = firstError
  }

  var sentence: String {
    var text =
      "published \(published) message\(published == 1 ? "" : "s") (\(Humanize.bytes(Double(bytes)))) to \(topic)"
      + " in \(Humanize.fixed(seconds, digits: 2)) s: \(Humanize.fixed(messagesPerSecond, digits: 0))/s"
    if failed > 0 { text += "; \(failed) failed, first error: \(firstError ?? "unknown")" }
    if unanswered > 0 { text += "; \(unanswered) more were not yet acknowledged and may have been stored" }
    return text
  }
}

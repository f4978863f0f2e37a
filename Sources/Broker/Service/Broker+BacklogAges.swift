import Catalog
import EventLoops
import Subscriptions
import Telemetry
import TopicLog
import Topics

/// The age of a backlog costs a read, so it is measured only for a scrape of the metrics.
extension Broker {
  private struct AgeReading: Sendable {
    let name: TopicName
    /// Nil if the topic is not loaded.
    let topic: Topic?
    let position: Position
    let lastReadMs: Int64
  }

  private static let ageReadings: (atOnce: Int, time: TimeAmount) = (16, .milliseconds(500))

  /// Reads the first entry of each backlog whose start has changed. Slow storage must not fail a scrape, so the time is
  /// limited, and the next call continues with the topics that were left out.
  package func measureBacklogAges() async {
    let readings = await dueAgeReadings()
    guard !readings.isEmpty else { return }
    let (loop, deadline) = (group.next(), NIODeadline.now() + Self.ageReadings.time)
    let (end, continuation) = AsyncStream.makeStream(of: Void.self)
    let timer = loop.scheduleTask(deadline: deadline) { continuation.finish() }
    defer { timer.cancel() }
    Task(on: loop) { [self] in
      await withTaskGroup(of: Void.self) { tasks in
        for (index, reading) in readings.enumerated() {
          if index >= Self.ageReadings.atOnce { await tasks.next() }
          guard NIODeadline.now() < deadline else { break }
          tasks.addTask {
            await self.logger.attempt("read the age of a backlog", level: .debug) { try await self.take(reading) }
          }
        }
      }
      continuation.finish()
    }
    for await _ in end {}
  }

  private func dueAgeReadings() async -> [AgeReading] {
    var byLoop: [AnyHashable: [Topic]] = [:]
    for case .persistent(let topic) in directory.all { byLoop[topic.eventLoop.id, default: []].append(topic) }
    var due: [AgeReading] = []
    for topics in byLoop.values {
      due += await topics[0].eventLoop.perform {
        topics.compactMap { topic -> AgeReading? in
          guard let start = topic.unreadBacklogStart else { return nil }
          return AgeReading(name: topic.name, topic: topic, position: start.position, lastReadMs: start.lastReadMs)
        }
      }
    }
    for (name, summary) in idleSummaries().detailed where summary.oldestMs == 0 {
      guard let start = summary.backlogStart else { continue }
      due.append(AgeReading(name: name, topic: nil, position: start, lastReadMs: 0))
    }
    return due.sorted { $0.lastReadMs < $1.lastReadMs }
  }

  private func take(_ reading: AgeReading) async throws {
    if let topic = reading.topic { return try await topic.readBacklogAge(at: reading.position) }
    guard let entry = try await loader.readStored(reading.position, of: reading.name, on: group.next()) else {
      return
    }
    let storedMs = EntryTime.storedMs(entry.payload)
    idleTopics.update(reading.name) { if $0.backlogStart == reading.position { $0.oldestMs = storedMs } }
  }
}

import AdminClient
import Catalog
import EventLoops
import PulsarClient

/// Creates, fills and deletes topics in a local namespace without retention, and in the end sometimes deletes the namespace.
final class Mistakes: @unchecked Sendable {
  /// A topic from its creation to its deletion.
  private final class Life: @unchecked Sendable {
    let number: Int
    let topic: TopicName
    let partitions: Int
    var receipts: [(key: String, atMs: Int64)] = []
    var doomedAtMs: Int64 = .max
    var deletedAtMs: Int64 = .max

    init(_ number: Int, _ topic: TopicName, partitions: Int) {
      (self.number, self.topic, self.partitions) = (number, topic, partitions)
    }
  }

  static let namespace: NamespaceName = .init(unchecked: "sim", "mistakes")

  private let region: RegionLife
  private let machine: Machine
  private var lives: [Life] = []
  private var isEnding: Bool = false

  init(in region: RegionLife) {
    (self.region, machine) = (region, Machine("\(region.name)-blunderer", in: region.name, region.internet))
    region.guests.append(machine)
    Application.connect(machine, to: region) { try await self.run($0) }
  }

  private var stage: Stage { region.stage }

  /// The last moment of each deleted topic, and the first one without it.
  var timesMs: [Int64] { lives.flatMap { [$0.doomedAtMs - 2, $0.deletedAtMs &+ 2] } }
  var lastMomentMs: Int64? { lives.last.map { $0.doomedAtMs - 2 } }

  /// Advances the time.
  func end() throws {
    isEnding = true
    try stage.run(atMost: .seconds(60)) { machine.isDead ? nil : "R22: a deletion in \(Self.namespace) hangs" }
  }

  /// A topic can be deleted before a ``Chronicle`` has seen it, so this relies on the receipts.
  func fault(in restored: Restored, between times: ClosedRange<Int64>) -> String? {
    for life in lives {
      let logs: [Chronicle.Log] = restored.logs.filter { $0.name.partitionedTopic.localName == life.topic.localName }
      let messages: [SeenMessage] = logs.flatMap(\.messages)
      for (key, atMs) in life.receipts {
        let message: SeenMessage? = messages.first { $0.content.key == key }
        if message != nil, life.deletedAtMs < times.lowerBound { return "has \(key) of the deleted \(life.topic)" }
        guard atMs <= times.lowerBound, times.upperBound < life.doomedAtMs else { continue }
        guard let message else { return "lacks \(key) of \(life.topic), acknowledged at \(Stage.show(atMs))" }
        if restored.schema(of: message, in: life.topic) != RecordSchema(field: life.number).text {
          return "has the wrong schema for \(key) of \(life.topic)"
        }
        if restored.partitions[life.topic.localName] != life.partitions || logs.count != max(1, life.partitions) {
          return "has \(logs.map(\.name)) instead of \(life.partitions) partitions"
        }
        if life.deletedAtMs < .max { stage.tally.note(backup: .deletedTopic) }
      }
    }
    return nil
  }

  private func run(_ client: PulsarClient) async throws {
    let path: String = "/admin/v2/namespaces/\(Self.namespace)"
    try await send("PUT", path, body: #"{"replication_clusters":["\#(region.name)"]}"#)
    while !isEnding {
      let topic = try TopicName("persistent://\(Self.namespace)/\(stage.dice.pick(["a", "a", "b"]))")
      if let old = lives.last(where: { $0.topic == topic }) { try await delete([old], at: self.path(of: old)) }
      let life = Life(lives.count, topic, partitions: stage.dice.pick([0, 0, 1, 2]))
      lives.append(life)
      try await send("PUT", self.path(of: life), body: life.partitions > 0 ? "\(life.partitions)" : nil)
      try await send(
        "PUT", AdminClient.path(of: topic) + "/subscription/keeper", body: #"{"ledgerId":-1,"entryId":-1}"#)
      try await fill(life, client)
      try await pause(for: TimeAmount.milliseconds(stage.dice.pick([4, 4, 500, 2500])))
    }
    if stage.dice.percent(40) { try await delete(lives, at: path) }
    machine.crash()
  }

  private func path(of life: Life) -> String {
    AdminClient.path(of: life.topic) + (life.partitions > 0 ? "/partitions" : "")
  }

  private func fill(_ life: Life, _ client: PulsarClient) async throws {
    var configuration = ProducerConfiguration()
    (configuration.sendTimeout, configuration.schema) = (nil, RecordSchema(field: life.number).proto)
    (configuration.batchingEnabled, configuration.chunkingEnabled) = (false, true)
    configuration.chunkMaxMessageSize = 300
    let producer: Producer = try await client.producer(topic: "\(life.topic)", configuration: configuration)
    for index in 0..<stage.dice.number(1...4) {
      try await pause(for: stage.milliseconds(0...300))
      let key: String = "note \(life.number).\(index)"
      var message = Message(String(repeating: "x", count: stage.dice.pick([0, 10, 700])), key: key)
      if stage.dice.percent(20) { message.deliverAtTimeMs = stage.nowMs + 60_000 }
      _ = try await producer.send(message)
      life.receipts.append((key, stage.nowMs))
    }
    await producer.close()
  }

  private func delete(_ doomed: [Life], at path: String) async throws {
    for life in doomed { life.doomedAtMs = min(life.doomedAtMs, stage.nowMs) }
    try await send("DELETE", path, query: ["force": "true"])
    for life in doomed { life.deletedAtMs = min(life.deletedAtMs, stage.nowMs) }
  }

  /// Repeats a request until it has taken effect.
  private func send(_ method: String, _ path: String, query: [String: String] = [:], body: String? = nil) async throws {
    let admin = try AdminClient(url: region.shape.adminURL(of: region.name), timeout: .seconds(15))
    defer { admin.close() }
    while true {
      stage.note("MISTAKE \(method) \(path) \(body ?? "")")
      do {
        _ = try await admin.send(method, path, query: query, body: body.map { Array($0.utf8) })
        return
      } catch {
        stage.note("MISTAKE \(method) \(path): \(error)")
        if error.status == (method == "PUT" ? 409 : 404) { return }
      }
      try await pause(for: TimeAmount.milliseconds(300))
    }
  }
}

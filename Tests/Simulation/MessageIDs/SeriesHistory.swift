import Catalog
import EventLoops
import Failover
import MetadataStore
import MeshOperations
import PulsarClient
import TopicLog
import Topics

/// Follows the series in the metadata stores, holds the status to its word, and describes IDs and failures.
final class SeriesHistory: @unchecked Sendable {
  /// Whether a failover was forced or automatic, so that logs may have hidden and repeated messages.
  private(set) var hasTakeover: Bool = false
  private var latest = NamespaceHome()
  /// By target, who has said that the next failover keeps the IDs.
  private var promises: [String: String] = [:]
  private var journal: [String] = []
  private var states: [Int: String] = [:]
  private let mesh: TopicSimulation
  private let witness: Witness
  private let plot: SeriesPlot

  init(_ mesh: TopicSimulation, _ witness: Witness, _ plot: SeriesPlot) {
    (self.mesh, self.witness, self.plot) = (mesh, witness, plot)
    let others: (String, RegionLife) -> Void = mesh.history.onMetadataChange
    mesh.history.onMetadataChange = { [self] key, region in
      others(key, region)
      guard key == PolicyKey.namespaces + "\(Witness.topic.namespace)", !region.isWitness else { return }
      if let policies = region.read(NamespacePolicies.self, key) { stored(policies, in: region) }
    }
  }

  private var stage: Stage { mesh.stage }
  /// For the message of a failure.
  var context: [String] {
    let story: Story = witness.story
    let summaries: [String?] = [story.election == nil ? story.summary : nil, story.transactions?.summary, plot.summary]
    return summaries.compactMap { $0 } + journal.suffix(16)
  }

  func note(_ text: String) {
    stage.note("SERIES \(text)")
    journal.append("\(Stage.show(stage.nowMs)) \(text)")
  }

  // MARK: Promises

  func notePlan(_ plan: FailoverPlan, to target: String) {
    note("the plan for \(target) says: \(Self.describe(plan.messageIDs.outlook))")
    promises[target] = plan.messageIDs.outlook.isKept ? "the plan" : nil
  }

  /// Advances the time. Where the series must hold, the brokers must also confirm a takeover by themselves.
  func askStatus(_ admin: StoryOperator) throws {
    let end: NIODeadline = stage.now + .seconds(plot.holds ? 25 : 0)
    var survey: FailoverSurvey = try admin.survey()
    var doubts: [String] { admin.members.compactMap { survey.messageIDOutlook(in: $0).reason?.text } }
    while stage.now < end, latest.series != nil, !doubts.isEmpty {
      try stage.wait(.seconds(2))
      survey = try admin.survey()
    }
    if plot.holds, latest.series != nil, let doubt = doubts.first {
      witness.report("IDs, status", "nothing was lost, but the next failover would renumber, because \(doubt)")
    }
    for region in admin.members where region != survey.home.region {
      let outlook: MessageIDOutlook = survey.messageIDOutlook(in: region)
      stage.note("SERIES the status of \(region) says: \(Self.describe(outlook))")
      promises[region] = outlook.isKept ? "the status" : nil
    }
  }

  /// Something is about to happen that the status could not know.
  func forgetPromises() { promises = [:] }

  func finish() {
    if plot.holds, latest.series == nil {
      witness.report("IDs, series", "there is no series: \(Self.describe(latest))")
    }
  }

  private func stored(_ policies: NamespacePolicies, in region: RegionLife) {
    let home: NamespaceHome = policies.home ?? NamespaceHome()
    let mark: SeriesMark? = policies.seriesMark(in: region.name)
    let state: String = Self.describe(home) + (mark.map { "; marked: \($0)" } ?? "")
    if states.updateValue(state, forKey: region.number) != state {
      let isNews: Bool = home.epoch > latest.epoch || home.region == region.name || mark != nil
      if isNews { note("\(region.name) stores \(state)") } else { stage.note("SERIES \(region.name) stores \(state)") }
    }
    if (home.epoch, home.sinceMs, home.region) == (latest.epoch, latest.sinceMs, latest.region),
      home.series != latest.series
    {
      witness.report("IDs, epochs", "\(region.name) changes the series within an epoch: \(state)")
    }
    guard home.epoch > latest.epoch else { return }
    judge(home)
    (latest, promises, hasTakeover) = (home, [:], hasTakeover || home.takeover != nil)
  }

  private func judge(_ next: NamespaceHome) {
    let promise: String? = next.region.flatMap { promises[$0] }
    guard next.series != latest.series else {
      if next.series != nil { stage.tally.note(series: next.takeover == nil ? .planned : .takeover) }
      if promise != nil, next.series != nil { stage.tally.note(series: .promise) }
      return
    }
    if let series = next.series { stage.tally.note(series: series.hasLocalHistory ? .localHistory : .start) }
    guard latest.series != nil, next.region != nil else { return }
    stage.tally.note(series: .end)
    if plot.holds { witness.report("IDs, series", "the series ends without a cause: \(Self.describe(next))") }
    // No status can foresee that the winner of an election fails too.
    guard let promise, witness.story.election?.steps.contains(.storm) != true else { return }
    witness.report("IDs, promise", "\(promise) said that IDs are kept, but the series ends: \(Self.describe(next))")
  }

  // MARK: Descriptions

  /// Also logs how each broker numbers the topic. It advances the time.
  func report(_ check: String, _ text: String, on name: TopicName) {
    witness.report("IDs, \(check)", text)
    for broker in mesh.regions.flatMap(\.brokers) {
      guard let topic = broker.topics.first(where: { $0.name == name }) else { continue }
      let state: String? = try? stage.world.run(on: topic.eventLoop, limit: .seconds(1)) {
        let numbering: MessageNumbering = try await topic.messageNumbering()
        return try await topic.onLoop {
          "trimmed through \($0.log.trimmedThrough), visible through \($0.log.lastVisible), stored through "
            + "\($0.log.lastConfirmed), watermarks \($0.watermarks), \(numbering)"
        }
      }
      stage.note("IDS \(name.localName) in \(broker.name): \(state ?? "no answer")")
    }
  }

  func issuer(of id: MessageID) -> RegionLife? {
    mesh.history.lives.first { $0.hasCreated(ledger: id.data.stored.ledgerID) }
  }

  /// The level, the life of the region whose position it is, and that position, as in `3/eu1.12:0`.
  func show(_ id: MessageID) -> String {
    let ledger: Int64 = id.data.stored.ledgerID
    guard let life = issuer(of: id) else { return "\(id)" }
    let number: Int64 = ledger - LedgerNumbers.range(incarnation: life.incarnation).lowerBound
    return "\(id.level)/\(life.name)\(life.number).\(number):\(id.entryID)"
      + (id.batchIndex < 0 ? "" : "#\(id.batchIndex)")
  }

  func show(_ rows: [Row], limit: Int = 10) -> String {
    func text(_ rows: ArraySlice<Row>) -> String { rows.map { "\($0.name) as \(show($0.id))" }.joined(separator: ", ") }
    guard rows.count > limit else { return "[\(text(rows[...]))]" }
    return "[\(text(rows.prefix(limit / 2))), \(rows.count - limit) more, \(text(rows.suffix(limit / 2)))]"
  }

  private static func describe(_ home: NamespaceHome) -> String {
    let parts: [String?] = [
      "epoch \(home.epoch) of \(home.region ?? "all")", home.takeover.map { "taken from \($0.regions)" },
      home.series.map { "series since \($0.firstEpoch)\($0.hasLocalHistory ? " with local history" : "")" }
        ?? "no series (\(home.messageIDs))",
      home.awaitsConfirmation ? "unconfirmed" : nil, home.nextSeries.map { "starting one in \($0.firstEpoch)" },
      home.sharedIDs?.setback.map { "setback: \($0.text)" },
    ]
    return parts.compactMap { $0 }.joined(separator: ", ")
  }

  private static func describe(_ outlook: MessageIDOutlook) -> String {
    outlook.reason.map { "\(outlook.series == nil ? "renumbered" : "a new series"), because \($0.text)" } ?? "kept"
  }
}

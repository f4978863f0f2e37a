import JSONCoding
import MeshHealth
/// The stats of a topic for a person: totals, then a row for each subscription, replicator and relay.
enum TopicStatsOutput {
  private static let subscriptions: Table = Table([
    ("SUBSCRIPTION", .left), ("TYPE", .left), ("BACKLOG", .right), ("UNACKED", .right), ("RATE OUT", .right),
    ("CONSUMERS", .right),
  ])
  private static let regions: Table = Table([
    ("REGION", .left), ("CONNECTED", .left), ("BACKLOG", .right), ("DELAY s", .right), ("RATE OUT", .right),
    ("RATE IN", .right),
  ])
  private static let relays: Table = Table([
    ("RELAY FROM", .left), ("TO", .left), ("STATE", .left), ("BACKLOG BYTES", .right), ("MSGS OUT", .right),
    ("WHY", .left),
  ])
  static let tables: [Table] = [.fields, subscriptions, regions, relays]

  static func print(_ stats: JSONValue, json: Bool, layout: TableLayout) throws {
    if json {
      try JSONOutput.print(stats)
      return
    }
    var totals = Table.fields
    for key in [
      "msgRateIn", "msgThroughputIn", "msgRateOut", "msgThroughputOut", "msgInCounter", "bytesInCounter",
      "msgOutCounter",
      "bytesOutCounter", "storageSize", "backlogSize", "deduplicationStatus",
      "storageFailure",
    ] where stats[key] != .null {
      totals.add(key, stats[key].text)
    }
    totals.add("producers", String(stats["publishers"].array.count))
    if case let quorum = stats["replicationQuorum"], quorum != .null {
      let state = quorum["isInForce"] == .bool(true) ? "in force" : "not in force yet"
      totals.add("replicationQuorum", "\(quorum["regions"].text) regions, \(state)")
      totals.add("heldReceipts", quorum["heldReceipts"].text)
      if quorum["reason"] != .null { totals.add("quorumReason", quorum["reason"].text) }
    }
    if case let transactions = stats["transactions"], transactions != .null {
      totals.add("ongoingTxnCount", stats["ongoingTxnCount"].text)
      if transactions["heldBackBy"] != .null {
        let time: String = Humanize.seconds(transactions["heldBackSeconds"].doubleValue ?? .nan)
        totals.add("heldBack", "for \(time) by transaction \(transactions["heldBackBy"].text)")
      }
    }
    let paused: [String] = stats["replication"].object.filter { $0.value["pause"] != .null }.map { $0.key }.sorted()
    if !paused.isEmpty { totals.add("replicationPausedTo", paused.joined(separator: ",")) }
    totals.print(layout)

    if !stats["subscriptions"].object.isEmpty {
      Output.line()
      var table = Self.subscriptions
      for (name, value) in stats["subscriptions"].object.sorted(by: { $0.key < $1.key }) {
        table.add(
          name, value["type"].text, value["msgBacklog"].text, value["unackedMessages"].text, value["msgRateOut"].text,
          String(value["consumers"].array.count))
      }
      table.print(layout)
    }
    if !stats["replication"].object.isEmpty {
      Output.line()
      var table = Self.regions
      for (name, value) in stats["replication"].object.sorted(by: { $0.key < $1.key }) {
        table.add(
          name, value["hasReplicator"] == .bool(false) ? "-" : value["connected"].text,
          value["replicationBacklog"].text, value["replicationDelayInSeconds"].text,
          value["msgRateOut"].text, value["msgRateIn"].text)
      }
      table.print(layout)
    }
    if !stats["relays"].array.isEmpty {
      Output.line()
      var table: Table = Self.relays
      for row in stats["relays"].array {
        table.add(
          row["origin"].text, row["to"].text, row["state"].text, row["backlogBytes"].text, row["msgOutCount"].text,
          row["reason"].text)
      }
      table.print(layout)
    }
  }
}

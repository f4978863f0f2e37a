import AdminAPI
import Catalog
import Commands
import Inputs
import JSONCoding
import MeshHealth

/// Where a topic is deleted.
struct TopicDeletionScope: ParsableArguments {
  @Flag(
    help: ArgumentHelp(
      "Delete the topic in every region, including the subscriptions and unreplicated messages there. "
        + "Nothing is deleted if a region answers that it protects the namespace. "
        + "Unreachable regions delete the topic when they reconnect, unless they protect it."))
  var allRegions: Bool = false
  @OptionGroup var tables: TableOptions = TableOptions(TopicDeletionOutput.table)

  func validate() throws {
    guard allRegions || tables.layout.sort == nil else { throw ValidationError("--sort requires --all-regions") }
  }
}

/// A verb that deletes a topic in this region or in all regions.
protocol TopicDeletionVerb: AdminDeletion {
  var scope: TopicDeletionScope { get }
}

extension TopicDeletionVerb {
  var query: [(String, String)] { Arguments.force(force) + (scope.allRegions ? [("allRegions", "true")] : []) }

  func report(_ answer: JSONValue) throws {
    if scope.allRegions {
      try TopicDeletionOutput.print(answer, json: target.options.json, layout: scope.tables.layout)
    }
  }
}

/// What `topics delete --all-regions` prints.
enum TopicDeletionOutput {
  static let table: Table = Table("REGION", "STATE", "DETAIL")

  /// Prints the state of each region. Throws if a region will keep the topic although it was not created again.
  static func print(_ answer: JSONValue, json: Bool, layout: TableLayout) throws {
    guard answer != .null else {
      throw CommandFailure(
        "the topic was deleted in this region only: its broker does not support --all-regions; "
          + "delete the topic in each other region")
    }
    let report = try PolicyJSON.decode(TopicDeletionReport.self, from: PolicyJSON.encode(answer), what: "answer")
    if json {
      try JSONOutput.print(report)
    } else {
      var table = Self.table
      for region in report.regions { table.add(region.region, region.state.rawValue, detail(region)) }
      table.print(layout)
    }
    let keeping = report.regions.filter { [.unsupported, .notReplicated, .protected].contains($0.state) }.map(\.region)
    guard keeping.isEmpty else {
      throw CommandFailure("\(report.topic) was not deleted in \(keeping.joined(separator: ", ")): delete it there")
    }
  }

  private static func detail(_ region: TopicDeletionReport.Region) -> String {
    switch region.state {
    case .deleted: ""
    case .pending:
      "will be deleted when the region is reachable, unless it is protected there"
        + (region.reason.map { "; last attempt: \($0.shown)" } ?? "")
    case .recreated: "kept: the topic was created in that region after the deletion was requested"
    case .notReplicated: "kept: the topic is not replicated to this region"
    case .protected: "kept: the namespace is protected in this region"
    case .unsupported: "kept: the region is too old to support this (Meridian 0.1), or is Apache Pulsar"
    }
  }
}

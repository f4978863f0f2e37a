import Console
import Mesh
import MeshHealth

/// The status of a mesh as two tables.
enum MeshStatusOutput {
  static let regions: Table = Table("REGION", "STATE", "PID", "PULSAR", "PULSAR TLS", "ADMIN")
  static let links: Table = Table([
    ("LINK", .left), ("STATE", .left), ("WAN RTT", .right), ("JITTER", .right), ("BANDWIDTH", .right), ("WHY", .left),
  ])

  static func print(_ status: MeshStatus, layout: TableLayout) {
    printTables(status, layout: layout)
    if let line: String = consoleLine(status) { Output.lines(["", line]) }
  }

  /// The address of the console in the first region that serves. Every region's console shows the whole mesh.
  static func consoleLine(_ status: MeshStatus) -> String? {
    status.regions.first { $0.state == "serving" }.map { "Console: \(ConsoleSite.url(at: $0.adminUrl))" }
  }

  private static func printTables(_ status: MeshStatus, layout: TableLayout) {
    var regions = Self.regions
    for region in status.regions {
      regions.add(
        region.name, region.state, region.pid.map { String($0) } ?? "-", region.pulsarUrl, region.pulsarTlsUrl,
        region.adminUrl + (region.adminWanUrl.map { " (through the WAN: \($0))" } ?? ""))
    }
    if let witness = status.witness {
      regions.add(
        "\(witness.name) (witness)", witness.state, witness.pid.map { String($0) } ?? "-", "-", witness.pulsarTlsUrl,
        witness.adminUrl + (witness.adminWanUrl.map { " (through the WAN: \($0))" } ?? ""))
    }
    regions.print(layout)
    if let problem = status.problem { Output.note("warning: \(problem)\n") }
    guard !status.links.isEmpty else { return }
    Output.line()
    var links = Self.links
    for link in status.links {
      links.add(
        "\(link.from)->\(link.to)", link.isCut ? "\(link.state) (path cut)" : link.state,
        Humanize.fixed(link.rttMs, digits: 1) + "ms", Humanize.fixed(link.jitterMs, digits: 1) + "ms",
        link.bandwidth.map { Humanize.fixed(Double($0) / 1e6, digits: 1) + "MB/s" } ?? "-", link.reason ?? "")
    }
    links.print(layout)
  }
}

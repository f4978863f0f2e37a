import Commands
import MeshHealth

/// `meridian doctor`: finds faults in a mesh, and says how to correct them.
struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Check a mesh for faults and suggest fixes.",
    discussion: """
      Checks members, etcd, witnesses, token revocations, \
      addresses, clocks, versions, certificates, storage, object stores, bundle owners, ledger replicas, links, \
      canaries, gaps, quorums, backlog limits, replication cursors, subscriptions that would skip and lost messages. \
      Pauses, policy drift, one-sided replication and a destination without retention are notices. A check that \
      could not run is listed too. The command makes no changes.

      A terminal shows the verdict and one finding for each cause, with commands that can be pasted. A pipe gets a row \
      for each check.

      Example: meridian doctor --context us --context eu

      Exit code: 1 if a check failed, otherwise 0. Notices do not change it.
      """, keywords: ["status", "check", "repair"])

  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @Option(help: "Advertised listener on which the brokers must be reachable from this machine.") var listener: String?
  @Flag(help: "Fail if a destination region has neither retention nor a subscription for a replicated topic.")
  var strict = false
  @Flag(help: "On a terminal, list every check, as in a pipe.") var all: Bool = false
  @Flag(help: "Print JSON.") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table(columns: [
    .init(title: "", name: "status"), .init(title: "OF"), .init(title: "CHECK"), .init(title: "FOUND"),
  ])

  func run() async throws {
    ProgressLine.begin("Checking the mesh", json: json)
    let mesh = MeshClient(try regions.regions(orLocalhost: true), timeout: try timeout.duration())
    let data: String? = regions.localMesh.data
    let report: DoctorReport = await Doctor(mesh, listener: listener, isStrict: strict).report(data: data) {
      try RegionFinder.resolver(data: data).peer(named: $0, of: mesh.regions)
    }
    mesh.close()
    let findings: [DoctorRow] = report.rows
    if json {
      try JSONOutput.print(findings)
    } else if Terminal.isOutputTerminal, !all, tables.layout.sort == nil {
      Output.styled(report.lines(columns: tables.layout.width, color: Terminal.supportsColor))
    } else {
      var table = Self.table
      for finding in findings {
        let status = finding.status == .fail ? "FAIL" : finding.status.rawValue
        table.add([status, finding.of, finding.check, finding.found])
      }
      table.print(tables.layout)
      var printed: Set<String> = []
      for finding in findings.filter({ $0.advice?.isEmpty == false }) + findings.filter({ $0.hint != nil }) {
        let line = "\(finding.of), \(finding.check): \(finding.advice ?? finding.hint ?? "")"
        if printed.insert(line).inserted { Output.lines(["", line]) }
      }
    }
    if report.hasFailed { throw ExitCode(1) }
  }
}

import Commands
import MeshHealth

/// `meridian doctor`: finds faults in a mesh, and says how to correct them.
struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Check a mesh for faults and suggest fixes.",
    discussion: """
      Checks members, etcd, token revocations, \
      addresses, clocks, versions, certificates, storage, object stores, bundle owners, ledger replicas, links, \
      canaries, gaps, quorums, backlog limits, replication cursors and lost messages. Pauses, policy drift, one-sided \
      replication and a destination without retention are notices. A check that could not run is listed too. \
      The command makes no changes.

      Example: meridian doctor --context us --context eu

      Exit code: 1 if a check failed, otherwise 0. Notices do not change it.
      """)

  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @Option(help: "Advertised listener on which the brokers must be reachable from this machine.") var listener: String?
  @Flag(help: "Fail if a destination region has neither retention nor a subscription for a replicated topic.")
  var strict = false
  @Flag(help: "Print JSON.") var json = false
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table(columns: [
    .init(title: "", name: "status"), .init(title: "OF"), .init(title: "CHECK"), .init(title: "FOUND"),
  ])

  func run() async throws {
    ProgressLine.begin("Checking the mesh", json: json)
    let mesh = MeshClient(try regions.regions(orLocalhost: true), timeout: try timeout.duration())
    let findings = await Doctor(mesh, listener: listener, isStrict: strict).run()
    mesh.close()
    if json {
      try JSONOutput.print(findings)
    } else {
      var table = Self.table
      for finding in findings {
        let status = finding.status == .fail ? "FAIL" : finding.status.rawValue
        table.add([status, finding.of, finding.check, finding.found])
      }
      table.print(tables.layout)
      var printed: Set<String> = []
      for finding in findings.filter({ $0.advice != nil }) + findings.filter({ $0.hint != nil }) {
        let line = "\(finding.of), \(finding.check): \(finding.advice ?? finding.hint ?? "")"
        if printed.insert(line).inserted { Output.lines(["", line]) }
      }
    }
    if findings.contains(where: { $0.status == .fail }) { throw ExitCode(1) }
  }
}

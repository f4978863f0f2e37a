import Commands

/// `meridian doctor`: what is wrong in a mesh, and what to do about it.
struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Look for what is wrong in a mesh, and say what to do.",
    discussion: """
      Checks names, ports, clocks, versions, certificates, storage, owners, copies and links, from this machine. It changes
      nothing. The exit code is 1 if something needs attention.
      Example: meridian doctor --admin-url http://us:8080 --admin-url http://eu:8080
      """)

  @Option(
    help: ArgumentHelp(
      "Admin address of a region; repeat it for more. Without it: MERIDIAN_ADMIN_URL.", valueName: "url")) var adminUrl:
    [String] = []
  @Option(help: "The brokers' listener that this machine reaches.") var listener: String?
  @Flag(help: "Print JSON.") var json = false

  func run() async throws {
    var examination = Examination(listener: listener)
    let addresses =
      adminUrl.isEmpty
      ? Arguments.items([Arguments.environment("MERIDIAN_ADMIN_URL") ?? "http://localhost:8080"]) : adminUrl
    for address in addresses { await examination.examine(address) }
    await examination.compareVersions()
    let faults = examination.findings.filter { $0.advice != nil }
    if json {
      try JSONOutput.print(examination.findings)
    } else {
      examination.findings.reduce(into: Table("", "OF", "CHECK", "FOUND")) {
        $0.add($1.advice == nil ? "ok" : "FAIL", $1.of, $1.check, $1.found)
      }.print()
      for fault in faults { print("\n\(fault.of), \(fault.check): \(fault.advice ?? "")") }
    }
    if !faults.isEmpty { throw ExitCode(1) }
  }
}

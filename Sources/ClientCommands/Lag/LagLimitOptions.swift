import Commands
import MeshHealth
import Transport

/// The thresholds of `meridian lag`.
struct LagLimitOptions: ParsableArguments {
  @Option(help: ArgumentHelp("Lag threshold for reporting a link as WARN.", valueName: "duration")) var warn = "5s"
  @Option(help: ArgumentHelp("Lag threshold for reporting a link as CRIT.", valueName: "duration")) var crit = "30s"
  @Option(help: ArgumentHelp("Report WARN when a link has been DOWN or BLOCKED for this long.", valueName: "duration"))
  var downWarn = "0s"
  @Option(
    help: ArgumentHelp(
      "Report CRIT when a link has been DOWN or BLOCKED for this long. If omitted, the --crit threshold is used.",
      valueName: "duration"
    ))
  var downCrit: String?
  @Option(help: ArgumentHelp("Report WARN when a certificate expires within this time.", valueName: "duration"))
  var certWarn = "\(CertificateEnd.warningDays)d"
  @Flag(
    help: """
      Report WARN if a destination region has neither retention nor a subscription for a replicated topic. With \
      --subs, also report WARN if a subscription is not replicated.
      """)
  var strict = false

  func thresholds() throws -> LagThresholds {
    let (warning, critical) = try Self.read(("--warn", warn), ("--crit", crit))
    let stopped = try Self.read(("--down-warn", downWarn), ("--down-crit", downCrit ?? crit))
    var thresholds = LagThresholds(
      warning: warning, critical: critical, stoppedWarning: stopped.warning, stoppedCritical: stopped.critical,
      certificateWarning: try Arguments.read("--cert-warn", certWarn, DurationArgument.init(reading:)).seconds)
    thresholds.isStrict = strict
    return thresholds
  }

  private static func read(
    _ warning: (name: String, text: String), _ critical: (name: String, text: String)
  ) throws -> (warning: Double, critical: Double) {
    let low = try Arguments.read(warning.name, warning.text, DurationArgument.init(reading:)).seconds
    let high = try Arguments.read(critical.name, critical.text, DurationArgument.init(reading:)).seconds
    guard low <= high else {
      throw ValidationError(
        "\(warning.name) (\(warning.text)) must not exceed \(critical.name) (\(critical.text))")
    }
    return (low, high)
  }
}

import JSONCoding
import Commands

/// `meridian health`: whether a region serves, as an exit code.
struct HealthCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "health", abstract: "Check the health of a region. Exits 0 if it is healthy.",
    discussion: """
      The region writes and reads back a test message, and checks its metadata store and bookies. Each failure is \
      reported with a suggested fix. The exit code is 1 if the region cannot store messages, or soon will be unable \
      to.

      Example, as a container's health check: meridian health --local
      """)

  @OptionGroup var options: AdminOptions
  @Flag(help: "Check the region on this machine, ignoring MERIDIAN_ADMIN_URL.") var local = false
  @Option(help: "Admin port to use with --local.") var port = 8080
  @Flag(help: "Check the readiness of a bookie process instead of a region. Needs no credentials.")
  var bookie = false

  func run() async throws {
    let session = try AdminSession(options.region(at: local ? "http://127.0.0.1:\(port)" : nil), timeout: .seconds(10))
    let address = session.address
    defer { session.close() }
    do {
      let answer = try await session.send(
        bookie ? .get("/api/v1/bookie/is_ready") : .get("brokers/health", query: [("details", "true")]))
      if options.json {
        try JSONOutput.print(JSONValue.object(["healthy": .bool(true), "adminUrl": .string(address), "state": answer]))
      } else {
        print(bookie ? "ok" : answer.text)
      }
    } catch {
      if options.json {
        try JSONOutput.print(
          JSONValue.object(["healthy": .bool(false), "adminUrl": .string(address), "state": .string("\(error)")]))
      }
      throw CommandFailure("\(address) is not healthy: \(error)")
    }
  }
}

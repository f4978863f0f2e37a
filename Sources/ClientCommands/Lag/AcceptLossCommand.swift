import AdminClient
import Commands
import MeshHealth

/// `meridian accept-loss`: records that the missing messages of a failed or rebuilt region will not be restored.
struct AcceptLossCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept-loss", abstract: "Acknowledge the loss of messages from a failed or rebuilt region.",
    discussion: """
      `meridian lag` and `meridian doctor` report such messages until they expire or the loss is accepted. This \
      command deletes \
      nothing. It requires superuser permission. Each reachable region records the acceptance in its metadata and \
      audit log, and passes it on to the other regions.

      Example: meridian accept-loss us --confirm us
      """)

  @Argument(help: "The region that failed or was rebuilt.") var region: String
  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @OptionGroup var confirmation: Confirmation

  func run() async throws {
    ProgressLine.begin("Asking the regions", json: false)
    let mesh = MeshClient(try regions.regions(), timeout: try timeout.duration())
    defer { mesh.close() }
    let view = await mesh.collector().view(nowMs: Clock.nowMs)
    let reached = view.members.filter { $0.region.answered && $0.answer != nil }
    guard !reached.isEmpty else {
      let problems = view.members.map { "\($0.region.adminUrl): \($0.region.problem ?? "no answer")" }
      throw CommandFailure("no region responded (\(problems.joined(separator: "; ")))")
    }
    let acceptances = view.acceptances(for: region)
    guard !acceptances.isEmpty else {
      throw CommandFailure("no message loss is reported for region \(region); see `meridian lag`")
    }
    for loss in view.losses where loss.origin == region { print("\(loss.description).") }
    try confirmation.require(region, "The missing messages from \(region) will not be reported again")

    var stored: [String] = []
    for member in reached {
      do {
        let client = try mesh.client(member.answer ?? 0)
        for loss in acceptances { try await client.post("/meridian/v1/mesh/accepted-losses", loss) }
        stored.append(member.region.name)
      } catch {
        Output.note("\(member.region.name) failed to record the accepted loss: \(error)\n")
      }
    }
    guard !stored.isEmpty else { throw CommandFailure("the loss was not accepted, because no region stored it") }
    print(
      """
      Accepted the loss of messages from \(region). The acceptance is recorded in \
      \(stored.joined(separator: ", ")).
      """)
  }
}

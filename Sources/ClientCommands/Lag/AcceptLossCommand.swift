import AdminClient
import Catalog
import Commands
import EventLoops
import MeshHealth
import MeshOperations

/// `meridian accept-loss`: records that the missing messages of a lost region, or of a link's gaps, will not be restored.
struct AcceptLossCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "accept-loss",
    abstract: "Acknowledge the loss of messages from a failed or rebuilt region, or in gaps.",
    discussion: """
      `meridian lag` and `meridian doctor` report such messages until they expire or the loss is accepted. This \
      command deletes \
      nothing. It requires superuser permission. Each reachable region records the acceptance in its metadata and \
      audit log, and passes it on to the other regions. It refuses while another region lacks messages that a refill \
      can restore, unless --missing-in names that region.

      With --link, it accepts the gaps that the link has now; a gap that is added or grows later is reported again. \
      Either end of the link can record this. Gaps that a command caused, such as a skip, are accepted already.

      With --copy, it accepts what a running region lacks of one namespace, which ends its doubt. A blocked link, \
      or a gap whose messages the active region retains, still prevents its election.

      Example: meridian accept-loss us --confirm us
      Example, for gaps: meridian accept-loss --link us:eu --namespace acme/orders --confirm us:eu
      """)

  @Argument(help: "The region that failed or was rebuilt.") var region: String?
  @Option(help: ArgumentHelp("Accept the gaps of this replication link.", valueName: "from:to")) var link: String?
  @Option(help: ArgumentHelp("With --link: accept only the gaps of this namespace.", valueName: "tenant/namespace"))
  var namespace: String?
  @Option(
    help: ArgumentHelp(
      "Accept that the region's own copy of this namespace may lack messages.", valueName: "tenant/namespace"))
  var copy: String?
  @Option(
    help: ArgumentHelp(
      "Also accept that these other regions lack messages that a refill can restore.", valueName: "names"))
  var missingIn: [String] = []
  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @OptionGroup var confirmation: Confirmation

  func run() async throws {
    guard (region == nil) != (link == nil) else { throw ValidationError("specify either <region> or --link") }
    guard namespace == nil || link != nil else { throw ValidationError("--namespace requires --link") }
    guard copy == nil || region != nil else { throw ValidationError("--copy requires <region>") }
    guard missingIn.isEmpty || link == nil && copy == nil else {
      throw ValidationError("--missing-in cannot be used with --link or --copy")
    }
    let copied: NamespaceName? = try copy.map { try NamespaceName($0) }
    let name: LinkName? = try link.map { text in
      guard let name = LinkName(text, allowsLoop: true) else {
        throw ValidationError("invalid --link: expected from:to, such as us:eu")
      }
      return name
    }
    ProgressLine.begin("Asking the regions", json: false)
    let mesh = MeshClient(try regions.regions(), timeout: try timeout.duration())
    defer { mesh.close() }
    var view: MeshView = await mesh.collector().view(nowMs: Clock.nowMs)
    if let region, copied == nil {
      for _ in 0..<15 where !view.uncompared(for: region).isEmpty {
        try await pause(for: .seconds(1))
        view = await mesh.collector().view(nowMs: Clock.nowMs)
      }
    }
    let reached = view.members.filter { $0.region.answered && $0.answer != nil }
    guard !reached.isEmpty else {
      let problems = view.members.map { "\($0.region.adminUrl): \($0.region.problem ?? "no answer")" }
      throw CommandFailure("no region responded (\(problems.joined(separator: "; ")))")
    }
    if let name { try await acceptGaps(on: name, view, reached, mesh) }
    if let region, let copied { return try await acceptCopy(of: copied, in: region, view, reached, mesh) }
    if let region { try await acceptLoss(of: region, view, reached, mesh) }
  }

  private func acceptGaps(on link: LinkName, _ view: MeshView, _ reached: [MeshView.Member], _ mesh: MeshClient)
    async throws
  {
    let acceptances: [AcceptedGaps] = try view.acceptances(on: link, namespace: namespace)
    guard !acceptances.isEmpty else { return print("The gaps are accepted already.") }
    let ends: [MeshView.Member] = reached.filter { [link.from, link.to].contains($0.region.name) }
    guard !ends.isEmpty else {
      throw CommandFailure("only \(link.from) or \(link.to) can accept these gaps; add its --context or --admin-url")
    }
    ChangedRegions.announce(ends.map { ($0.region.name, $0.region.adminUrl) })
    for gaps in acceptances { print("\(gaps.summary).") }
    try confirmation.require(
      "\(link)", "The messages that \(link.to) lacks in these gaps will no longer cause a warning")
    let stored: String = try await store(acceptances, at: "accepted-gaps", in: ends, mesh)
    print("Accepted the gaps on link \(link). The acceptance is recorded in \(stored).")
  }

  private func acceptCopy(
    of namespace: NamespaceName, in region: String, _ view: MeshView, _ reached: [MeshView.Member], _ mesh: MeshClient
  ) async throws {
    guard let member = reached.first(where: { $0.region.name == region }) else {
      throw CommandFailure("only \(region) can accept the loss in its copy; add its --context or --admin-url")
    }
    guard
      let health = view.currentStatuses.flatMap({ $0.copies ?? [] }).first(where: {
        $0.region == region && $0.namespace == namespace
      })
    else {
      return Output.note("Nothing to accept: \(region) reports no missing messages of \(namespace).\n")
    }
    ChangedRegions.announce([(region, member.region.adminUrl)])
    for finding in health.findings { print("\(finding.text).") }
    try confirmation.require(region, "\(region) can then take over \(namespace) without these messages")
    try await mesh.client(member.answer ?? 0).post("/meridian/v1/namespaces/\(namespace)/copy/accepted-loss")
    print("Accepted the loss in the copy of \(namespace) in \(region).")
  }

  private func acceptLoss(of region: String, _ view: MeshView, _ reached: [MeshView.Member], _ mesh: MeshClient)
    async throws
  {
    let uncompared: String = view.uncompared(for: region).joined(separator: ", ")
    let survivors: [String] = view.currentStatuses.map(\.region).filter { $0 != region }.sorted()
    guard uncompared.isEmpty || Set(survivors).isSubset(of: Arguments.items(missingIn)) else {
      throw MeshError(lines: [
        "nothing was accepted, because the topics in \(uncompared) have not been compared yet",
        "Repeat this command later. To accept whatever is missing, add --missing-in \(survivors.joined(separator: ",")).",
      ])
    }
    let acceptances = view.acceptances(for: region)
    guard !acceptances.isEmpty else {
      guard view.members.contains(where: { $0.region.name == region }) else {
        throw CommandFailure(
          "no message loss is reported for region \(region), which is not part of the mesh; see `meridian lag`")
      }
      return Output.note("Nothing to accept: no message loss is reported for region \(region). For gaps, use --link.\n")
    }
    let losses: [MessageLoss] = view.losses
    let refusal: [String] = MessageLoss.refusal(toAccept: region, missingIn: Arguments.items(missingIn), among: losses)
    guard refusal.isEmpty else { throw MeshError(lines: refusal) }
    ChangedRegions.announce(reached.map { ($0.region.name, $0.region.adminUrl) })
    for loss in losses where loss.origin == region { print("\(loss.description).") }
    for name in view.members.filter({ !$0.region.isCurrent }).map(\.region.name) where name != region {
      print(
        "Warning: \(name) does not report, so this also accepts what it lacks. If it returns, run `meridian verify`.")
    }
    try confirmation.require(region, "The missing messages from \(region) will not be reported again")
    let stored: String = try await store(acceptances, at: "accepted-losses", in: reached, mesh)
    print("Accepted the loss of messages from \(region). The acceptance is recorded in \(stored).")
  }

  /// Returns the names of the regions that stored all records. Throws if there are none.
  private func store(
    _ records: [some Encodable & Sendable], at route: String, in members: [MeshView.Member], _ mesh: MeshClient
  ) async throws -> String {
    var stored: [String] = []
    for member in members {
      do {
        let client = try mesh.client(member.answer ?? 0)
        for record in records { try await client.post("/meridian/v1/mesh/\(route)", record) }
        stored.append(member.region.name)
      } catch {
        let reason: String = (error as? AdminClientError)?.status == 404 ? "it runs an earlier release" : "\(error)"
        Output.note("\(member.region.name) failed to record the accepted loss: \(reason)\n")
      }
    }
    guard !stored.isEmpty else { throw CommandFailure("the loss was not accepted, because no region stored it") }
    return stored.joined(separator: ", ")
  }
}

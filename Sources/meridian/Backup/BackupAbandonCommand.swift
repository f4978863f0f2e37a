import AdminAPI
import AdminClient
import Backup
import Catalog
import ClientCommands
import Commands

/// `meridian backup abandon-restore`.
struct BackupAbandonCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "abandon-restore", abstract: "Delete what an unfinished restore has created.",
    discussion: """
      The backup and the namespace's other topics are not changed.

      Example: meridian backup abandon-restore acme/restored
      """)

  @Argument(help: "Namespace that was being restored, as tenant/namespace.") var namespace: NamespaceArgument
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @OptionGroup var admin: AdminOptions

  func run() async throws {
    let name = try NamespaceName(namespace.name)
    let client: AdminClient = try admin.restoreClient()
    defer { client.close() }
    let target = RestoreTarget(client, namespace: name)
    ProgressLine.begin("Abandoning the restore", json: admin.json)
    var order: RestoreOrder? = try await target.unfinished()
    if order != nil {
      if !yes {
        let region: RegionReport = try await client.get("/meridian/v1/region")
        try Confirmation.ask(
          for: "\(name)", "The unfinished restore into \(name) in \(region.name) will be deleted", or: "--yes")
      }
      order = try await target.abandon()
    }
    guard !admin.json else { return try JSONOutput.print(["abandoned": order != nil]) }
    print(order == nil ? "\(name) has no unfinished restore" : "Abandoned the restore into \(name)")
  }
}

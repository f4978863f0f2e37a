import ClientCommands
import Commands

/// `meridian backup disable`.
struct BackupDisableCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disable", abstract: "Stop backing a namespace up from this region.",
    discussion: """
      The series stays in the store and can be restored. To include the latest messages, first run \
      `meridian backup status --wait`. Deletions that were waiting for the backup continue. It needs a superuser.

      Example: meridian backup disable acme/orders
      """)

  @Argument(help: "Namespace, as tenant/namespace.") var namespace: String
  @OptionGroup var admin: AdminOptions

  func run() async throws {
    let region = try BackupRegion(admin, namespace: namespace)
    defer { region.close() }
    try await region.disable()
    if admin.json { return try JSONOutput.print(["enabled": false]) }
    Output.line("This region does not back up \(namespace) any more. Nothing was deleted from the store.")
  }
}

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
    // A backup whose status cannot be read is disabled all the same.
    let wasEnabled: Bool? = try? await BackupRegion.statuses(admin).contains { $0.namespace == namespace }
    try await region.disable()
    if admin.json { return try JSONOutput.print(["enabled": false]) }
    guard wasEnabled != false else {
      return Output.line("This region was not backing up \(namespace). To select another region, use --context.")
    }
    Output.line("This region does not back up \(namespace) any more. Nothing was deleted from the store.")
  }
}

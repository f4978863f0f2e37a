import Commands

/// `meridian backup`.
struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back a namespace up to an object store, and restore it to a time.",
    discussion: """
      The brokers write the backup. To list, verify, restore or expire it, a command needs only the store and the key.

      Example: meridian backup enable acme/orders --to s3://vault/orders --key-file /etc/meridian/backup.key
      """,
    subcommands: [
      BackupCreateKeyCommand.self, BackupEnableCommand.self, BackupStatusCommand.self, BackupListCommand.self,
      BackupVerifyCommand.self, BackupRestoreCommand.self, BackupAbandonCommand.self, BackupExpireCommand.self,
      BackupDisableCommand.self,
    ])
}

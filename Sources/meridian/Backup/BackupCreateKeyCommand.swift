import Backup
import ClientCommands
import Commands
import Glibc
import Inputs
import Transport

/// `meridian backup create-key`.
struct BackupCreateKeyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create-key", abstract: "Create the key file that encrypts a backup.",
    discussion: """
      Copy the file to every broker, and keep a copy outside the region: a backup cannot be read without it.

      To rotate the key, add one and copy the file again. Brokers encrypt with its last key, and need no restart. \
      Keep the earlier keys until their objects have expired.

      Example: meridian backup create-key backup.key
      Example, rotating the key: meridian backup create-key backup.key --add
      """)

  @Argument(help: ArgumentHelp("The key file. It is never overwritten.", valueName: "path")) var file: PathArgument
  @Flag(help: "Add a key to an existing key file.") var add: Bool = false

  func run() async throws {
    if add { try append(BackupKeys.newLine()) } else { try create(BackupKeys.newLine()) }
    let id: String = try BackupKeys(file: file.path).currentID
    Output.line(add ? "Added key \(id) to \(file.path)." : "Created \(file.path) with key \(id).")
    Output.line(
      "Copy the file to every broker, and keep a copy outside the region. Nothing can be restored without it.")
  }

  private func create(_ line: String) throws {
    let descriptor: CInt = open(file.path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      throw errno == EEXIST
        ? BackupError(.invalid, "\(file.path) already exists: use --add to add a key to it") : failure("create")
    }
    defer { close(descriptor) }
    guard Output.write(line.utf8, to: descriptor), fsync(descriptor) == 0 else {
      defer { unlink(file.path) }
      throw failure("write")
    }
  }

  /// Replaces the file as a whole, because a broker may read it at any time.
  private func append(_ line: String) throws {
    let text: String = try TextFile.read(file.path)
    _ = try BackupKeys(text: text, file: file.path)
    var status = stat()
    guard stat(file.path, &status) == 0, let target = realpath(file.path, nil) else { throw failure("inspect") }
    defer { free(target) }
    let separator: String = text.last?.isNewline == true ? "" : "\n"
    try PrivateFile.write(text + separator + line, to: String(cString: target), mode: status.st_mode & 0o777)
  }

  private func failure(_ action: String) -> BackupError {
    let reason = String(cString: strerror(errno))
    return BackupError(.invalid, "failed to \(action) \(file.path): \(reason)")
  }
}

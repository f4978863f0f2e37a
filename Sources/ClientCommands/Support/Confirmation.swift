import Commands
import Glibc

/// A word that has to be given, or typed, before something is done that cannot be taken back.
package struct Confirmation: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Text that you would type at the confirmation prompt. With this option, no prompt is shown.", valueName: "word"))
  var confirm: String?

  package init() {}

  /// Returns if the operator means it: `--confirm` has the word, or it is typed on the terminal.
  /// - Parameters:
  ///   - word: what has to be given.
  ///   - consequence: what will happen, as a sentence without its full stop.
  func require(_ word: String, _ consequence: String) throws {
    if let confirm {
      guard confirm == word else {
        throw CommandFailure("--confirm `\(confirm)` does not match `\(word)`; nothing was done")
      }
      return
    }
    try Self.ask(for: word, consequence, or: "--confirm \(word.contains(" ") ? "'\(word)'" : word)")
  }

  /// For a command that changes one region. The question names that region.
  func require(_ word: String, _ consequence: String, in session: AdminSession) async throws {
    guard confirm == nil else { return try require(word, consequence) }
    let text: String = await session.naming(consequence)
    try require(word, text)
  }

  /// Returns if the word is typed on the terminal.
  /// - Parameter flag: what does it without asking.
  package static func ask(for word: String, _ consequence: String, or flag: String) throws {
    guard isatty(STDIN_FILENO) == 1 else {
      throw CommandFailure("\(consequence); to confirm, add \(flag)")
    }
    Output.note("\(consequence).\n")
    Output.note("Type \(word) to continue: ")
    // The user's Enter key ends the line of the prompt.
    defer { ProgressLine.hidden {} }
    guard readLine() == word else { throw CommandFailure("nothing was done") }
  }
}

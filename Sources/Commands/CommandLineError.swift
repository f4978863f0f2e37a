import Bytes
import Inputs

/// Why a command line does not lead to a command that runs, and which command it had come to.
struct CommandLineError: Error {
  enum Reason {
    case parsing(ParsingError)
    case validation(any Error)
    case help
    case version
    case completionScript(shell: String?)
  }

  var path: [Verb]
  var reason: Reason

  /// What ends the process, and what it says before.
  /// - Parameters:
  ///   - columns: how wide help may be.
  ///   - shell: the user's shell, for a completion script that does not say for which.
  func outcome(columns: Int, shell: String?) -> ProcessOutcome {
    let help = HelpScreen(path: path, columns: columns)
    switch reason {
    case .help: return ProcessOutcome(code: .success, text: help.text)
    case .version: return ProcessOutcome(code: .success, text: path[0].configuration.version)
    case .completionScript(let name): return completionScript(name ?? shell ?? "")
    case .validation(let error):
      if let code = error as? ExitCode { return ProcessOutcome(code: code, text: "") }
      return ProcessOutcome(code: .validationFailure, text: "\(errorText(error))\n\(help.shortUsage)")
    case .parsing(let error):
      let message = String(printable: message(error, help.arguments).utf8, keepingLayout: true)
      return ProcessOutcome(code: .validationFailure, text: "\(message)\n\(help.shortUsage)")
    }
  }

  private func message(_ error: ParsingError, _ arguments: [ArgumentDefinition]) -> String {
    let subcommands = path[path.count - 1].configuration.subcommands.filter { $0.configuration.shouldDisplay }
    if case .unexpected(let words) = error, let word = words.first, !subcommands.isEmpty,
      Spelling.word(like: word, in: subcommands.map({ $0.name })) == nil
    {
      let isTypo: Bool = Spelling.command(like: word, in: subcommands.map { $0.name }) != nil
      let found: [String] = CommandSearch(path: path).suggestions(for: word, allowsTypos: !isTypo)
      if !found.isEmpty {
        return (["Error: " + error.message(arguments, subcommands: [])] + found).joined(separator: "\n")
      }
    }
    let text = "Error: " + error.message(arguments, subcommands: subcommands.map { $0.name })
    guard let (index, name) = error.argument, !arguments[index].help.abstract.isEmpty else { return text }
    let usage = arguments[index].usage(typed: name ?? arguments[index].names.first?.text)
    return "\(text)\nHelp:  \(usage)  \(arguments[index].help.abstract)"
  }

  private func completionScript(_ name: String) -> ProcessOutcome {
    // `/usr/bin/zsh` is zsh.
    if let shell = CompletionShell(rawValue: String(name.split(separator: "/").last ?? "")) {
      return ProcessOutcome(code: .success, text: shell.script(for: path[0]))
    }
    let known = CompletionShell.allCases.map(\.rawValue).joined(separator: " ")
    return ProcessOutcome(
      code: .validationFailure,
      text: """
        Error: Can't generate completion scripts for '\(name.printable)'.
        Please use --generate-completion-script=<shell> with one of:
            \(known)
        """)
  }
}

/// How a process ends.
struct ProcessOutcome {
  var code: ExitCode
  /// What it prints before; nothing if this is empty.
  var text: String
}

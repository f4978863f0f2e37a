import Glibc

extension ParsableCommand {
  /// Reads a command line whose first command is this one.
  /// - Parameter arguments: the words behind the name of the program; `nil` takes those of the process.
  /// - Parameter warn: called for each option whose earlier values are ignored.
  /// - Returns: the command that is meant, with its arguments.
  public static func parseAsRoot(_ arguments: [String]? = nil, warn: (String) -> Void = { _ in }) throws
    -> any ParsableCommand
  {
    var parser = CommandLineParser(root: Verb(Self.self))
    let command: any ParsableCommand = try parser.parse(arguments ?? Array(CommandLine.arguments.dropFirst()))
    for warning in parser.warnings { warn(warning) }
    return command
  }

  /// The exit code that goes with an error.
  public static func exitCode(for error: any Error) -> ExitCode { outcome(of: error).code }

  /// What is printed for an error, with the usage of the command if that is what is wrong.
  public static func fullMessage(for error: any Error) -> String { outcome(of: error).text }

  /// Ends the process with the message and the code of an error; `nil` is success.
  public static func exit(withError error: (any Error)? = nil) -> Never {
    guard let error else { terminate(EXIT_SUCCESS) }
    let outcome = outcome(of: error)
    if !outcome.text.isEmpty {
      write(outcome.text + "\n", to: outcome.code == .success ? STDOUT_FILENO : STDERR_FILENO)
    }
    terminate(outcome.code.rawValue)
  }

  /// Skips exit handlers and static destructors, which free library state that other threads may still be using.
  private static func terminate(_ code: CInt) -> Never {
    fflush(nil)
    _exit(code)
  }

  private static func write(_ text: String, to descriptor: CInt) {
    // What the command printed comes first.
    fflush(nil)
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return }
      rest = rest.dropFirst(count)
    }
  }

  /// What ended a command while it ran: if its arguments are wrong, that is told with its own usage.
  public static func failure(of command: any ParsableCommand, _ error: any Error) -> any Error {
    guard error is ValidationError, let path = Verb(Self.self).path(to: command) else { return error }
    return CommandLineError(path: path, reason: .validation(error))
  }

  private static func outcome(of error: any Error) -> ProcessOutcome {
    if let code = error as? ExitCode { return ProcessOutcome(code: code, text: "") }
    // What no command has found wrong is told with the usage of the first one.
    let mistake = (error as? ValidationError).map { CommandLineError(path: [Verb(Self.self)], reason: .validation($0)) }
    guard let mistake = mistake ?? error as? CommandLineError else {
      return ProcessOutcome(code: .failure, text: errorText(error))
    }
    return mistake.outcome(columns: terminalColumns, shell: getenv("SHELL").map { String(cString: $0) })
  }

  /// How wide help may be: what `COLUMNS` says, then what the terminal says.
  private static var terminalColumns: Int {
    if let text = getenv("COLUMNS"), let columns = Int(String(cString: text)), columns > 0 { return columns }
    var window = winsize()
    guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &window) == 0, window.ws_col > 0 else { return 80 }
    return Int(window.ws_col)
  }
}

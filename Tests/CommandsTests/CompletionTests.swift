import TestSupport
import Foundation
import Testing

@testable import Commands

@Suite(.oneCore) struct CompletionTests {
  /// What bash offers for a command line whose last word is not complete.
  private func bash(_ words: String...) throws -> [String] {
    let script =
      BashCompletion.script(CompletionTable(root: Verb(Tool.self))) + """

        COMP_WORDS=("$@")
        COMP_CWORD=$(($# - 1))
        _tool
        printf '%s\\n' "${COMPREPLY[@]}"
        """
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/bin/bash")
    process.arguments = ["-c", script, "bash", "tool"] + words
    let output = Pipe()
    process.standardOutput = output
    try process.run()
    let bytes = try output.fileHandleForReading.readToEnd() ?? Data()
    process.waitUntilExit()
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: "/bin/bash")))
  func bashOffersWhatCanFollow() throws {
    #expect(try bash("") == ["copy", "remotes", "help"])
    #expect(try bash("help", "re") == ["remotes"])
    #expect(try bash("remotes", "a") == ["add"])
    #expect(try bash("copy", "--mode", "s") == ["safe", "slow"])
    #expect(try bash("copy", "--mode", "=", "f") == ["fast"])
    #expect(try bash("copy", "--mode", "fast", "--no-") == ["--no-progress", "--no-auto-repair"])
    #expect(try bash("remotes", "new", "--na") == ["--name"])
    #expect(try bash("copy", "").isEmpty)
  }

  @Test func everyShellGetsEveryVisibleCommand() {
    for shell in CompletionShell.allCases {
      let script = shell.script(for: Verb(Tool.self))
      #expect(script.contains("'tool remotes add'") && script.contains("'tool remotes new'"))
      #expect(!script.contains("ghost"))
    }
  }
}

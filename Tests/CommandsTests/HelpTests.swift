import TestSupport
import Testing

@testable import Commands

@Suite(.oneCore) struct HelpTests {
  @Test func showsWhatACommandTakes() {
    let help = HelpScreen(path: [Verb(Tool.self), Verb(Tool.Copy.self)], columns: 60)
    #expect(
      help.text == """
        OVERVIEW: Copy files.

        USAGE: tool copy [<options>] <source> [<targets> ...]

        ARGUMENTS:
          <source>                From.
          <targets>               To. (default: here)

        CONNECTION:
          --url <address>         Where.
                Or by TOOL_URL.
          --json                  Print JSON.

        OPTIONS:
          -c, --count <count>     How many. (default: 3)
          -lt, --limitTime <lt>   (default: -1)
          --mode <mode>           How. (values: fast, safe, slow;
                                  default: safe)
          -p, --property <property>
                                  (default: a)
          -f, --force
          --progress/--no-progress
                                  Show progress. (default:
                                  --progress)
          --auto-repair/--no-auto-repair
          --version               Show the version.
          -h, --help              Show help information.

        """)
  }

  @Test func fitsProseToTheTerminalAndLeavesExamplesAsTheyAre() {
    let text = "One goes\non. Two.\nExample: a\nExample: b\n\n  c\n  d\ne"
    #expect(text.withWholeParagraphs == "One goes on. Two.\nExample: a\nExample: b\n\n  c\n  d\ne")
  }

  @Test func showsSubcommandsButHiddenOnes() {
    #expect(
      HelpScreen(path: [Verb(Tool.self)], columns: 80).text == """
        OVERVIEW: A tool for tests.

        Example: tool copy a b

        USAGE: tool <subcommand>

        OPTIONS:
          --version               Show the version.
          -h, --help              Show help information.

        SUBCOMMANDS:
          copy                    Copy files.
          remotes                 Manage remotes.

          See 'tool help <subcommand>' for detailed help.
        """)
  }

  @Test func groupsSubcommandsAndOmitsEmptyGroups() throws {
    struct Grouped: ParsableCommand {
      static let configuration = CommandConfiguration(
        commandName: "tool", groups: [CommandGroup("Empty", []), CommandGroup("File", [Tool.Copy.self])])
    }
    let lines = HelpScreen(path: [Verb(Grouped.self)], columns: 80).text.split(separator: "\n")
    #expect(lines.filter { $0.hasSuffix("COMMANDS:") } == ["FILE COMMANDS:"])
    #expect(CommandDescription(Grouped.self).subcommands.map(\.name) == ["copy"])
    #expect(try Grouped.parseAsRoot(["copy", "a"]) is Tool.Copy)
  }

  @Test func findsAnOrdinarySubcommandWithoutMakingListedOnes() throws {
    struct Grouped: ParsableCommand {
      static let configuration = CommandConfiguration(
        commandName: "tool",
        groups: [CommandGroup("Table", [], listed: Grouped.table()), CommandGroup("File", [Tool.Copy.self])])

      static func table() -> [Verb] {
        Issue.record("the table was read")
        return []
      }
    }
    #expect(try Grouped.parseAsRoot(["copy", "a"]) is Tool.Copy)
  }

  @Test func usageFollowsAnError() throws {
    let error = #expect(throws: CommandLineError.self) { _ = try Tool.parseAsRoot(["remotes", "add"]) }
    #expect(
      Tool.fullMessage(for: try #require(error)) == """
        Error: Missing expected argument '--name <name>'
        Help:  --name <name>  Its name.
        Usage: tool remotes add --name <name> [<place>]
          See 'tool remotes add --help' for more information.
        """)
  }

  @Test(arguments: [["help", "remotes", "add"], ["remotes", "add", "--nope", "--help"], ["remotes", "add", "-h"]])
  func findsTheCommandThatHelpIsAskedFor(words: [String]) throws {
    let error = #expect(throws: CommandLineError.self) { _ = try Tool.parseAsRoot(words) }
    #expect(Tool.fullMessage(for: try #require(error)).hasPrefix("OVERVIEW: Add one."))
  }

  @Test func wrapsWhereWordsEnd() {
    #expect("aa bb cc".wrapped(to: 5) == "aa\nbb cc")
    #expect("aa bb cc".wrapped(to: 6) == "aa bb\ncc")
    #expect("  a  b\n\nlongword c".wrapped(to: 6, indent: 1) == "   a\n b\n\n longword\n c")
    #expect("".wrapped(to: 6) == "")
  }

  @Test(arguments: [("tlsKeyFile", "tls-key-file"), ("httpURL", "http-url"), ("URLPath", "url-path"), ("Copy", "copy")])
  func makesWordsOfNames(name: String, words: String) {
    #expect(ArgumentName.words(of: name) == words)
  }
}

import TestSupport
import Commands
import Testing

@Suite(.oneCore) struct ParsingTests {
  private func copy(_ words: String...) throws -> Tool.Copy {
    try #require(try Tool.parseAsRoot(["copy"] + words) as? Tool.Copy)
  }

  private func message(_ words: String...) -> String {
    do {
      _ = try Tool.parseAsRoot(words)
      return "nothing is wrong"
    } catch {
      return (Tool.fullMessage(for: error).split(separator: "\n").first.map(String.init) ?? "")
    }
  }

  @Test func anUnknownCommandIsLookedUpInTheWholeTree() {
    do {
      _ = try Tool.parseAsRoot(["add"])
      Issue.record("add is no command of the root")
    } catch {
      let lines = Tool.fullMessage(for: error).split(separator: "\n")
      #expect(lines[1] == "Related commands:" && lines[2].contains(" remotes add "), "\(lines)")
    }
  }

  @Test func onlyAnOptionThatLosesValuesGetsAWarning() throws {
    var warnings: [String] = []
    _ = try Tool.parseAsRoot(["copy", "a", "--count=1", "-c", "2", "-p", "x", "-p", "y", "-ff"]) { warnings.append($0) }
    #expect(warnings == ["--count was specified 2 times; only the last value is used"])
  }

  @Test func takesDefaultsWhereNothingIsGiven() throws {
    let copy = try copy("x")
    #expect(copy.source == "x")
    #expect(copy.targets == ["here"])
    #expect(copy.count == 3)
    #expect(copy.limit == -1)
    #expect(copy.mode == .safe)
    #expect(copy.properties == ["a"])
    #expect(!copy.force && copy.progress && copy.autoRepair == nil)
    #expect(copy.shared.url == nil && !copy.shared.json)
  }

  @Test func anAssignmentChangesOnlyOneCopyOfACommand() throws {
    let parsed = try copy("x", "-c", "5")
    var changed = parsed
    changed.source = "y"
    changed.count = 6
    changed.autoRepair = true
    changed.shared.json = true
    #expect(parsed.source == "x" && parsed.count == 5)
    #expect(parsed.autoRepair == nil && !parsed.shared.json)
    #expect(changed.source == "y" && changed.count == 6)
    #expect(changed.autoRepair == true && changed.shared.json)
  }

  @Test func aCommandStoresOneReferenceForEachArgument() {
    let arguments = Mirror(reflecting: Tool.Copy()).children.count
    #expect(MemoryLayout<Tool.Copy>.size == arguments * MemoryLayout<AnyObject>.size)
  }

  @Test func takesValuesInEveryForm() throws {
    let copy = try copy(
      "--url=http://a=b", "x", "-fc", "5", "-lt", "-7", "--mode", "fast", "-p=1", "--property", "2", "--no-progress",
      "--progress", "--no-auto-repair", "--json", "y", "--", "-z")
    #expect(copy.shared.url == "http://a=b" && copy.shared.json)
    #expect(copy.source == "x" && copy.targets == ["y", "-z"])
    #expect(copy.count == 5 && copy.limit == -7 && copy.mode == .fast)
    #expect(copy.properties == ["1", "2"])
    #expect(copy.force && copy.progress && copy.autoRepair == false)
  }

  /// As a variable leaves it that is not set, or that comes from a file with Windows line ends.
  @Test func aValueMayBeEmptyOrHaveSpacesAroundIt() throws {
    let copy = try copy("--url=", "x", "-p=", "-c", "4\r", "--limitTime= 5")
    #expect(copy.shared.url == "" && copy.source == "x" && copy.properties == [""])
    #expect(copy.count == 4 && copy.limit == 5)
    #expect(message("copy", "x", "--count=").hasPrefix("Error: The value '' is invalid for '--count"))
  }

  @Test func wordsMayHaveAnyLetterCase() throws {
    #expect(try copy("x", "--mode", "FAST").mode == .fast)
    #expect(
      message("copy", "x", "--mode", "saef")
        == "Error: The value 'saef' is invalid for '--mode <mode>'. Please provide one of 'fast', 'safe' or 'slow'.")
    #expect(message("copy", "x", "--mode", "saf").hasSuffix("Did you mean 'safe'?"))
  }

  @Test func aReaderSaysWhatIsWrong() throws {
    #expect(
      message("ghost", "--wait", "5 parsecs")
        == "Error: --wait <wait>: invalid duration `5 parsecs`: unknown unit `parsecs`; use 500ms, 5s, 10m, 1h30m or 2d"
    )
    let ghost = try #require(try Tool.parseAsRoot(["ghost", "--wait", "5S"]) as? Tool.Ghost)
    #expect(ghost.wait?.duration == .seconds(5))
  }

  @Test func findsSubcommandsByNameAndAlias() throws {
    let add = try #require(try Tool.parseAsRoot(["remotes", "new", "-n", "one", "2.5"]) as? Tool.Remotes.Add)
    #expect(add.name == "one" && add.place == 2.5)
    #expect(try Tool.parseAsRoot(["ghost"]) is Tool.Ghost)
  }

  @Test func parsingAgainStartsFromTheDefaults() throws {
    #expect(try copy("x", "-p", "1", "-p", "2").properties == ["1", "2"])
    #expect(try copy("x").properties == ["a"])
  }

  @Test func changingOneCopyLeavesTheOther() throws {
    let first = try copy("x", "-c", "4")
    var second = first
    second.count = 9
    #expect(first.count == 4 && second.count == 9)
  }

  @Test func saysWhatIsWrong() {
    #expect(message("copy") == "Error: Missing expected argument '<source>'")
    #expect(message("copy", "x", "--cuont", "4") == "Error: Unknown option '--cuont'. Did you mean '--count'?")
    #expect(message("copy", "x", "--count") == "Error: Missing value for '--count <count>'")
    #expect(message("copy", "x", "-c", "-5") == "Error: Missing value for '-c <count>'")
    #expect(message("copy", "x", "-c=-5") == "Error: --count must be 1 or more")
    #expect(message("copy", "x", "-c", "five") == "Error: The value 'five' is invalid for '-c <count>'")
    #expect(
      message("copy", "x", "--mode", "quick")
        == "Error: The value 'quick' is invalid for '--mode <mode>'. Please provide one of 'fast', 'safe' or 'slow'.")
    #expect(
      message("copy", "x", "--json=yes")
        == "Error: The option '--json' does not take any value, but 'yes' was specified.")
    #expect(message("copy", "x", "--url", "bad") == "Error: the address is bad")
    #expect(message("copy", "x", "-fq") == "Error: Unknown option '-q'")
    #expect(message("copy", "x", "--js") == "Error: Unknown option '--js'. Did you mean '--json'?")
    #expect(message("copy", "x", "--x") == "Error: Unknown option '--x'")
    #expect(message("--", "copy") == "Error: Unexpected argument 'copy'")
    #expect(message("cpy") == "Error: Unexpected argument 'cpy'. Did you mean 'copy'?")
    #expect(message("remotes", "ad", "x", "--name", "a") == "Error: Unexpected argument 'ad'. Did you mean 'add'?")
    #expect(message("remotes", "add", "-n", "a", "1", "b", "c") == "Error: 2 unexpected arguments: 'b', 'c'")
    #expect(message("remotes", "add") == "Error: Missing expected argument '--name <name>'")
    #expect(message("--json", "copy") == "Error: Unknown option '--json'")
  }

  private func code(_ words: String...) -> ExitCode? {
    do {
      _ = try Tool.parseAsRoot(words)
      return nil
    } catch {
      return Tool.exitCode(for: error)
    }
  }

  @Test func exitCodesTellUsageFromFailure() {
    struct Trouble: Error {}
    #expect(code("copy") == .validationFailure)
    #expect(code("copy", "x", "-c=0") == .validationFailure)
    #expect(code("copy", "--help") == .success)
    #expect(code("copy", "--version") == .success)
    #expect(code("remotes") == .success)
    #expect(code("copy", "x") == nil)
    #expect(Tool.exitCode(for: ExitCode(7)) == ExitCode(7))
    #expect(Tool.fullMessage(for: ExitCode(7)).isEmpty)
    #expect(Tool.exitCode(for: ValidationError("no")) == .validationFailure)
    #expect(Tool.exitCode(for: Trouble()) == .failure)
    #expect(Tool.fullMessage(for: Trouble()) == "Error: Trouble()")
  }

  @Test func whatACommandFindsWrongWhenItRunsComesWithItsUsage() throws {
    let command = try copy("x")
    let text = Tool.fullMessage(for: Tool.failure(of: command, ValidationError("no")))
    #expect(text.hasPrefix("Error: no\nUsage: tool copy "), "\(text)")
    #expect(Tool.failure(of: command, ExitCode(7)) as? ExitCode == ExitCode(7))
  }
}

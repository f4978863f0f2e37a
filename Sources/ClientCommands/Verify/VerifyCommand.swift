import Catalog
import Commands
import EventLoops
import Inputs
import MeshHealth
import MeshOperations
import Verification

/// `meridian verify`: compares the messages that the regions store.
struct VerifyCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "verify", abstract: "Check that the regions store the same messages.",
    discussion: """
      Each region reads its own copy, including offloaded ledgers, and returns digests. \
      Producers and consumers can keep running. \
      The command needs a tenant admin or superuser credential for each region.

      Example: meridian verify acme/orders
      Example, saving the missing messages: meridian verify acme/orders/created --export missing.jsonl
      Example, after losing a region: meridian verify acme/orders --exclude us

      Exit code: 0 equal, 1 different, 2 explained by recorded gaps, 3 not compared or failed.
      """)

  @Argument(help: ArgumentHelp("A namespace as tenant/namespace, or a topic.", valueName: "namespace-or-topic"))
  var scope: VerifyScope
  @Option(help: ArgumentHelp("Maximum bytes per second that each region reads.", valueName: "size"))
  var rate: String = "\(Verifier.defaultBytesPerSecond >> 20)MiB"
  @Option(help: ArgumentHelp("How long to wait for messages in flight to arrive.", valueName: "duration"))
  var maxWait: String = "10s"
  @Option(help: ArgumentHelp("Compare without this region. Repeat for each region.", valueName: "region"))
  var exclude: [String] = []
  @Option(
    help: ArgumentHelp(
      "Write the messages that a region lacks to a new file, as one JSON object per line.", valueName: "file"))
  var export: PathArgument?
  @Flag(help: "Print JSON (schemaVersion 1).") var json: Bool = false
  @OptionGroup var regions: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @OptionGroup var tables: TableOptions = TableOptions(
    VerifyOutput.table(regions: []), Table(columns: [.init(title: "", name: "in-REGION")]))

  func run() async throws {
    ProgressLine.begin("Verifying", json: json)
    let report: VerifyReport
    do {
      report = try await verify()
    } catch let error as ValidationError {
      throw error
    } catch {
      // Exit code 1 would mean that the regions differ.
      Output.note("Error: \(error)\n")
      throw ExitCode(3)
    }
    // The regions are known only now, and a mistyped one must not cost the result.
    do { try tables.requireColumn(in: [VerifyOutput.table(regions: report.regions)]) } catch {
      Output.note("warning: \(error)\n")
    }
    if json {
      try JSONOutput.print(report)
    } else {
      Output.lines(VerifyOutput(report: report, layout: tables.layout).lines)
    }
    switch report.verdict {
    case .equal: return
    case .different: throw ExitCode(1)
    case .explained: throw ExitCode(2)
    case .notCompared: throw ExitCode(3)
    }
  }

  private func verify() async throws -> VerifyReport {
    let bytes: Int64 = try Arguments.read("--rate", rate) { text throws(InputError) in try SizeText.read(text) }
    guard bytes >= 1024 else { throw ValidationError("invalid --rate \(rate.shown): expected at least 1KiB") }
    let wait: Duration = try RegionTimeout.positive("--max-wait", maxWait)
    var operation: VerifyOperation = VerifyOperation(
      scope.namespace, topic: scope.topic, in: try regions.regionSet(orLocalhost: false))
    (operation.requiresAll, operation.excluded) = (regions.isExplicit, Set(Arguments.items(exclude)))
    (operation.timeout, operation.wait, operation.bytesPerSecond) = (try timeout.duration(), wait, Int(bytes))
    let plan: VerifyOperation.Plan = try await operation.plan()
    let file: VerifyExport? = try export.map { try VerifyExport(path: $0.path) }
    if let file { operation.export = { try file.write($0) } }
    let bar: NIOLockedValueBox<ProgressBar> = NIOLockedValueBox(ProgressBar(total: nil))
    let lastWord: LastWord = LastWord(grace: .zero) {
      file?.discard()
      return "interrupted before the comparison was complete"
    }
    do {
      var report: VerifyReport = try await operation.run(plan) { progress in
        bar.withLockedValue { $0.update(progress.done, of: progress.total) }
      }
      report.exportedMessages = try file?.finish()
      lastWord.leaveToCommand()
      return report
    } catch {
      file?.discard()
      throw error
    }
  }
}

/// A namespace or a persistent topic on the command line.
struct VerifyScope: InputArgument {
  let namespace: NamespaceName
  let topic: TopicName?

  init(reading argument: String) throws(InputError) {
    let forms: String = "tenant/namespace or tenant/namespace/topic"
    let isNamespace: Bool = argument.utf8.count { $0 == UInt8(ascii: "/") } == 1
    let name: String =
      try isNamespace ? NamespaceArgument(reading: argument).name : TopicArgument(reading: argument).name
    do {
      topic = isNamespace ? nil : try TopicName(name)
      namespace = try topic?.namespace ?? NamespaceName(name)
    } catch {
      throw InputError("invalid name \(argument.shown)", write: forms)
    }
    guard topic?.isPersistent != false else {
      throw InputError("\(argument.shown) is non-persistent and stores no messages", write: forms)
    }
  }
}

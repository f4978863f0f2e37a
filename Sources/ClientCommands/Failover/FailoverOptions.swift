import AdminClient
import Catalog
import Commands
import Credentials
import Glibc
import Inputs
import MeshOperations

/// How the failover commands find their regions and print their results.
struct FailoverOptions: ParsableArguments {
  @Flag(help: "Print JSON.") var json: Bool = false
  @OptionGroup var mesh: MeshOptions
  @OptionGroup var timeout: RegionTimeout

  func connect() async throws -> FailoverMesh {
    ProgressLine.begin("Asking the regions", json: json)
    return try await FailoverMesh(
      mesh.regionSet(), timeout: timeout.duration(),
      memory: LagMemoryFile(data: mesh.data, explicit: mesh.isExplicit).load())
  }
}

/// One namespace, or `--all`.
struct FailoverScope: ParsableArguments {
  @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument?
  @Flag(help: "Act on every replicated namespace.") var all: Bool = false

  func validate() throws {
    guard all == (namespace == nil) else { throw ValidationError("specify either a namespace or --all") }
  }

  func namespaces(in mesh: FailoverMesh) throws -> [NamespaceName] {
    let names = try namespace.map { [try NamespaceName($0.name)] } ?? mesh.namespaces()
    guard !names.isEmpty else { throw CommandFailure("no namespace is replicated") }
    return names
  }

  /// Prints all results, and then throws if any is a failure.
  func report(
    _ results: [Result<FailoverResult, any Error>], of namespaces: [NamespaceName], json: Bool
  ) throws {
    let all: [FailoverResult] = zip(namespaces, results).map { namespace, result in
      do { return try result.get() } catch { return FailoverResult(namespace, error: error) }
    }
    if json { try printJSON(all) } else { print(all.flatMap(\.lines)) }
    fflush(nil)
    let errors: [String] = all.compactMap { result in result.error.map { "\(result.namespace): \($0)" } }
    guard errors.isEmpty else { throw CommandFailure(lines: errors) }
  }

  /// An array with `--all`, and otherwise its only element.
  func printJSON(_ values: [some Encodable]) throws {
    try all ? JSONOutput.print(values) : JSONOutput.print(values[0])
  }
}

extension MessageIDChoice: ExpressibleByArgument {}

/// `--message-ids`.
struct MessageIDOption: ParsableArguments {
  @Option(
    name: .customLong("message-ids"),
    help: ArgumentHelp(
      "Whether failovers keep message IDs (shared) or change them (local).",
      discussion: "Changing the choice renumbers once. Default: the stored choice, which is local at first.",
      valueName: "choice"))
  var choice: MessageIDChoice?
}

/// `--address`.
struct SharedAddressOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Shared address of the namespace: the DNS name and TLS port of a load balancer in front of all regions.",
      discussion:
        "Its clients are never sent to a region's own address. `off` removes it. Default: the stored address.",
      valueName: "host:port"))
  var address: String?

  func validate() throws { _ = try choice() }

  func choice() throws -> SharedAddressChoice? {
    guard let address else { return nil }
    do { return try SharedAddressChoice(address) } catch { throw ValidationError("--address: \(error)") }
  }
}

/// The options that `plan` and `run` share.
struct FailoverTarget: ParsableArguments {
  @Option(help: ArgumentHelp("Region or context that becomes the active region.", valueName: "region")) var to: String
  @Flag(help: "Continue without regions that cannot be reached or drained. Their unreplicated messages stay behind.")
  var force: Bool = false
  @Option(
    name: .customLong("service-url"),
    help: ArgumentHelp(
      "URL of the target that clients are sent to. Repeat for each scheme that clients use.",
      discussion: "Default: its publicServiceUrls, else its context's URLs unless loopback, else its cluster record.",
      valueName: "url"))
  var serviceURLs: [String] = []
  @Option(
    name: .customLong("as"),
    help: ArgumentHelp(
      "Also authenticate in the target and check permissions with this application's token. Publishes nothing.",
      valueName: "token-file"))
  var application: PathArgument?
  @Flag(help: "Treat warnings as problems. They never stop a forced failover.") var strict: Bool = false
  @OptionGroup var messageIDs: MessageIDOption
  @OptionGroup var shared: SharedAddressOption

  func operations(
    _ scope: FailoverScope, in mesh: FailoverMesh, configure: (inout FailoverOperation) -> Void = { _ in }
  ) throws -> [FailoverOperation] {
    let target = try mesh.region(to)
    let address: SharedAddressChoice? = try shared.choice()
    guard !scope.all || address?.address == nil else {
      throw ValidationError("--address cannot be used with --all: each namespace needs its own DNS name")
    }
    let credential: ClientCredential? = try application.flatMap {
      try ClientCredential(plugin: "token", parameters: "file://\($0.absolute)")
    }
    try credential?.checkLocally()
    let namespaces = try scope.namespaces(in: mesh).filter { namespace in
      if !scope.all || mesh.members(of: namespace, around: target.name).count > 1 { return true }
      Output.note("Note: skipping \(namespace), which \(target.name) does not share with another Meridian region\n")
      return false
    }
    guard !namespaces.isEmpty else { throw CommandFailure("no namespace is replicated to \(target.name)") }
    return namespaces.map { namespace in
      var operation: FailoverOperation = FailoverOperation(namespace, to: target.name, in: mesh)
      (operation.isForced, operation.serviceURLs) = (force, serviceURLs)
      (operation.isStrict, operation.application, operation.messageIDs) = (strict, credential, messageIDs.choice)
      (operation.sharedAddress, operation.comparesCopies) = (address, true)
      operation.onPlanWait = { ProgressLine.update($0) }
      configure(&operation)
      return operation
    }
  }
}

extension [FailoverOperation] {
  func plans() async throws -> [FailoverPlan] { try await results { try await $0.plan() }.map { try $0.get() } }
}

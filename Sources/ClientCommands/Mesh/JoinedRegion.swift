import Catalog
import Commands
import EventLoops
import Inputs
import MeshOperations

/// A region on the command line of `join` and `leave`.
struct JoinedRegion: InputArgument {
  let region: RegionArgument

  init(reading argument: String) throws(InputError) { region = try RegionArgument(reading: argument) }

  init(context: String) { region = RegionArgument(context: context) }

  var name: String { region.name }

  /// Nil if it has no URL and there is no context of its name.
  func connect() async throws -> RegionClient? {
    let endpoint =
      try region.url.map { try RegionFinder.region(name: name, adminURL: $0) } ?? RegionFinder.region(named: name)
    guard let endpoint else { return nil }
    return try await RegionClient(
      endpoint, expecting: region.url == nil ? nil : name, group: MultiThreadedEventLoopGroup.singleton)
  }

  var unknownContext: ValidationError {
    ValidationError(
      "unknown context \(name.shown): add it with `meridian context add`, or give its admin URL as \(name)=URL")
  }

  static func requireDistinct(_ regions: [JoinedRegion]) throws {
    let names = regions.map(\.name)
    guard let twice = names.first(where: { name in names.count { $0 == name } > 1 }) else { return }
    throw ValidationError("region \(twice) was specified twice")
  }
}

extension [NamespaceArgument] {
  /// The names, each once.
  func names() throws -> [NamespaceName] {
    try reduce(into: []) { names, argument in
      let name = try NamespaceName(argument.name)
      if !names.contains(name) { names.append(name) }
    }
  }
}

extension [RegionChange] {
  /// Prints one of these changes, unless it is a detail of others.
  func show(_ change: RegionChange) {
    if shows(change) { print(change.line) }
  }

  func showDryRun() {
    for change in self { show(change) }
    print(isEmpty ? "There is nothing to change." : "Nothing was changed: this is a dry run.")
  }
}

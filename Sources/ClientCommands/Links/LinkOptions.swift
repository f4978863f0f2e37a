import Commands
import MeshHealth

/// The options of commands that report on the links of all regions.
struct LinkOptions: ParsableArguments {
  @OptionGroup var mesh: MeshOptions
  @OptionGroup var timeout: RegionTimeout
  @Flag(help: "Print JSON.") var json: Bool = false

  func inspect<Report>(_ body: (LinkInspector) async -> Report) async throws -> Report {
    ProgressLine.begin("Asking the regions", json: json)
    let client: MeshClient = MeshClient(
      try mesh.regions(orLocalhost: true), timeout: try timeout.duration())
    defer { client.close() }
    return await body(LinkInspector(client))
  }

  func print(_ document: some Encodable, or lines: @autoclosure () -> [String]) throws {
    if json { try JSONOutput.print(document) } else { Output.lines(lines()) }
  }
}

import Admin
import AdminAPI
import Catalog
import ClientCommands
import Commands
import EventLoops
import Region
import Telemetry

/// `meridian dump-reference`: the tables of the code as JSON, from which Tools/reference generates docs/reference.
struct DumpReferenceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "dump-reference",
    abstract: "Print all commands, settings, routes, metrics, policies and error codes as JSON.",
    discussion: "Used by `make reference`. Briefly starts a region to list its routes. The format is not stable.",
    shouldDisplay: false)

  private struct Tables: Encodable {
    var command: CommandDescription
    var configuration: ConfigurationReference
    var routes: [RouteDescription]
    var metrics: [MetricGroup]
    var policies: [PolicyDescription]
    var errorCodes: [ErrorCode]
  }

  private struct ErrorCode: Encodable {
    var code: String
    var status: Int
    var meaning: String
  }

  @OptionGroup var options: BrokerOptions

  func run() async throws {
    try JSONOutput.print(
      Tables(
        command: CommandDescription(Meridian.self), configuration: try ConfigurationReference(),
        routes: try await routes(), metrics: MetricGroup.all, policies: PolicyTable.all.map { PolicyDescription($0) },
        errorCodes: AdminErrorCode.allCases.map { ErrorCode(code: $0.rawValue, status: $0.status, meaning: $0.meaning) }
      ))
  }

  /// Routes are registered together with their handlers, so only a running region has all of them.
  private func routes() async throws -> [RouteDescription] {
    let region = try await Standalone.start(
      options.settings(.standalone), group: MultiThreadedEventLoopGroup.singleton,
      logger: Logger(label: "reference", factory: { _ in SwiftLogNoOpLogHandler() }))
    do {
      let routes = try await region.admin.routeDescriptions()
      await region.shutdown()
      return routes
    } catch {
      await region.shutdown()
      throw error
    }
  }
}

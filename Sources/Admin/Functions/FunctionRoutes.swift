import Access

/// Functions, sources, sinks and their workers. The broker checks the caller's permission, and a functions worker answers.
struct FunctionRoutes {
  private typealias Row = (method: String, path: String, action: Permission.Action)

  private static let named: String = "/:tenant/:namespace/:name"

  let services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    add(Self.functions, under: "/admin/v3/functions", to: &routes)
    // Pulsar documents the plural, and its admin client uses the singular.
    for ending in ["s", ""] {
      add(Self.connectors("Sources", .manageSources), under: "/admin/v3/source\(ending)", to: &routes)
      add(Self.connectors("Sinks", .manageSinks), under: "/admin/v3/sink\(ending)", to: &routes)
    }
    add(Self.workers, under: AdminRoutes.base, to: &routes)
  }

  private func add(_ rows: [Row], under base: String, to routes: inout RouteBuilder) {
    let handler: RouteBuilder.Handler = { try await forward($0) }
    for row in rows { routes.streaming(row.method, base + row.path, needs: row.action, handler) }
  }

  private func forward(_ request: AdminRequest) async throws -> AdminResponse {
    guard let workers = services.configuration.functionsWorkers else {
      throw AdminFailure(
        409,
        "Pulsar Function Worker is not enabled: to use functions and connectors, run Pulsar's functions worker "
          + "and set functionWorkerWebServiceURL on the brokers")
    }
    return try await workers.forward(request, on: services.loop)
  }

  /// The routes that functions, sources and sinks have in common.
  private static func lifecycle(_ action: Permission.Action) -> [Row] {
    var rows: [Row] = [("GET", "/:tenant/:namespace", action)]
    for method in ["GET", "POST", "PUT", "DELETE"] { rows.append((method, named, action)) }
    for path in [named, "\(named)/:instance"] {
      rows.append(("GET", "\(path)/status", action))
      for change in ["start", "stop", "restart"] { rows.append(("POST", "\(path)/\(change)", action)) }
    }
    return rows
  }

  private static var functions: [Row] {
    let own: [Row] = [
      ("GET", "\(named)/stats", .manageFunctions),
      ("GET", "\(named)/:instance/stats", .manageFunctions),
      ("POST", "\(named)/trigger", .manageFunctions),
      ("GET", "\(named)/download", .manageFunctions),
      ("GET", "\(named)/state/:key", .manageFunctions),
      ("POST", "\(named)/state/:key", .manageFunctions),
      ("GET", "/connectors", .enter),
      ("GET", "/builtins", .operate),
      ("POST", "/builtins/reload", .operate),
      ("POST", "/upload", .operate),
      ("GET", "/download", .operate),
    ]
    return lifecycle(.manageFunctions) + own
  }

  private static func connectors(_ kind: String, _ action: Permission.Action) -> [Row] {
    let own: [Row] = [
      ("GET", "/builtin\(kind.lowercased())", .enter),
      ("GET", "/builtin\(kind.lowercased())/:name/configdefinition", .enter),
      ("POST", "/reloadBuiltIn\(kind)", .operate),
    ]
    return lifecycle(action) + own
  }

  private static let workers: [Row] = [
    ("GET", "/worker/cluster", .observe),
    ("GET", "/worker/cluster/leader", .observe),
    ("GET", "/worker/cluster/leader/ready", .observe),
    ("GET", "/worker/assignments", .observe),
    ("GET", "/worker/connectors", .observe),
    ("PUT", "/worker/rebalance", .operate),
    ("GET", "/worker/leader/drain", .operate),
    ("PUT", "/worker/leader/drain", .operate),
    ("GET", "/worker/drain", .operate),
    ("PUT", "/worker/drain", .operate),
    ("GET", "/worker-stats/metrics", .observe),
    ("GET", "/worker-stats/functionsmetrics", .observe),
  ]
}

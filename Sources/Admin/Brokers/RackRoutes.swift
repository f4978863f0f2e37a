import Ledgers

/// `/admin/v2/bookies/racks-info`: where bookies stand.
struct RackRoutes {
  private struct RackInfo: Codable {
    var rack: String
    var hostname: String?
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base = "\(AdminRoutes.base)/bookies/racks-info"
    routes.get(base, needs: .observe) { _ in try .json(await groups()) }
    routes.get("\(base)/:bookie", needs: .observe) { request in
      let bookie = try request.parameter("bookie")
      guard let info = try await groups().values.compactMap({ $0[bookie] }).first else {
        throw AdminFailure(404, "Bookie rack placement configuration not found: \(bookie)")
      }
      return try .json(info)
    }
    routes.post("\(base)/:bookie", needs: .operate) { request in
      guard let group = request.query["group"] else {
        throw AdminFailure(412, "Missing query parameter: group (for example ?group=default)")
      }
      let info: RackInfo = try request.json(RackInfo.self, "rack")
      try await operations.setRack(
        info.rack.hasPrefix("/") ? info.rack : "/" + info.rack, group: group == "default" ? nil : group,
        hostname: info.hostname, of: request.parameter("bookie"))
      guard info.rack.split(separator: "/").count > 1 else { return .noContent }
      return .noContent(
        warning: "Rack \(info.rack) is set. It has several levels, which Pulsar's default placement refuses")
    }
    routes.delete("\(base)/:bookie", needs: .operate) { request in
      let bookie: String = try request.parameter("bookie")
      let wasSet: Bool = try await operations.assignedRacks()[bookie] != nil
      try await operations.setRack(nil, group: nil, of: bookie)
      return .noContent(warning: wasSet ? nil : "No rack was set for bookie \(bookie)")
    }
  }

  private var operations: LedgerOperator {
    get throws {
      guard let ledgers = services.sources.storage?.ledgers else {
        throw AdminFailure(404, "This process has no information about bookies")
      }
      return LedgerOperator(client: ledgers)
    }
  }

  private func groups() async throws -> [String: [String: RackInfo]] {
    guard services.sources.storage?.ledgers != nil else { return [:] }
    var known: [String: (rack: String?, group: String?, hostname: String?)] = try await operations.assignedRacks()
    for bookie in try await operations.bookies() {
      let set = known[bookie.id]
      guard set != nil || bookie.group != nil || bookie.networkLocation?.isEmpty == false else { continue }
      known[bookie.id] = (set?.rack ?? bookie.rack, set?.group ?? bookie.group, set?.hostname ?? bookie.host)
    }
    return known.reduce(into: [:]) { groups, bookie in
      groups[bookie.value.group ?? "default", default: [:]][bookie.key] = RackInfo(
        rack: bookie.value.rack ?? BookieInfo.defaultRack, hostname: bookie.value.hostname)
    }
  }
}

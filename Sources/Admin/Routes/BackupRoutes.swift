import Access
import Backup
import Catalog

/// `/meridian/v1/backups` and `/meridian/v1/namespaces/{tenant}/{namespace}/backup`: the state of this region's backups.
struct BackupRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let one: String = "/meridian/v1/namespaces/:tenant/:namespace/backup"
    routes.get("/meridian/v1/backups", needs: .operate) { _ in try .json(await services.backups.statuses()) }
    routes.get(one, needs: .administer) { try .json(await services.backups.status(of: $0.namespace)) }
    routes.post("\(one)/damage", needs: .operate) { request in
      let damage: FoundDamage = try request.json(FoundDamage.self, "damage report")
      return try .json(await services.backups.note(damage, in: request.namespace))
    }
    routes.post("\(one)/round", needs: .operate) { request in
      try await services.backups.requestRound(of: request.namespace)
      return try .json(await services.backups.status(of: request.namespace))
    }
  }
}

extension AdminServices {
  var backups: BackupService {
    get throws {
      guard let service = sources.backups else {
        throw AdminFailure(503, "Region \(localCluster) is not running the backup service")
      }
      return service
    }
  }
}

import AdminAPI
import AdminClient
import Catalog
import ClientCommands
import Commands
import Statistics

/// The backup routes of one namespace in the selected region.
struct BackupRegion {
  private let client: AdminClient
  private let path: String

  init(_ options: AdminOptions, namespace: String) throws {
    let name: NamespaceName
    do { name = try NamespaceName(namespace) } catch { throw ValidationError("\(error)") }
    path = AdminClient.path("/namespaces", name.tenant, name.localName)
    client = try Self.client(options)
  }

  static func statuses(_ options: AdminOptions) async throws -> [BackupStatus] {
    let client: AdminClient = try client(options)
    defer { client.close() }
    return try await client.get("/meridian/v1/backups")
  }

  func close() { client.close() }
  func policy() async throws -> BackupPolicy? { try await client.getOptional("/admin/v2\(path)/backup") }
  func enable(_ policy: BackupPolicy) async throws { try await client.post("/admin/v2\(path)/backup", policy) }
  func disable() async throws { try await client.delete("/admin/v2\(path)/backup") }
  func status() async throws -> BackupStatus { try await client.get("/meridian/v1\(path)/backup") }
  func usage() async throws -> StorageUsage { try await client.get("/meridian/v1\(path)/storage") }

  func statusAfterRound() async throws -> BackupStatus {
    let body: [UInt8] = try await client.post("/meridian/v1\(path)/backup/round").body
    return try PolicyJSON.decode(BackupStatus.self, from: body, what: "answer")
  }

  private static func client(_ options: AdminOptions) throws -> AdminClient {
    let region: RegionEndpoint = try options.region()
    return try AdminClient(url: region.adminURL, as: region.identity, timeout: .seconds(60))
  }
}

import ClientCommands
import Commands
import EtcdCluster
import Members
import MetadataStore
import Region
import Telemetry

/// How a command reaches etcd without a broker.
struct StoreOptions: ParsableArguments {
  @Option(help: ArgumentHelp("URL of the region's etcd, or MERIDIAN_METADATA_STORE_URL.", valueName: "url"))
  var metadataStoreUrl: String?
  @OptionGroup var tls: MetadataTLSOptions

  var url: String? { metadataStoreUrl ?? Arguments.environment("MERIDIAN_METADATA_STORE_URL") }

  func etcd() throws -> EtcdAdmin {
    guard let url else { throw ValidationError("specify --metadata-store-url etcd://host:port[,host:port]") }
    return try EtcdAdmin(url: url, tls: tls.files)
  }
}

/// Selects a region by a broker or by its etcd.
struct MemberOptions: ParsableArguments {
  @OptionGroup var remote: RemoteMemberOptions
  @OptionGroup var store: StoreOptions

  func validate() throws {
    guard store.metadataStoreUrl == nil || !remote.isExplicit else {
      throw ValidationError("specify either --metadata-store-url, or --admin-url or --context")
    }
  }

  func withMembers<Value>(_ body: (any MemberAuthority) async throws -> Value) async throws -> Value {
    ProgressLine.begin("Checking the members", json: remote.json)
    guard let url = store.url, !remote.isExplicit else { return try await body(remote.connect()) }
    var logger = Logger(label: "members")
    logger.logLevel = .critical
    return try await Assembly.start(logger) { parts in
      let etcd: EtcdAdmin = try store.etcd()
      parts.add("the etcd connections") { await etcd.close() }
      var opened: Result<any MetadataStore, any Error>
      do { opened = .success(try await store.tls.open(url, logger: logger)) } catch { opened = .failure(error) }
      if case .success(let metadata) = opened {
        parts.add("the metadata store") { try await metadata.close() }
        // With a wrong key prefix, nothing would seem to be down or needed.
        if try await metadata.keys(prefix: "/", after: nil, limit: 1).isEmpty {
          opened = .failure(MemberError("the metadata store is empty; check the path in its URL"))
        }
      }
      let value: Value = try await body(MemberSurvey(store: opened, etcd: etcd, url: url))
      await parts.stop()
      return value
    }
  }
}

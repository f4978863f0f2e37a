import ClientCommands
import Commands
import EventLoops
import FoundationEssentials
import Glibc
import MetadataStore
import Region
import Telemetry

/// `meridian metadata`: copies of a region's metadata.
struct MetadataCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metadata", abstract: "Back up, restore and move a region's metadata.",
    discussion: """
      A store URL is etcd://host:port[,host:port][/root], or rocksdb:DATA/metadata for a stopped standalone region.
      Example: meridian metadata dump --from etcd://127.0.0.1:2379 us.dump
      """, subcommands: [Dump.self, Restore.self, Migrate.self, SetRegionName.self])

  struct Dump: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "dump", "Write all metadata to a file; a region that uses etcd can keep running.",
      example: "metadata dump --from etcd://127.0.0.1:2379 us.dump")
    @Option(help: "URL of the source metadata store (default: MERIDIAN_METADATA_STORE_URL).") var from: String?
    @Argument(help: "Dump file to write, or - for standard output.") var file: PathArgument
    @OptionGroup var tls: MetadataTLSOptions

    func run() async throws {
      let url: String = try MetadataCommand.url(from, "--from")
      guard file.path != "-" || isatty(STDOUT_FILENO) == 0 else {
        throw CommandFailure("a terminal would damage the dump; redirect the output, and omit -t from `kubectl exec`")
      }
      let dump = try await tls.withStore(url, mustExist: true) { try await MetadataDump(of: $0) }
      if file.path == "-" {
        guard Output.write(try dump.file(), to: STDOUT_FILENO) else { throw SystemError(errno, "write the dump") }
        return Output.note("\(dump.count) records were written\n")
      }
      ProgressLine.step("Writing and verifying \(dump.count) records")
      // It has the keys of the ledgers.
      umask(0o077)
      try Data(dump.file()).write(to: URL(fileURLWithPath: file.path), options: .atomic)
      print("\(try MetadataCommand.read(file).count) records were written to \(file.path) and verified")
    }
  }

  struct Restore: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "restore", "Restore a dump file into an empty metadata store.",
      example: "metadata restore --to etcd://127.0.0.1:2379 us.dump")
    @Option(help: "URL of the destination metadata store (default: MERIDIAN_METADATA_STORE_URL).") var to: String?
    @Argument(help: "Dump file written by `metadata dump`, or - for standard input.") var file: PathArgument
    @Flag(help: "Restore only the token revocations, before a region is rebuilt with its old keys.")
    var revocationsOnly: Bool = false
    @OptionGroup var tls: MetadataTLSOptions

    func run() async throws {
      let url: String = try MetadataCommand.url(to, "--to")
      let dump: MetadataDump = try MetadataCommand.read(file)
      if revocationsOnly {
        let count: Int = try await tls.withStore(url, mustExist: false) { try await dump.restoreRevocations(into: $0) }
        print("\(count) token \(count == 1 ? "revocation was" : "revocations were") restored")
        return Output.note("Tokens that were revoked after this dump are valid again; revoke them again.\n")
      }
      try await tls.restore(dump, url, isCurrent: false)
      Output.note("Tokens and grants that were revoked after this dump are valid again; revoke them again.\n")
    }
  }

  struct Migrate: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "migrate", "Copy the metadata of a stopped region into an empty store.",
      example: "metadata migrate --from rocksdb:data/metadata --to etcd://127.0.0.1:2379")
    @Option(help: "URL of the source metadata store.") var from: String
    @Option(help: "URL of the destination metadata store.") var to: String
    @OptionGroup var tls: MetadataTLSOptions

    func run() async throws {
      let dump = try await tls.withStore(from, mustExist: true) { store in
        try await MetadataDump.requireStopped(store)
        return try await MetadataDump(of: store)
      }
      try await tls.restore(dump, to, isCurrent: true)
    }
  }

  struct SetRegionName: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "set-region-name", "Store the cluster name that the region's brokers must use; namespaces are not changed.",
      example: "metadata set-region-name --store rocksdb:data/metadata us")
    @Option(help: "URL of the region's metadata store.") var store: String
    @Argument(help: "Name of the region.") var name: String
    @OptionGroup var tls: MetadataTLSOptions

    func run() async throws {
      try await tls.withStore(store, mustExist: true) { try await RegionName.set(name, in: $0) }
      print("The region's name is \(name); start its brokers with --cluster \(name)")
    }
  }

  private static func url(_ given: String?, _ flag: String) throws -> String {
    guard let url = given ?? ProcessInfo.processInfo.environment["MERIDIAN_METADATA_STORE_URL"] else {
      throw ValidationError("specify \(flag), or set MERIDIAN_METADATA_STORE_URL")
    }
    return url
  }

  private static func standardInput() -> Data? {
    var bytes: Data = .init()
    var piece: [UInt8] = .init(repeating: 0, count: 1 << 16)
    while case let count = Glibc.read(STDIN_FILENO, &piece, piece.count), count != 0 {
      guard count > 0 || errno == EINTR else { return nil }
      bytes.append(contentsOf: piece.prefix(max(0, count)))
    }
    return bytes
  }

  private static func read(_ file: PathArgument) throws -> MetadataDump {
    guard let bytes = file.path == "-" ? standardInput() : FileManager.default.contents(atPath: file.path) else {
      throw CommandFailure("cannot read \(file.path)")
    }
    do { return try MetadataDump(file: Array(bytes)) } catch { throw CommandFailure("\(file.path): \(error)") }
  }
}

extension MetadataTLSOptions {
  fileprivate func restore(_ dump: MetadataDump, _ url: String, isCurrent: Bool) async throws {
    try await withStore(url, mustExist: false) { store in
      ProgressLine.step("Writing and verifying \(dump.count) records")
      try await dump.restore(into: store, isCurrent: isCurrent)
    }
    print("\(dump.count) records were written and verified")
  }

  fileprivate func withStore<Value>(_ url: String, mustExist: Bool, _ body: (any MetadataStore) async throws -> Value)
    async throws -> Value
  {
    // Opening would make one.
    if mustExist, url.hasPrefix("rocksdb:"),
      !FileManager.default.fileExists(atPath: String(url.trimmingPrefix("rocksdb:").trimmingPrefix("//")) + "/CURRENT")
    {
      throw CommandFailure("no metadata store found at \(url); a standalone region keeps its store in DATA/metadata")
    }
    ProgressLine.begin("Opening the metadata store", json: false)
    let logger = try ServerLog.start("metadata", level: "warning")
    return try await Assembly.start(logger) { parts in
      let store = try await open(url, logger: logger)
      parts.add("the metadata store") { try await store.close() }
      ProgressLine.step("Reading the metadata store")
      let value = try await body(store)
      await parts.stop()
      return value
    }
  }
}

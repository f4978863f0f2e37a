// swift-tools-version: 6.2
import PackageDescription

// Warnings fail the build where it counts (CI), and only there: a newer compiler must not lock a user out.
let strict: [SwiftSetting] = Context.environment["CI"] == nil ? [] : [.treatAllWarnings(as: .error)]

/// SwiftPM finds tests through the index, so they need one even in a build with `--disable-index-store`.
let indexed: [SwiftSetting] =
  Context.environment["MERIDIAN_TEST_INDEX"].map {
    [.unsafeFlags(["-index-store-path", $0, "-index-ignore-system-modules"])]
  } ?? []

/// Only for the data path, where checking each access for overlap is costly. Debug builds still check it.
let unchecked: [SwiftSetting] = [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]

/// The modules that do work for each message.
let dataPath: Set<String> = [
  "Bytes", "Queues", "EventLoops", "Protobuf", "Transport", "PulsarWire", "BookieWire", "Bookie", "Ledgers", "TopicLog",
  "PulsarClient", "Subscriptions", "Topics", "Broker", "GeoReplication", "LogModel",
]

/// For upper floors: others may compile against the module before its own code is compiled. Its small functions are then
/// not copied into them, which would count below.
let early: [SwiftSetting] = [.unsafeFlags(["-disable-cmo"], .when(configuration: .release))]

/// For code that does little or nothing for a single message: it compiles sooner when it is made small instead of fast.
/// The few functions in it that do work for each message say `@_optimize(speed)`.
let cold: [SwiftSetting] = early + [.unsafeFlags(["-Osize"], .when(configuration: .release))]

/// What every floor above the ground may use.
let ground = ["Bytes", "Queues", "EventLoops", "Telemetry"]

func named(_ names: [String]) -> [Target.Dependency] { names.map { .init(stringLiteral: $0) } }

/// A floor of the house: it may import only what is listed, and only floors below it (see ARCHITECTURE.md).
///
/// Libraries are named here and not in module maps: from there each object file would name them again, and the linker would
/// read an archive hundreds of times.
func floor(
  _ name: String, _ dependencies: [String], exclude: [String] = [], links: [String] = [],
  plugins: [Target.PluginUsage] = [], _ settings: [SwiftSetting] = []
) -> Target {
  .target(
    name: name, dependencies: named(dependencies), exclude: exclude,
    swiftSettings: strict + (dataPath.contains(name) ? unchecked : []) + settings,
    linkerSettings: links.map { .linkedLibrary($0) }, plugins: plugins)
}

func tests(_ name: String, _ dependencies: [String]) -> Target {
  .testTarget(
    name: "\(name)Tests", dependencies: named([name, "TestSupport"] + dependencies),
    swiftSettings: strict + indexed)
}

let targets: [Target] = [
  .plugin(name: "EmbedAssets", capability: .buildTool(), path: "Sources/EmbedAssets"),

  // Floor 0: system libraries.
  .target(name: "COpenSSL", linkerSettings: [.linkedLibrary("ssl"), .linkedLibrary("crypto")]),
  .target(name: "CChecksums"),
  .target(name: "CLinux"),
  .target(name: "CBuildInfo"),
  .systemLibrary(name: "CZstd", providers: [.apt(["libzstd-dev"])]),
  .systemLibrary(name: "CLZ4", providers: [.apt(["liblz4-dev"])]),
  .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
  .systemLibrary(name: "CRocksDB", providers: [.apt(["librocksdb-dev"])]),
  .systemLibrary(name: "CNghttp2", providers: [.apt(["libnghttp2-dev"])]),
  .systemLibrary(name: "CCrypt", providers: [.apt(["libcrypt-dev"])]),
  .systemLibrary(name: "CYaml", providers: [.apt(["libyaml-dev"])]),

  // Floor 1
  floor("Bytes", []),
  floor("Queues", []),
  floor("Election", [], cold),

  // Floor 2
  floor("EventLoops", ["CLinux", "Bytes", "Queues"]),
  floor("Telemetry", ["Bytes"]),
  floor("Protobuf", ["Bytes"]),
  floor("Inputs", ["Bytes"], cold),
  floor("LogModel", ["Bytes"]),

  // Floor 3
  floor("LinkWire", ["Bytes", "Protobuf"], exclude: ["Protos"], cold),
  floor("JSONCoding", ["Inputs"] + ground, cold),
  floor("YAML", ["Bytes", "CYaml", "Inputs"], links: ["yaml"], cold),
  floor("DataDirectories", ["Telemetry"], cold),
  floor("Commands", ["Bytes", "Inputs"], cold),
  floor("Transport", ["COpenSSL", "CLinux", "Inputs"] + ground),
  floor("HTTP", ["CNghttp2", "Transport"] + ground, links: ["nghttp2"], cold),
  floor("Checksums", ["CChecksums", "Bytes"]),
  floor("Compression", ["CZstd", "CLZ4", "CZlib"] + ground, links: ["zstd", "lz4", "z"]),
  floor(
    "RocksDB", ["CRocksDB", "CChecksums"] + ground,
    links: [":librocksdb.a", "stdc++", "snappy", "bz2", "z", "zstd", "lz4"], cold),

  // Floor 4
  floor("AdminAPI", ["JSONCoding"] + ground, cold),
  floor(
    "Credentials", ["CCrypt", "COpenSSL", "HTTP", "Inputs", "JSONCoding", "Transport"] + ground, links: ["crypt"], cold),
  floor("MetadataStore", ["RocksDB", "Transport", "HTTP", "Protobuf", "Inputs"] + ground, exclude: ["Protos"], cold),
  floor("PulsarWire", ["Checksums", "Compression", "Protobuf"] + ground, exclude: ["Protos"]),
  floor("BookieWire", ["Checksums"] + ground),

  // Floor 5
  floor("ObjectStore", ["COpenSSL", "Credentials", "HTTP", "Inputs", "JSONCoding", "Transport"] + ground, cold),
  floor(
    "EtcdCluster", ["HTTP", "Inputs", "MetadataStore", "Protobuf", "Transport"] + ground, exclude: ["Protos"], cold),
  floor("Catalog", ["AdminAPI", "Election", "Inputs", "JSONCoding", "MetadataStore"] + ground, cold),
  floor("Bookie", ["CLinux", "BookieWire", "Checksums", "MetadataStore", "Transport", "RocksDB"] + ground),
  floor(
    "Ledgers", ["BookieWire", "Checksums", "MetadataStore", "Transport", "Protobuf"] + ground, exclude: ["Protos"]),

  // Floor 6
  floor("Members", ["Catalog", "EtcdCluster", "MetadataStore"] + ground, cold),
  floor("Console", ["Bytes", "Catalog", "Compression", "HTTP"], exclude: ["Assets"], plugins: ["EmbedAssets"], cold),
  floor("Access", ["Catalog", "Credentials", "Inputs", "JSONCoding", "PulsarWire", "Transport"] + ground, cold),
  floor(
    "Schemas", ["COpenSSL", "Catalog", "Inputs", "JSONCoding", "MetadataStore", "Protobuf", "PulsarWire"] + ground, cold
  ),
  floor("Ownership", ["CZlib", "Catalog", "MetadataStore"] + ground, links: ["z"], cold),
  floor("AdminClient", ["AdminAPI", "Catalog", "Credentials", "HTTP", "Inputs", "Transport"] + ground, cold),
  floor("TopicLog", ["Ledgers", "LogModel", "MetadataStore", "Protobuf", "PulsarWire"] + ground, exclude: ["Protos"]),

  // Floor 7
  floor("PulsarClient", ["PulsarWire", "Transport", "Inputs", "Checksums", "Compression", "Protobuf"] + ground),
  floor("Proxy", ["Catalog", "Console", "HTTP", "Inputs", "Ownership", "PulsarWire", "Transport"] + ground, cold),
  floor(
    "Compaction", ["Checksums", "Compression", "Ledgers", "Protobuf", "PulsarWire", "TopicLog"] + ground, early),
  floor("Statistics", ["Catalog", "Election", "JSONCoding", "LogModel", "Transport"] + ground, cold),
  floor("Offload", ["Checksums", "Ledgers", "MetadataStore", "ObjectStore", "TopicLog"] + ground, early),

  floor("Transactions", ["Access", "Catalog", "LogModel", "Protobuf", "PulsarWire"] + ground, cold),

  // Floor 8
  floor("Verification", ["COpenSSL", "Catalog", "LogModel", "PulsarWire", "Statistics"] + ground, cold),
  floor("Failover", ["Catalog", "Election", "LogModel", "PulsarWire", "Statistics"] + ground, cold),
  floor(
    "Subscriptions",
    [
      "Access", "Catalog", "Compaction", "LogModel", "MetadataStore", "Protobuf", "PulsarWire", "Statistics",
      "TopicLog",
    ] + ground,
    exclude: ["Protos"], early),

  // Floor 9
  floor(
    "Topics",
    [
      "Access", "Catalog", "Checksums", "Compaction", "Election", "Failover", "Inputs", "Ledgers", "MetadataStore",
      "Protobuf", "PulsarWire", "Schemas", "Statistics", "Subscriptions", "TopicLog", "Transactions", "Transport",
      "Verification",
    ] + ground, early),

  // Floor 10
  floor(
    "Broker",
    [
      "Access", "Catalog", "Checksums", "Credentials", "Election", "Failover", "Inputs", "JSONCoding", "Ledgers",
      "LinkWire", "MetadataStore", "Ownership", "Protobuf", "PulsarWire", "Schemas", "Statistics", "Subscriptions",
      "TopicLog", "Topics", "Transactions", "Transport", "Verification",
    ] + ground, cold),

  floor(
    "GeoReplication",
    [
      "Access", "AdminClient", "Catalog", "Compaction", "Credentials", "Election", "Failover", "JSONCoding", "LinkWire",
      "MetadataStore", "Protobuf", "PulsarClient", "PulsarWire", "Schemas", "Statistics", "TopicLog", "Topics",
      "Transactions", "Transport",
    ] + ground, exclude: ["Protos"], early),

  // Floor 11
  floor(
    "MeshHealth",
    [
      "Access", "AdminAPI", "AdminClient", "Catalog", "Election", "Failover", "Inputs", "JSONCoding", "LinkWire",
      "Members", "MetadataStore", "PulsarClient", "PulsarWire", "Statistics", "Transport", "Verification",
    ] + ground, cold),

  floor(
    "FailoverService",
    [
      "Access", "AdminClient", "Broker", "Catalog", "Election", "Failover", "Inputs", "LinkWire", "MeshHealth",
      "Ownership", "Transport", "Verification",
    ] + ground, cold),

  floor(
    "MeshOperations",
    [
      "Access", "AdminAPI", "AdminClient", "Catalog", "Credentials", "Election", "Failover", "HTTP", "Inputs",
      "JSONCoding", "LogModel", "MeshHealth", "PulsarClient", "PulsarWire", "Statistics", "Transport", "Verification",
    ] + ground, cold),

  floor(
    "Backup",
    [
      "Access", "AdminAPI", "AdminClient", "Broker", "COpenSSL", "Catalog", "Checksums", "Compaction", "Compression",
      "Failover", "HTTP", "Inputs", "JSONCoding", "Ledgers", "LogModel", "MeshHealth", "MeshOperations",
      "MetadataStore", "ObjectStore", "Ownership", "Protobuf", "PulsarWire", "Schemas", "Statistics", "Subscriptions",
      "TopicLog", "Topics", "Transactions", "Transport", "Verification",
    ] + ground, cold),

  // Floor 12
  floor(
    "Admin",
    [
      "Access", "AdminAPI", "AdminClient", "Backup", "Bookie", "Broker", "Catalog", "Compaction", "Compression",
      "Console",
      "Credentials",
      "Election", "Failover", "FailoverService", "GeoReplication", "HTTP", "Inputs", "JSONCoding", "Ledgers", "Members",
      "MeshHealth", "MeshOperations", "MetadataStore", "Ownership", "PulsarClient", "PulsarWire", "Schemas",
      "Statistics",
      "Subscriptions", "TopicLog", "Transactions", "Transport", "Verification",
    ] + ground, cold),

  // Floor 13
  floor(
    "Region",
    [
      "Access", "Admin", "AdminAPI", "AdminClient", "Backup", "Bookie", "Broker", "Catalog", "Checksums", "Compaction",
      "Console",
      "Credentials", "DataDirectories", "Election", "EtcdCluster", "Failover", "FailoverService", "GeoReplication",
      "HTTP", "Inputs", "Ledgers", "LinkWire", "Members",
      "MeshHealth", "MetadataStore", "ObjectStore", "Offload", "Ownership", "Proxy", "Statistics", "TopicLog", "Topics",
      "Transport", "YAML",
    ] + ground, cold),

  // Floor 14
  floor(
    "Mesh",
    [
      "AdminClient", "Catalog", "Credentials", "DataDirectories", "Election", "Failover", "Inputs", "JSONCoding",
      "MeshHealth",
      "MeshOperations", "Statistics", "Transport", "YAML",
    ] + ground, cold),

  // Floor 15
  floor(
    "ClientCommands",
    [
      "AdminAPI", "AdminClient", "CBuildInfo", "Catalog", "Commands", "Compression", "Console", "Credentials",
      "Election", "Failover", "HTTP", "Inputs", "JSONCoding", "Members", "Mesh", "MeshHealth", "MeshOperations",
      "PulsarClient",
      "PulsarWire", "Statistics", "Transport", "Verification",
    ] + ground, cold),

  // Floor 16
  .executableTarget(
    name: "meridian",
    dependencies: named(
      [
        "Admin", "AdminAPI", "AdminClient", "Backup", "MeshOperations", "ObjectStore", "Statistics", "Bookie",
        "BookieWire", "Catalog",
        "Checksums", "ClientCommands", "Commands",
        "EtcdCluster", "Inputs", "JSONCoding", "Ledgers", "Members", "Mesh", "MeshHealth", "MetadataStore", "Region",
        "Transport",
      ] + ground), swiftSettings: strict + cold),

  // Tests
  .target(
    name: "SimulatedStore", dependencies: ["Bytes", "EventLoops", "ObjectStore"], path: "Tests/SimulatedStore",
    swiftSettings: strict),
  .target(
    name: "TestSupport",
    dependencies: ["Bookie", "Bytes", "EventLoops", "MetadataStore", "SimulatedStore", "Telemetry", "Transport"],
    path: "Tests/TestSupport",
    swiftSettings: strict),
  .target(
    name: "FailoverFixtures", dependencies: ["Catalog", "Election", "Failover"], path: "Tests/FailoverFixtures",
    swiftSettings: strict),
  tests("Bytes", []),
  tests("Queues", []),
  tests("Election", []),
  tests("EventLoops", ["Bytes", "Queues"]),
  tests("Telemetry", ["Bytes"]),
  tests("Protobuf", ["Bytes"]),
  tests("Inputs", []),
  tests("YAML", []),
  tests("Commands", ["Inputs"]),
  tests("Transport", ["COpenSSL"] + ground),
  tests("HTTP", ["Transport"] + ground),
  tests("Checksums", ["CChecksums", "Bytes"]),
  tests("Compression", ["Bytes"]),
  tests("RocksDB", ground),
  tests("MetadataStore", ["RocksDB", "HTTP", "Protobuf"] + ground),
  tests("PulsarWire", ["Checksums", "Compression", "Protobuf"] + ground),
  tests("BookieWire", ground),
  tests("Catalog", ["Election", "JSONCoding", "MetadataStore", "Topics"] + ground),
  tests("Access", ["Catalog", "Credentials", "JSONCoding", "Transport"] + ground),
  tests("Transactions", ["Catalog", "LogModel", "PulsarWire"] + ground),
  tests("Failover", ["Catalog", "Election", "FailoverFixtures", "LogModel"] + ground),
  tests("Ownership", ["Catalog", "MetadataStore"] + ground),
  tests("Members", ["EtcdCluster"]),
  tests("Console", ["Bytes", "HTTP"]),
  tests("Proxy", ["PulsarWire", "Transport"] + ground),
  tests("Bookie", ["BookieWire", "Checksums", "MetadataStore", "Transport"] + ground),
  tests("Ledgers", ["BookieWire", "Bookie", "MetadataStore", "Transport"] + ground),
  tests(
    "TopicLog", ["Ledgers", "Bookie", "Compaction", "MetadataStore", "Protobuf", "ObjectStore", "Offload"] + ground),
  tests("ObjectStore", ["HTTP", "Transport"] + ground),
  tests(
    "Backup",
    [
      "Access", "Catalog", "JSONCoding", "Ledgers", "LogModel", "MeshOperations", "ObjectStore", "Ownership",
      "PulsarWire", "Schemas", "Statistics", "Subscriptions", "Topics", "Transactions", "Verification",
    ]
      + ground),
  tests("Offload", ["Checksums", "Ledgers", "ObjectStore", "TopicLog"] + ground),
  tests(
    "Broker",
    [
      "Access", "Backup", "Bookie", "Catalog", "Checksums", "Compaction", "Compression", "Election", "Failover",
      "Ledgers", "LinkWire", "MetadataStore", "Ownership", "PulsarWire", "Schemas", "Statistics",
      "Subscriptions", "TopicLog", "Topics", "Transactions", "Transport",
    ] + ground),
  tests(
    "PulsarClient",
    ["Bookie", "Broker", "Catalog", "Compression", "Ledgers", "MetadataStore", "PulsarWire", "Topics", "Transport"]
      + ground),
  tests(
    "GeoReplication",
    [
      "Access", "Bookie", "Broker", "Catalog", "Election", "Failover", "Ledgers", "MetadataStore", "PulsarClient",
      "FailoverFixtures", "FailoverService", "MeshHealth", "PulsarWire",
      "JSONCoding", "LinkWire", "Schemas", "Statistics", "Subscriptions", "TopicLog",
      "Topics", "Transactions", "Transport", "Verification",
    ] + ground),
  tests(
    "Admin",
    [
      "Access", "AdminClient", "Bookie", "Broker", "Catalog", "Credentials", "Election", "Failover", "GeoReplication",
      "HTTP", "JSONCoding", "Ledgers", "MeshHealth", "MetadataStore", "PulsarWire", "Schemas", "Statistics", "TopicLog",
      "Transactions", "Transport",
    ] + ground),
  tests("Region", ["Catalog", "Inputs", "Ledgers", "MetadataStore", "ObjectStore", "Topics", "Transport"] + ground),
  tests("MeshHealth", ["Catalog", "Election", "Failover", "LinkWire", "Members", "Statistics", "Transport"] + ground),
  tests(
    "MeshOperations",
    [
      "AdminAPI", "AdminClient", "Catalog", "Credentials", "Election", "Failover", "Inputs", "JSONCoding", "MeshHealth",
      "Statistics", "Verification",
    ] + ground),
  tests(
    "Mesh",
    [
      "AdminClient", "Catalog", "Election", "Failover", "Inputs", "JSONCoding", "MeshOperations", "Statistics",
      "Transport",
    ] + ground
  ),
  .testTarget(
    name: "FaultTests",
    dependencies: [
      "TestSupport", "Ledgers", "MetadataStore", "Checksums", "Transport", "Bytes", "Queues", "EventLoops",
      "Telemetry",
    ], swiftSettings: strict + indexed),
  .target(
    name: "Simulation",
    dependencies: named(
      [
        "Access", "Backup", "Bookie", "Broker", "Catalog", "GeoReplication", "Ledgers", "MetadataStore", "Ownership",
        "Admin", "AdminClient", "Credentials", "LinkWire", "MeshHealth", "MeshOperations", "PulsarClient",
        "Election", "FailoverService", "Members", "Subscriptions", "Transactions", "Verification",
        "Failover", "Offload", "PulsarWire", "Region", "SimulatedStore", "Statistics", "TopicLog", "Topics",
        "BookieWire", "Compaction", "Mesh", "ObjectStore", "Transport",
      ] + ground), path: "Tests/Simulation", swiftSettings: strict + cold),
  .executableTarget(
    name: "Simulator", dependencies: ["Simulation", "Telemetry"], path: "Tests/Simulator", swiftSettings: strict),
  tests(
    "Simulation",
    ["Bookie", "BookieWire", "Broker", "Catalog", "Failover", "Ledgers", "MetadataStore", "TopicLog", "Topics"] + ground
  ),
  .target(
    name: "Fuzzing",
    dependencies: named(
      [
        "Backup", "Bookie", "BookieWire", "Broker", "Catalog", "Checksums", "Compaction", "Compression", "Credentials",
        "Election", "Failover", "GeoReplication", "HTTP", "Inputs", "JSONCoding", "Ledgers", "LinkWire", "Mesh",
        "ObjectStore",
        "Offload", "Protobuf", "Proxy", "PulsarWire", "Region", "Schemas", "Subscriptions", "TopicLog", "Topics",
        "Transactions",
      ] + ground),
    path: "Tests/Fuzzing", exclude: ["Corpus"], swiftSettings: strict),
  tests("Fuzzing", []),
]

/// It links only with libFuzzer, which `make fuzz` brings.
let fuzzer: [Target] =
  Context.environment["MERIDIAN_LIBFUZZER"] == nil
  ? [] : [.executableTarget(name: "Fuzzer", dependencies: ["Fuzzing"], path: "Tests/Fuzzer")]

let package = Package(
  name: "meridian",
  products: [
    .executable(name: "meridian", targets: ["meridian"]),
    .library(name: "PulsarClient", targets: ["PulsarClient"]),
  ],
  targets: targets + fuzzer
)

import Catalog
import JSONCoding
import Bytes
import Commands
import Inputs

/// `meridian schemas`: the schemas of topics, with the verbs and flags of pulsar-admin.
struct SchemasCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schemas", abstract: "Manage the schemas of topics.",
    discussion: "Example: meridian schemas upload demo/orders/created --filename order.avsc --type avro",
    subcommands: [Get.self, Upload.self, Compatibility.self, Delete.self])

  struct Get: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get", "Show the schema of a topic.", example: "schemas get demo/orders/created -v 0")
    @OptionGroup var target: TopicTarget
    @Option(name: [.customShort("v"), .customLong("schema-version")], help: "Schema version. Default: the latest.")
    var version: Int64?
    @Flag(name: [.customShort("a"), .customLong("all-version")], help: "Show all versions.") var all = false
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func validate() throws {
      guard version == nil || !all else { throw ValidationError("specify either -v or --all-version") }
    }

    var call: AdminCall {
      .get(target.topic.schemaPath + (all ? "/schemas" : "/schema") + (version.map { "/\($0)" } ?? ""))
    }
  }

  /// A file with a schema.
  struct File: ParsableArguments {
    @Option(
      name: [.customShort("f"), .customLong("filename")],
      help:
        #"Schema file: the definition itself with --type, otherwise pulsar-admin's {"type": "AVRO", "schema": "..."}."#)
    var filename: String
    @Option(help: "Schema type: avro, json, protobuf_native, ...") var type: String?

    /// What the admin API takes.
    func body() throws -> JSONValue {
      let text = try Arguments.read("--filename", filename) { path throws(InputError) in
        let text = try TextFile.read(path)
        do throws(InputError) { try TextFile.checkLines(of: text) } catch { throw error.at(path) }
        return text
      }
      if let type {
        return .object(["type": .string(type.uppercased()), "schema": .string(text), "properties": .object([:])])
      }
      if let mistake = JSONText.mistake(in: Array(text.utf8)) {
        throw ValidationError("\(filename) is not valid JSON, \(mistake)")
      }
      guard let value = try? PolicyJSON.decode(JSONValue.self, from: Array(text.utf8), what: "schema"),
        case .string = value["schema"], case .string = value["type"]
      else {
        throw ValidationError(
          "\(filename) has no schema type; if it contains only the definition, add --type, for example --type avro")
      }
      return value
    }
  }

  struct Upload: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "upload", "Upload a new schema version for a topic.",
      example: "schemas upload demo/orders/created --filename order.avsc --type avro")
    @OptionGroup var target: TopicTarget
    @OptionGroup var file: File

    func call() throws -> AdminCall { .post("\(target.topic.schemaPath)/schema", try file.body()) }
  }

  struct Compatibility: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "compatibility", "Check whether a schema is compatible with a topic.",
      example: "schemas compatibility demo/orders/created --filename order.avsc --type avro")
    @OptionGroup var target: TopicTarget
    @OptionGroup var file: File
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run(_ session: AdminSession) async throws {
      try await session.printObject(
        .post("\(target.topic.schemaPath)/compatibility", try file.body()), json: target.options.json,
        layout: tables.layout)
    }
  }

  struct Delete: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "delete", "Delete the schema of a topic, in all regions that it is replicated to.",
      example: "schemas delete demo/orders/created")
    @OptionGroup var target: TopicTarget
    @Flag(name: .shortAndLong, help: "Also remove every version from this region's metadata store.") var force = false

    func call() -> AdminCall { .delete("\(target.topic.schemaPath)/schema", query: Arguments.force(force)) }
  }
}

extension TopicArgument {
  fileprivate var schemaPath: String {
    "schemas/\(AdminSession.escape(tenant))/\(AdminSession.escape(namespace))/\(AdminSession.escape(topic))"
  }
}

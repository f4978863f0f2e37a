import Access
import AdminClient
import HTTP
import Catalog
import Inputs

/// One request to the admin API, taken apart: what handlers see.
struct AdminRequest: Sendable {
  /// The target split and decoded, or nil if it is malformed.
  struct Target {
    /// Without those before the first `/`. An empty one stands where the path has nothing between two.
    var components: [String]
    var query: [String: String]

    init?(_ target: String) {
      let parts = target.utf8.split(separator: UInt8(ascii: "?"), maxSplits: 1, omittingEmptySubsequences: false)
      components = []
      let path = parts[0].split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      for component in path.drop(while: \.isEmpty) {
        guard let decoded = PercentCoding.decode(Substring(component)) else { return nil }
        components.append(decoded)
      }
      query = [:]
      for pair in (parts.count > 1 ? Substring(parts[1]) : "").split(separator: "&") {
        let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard let name = PercentCoding.decode(halves[0], plusIsSpace: true),
          let value = PercentCoding.decode(halves.count > 1 ? halves[1] : "", plusIsSpace: true)
        else { return nil }
        query[name] = value
      }
    }
  }

  var method: String
  var parameters: [String: String]
  var query: [String: String]
  var body: [UInt8]
  /// Path and query as they came.
  var target = ""
  var headers = HTTPHeaders()
  var isTLS = false
  /// For a body that needs more than its route does.
  var principal = Principal()
  /// Not empty if the caller was admitted only as the replicator of these clusters.
  var replicatorOf: [String] = []
  /// The unread body, in place of `body`, if the route streams it.
  var bodyStream: HTTPRequestBody?
  /// Answers another request as if this one's sender had made it.
  var callAsSender: @Sendable (AdminTransportRequest) async -> AdminResponse = { _ in
    .failure(401, "The request has no sender")
  }

  /// Whether a report is wanted of all brokers, and not of this one.
  var isForRegion: Bool { get throws { try word("scope", of: ["broker", "region"]) == "region" } }

  /// All values of a query parameter that may be repeated, or list them with commas.
  func queryList(_ name: String) -> [String] {
    target.drop { $0 != "?" }.dropFirst().split(separator: "&").flatMap {
      ListText.read(Target("?\($0)")?.query[name] ?? "")
    }
  }

  /// A parameter of the route; routes name every parameter that their handlers ask for.
  func parameter(_ name: String) throws -> String {
    guard let value = parameters[name], !value.isEmpty else {
      throw PolicyError(.badRequest, "Missing \(name) in the request path")
    }
    return value
  }

  /// A parameter of the route that is a whole number.
  func number(_ name: String) throws -> Int64 {
    let text = try parameter(name)
    guard let number = Int64(text) else {
      throw PolicyError(.badRequest, "\(text.shown) is not a whole number (\(name))")
    }
    return number
  }

  /// A query flag: absent is `fallback`, present without a value or with `true` is true.
  func flag(_ name: String, default fallback: Bool = false) throws -> Bool {
    guard let text = query[name] else { return fallback }
    guard !text.isEmpty else { return true }
    do throws(InputError) {
      return try BooleanText.read(text)
    } catch {
      throw PolicyError(.badRequest, "\(error) (\(name))")
    }
  }

  /// A query parameter that is one of a few words, in any letter case; nil if absent.
  func word(_ name: String, of words: [String]) throws -> String? {
    guard let text = query[name] else { return nil }
    do throws(InputError) {
      return try InputError.naming(name, text) { text throws(InputError) in try WordText.read(text, of: words) }
    } catch {
      throw PolicyError(.badRequest, "\(error)")
    }
  }

  /// A query parameter that is a whole number; nil if absent.
  func queryNumber(_ name: String) throws -> Int? {
    guard let text = query[name] else { return nil }
    guard let number = Int(text) else {
      throw PolicyError(.badRequest, "\(text.shown) is not a whole number (\(name))")
    }
    return number
  }

  /// Whether there is no body, or only the word `null`.
  var isBodyEmpty: Bool { isBodyNull || body.allSatisfy(Self.isSpace) }

  /// Whether the body is the word `null`.
  var isBodyNull: Bool {
    let text: ArraySlice<UInt8> = body.drop(while: Self.isSpace)
    return text.starts(with: "null".utf8) && text.dropFirst(4).allSatisfy(Self.isSpace)
  }

  private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 }

  /// The body as JSON, in whichever Unicode encoding, with the last value of a key that comes twice; throws `badRequest` that names the field.
  func json<Value: Decodable>(_ type: Value.Type, _ what: String) throws -> Value {
    guard !isBodyEmpty else { throw PolicyError(.badRequest, "Missing request body: \(what)") }
    let text = JSONText.withLastValues(TextFile.inUTF8(body))
    do {
      return try PolicyJSON.decode(type, from: text, what: what)
    } catch {
      // Where quotes are right, they mean a text.
      guard let value = try? PolicyJSON.decode(type, from: text, what: what, takesQuoted: true) else { throw error }
      return value
    }
  }

  /// A page of another site cannot send this type without a CORS preflight.
  func requireJSONContentType() throws {
    let type: String = headers["Content-Type"] ?? ""
    guard type.prefix(while: { $0 != ";" }).trimmed.lowercased() == "application/json" else {
      throw AdminFailure(415, "Unsupported Content-Type \(type.shown): expected application/json")
    }
  }

  /// The namespace that the path names.
  var namespace: NamespaceName {
    get throws {
      let tenant = try parameter("tenant")
      let name = try parameter("namespace")
      guard NamespaceName.isValidPart(tenant), NamespaceName.isValidPart(name) else {
        let whole = "\(tenant)/\(name)"
        throw PolicyError(
          code: .invalidName, "Namespace name is not valid: \(whole.shown); use letters, digits and -=:._")
      }
      return try NamespaceName(tenant: tenant, localName: name)
    }
  }

  /// The topic that the path names.
  func topic(_ domain: TopicDomain) throws -> TopicName {
    try TopicName(domain: domain, namespace: try namespace, localName: try parameter("topic"))
  }
}

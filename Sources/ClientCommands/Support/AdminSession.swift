import AdminAPI
import AdminClient
import Catalog
import JSONCoding
import Commands
import EventLoops
import Glibc
import MeshHealth

extension AdminClient.Response {
  fileprivate var warnings: [String] {
    headers.filter { $0.name.lowercased() == "warning" }.compactMap { Self.text(ofWarning: $0.value) }
  }

  /// The text of a `Warning` header, without its code and quotes.
  private static func text(ofWarning value: String) -> String? {
    let quoted: Substring = value.drop { $0 != "\"" }
    guard !quoted.isEmpty else { return nil }
    var (text, isEscaped) = ("", false)
    for character in quoted.dropFirst() {
      if character == "\"", !isEscaped { break }
      isEscaped = character == "\\" && !isEscaped
      if !isEscaped { text.append(character) }
    }
    return text
  }
}

/// One command's conversation with a region's admin API.
struct AdminSession {
  enum Method: String { case get = "GET", put = "PUT", post = "POST", delete = "DELETE" }

  private struct Progress {
    /// A change that the region has not answered.
    var asked: String?
    /// The last change that it has made.
    var done: String?
    var hasAnswered = false

    /// What to say when the user ends the command.
    var sentence: String {
      if let asked { return "\(asked) got no response and may have been applied" }
      return done.map { "\($0) was applied" } ?? "nothing was changed"
    }
  }

  let address: String
  private let client: AdminClient
  private let progress: NIOLockedValueBox<Progress>
  private let lastWord: LastWord

  init(_ endpoint: RegionEndpoint, timeout: Duration = .seconds(30)) throws {
    address = endpoint.adminURL
    client = try AdminClient(url: address, as: endpoint.identity, timeout: timeout)
    let progress = NIOLockedValueBox(Progress())
    self.progress = progress
    lastWord = LastWord(grace: .zero) { "Interrupted: \(progress.withLockedValue { $0.sentence })" }
  }

  func close() {
    client.close()
  }

  /// Makes a text safe as one segment of a path.
  static func escape(_ text: String) -> String {
    AdminClient.escape(text)
  }

  /// Makes a call; answers what came back, `null` if nothing did.
  @discardableResult
  func send(_ call: AdminCall) async throws -> JSONValue {
    let answer = try await answer(call).body
    guard !answer.isEmpty else { return .null }
    return (try? PolicyJSON.decode(JSONValue.self, from: answer, what: "answer"))
      ?? .string(String(decoding: answer, as: UTF8.self))
  }

  /// Makes a call; answers all that came back.
  func answer(_ call: AdminCall) async throws -> AdminClient.Response {
    guard !call.path.dropFirst().contains("//"), call.path.last != "/" else {
      throw ValidationError("a name is empty; check for an unset shell variable")
    }
    var target = call.path.hasPrefix("/") ? call.path : "/admin/v2/" + call.path
    for (index, pair) in call.query.enumerated() {
      target += (index == 0 ? "?" : "&") + Self.escape(pair.0) + "=" + Self.escape(pair.1)
    }
    let bytes = try call.body.map { try PolicyJSON.encode($0) }
    let hasAnswered = progress.withLockedValue { progress in
      progress.asked = call.method == .get ? nil : "\(call.method.rawValue) \(target)"
      return progress.hasAnswered
    }
    let ask = { try await client.send(call.method.rawValue, target, body: bytes) }
    let answer = try await hasAnswered ? ask() : lastWord.connecting(to: address, ask)
    progress.withLockedValue { $0 = Progress(done: $0.asked ?? $0.done, hasAnswered: true) }
    for warning in answer.warnings { Output.note("warning: \(warning)\n") }
    return answer
  }

  /// A sentence with the region before it, by the name that the region gives itself. A bookie knows no name.
  func naming(_ sentence: String) async -> String {
    let name: String? = (try? await send(.get("/meridian/v1/region"))).flatMap {
      $0["name"] == .null ? nil : $0["name"].text
    }
    return "\(name.map { "Region \($0) at" } ?? "At") \(address): \(sentence)"
  }

  /// Whether an error says that an item is missing, and not the topic or ledger that would contain it.
  /// - Parameter containerExists: asked only if the server sends no error codes, like Apache Pulsar and earlier releases.
  func isMissing(
    _ item: AdminErrorCode, _ error: AdminClientError, containerExists: () async throws -> Bool
  ) async -> Bool {
    if let code = error.code { return code == item }
    guard error.status == 404 else { return false }
    return (try? await containerExists()) ?? false
  }

  /// Prints a list of names, one a line under a title, or as JSON.
  func printNames(_ call: AdminCall, json: Bool, title: String, layout: TableLayout) async throws {
    let answer = try await send(call)
    if json { return try JSONOutput.print(answer) }
    var table = Table(title)
    for name in answer.array { table.add(name.text) }
    table.print(layout)
  }

  /// Prints an object as rows of key and value, or as JSON.
  func printObject(_ call: AdminCall, json: Bool, layout: TableLayout) async throws {
    let answer = try await send(call)
    if json { try JSONOutput.print(answer) } else { Self.printRows(answer, layout: layout) }
  }

  /// Prints one value: an object as rows, anything else on a line.
  static func printRows(_ value: JSONValue, layout: TableLayout) {
    guard case .object(let fields) = value else {
      print(value.text)
      return
    }
    var table = Table.fields
    for (key, value) in fields.sorted(by: { $0.key < $1.key }) { table.add(key, value.text) }
    table.print(layout)
  }
}

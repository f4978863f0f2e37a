import AdminAPI
import AdminClient
import JSONCoding
import Commands
import EventLoops

/// One call of the admin API, below `/admin/v2/`, or anywhere if its path begins with `/`.
struct AdminCall {
  var method: AdminSession.Method
  var path: String
  var query: [(String, String)] = []
  var body: JSONValue?

  static func get(_ path: String, query: [(String, String)] = []) -> AdminCall {
    AdminCall(method: .get, path: path, query: query)
  }

  static func put(_ path: String, query: [(String, String)] = [], _ body: JSONValue? = nil) -> AdminCall {
    AdminCall(method: .put, path: path, query: query, body: body)
  }

  static func post(_ path: String, query: [(String, String)] = [], _ body: JSONValue? = nil) -> AdminCall {
    AdminCall(method: .post, path: path, query: query, body: body)
  }

  static func delete(_ path: String, query: [(String, String)] = []) -> AdminCall {
    AdminCall(method: .delete, path: path, query: query)
  }
}

/// A verb of an admin noun: what it acts on, and what it asks of the region.
protocol AdminVerb: AsyncParsableCommand {
  associatedtype Target: AdminTarget
  var target: Target { get }
  func run(_ session: AdminSession) async throws
}

extension AdminVerb {
  func run() async throws {
    try await target.options.withSession { try await run($0) }
  }
}

/// A verb that changes something with one call, and prints nothing.
protocol AdminChange: AdminVerb {
  func call() throws -> AdminCall
}

extension AdminChange {
  func run() async throws {
    // What is wrong with the arguments is said before anything is connected.
    let call = try call()
    try await target.options.withSession { try await $0.send(call) }
  }

  func run(_ session: AdminSession) async throws { try await session.send(call()) }
}

/// A verb that returns when bundles have moved. It waits longer than the region does, to hear why they have not.
protocol AdminMove: AdminChange, Sendable {
  /// Updates the progress line until it is cancelled. An error only ends the updates.
  func watchProgress() async throws
}

extension AdminMove {
  func watchProgress() async throws {}

  func run() async throws {
    let call = try call()
    let watcher: Task<Void, any Error> = Task(on: MultiThreadedEventLoopGroup.singleton.next()) {
      if ProgressLine.isAvailable, !target.options.json { try await watchProgress() }
    }
    defer { watcher.cancel() }
    try await target.options.withSession("Moving bundles", timeout: .seconds(120)) { try await $0.send(call) }
  }
}

/// A verb that deletes something, and with `--force` also what is in use.
protocol AdminDeletion: AdminChange {
  var force: Bool { get }
  /// Prints the answer. Most deletions have none.
  func report(_ answer: JSONValue) throws
}

extension AdminDeletion {
  func report(_ answer: JSONValue) throws {}

  func run() async throws {
    let call = try call()
    do {
      try await target.options.withSession { try report(await $0.send(call)) }
    } catch let error as AdminClientError where !force && error.isAboutUse {
      throw CommandFailure("\(error); --force deletes it anyway")
    }
  }
}

extension AdminClientError {
  /// Whether a deletion was refused for a reason that `--force` overrides. Without a code, the status must suffice.
  fileprivate var isAboutUse: Bool {
    guard let code else { return [409, 412, 422].contains(status ?? 0) }
    return [.inUse, .notEmpty, .topicReplicated, .consumerBusy].contains(code)
  }
}

/// A verb that prints a list of names.
protocol AdminList: AdminVerb {
  static var title: String { get }
  var tables: TableOptions { get }
  var call: AdminCall { get }
}

extension AdminList {
  func run(_ session: AdminSession) async throws {
    try await session.printNames(call, json: target.options.json, title: Self.title, layout: tables.layout)
  }
}

/// A verb that prints a list of names which the region serves in pages.
protocol AdminPagedList: AdminList {}

extension AdminPagedList {
  func run(_ session: AdminSession) async throws {
    try await session.printPagedNames(call, json: target.options.json, title: Self.title, layout: tables.layout)
  }
}

/// A verb that prints one object, as rows of field and value.
protocol AdminShow: AdminVerb {
  var tables: TableOptions { get }
  var call: AdminCall { get }
}

extension AdminShow {
  func run(_ session: AdminSession) async throws {
    try await session.printObject(call, json: target.options.json, layout: tables.layout)
  }
}

extension CommandConfiguration {
  /// The configuration of a verb; `example` is what follows `meridian`.
  package static func verb(
    _ name: String, _ abstract: String, example: String, aliases: [String] = []
  ) -> CommandConfiguration {
    CommandConfiguration(
      commandName: name, abstract: abstract, discussion: "Example: meridian \(example)", aliases: aliases)
  }
}

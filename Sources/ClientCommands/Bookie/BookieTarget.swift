import AdminClient
import JSONCoding
import Bytes
import Commands
import Inputs

/// The bookies of a process that a command is about.
struct BookieTarget: ParsableArguments {
  @OptionGroup var options: AdminOptions
  @Option(
    name: [.customShort("b"), .customLong("bookie")],
    help: ArgumentHelp("Bookie to use, if the process runs several.", valueName: "id"))
  var bookie: String?

  /// The bookies to look at: the one that is named, or all of the process.
  func bookies(_ session: AdminSession) async throws -> [String] {
    let local: [String]
    do {
      local = try await session.send(.get("/bookies"))["bookies"].array.map(\.text)
    } catch let error as AdminClientError where error.status == 404 {
      throw CommandFailure("there are no bookies at \(session.address)")
    }
    if let bookie, local.contains(bookie) { return [bookie] }
    guard bookie != nil || local.isEmpty else { return local }
    let missing = bookie.map { "bookie \($0) is not running in the process" } ?? "no bookie is running in the process"
    let present = local.isEmpty ? "" : ", which runs \(local.joined(separator: ", "))"
    let place = await elsewhere(session)
    throw CommandFailure("\(missing) at \(session.address)\(present)\(place)")
  }

  /// Where to ask instead, as far as the region knows its bookies.
  private func elsewhere(_ session: AdminSession) async -> String {
    let known = (try? await session.send(.get("/api/v1/bookie/list_all")))?.array ?? []
    let places = known.filter { other in
      other["host"] != .null && !other["isLocal"].isTrue && (bookie == nil || other["bookieId"].text == bookie)
    }.map { other in
      "\(HostText(host: other["host"].text, port: Int(other["httpPort"].integerValue ?? 8000))) for \(other["bookieId"].text)"
    }
    guard !places.isEmpty else { return "" }
    return "; use the --http-port of the bookie's own process: --admin-url "
      + "http://\(places.prefix(3).joined(separator: ", http://"))"
  }

  /// What each of the bookies answers to a question.
  func ask(_ session: AdminSession, _ path: String) async throws -> [(bookie: String, answer: JSONValue)] {
    var answers: [(bookie: String, answer: JSONValue)] = []
    for bookie in try await bookies(session) {
      let answer: JSONValue = try await session.send(.get(Self.path(bookie, path)))
      answers.append((bookie, answer))
    }
    return answers
  }

  /// `path` below `/api/v1/` of a bookie.
  static func path(_ bookie: String, _ path: String) -> String {
    "/bookies/\(AdminSession.escape(bookie))/api/v1/\(path)"
  }

  /// Prints what bookies answered as a JSON object by their ids.
  static func printJSON(_ answers: [(bookie: String, answer: JSONValue)]) throws {
    try JSONOutput.print(JSONValue.object(NameMap(answers.map { ($0.bookie, $0.answer) })))
  }
}

/// The bookies of a process that a command changes: one of several has to be named.
struct BookieChangeTarget: ParsableArguments {
  @OptionGroup var target: BookieTarget
  @Flag(help: "Apply to all bookies in the process.") var all = false

  func validate() throws {
    guard !all || target.bookie == nil else { throw ValidationError("Specify --bookie or --all, not both") }
  }

  func bookies(_ session: AdminSession) async throws -> [String] {
    let found = try await target.bookies(session)
    guard found.count == 1 || all else {
      throw CommandFailure(
        "the process at \(session.address) runs several bookies (\(found.joined(separator: ", "))): select one with "
          + "--bookie, or all with --all")
    }
    return found
  }

  /// Has each of the bookies do something, and prints what comes back as JSON (if `printsJSON`), or as a line that `text`
  /// makes of it.
  func change(
    timeout: Duration = .seconds(120), printsJSON: Bool = true, _ call: (String) -> AdminCall,
    _ text: (JSONValue) throws -> String
  ) async throws {
    try await target.options.withSession(timeout: timeout) { session in
      var answers: [(bookie: String, answer: JSONValue)] = []
      for bookie in try await bookies(session) {
        ProgressLine.step("Waiting for \(bookie)")
        let answer = try await session.send(call(bookie))
        let line = try text(answer)
        if !target.options.json { print("\(bookie): \(line)") }
        answers.append((bookie, answer))
      }
      if target.options.json, printsJSON { try BookieTarget.printJSON(answers) }
    }
  }
}

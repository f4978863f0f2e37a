import Catalog
import Commands
import Credentials
import EventLoops
import Inputs
import MeshHealth
import MeshOperations
import Statistics

extension TokensCommand {
  private static let revocationsPath: String = "/meridian/v1/revocations"

  struct Revoke: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "revoke",
      abstract: "Revoke single tokens, or all existing tokens of a role, and end their connections.",
      discussion: """
        Run it in the region that issued the token: the current context, unless you
        specify regions. Regions that share credentials fetch the revocation over their
        links. A region with the same key needs a context. A token that a running broker
        uses cannot be revoked; replace it first.

        You can repeat and combine --id, --token-file and --role. An id or role can
        contain commas, so a,b revokes a, b and "a,b".

        The exit code is 0 if all regions confirm, 1 if nothing was changed, and 2 if a
        region, broker or bookie may still accept the token.

        Example: meridian tokens revoke --role shop --keep new-shop.token
        """)

    @Option(help: "The token's jti claim, or the id that `meridian tokens show` prints.") var id: [String] = []
    @Option(name: [.customShort("f"), .long], help: "File with one token per line, or - for standard input.")
    var tokenFile: [PathArgument] = []
    @Option(help: "Revoke the existing tokens of this role, including all without an iat claim.") var role: [String] =
      []
    @Option(help: ArgumentHelp("With --role: a token that stays valid. Repeat for each token.", valueName: "file"))
    var keep: [PathArgument] = []
    @Option(
      help: ArgumentHelp(
        "With --role: only tokens issued before this time, such as 2026-01-31T12:00:00Z (default: now).",
        valueName: "time"))
    var issuedBefore: TimeArgument?
    @Flag(help: "Continue even if this revokes the token that the command uses.") var allowOwn: Bool = false
    @Option(help: "How long to wait for brokers to reload their tokens, and for confirmations (default: 15s).")
    var wait: DurationArgument?
    @Flag(help: "Print the result as JSON.") var json: Bool = false
    @OptionGroup var mesh: MeshOptions

    func run() async throws {
      let operation: RevokeOperation = try RevokeOperation(
        subjects(), in: mesh.regionSet(),
        choosesAll: mesh.isExplicit || Arguments.environment("MERIDIAN_CONTEXT") != nil,
        allowsOwn: allowOwn, wait: wait?.amount ?? .seconds(15))
      ProgressLine.begin("Waiting for the brokers", json: json)
      let outcome: RevokeOperation.Outcome = try await operation.run { _ in }
      ProgressLine.end()
      if json { try JSONOutput.print(outcome) } else { report(outcome) }
      if !outcome.complete { throw ExitCode(2) }
    }

    private func subjects() throws -> [RevokeOperation.Subject] {
      guard !role.isEmpty || keep.isEmpty && issuedBefore == nil else {
        throw ValidationError("--keep and --issued-before require --role")
      }
      let kept: [Token] = try keep.flatMap(read)
      var all: [RevokeOperation.Subject] = []
      for value in role {
        for name in try items(of: value, "--role") + [value] {
          all.append(.role(name, issuedBeforeMs: issuedBefore?.ms, kept: kept))
        }
      }
      for value in id {
        for name in try items(of: value, "--id") { all.append(.id(name)) }
        if Revocation.isValid(id: value) { all.append(.id(value)) }
      }
      for token in try tokenFile.flatMap(read) { all.append(.token(token)) }
      guard !all.isEmpty else { throw ValidationError("specify --id, --token-file or --role") }
      return all
    }

    private func items(of value: String, _ option: String) throws -> [String] {
      let items: [String] = value.split(whereSeparator: \.isNewline).flatMap { ListText.read(String($0)) }
      guard !items.isEmpty else { throw ValidationError("\(option) is empty") }
      return items
    }

    private func report(_ outcome: RevokeOperation.Outcome) {
      for row in outcome.regions {
        print("\(row.region): \(row.state == .notEnforced ? "not enforced" : row.state.rawValue) (\(row.detail))")
      }
      let names: String = outcome.regions.filter { !$0.state.isSafe }.map(\.region).joined(separator: ", ")
      var again: String = ""
      for revocation in outcome.revocations {
        var what: String = "\(revocation)"
        if case .role(_, let beforeMs, let kept) = revocation {
          what += " issued before \(time(beforeMs))" + (kept.isEmpty ? "" : ", except \(kept.count) kept")
          again = " with --issued-before \(time(beforeMs))"
        }
        print(outcome.complete ? "Revoked \(what)." : "Incomplete: \(names) may still accept \(what).")
      }
      guard outcome.complete else { return print("Correct that, and repeat the command\(again).") }
      guard !role.isEmpty, issuedBefore == nil else { return }
      Output.note(
        "If the issuer's clock is ahead, its latest tokens count as new; revoke those with --token-file or --id.\n")
    }
  }

  struct Revocations: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "revocations", "List a region's revoked tokens and roles.", example: "tokens revocations")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions

    func run(_ session: AdminSession) async throws {
      let body: [UInt8] = try await session.answer(.get(revocationsPath)).body
      let listing: RegionRevocations = try PolicyJSON.decode(RegionRevocations.self, from: body, what: "answer")
      let byRegion: [String: [Revocation]] = [listing.region: listing.revocations].merging(listing.shared) { $0 + $1 }
      if target.options.json { return try JSONOutput.print(byRegion) }
      var table: Table = Table("REVOKED BY", "KIND", "ID OR ROLE", "ISSUED BEFORE", "KEPT", "EXPIRES")
      for (region, entries) in byRegion.sorted(by: { $0.key < $1.key }) {
        for entry in entries {
          switch entry {
          case .token(let id, let endMs): table.add(region, "token", id, "-", "-", endMs.map(time) ?? "-")
          case .role(let role, let beforeMs, let kept):
            table.add(region, "role", role, time(beforeMs), "\(kept.count)", "-")
          }
        }
      }
      table.print(tables.layout)
    }
  }

  struct Unrevoke: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "unrevoke", "Remove a revocation from one region, which then accepts those tokens again.",
      example: "tokens unrevoke --role shop")
    @OptionGroup var target: RegionTarget
    @Option(help: "Id of the token, as listed by `meridian tokens revocations`.") var id: String?
    @Option(help: "Role whose revocation is removed.") var role: String?

    func call() throws -> AdminCall {
      guard let value = id ?? role, id == nil || role == nil else {
        throw ValidationError("specify either --id or --role")
      }
      return .delete(revocationsPath, query: [(id == nil ? "role" : "id", value)])
    }
  }

  private static func time(_ ms: Int64) -> String { ISO8601.string(ms: ms)?.replacing(".000Z", with: "Z") ?? "never" }

  private static func read(_ file: PathArgument) throws -> [Token] {
    var text: String = file.path == "-" ? "" : try TextFile.read(file.path)
    while file.path == "-", let line = readLine(strippingNewline: false) { text += line }
    let source: String = file.path == "-" ? "standard input" : file.path
    let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    var tokens: [Token] = []
    for (index, line) in lines.enumerated() where !line.trimmed.isEmpty {
      do { tokens.append(try Token(String(line.trimmed))) } catch { throw error.at("\(source), line \(index + 1)") }
    }
    guard !tokens.isEmpty else { throw InputError("\(source) contains no token") }
    return tokens
  }
}

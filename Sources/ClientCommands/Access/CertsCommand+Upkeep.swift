import Catalog
import Commands
import EventLoops
import FoundationEssentials
import Glibc
import Inputs
import Transport

extension CertsCommand {
  struct Place: ParsableArguments {
    @Option(help: "CA directory.") var dir = PathArgument("certs")

    var authority: MeshAuthority { MeshAuthority(directory: dir.path) }
  }

  struct Init: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "init", "Create a root CA, an intermediate CA for each region, and a CRL. Existing files are kept.",
      example: "certs init us eu --dir certs")

    @Argument(help: "Regions to create an intermediate CA for.") var regions: [String] = []
    @OptionGroup var place: Place
    @Option(help: "Common name of the root CA.") var commonName = "Meridian mesh CA"
    @Option(help: "Validity of the CAs in days.") var days = 3650

    func validate() throws {
      guard days >= 1 else { throw ValidationError("--days must be 1 or more") }
      for name in regions { try Self.check(region: name) }
    }

    static func check(region name: String) throws {
      guard NamespaceName.isValidPart(name), !name.hasPrefix("."), name.count <= 45 else {
        throw ValidationError("invalid region name \(name.shown): expected up to 45 letters, digits and -=:._")
      }
    }

    func run() throws {
      try FileManager.default.createDirectory(atPath: place.dir.path, withIntermediateDirectories: true)
      for file in try place.authority.initialize(regions: regions, commonName: commonName, days: days) { print(file) }
    }
  }

  struct Renew: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "renew", "Renew certificates, and their keys, if more than half of their validity period has passed.",
      example: "certs renew certs/us.crt --every 1h")

    @Argument(help: "Certificate files to renew. The key of NAME.crt must be NAME.key in the same directory.")
    var files: [PathArgument] =
      []
    @OptionGroup var place: Place
    @Flag(help: "Renew the certificates now, even if they are not due or were issued by another CA.") var force = false
    @Option(help: "Keep running, and check again at this interval.") var every: RelativeTime?

    func validate() throws {
      guard !files.isEmpty else { throw ValidationError("specify the certificates to renew, such as certs/us.crt") }
      guard let every, force || every.seconds < 1 else { return }
      throw ValidationError("--every must be at least 1s and cannot be combined with --force")
    }

    func run() async throws {
      while true {
        var hasFailed = false
        for file in files {
          do {
            if try place.authority.renew(file.path, isForced: force) { print(file.path) }
          } catch {
            Output.note("\(error)\n")
            hasFailed = true
          }
        }
        fflush(nil)
        guard let every else { if hasFailed { throw ExitCode(1) } else { return } }
        try await pause(for: Duration.seconds(every.seconds))
      }
    }
  }

  struct Revoke: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "revoke",
      "Add a certificate, and those that it has replaced, to the CRL (ca.crl). Append that file to each server's CRL file.",
      example: "certs revoke certs/shop@us.crt")

    @Argument(
      help: "Certificate file to revoke. To revoke all certificates of a region, specify its CA, regions/NAME/ca.crt.")
    var file: PathArgument
    @OptionGroup var place: Place

    func run() throws {
      let (list, predecessors, failures) = try place.authority.revoke(file.path)
      print(list)
      for serial in predecessors { Output.note("Also revoked the earlier certificate \(serial).\n") }
      if predecessors.isEmpty, failures.isEmpty {
        Output.note("No earlier valid certificate is recorded. If one is still deployed, revoke its file too.\n")
      }
      Output.note("Append \(list) to every other CRL file; overwriting one can undo another CA's revocations.\n")
      guard failures.isEmpty else { throw CommandFailure(lines: failures) }
    }
  }

  struct Inspect: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "inspect",
      "Print the certificates in a file as JSON. Exits 1 if one has expired or is revoked.",
      example: "certs inspect certs/us.crt")

    @Argument(help: "A certificate or a chain (PEM).") var file: PathArgument
    @OptionGroup var place: Place

    private struct Facts: Encodable {
      let name: String?
      let issuer: String
      let serialNumber: String
      let fingerprint: String
      let hosts: [String]
      let isAuthority: Bool
      let expires: String
      let state: String
    }

    func run() throws {
      let all = try LibraryCertificate.chain(in: file.path).map { one in
        try Facts(
          name: one.subject.commonName, issuer: one.issuer, serialNumber: one.serialNumber(),
          fingerprint: one.fingerprint,
          hosts: one.subject.dnsNames + one.subject.ipAddresses, isAuthority: one.isAuthority,
          expires: Date(timeIntervalSince1970: Double(one.expiresAtMs / 1000)).formatted(.iso8601),
          state: place.authority.isRevoked([one])
            ? "revoked" : one.expiresAtMs < WallClock.nowMs() ? "expired" : "current")
      }
      try JSONOutput.print(all)
      if all.contains(where: { $0.state != "current" }) { throw ExitCode(1) }
    }
  }
}

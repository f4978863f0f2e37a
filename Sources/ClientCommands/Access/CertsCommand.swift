import Catalog
import Commands
import FoundationEssentials
import Inputs
import Transport

/// `meridian certs`: the certificates that `mesh up` makes, by hand.
struct CertsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "certs", abstract: "Create CAs, and issue, renew and revoke certificates.",
    discussion: """
      Example with one CA for two regions:

        meridian certs init us eu --dir certs
        meridian certs issue us --dir certs --dns us.example.com
        meridian certs issue eu --dir certs --dns eu.example.com
      """,
    subcommands: [Init.self, Issue.self, Renew.self, Revoke.self, Inspect.self, CreateCA.self])

  struct CreateCA: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create-ca",
      abstract:
        "Create only a root CA, without intermediate CAs. Writes the certificate ca.crt and the private key ca.key.",
      discussion: "Example: meridian certs create-ca --dir certs")
    @Option(help: "CA directory.") var dir = PathArgument("certs")
    @Option(help: "Common name of the CA.") var commonName = "Meridian mesh CA"
    @Option(help: "Validity in days.") var days = 3650

    func validate() throws {
      guard days >= 1 else { throw ValidationError("--days must be 1 or more") }
    }

    func run() throws {
      let dir = self.dir.path
      guard !FileManager.default.fileExists(atPath: "\(dir)/\(CertificateAuthority.certificateFileName)") else {
        throw CommandFailure("\(dir) already contains a CA; to replace it, see docs/guides/certificates.md#rotate-a-ca")
      }
      try FileManager.default.createDirectory(atPath: dir, withIntermediateDirectories: true)
      _ = try CertificateAuthority.loadOrCreate(directory: dir, commonName: commonName, days: days)
      print("\(dir)/\(CertificateAuthority.certificateFileName)")
      print("\(dir)/\(CertificateAuthority.privateKeyFileName)")
    }
  }

  struct Issue: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Issue a certificate for server and client authentication.",
      discussion: "Example: meridian certs issue us --dir certs --dns us.example.com --ip 10.0.0.1")
    @Argument(
      help:
        """
        Name to issue the certificate for: a region, a role, or ROLE@REGION to have that region's CA sign the role's \
        certificate. Writes NAME.crt and NAME.key.
        """
    ) var name: String
    @Option(help: "CA directory.") var dir = PathArgument("certs")
    @Option(help: "Host names of the server. Separate with commas, or repeat.") var dns: [String] = ["localhost"]
    @Option(help: "IP addresses of the server. Separate with commas, or repeat.") var ip: [String] = ["127.0.0.1"]
    @Option(
      help: "Validity in days. The default is 90 if a region's CA issues the certificate, and 825 if the root CA does.")
    var days: Int?
    @Option(
      help:
        "Directory for the certificate, its key, and copies of ca.crt and ca.crl (default: the CA directory).")
    var output: PathArgument?
    @Flag(
      help:
        """
        Keep the existing certificate if it covers all requested names and is valid for at least 30 more days (or \
        for half of --days, if --days is 90 or less).
        """
    )
    var ifDue = false

    func validate() throws {
      guard days ?? 1 >= 1 else { throw ValidationError("--days must be 1 or more") }
      _ = try (Self.dnsNames(dns), Self.ipAddresses(ip))
      // The name becomes that of two files beside the authority's, which are `ca`.
      let parts = name.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.allSatisfy({ NamespaceName.isValidPart(String($0)) }), name != "ca" else {
        throw ValidationError("invalid name \(name.shown): expected letters, digits and -=:._, and not `ca`")
      }
    }

    static func dnsNames(_ dns: [String]) throws -> [String] {
      try Arguments.items(dns).map { name in
        let host = try Arguments.read("--dns", name, HostText.readName)
        guard !IPAddressText.isVersion4(host), !host.contains(":") else {
          throw ValidationError("--dns \(name.shown) is an IP address, which clients would reject; use --ip")
        }
        guard !host.hasSuffix(".") else {
          throw ValidationError("--dns \(name.shown) would match no host name; remove the trailing dot")
        }
        return host
      }
    }

    static func ipAddresses(_ ip: [String]) throws -> [String] {
      try Arguments.items(ip).map { address in
        let host = try Arguments.read("--ip", address, HostText.readName)
        guard IPAddressText.isVersion4(host) || IPAddressText.isVersion6(host) else {
          throw ValidationError("--ip \(address.shown) is not an IP address; use --dns for host names")
        }
        return host
      }
    }

    func run() throws {
      let (dns, ip) = try (Self.dnsNames(dns), Self.ipAddresses(ip))
      let mesh = MeshAuthority(directory: dir.path)
      let (authority, days) = try (mesh.issuer(of: name), days ?? (mesh.hasIntermediate(for: name) ? 90 : 825))
      let directory = (output ?? dir).path
      if output != nil {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try mesh.publish(to: directory)
      }
      let history = CertificateHistory(of: "\(directory)/\(name).crt")
      let replaced: LibraryCertificate? = history.current
      if ifDue {
        if let old = try? LibraryCertificate.chain(in: "\(directory)/\(name).crt"), try mesh.isRevoked(old) {
          throw CommandFailure(
            "\(directory)/\(name).crt is revoked; delete it or omit --if-due to get a new one")
        }
        // What lies beside the authority may be somebody's own.
        let isNew = try authority.renewFiles(
          name: name, directory: directory, commonName: name, dnsNames: dns, ipAddresses: ip, days: days,
          replacesOthers: output != nil || mesh.hasIssued("\(directory)/\(name).crt"))
        guard isNew else { return }
        try history.keep(replaced)
      } else {
        try history.keep(replaced)
        try authority.issueFiles(
          name: name, directory: directory, commonName: name, dnsNames: dns, ipAddresses: ip, days: days)
      }
      print("\(directory)/\(name).crt")
      print("\(directory)/\(name).key")
    }
  }
}

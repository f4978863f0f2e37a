import Statistics
import Transport

/// A region in the console's overview.
struct OverviewRegion: Encodable {
  var name: String
  var isCurrent: Bool = false
  var isPulsar: Bool?
  var ageSeconds: Double?
  /// The third region that relayed its report.
  var via: String?
  var problem: String?
  var adminUrl: String?
  var certificates: [CertificateEnd]?
  var troubledMembers: [String]?

  /// Whether a report is expected and missing.
  var isSilent: Bool { !isCurrent && isPulsar != true }

  /// The regions of `lag` and the destinations of its links, ordered by name.
  static func all(in lag: MeshLag, reports: MeshReports, showsAddresses: Bool) -> [OverviewRegion] {
    Set(lag.regions.map(\.name) + lag.links.map(\.lag.to)).sorted().map { name in
      var region: OverviewRegion = OverviewRegion(name: name, problem: "no report received")
      if let known = lag.regions.first(where: { $0.name == name }) {
        (region.isCurrent, region.ageSeconds) = (known.isCurrent, known.ageSeconds)
        (region.problem, region.certificates) = (known.problem, known.certificates)
        region.troubledMembers = lag.troubledMembers[name]
        region.via = reports.others.first { $0.status.region == name && $0.via != name }?.via
      } else if lag.links.contains(where: { $0.lag.to == name && $0.lag.isPulsar == true }) {
        (region.isPulsar, region.problem) = (true, "Apache Pulsar does not report its replication lag")
      }
      guard showsAddresses, let urls = reports.adminUrls[name] else { return region }
      region.adminUrl = urls.first { $0.hasPrefix("https:") } ?? urls.first
      return region
    }
  }
}

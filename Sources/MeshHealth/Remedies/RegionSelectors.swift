import AdminClient
import Catalog

/// Makes the commands of remedies select regions as the operator does. Remedies are written with `--context REGION`.
package struct RegionSelectors: Sendable, Equatable {
  /// The commands that ask all regions.
  private static let spanning: [String] = [
    "accept-loss", "doctor", "failover", "lag", "links", "replication disable", "replication enable",
    "replication open",
    "replication refill", "replication status", "verify",
  ]

  private var regions: [String: String] = [:]
  /// Empty if those commands find the regions by themselves.
  private var mesh: String = ""

  init() {}

  /// - Parameter data: the value of `--data`, if given.
  package init(_ endpoints: [RegionEndpoint], data: String?, in lag: MeshLag) {
    let directory: String = data.map { " --data \(ShellWord.quoted($0))" } ?? ""
    var (all, isNeeded): (String, Bool) = ("", false)
    for endpoint in endpoints {
      let region: String? = lag.regions.first { $0.wasAsked && $0.adminUrl == endpoint.adminURL }?.name
      // Inside a site or a pod, the address is of no use to a workstation.
      guard endpoint.name != nil || lag.deployment(of: region) == .processes else { continue }
      let option: String =
        endpoint.name.map { " --context \(ShellWord.quoted($0))" }
        ?? " --admin-url \(ShellWord.quoted(endpoint.adminURL))"
      if let region { regions[region] = option + directory }
      (all, isNeeded) = (all + option, isNeeded || endpoint.name == nil)
    }
    mesh = (isNeeded ? all : "") + directory
  }

  func adapt(_ remedy: String) -> String {
    guard !remedy.isEmpty, !regions.isEmpty || !mesh.isEmpty else { return remedy }
    return Remedy(remedy).text { command in
      guard command.hasPrefix("meridian ") else { return command }
      let words: [Substring] = command.split(separator: " ")
      if let name = words.last, words.dropLast().last == "--context" {
        return regions[String(name)].map { String(command.dropLast(" --context \(name)".count)) + $0 } ?? command
      }
      return Self.spanning.contains { command.hasPrefix("meridian \($0) ") } ? command + mesh : command
    }
  }
}

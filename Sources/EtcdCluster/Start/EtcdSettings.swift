import Inputs
import MetadataStore

/// The flags and `ETCD_` variables of one member.
package struct EtcdSettings: Equatable, Sendable {
  package private(set) var arguments: [String]
  package private(set) var environment: [String: String]

  package init(arguments: [String], environment: [String: String]) throws(EtcdError) {
    (self.arguments, self.environment) = (arguments, environment)
    guard self["config-file"] == nil else {
      throw EtcdError("etcd's --config-file is not supported here; use flags or ETCD_ variables")
    }
    guard self["wal-dir"] == nil else {
      throw EtcdError("etcd's --wal-dir is not supported here; keep the log in --data-dir")
    }
    for flag in ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"] where self[flag] == nil {
      throw EtcdError("etcd's --\(flag) is missing; set it after `--`, or as \(Self.variable(flag))")
    }
    for item in list("initial-cluster") where !item.contains("=") || Self.url(of: item) == nil {
      throw EtcdError("invalid member \(item.shown) in --initial-cluster: expected e.g. etcd-1=https://etcd-1:2380")
    }
  }

  var name: String { self["name"] ?? "" }
  /// Finds the other members if their peer URLs have changed.
  var storeURL: String? { environment["MERIDIAN_METADATA_STORE_URL"].flatMap { $0.isEmpty ? nil : $0 } }
  var peerURLs: [String] { list("initial-advertise-peer-urls") }
  var peerListeners: [EtcdURL] {
    ListText.read(self["listen-peer-urls"] ?? "http://localhost:2380").compactMap(EtcdURL.init)
  }
  /// Whether etcd makes its own peer certificate, and accepts any from the others.
  var usesPeerAutoTLS: Bool {
    let isSet: Bool =
      arguments.contains { $0 == "--peer-auto-tls" || $0 == "-peer-auto-tls" }
      || ["1", "t", "true"].contains(self["peer-auto-tls"]?.lowercased())
    return isSet && self["peer-cert-file"] == nil
  }
  var others: [EtcdURL] { list("initial-cluster").filter { !$0.hasPrefix(name + "=") }.compactMap(Self.url) }

  /// - Parameter prefix: `peer-` for the files of the peer port.
  func tls(_ prefix: String) -> EtcdConfiguration.TLS {
    var tls = EtcdConfiguration.TLS()
    tls.trustCertsFilePath = self[prefix + "trusted-ca-file"]
    (tls.certificateFilePath, tls.keyFilePath) = (self[prefix + "cert-file"], self[prefix + "key-file"])
    return tls
  }

  func isOwn(_ member: EtcdMember) -> Bool {
    member.ownName == name || member.peerURLs.contains(where: peerURLs.contains)
  }

  /// Makes the member join a running cluster, whose members may differ from the initial ones.
  mutating func join(_ members: [EtcdMember]) {
    let others: [String] = members.filter { !isOwn($0) }.flatMap { member in
      member.peerURLs.map { "\(member.ownName.isEmpty ? member.id : member.ownName)=\($0)" }
    }
    set("initial-cluster", to: (others + peerURLs.map { "\(name)=\($0)" }).joined(separator: ","))
    set("initial-cluster-state", to: "existing")
  }

  /// As etcd reads it: with one or two dashes, with `=` or as the next word, and the last of several.
  subscript(flag: String) -> String? {
    var value: String? = environment[Self.variable(flag)]
    for (index, word) in arguments.enumerated() where word.hasPrefix("-") {
      let text: Substring = word.dropFirst(word.hasPrefix("--") ? 2 : 1)
      if text == flag { value = arguments.dropFirst(index + 1).first }
      if text.hasPrefix(flag + "=") { value = String(text.dropFirst(flag.count + 1)) }
    }
    return value == "" ? nil : value
  }

  private mutating func set(_ flag: String, to value: String) {
    // etcd refuses a variable together with its flag.
    environment[Self.variable(flag)] = nil
    arguments.append("--\(flag)=\(value)")
  }

  private func list(_ flag: String) -> [String] { ListText.read(self[flag] ?? "") }

  private static func url(of item: String) -> EtcdURL? { EtcdURL(String(item.drop { $0 != "=" }.dropFirst())) }

  private static func variable(_ flag: String) -> String {
    "ETCD_" + String(flag.uppercased().map { $0 == "-" ? "_" : $0 })
  }
}

/// The code base of a client library, whatever its release.
package enum ClientFamily: Hashable, CaseIterable, Sendable {
  case java
  /// The C++ client and its Python and Node.js bindings.
  case cPlusPlus
  case go
  case rust
  case meridian
  case other

  /// - Parameter version: the `client_version` of CONNECT, or an HTTP `User-Agent`.
  package init(version: String) {
    if ["Pulsar-CPP", "Pulsar-Python", "Pulsar-Node"].contains(where: version.hasPrefix) {
      self = .cPlusPlus
    } else if ["Pulsar Go", "Pulsar-Go"].contains(where: version.hasPrefix) {
      self = .go
    } else if version.hasPrefix("pulsar-rs") || version == "2.0.1-incubating" {
      // Early releases of the crate all send that number.
      self = .rust
    } else if version.hasPrefix("Pulsar-Java") || version.first?.isNumber == true {
      // Java clients before 3.0 send only their version number.
      self = .java
    } else {
      self = version.lowercased().hasPrefix("meridian") ? .meridian : .other
    }
  }
}

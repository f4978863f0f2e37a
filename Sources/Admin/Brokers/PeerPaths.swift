/// Where the brokers of a region ask each other.
package enum PeerPaths {
  package static let request = "/meridian/v1/peer"
  package static let bandwidth: String = "/meridian/v1/peer/bandwidth"
  package static let lag = "/meridian/v1/peer/lag"
  static let status: String = "/meridian/v1/peer/status"
}

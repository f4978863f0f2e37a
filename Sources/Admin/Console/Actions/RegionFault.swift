/// Why a call to the admin API of another region failed.
enum RegionFault: Equatable, Sendable {
  /// HTTP 401 or 403.
  case denied(status: Int, sentToken: Bool)
  /// The region is there, but the call failed, for example in the TLS handshake.
  case failed(String)
  /// No admin port has answered.
  case silent(String)

  /// Why the console can neither use the region nor treat it as lost; nil if it is lost.
  /// - Parameter signOfLife: what shows that a silent region may be running.
  func obstacle(in region: String, signOfLife: String?) -> String? {
    let remedy: String = "Run the command with a context for \(region)."
    return switch self {
    case .denied(let status, true): "Region \(region) refused your token (HTTP \(status)). \(remedy)"
    case .denied(_, false): "Region \(region) needs its own credentials, which the console does not have. \(remedy)"
    case .failed(let reason): "This broker cannot use the admin API of region \(region). \(remedy) Reason: \(reason)"
    case .silent(let reason):
      signOfLife.map { "Region \(region) may be running, because \($0). \(reason) \(remedy)" }
    }
  }
}

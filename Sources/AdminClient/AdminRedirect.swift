/// Where an answer sends its request: to another address, or to another path of the same one.
struct AdminRedirect: Hashable {
  var address: AdminURL
  /// Path and query.
  var target: String

  /// What a `Location` field says that came from `origin`; nil if it names no HTTP address.
  init?(_ location: String, from origin: AdminURL) {
    if location.hasPrefix("/"), !location.hasPrefix("//") {
      (address, target) = (origin, location)
      return
    }
    let parts = location.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
    guard parts.count >= 3, parts[1].isEmpty, let address = try? AdminURL("\(parts[0])//\(parts[2])") else {
      return nil
    }
    self.address = address
    target = parts.count > 3 ? "/\(parts[3])" : "/"
  }
}

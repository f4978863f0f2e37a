/// Takes out of a text what nobody may read over somebody's shoulder.
enum SecretText {
  /// An address without the user and the password in it.
  static func hide(_ address: String) -> String {
    guard let at = address.lastIndex(of: "@") else { return address }
    let scheme = address[..<at].prefix { $0 != "/" }
    let host = address[scheme.endIndex...].prefix { $0 == "/" }
    let start = host.isEmpty ? address.startIndex : host.endIndex
    return "\(address[..<start])***\(address[at...])"
  }
}

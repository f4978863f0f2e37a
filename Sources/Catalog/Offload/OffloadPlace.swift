import Inputs

/// A bucket, container or directory that ledgers are offloaded to. It contains no credentials.
package struct OffloadPlace: Hashable, Sendable, CustomStringConvertible {
  package let driver: OffloadDriver
  /// The bucket or container, or the absolute path of the directory.
  package let container: String
  package let region: String?
  package let endpoint: String?

  /// A bucket or container. Its name and region become part of a host name, so only a few characters are allowed.
  init(_ driver: OffloadDriver, bucket: String, region: String?, endpoint: String?) throws(InputError) {
    guard Self.isLabel(bucket, punctuation: "-._") else {
      throw InputError("invalid bucket \(bucket.shownUnlessSecret): expected letters, digits and -._")
    }
    if let region, !Self.isLabel(region, punctuation: "-_") {
      throw InputError("invalid region \(region.shownUnlessSecret): expected letters, digits and -_")
    }
    (self.driver, self.container, self.region) = (driver, bucket, region)
    self.endpoint = try endpoint.map(Self.checked(endpoint:))
  }

  /// A directory, as `file:///dir`.
  package init(fileSystemURI uri: String) throws(InputError) {
    let segments: [Substring] = uri.dropFirst("file://".count).split(separator: "/")
    guard uri.hasPrefix("file:///"), !segments.isEmpty, !segments.contains(".."), !uri.utf8.contains(0) else {
      throw InputError(
        "invalid fileSystemURI \(uri.shownUnlessSecret): expected a directory such as file:///mnt/offload")
    }
    (driver, container, region, endpoint) = (.filesystem, "/" + segments.joined(separator: "/"), nil, nil)
  }

  /// Reads an ``identifier``.
  package init(identifier: String) throws(InputError) {
    if identifier.hasPrefix("file:") {
      try self.init(fileSystemURI: identifier)
      return
    }
    let parts: [String] = identifier.split(separator: ",", maxSplits: 3, omittingEmptySubsequences: false)
      .map { String($0) }
    guard parts.count == 4, let driver = OffloadDriver(rawValue: parts[0]), driver != .filesystem else {
      throw InputError("unknown tiered storage \(identifier.shown)")
    }
    try self.init(
      driver, bucket: parts[1], region: parts[2].isEmpty ? nil : parts[2], endpoint: parts[3].isEmpty ? nil : parts[3])
  }

  /// The form that topic records store.
  package var identifier: String {
    guard driver != .filesystem else { return "file://\(container)" }
    return [driver.rawValue, container, region ?? "", endpoint ?? ""].joined(separator: ",")
  }

  package var description: String {
    guard driver != .filesystem else { return "directory \(container)" }
    return "\(driver.rawValue) bucket \(container)" + (endpoint.map { " at \($0)" } ?? "")
  }

  private static func isLabel(_ text: String, punctuation: String) -> Bool {
    text.utf8.count <= 255 && text.first.map { $0.isLetter || $0.isNumber } == true
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || punctuation.contains($0)) }
  }

  /// The error omits the value, which may contain a password or a signature.
  package static func checked(endpoint: String) throws(InputError) -> String {
    var url: Substring = endpoint[...]
    while url.last == "/" { url.removeLast() }
    guard url.hasPrefix("http://") || url.hasPrefix("https://"), url.utf8.count <= 512,
      url.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f && !"@?#\\".utf8.contains($0) })
    else {
      throw InputError("invalid service endpoint: expected http://host[:port] or https://host[:port], without a user")
    }
    return String(url)
  }
}

import Bytes
import Inputs

/// Where the objects of a backup are. It contains no secret.
package struct BackupLocation: Hashable, Sendable, CustomStringConvertible {
  package static let forms: String = "s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, azure://CONTAINER/PREFIX or file:///DIR"
  private static let schemes: [(text: String, driver: OffloadDriver)] = [
    ("s3://", .s3), ("gs://", .googleCloudStorage), ("azure://", .azure),
  ]

  package var url: String
  package var endpoint: String?
  package var bucketRegion: String?
  /// A path on the machine that opens the store.
  package var credentialsFile: String?

  package init(_ url: String, endpoint: String? = nil, bucketRegion: String? = nil, credentialsFile: String? = nil) {
    (self.url, self.endpoint) = (url, endpoint)
    (self.bucketRegion, self.credentialsFile) = (bucketRegion, credentialsFile)
  }

  package var description: String { url }

  /// What the keys of all objects start with: nothing, or a path that ends with a slash.
  package var prefix: String { (parts?.segments ?? []).dropFirst().map { "\($0)/" }.joined() }

  /// The bucket or directory. Throws if any part of the location is invalid.
  /// - Parameter defaults: a broker's offload settings, which supply an omitted endpoint and region.
  package func place(defaults: OffloadFields = OffloadFields()) throws(InputError) -> OffloadPlace {
    guard let parts else { return try directory() }
    let isValid: Bool = parts.segments.dropFirst().allSatisfy { $0.utf8.first != UInt8(ascii: ".") }
    guard isValid, url.utf8.count <= 512, !url.hasControlCharacters, !url.utf8.contains(where: "?#@".utf8.contains)
    else {
      // The value may contain a password or a signature.
      throw InputError(
        "invalid backup URL: expected up to 512 bytes without ?, # or @, and no part that starts with a dot")
    }
    func inherited(_ setting: String) -> String? {
      let keys: [String] = parts.driver.keys(setting)
      // The shared settings describe the broker's own driver.
      let own: OffloadDriver? = defaults[OffloadFields.driver].flatMap { try? OffloadDriver(reading: $0) }
      return keys.dropLast(own == nil || own == parts.driver ? 0 : 1).compactMap { defaults[$0] }.first
    }
    return try OffloadPlace(
      parts.driver, bucket: parts.segments.first ?? "", region: bucketRegion ?? inherited("Region"),
      endpoint: endpoint ?? inherited("ServiceEndpoint"))
  }

  /// Whether both reference the same objects, whatever the credentials.
  package func isSamePlace(as other: BackupLocation) -> Bool {
    // An invalid location equals none.
    guard let own = try? place(), let theirs = try? other.place() else { return false }
    return own.driver == theirs.driver && own.endpoint == theirs.endpoint
      && "\(own.container)/\(prefix)".utf8.elementsEqual("\(theirs.container)/\(other.prefix)".utf8)
  }

  private func directory() throws(InputError) -> OffloadPlace {
    // Its own error would mention an offload setting.
    guard !url.hasControlCharacters, let place = try? OffloadPlace(fileSystemURI: url) else {
      throw InputError("invalid backup URL \(url.shownUnlessSecret): expected \(Self.forms)")
    }
    guard endpoint == nil, bucketRegion == nil, credentialsFile == nil else {
      throw InputError("\(url) is a directory, which has no endpoint, bucket region or credentials")
    }
    return place
  }

  private var parts: (driver: OffloadDriver, segments: [String])? {
    guard let scheme = Self.schemes.first(where: { url.utf8.starts(with: $0.text.utf8) }) else { return nil }
    let path: [Substring.UTF8View] = url.utf8.dropFirst(scheme.text.utf8.count).split(separator: UInt8(ascii: "/"))
    return (scheme.driver, path.map { String(decoding: $0, as: UTF8.self) })
  }
}

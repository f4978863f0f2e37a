import TopicLog

/// The keys of one incarnation of a region: `meridian/INCARNATION/TOPIC/LEDGER-TOKEN.ledger`.
/// They do not contain the region's name, which an operator can change.
struct ObjectKeys: Sendable {
  struct Parsed: Hashable, Sendable {
    /// Nil if the name was too long for a key.
    let topic: String?
    let ledgerID: Int64
    let token: UInt64
  }

  /// Stands for a name that would exceed the limits of file names or of S3's keys. Escaping never produces it.
  private static let longName: String = "~long"
  private static let maximumSegmentBytes: Int = 200
  private static let maximumPathBytes: Int = 600
  private static let maximumSegments: Int = 16
  private static let suffix: String = ".ledger"

  let prefix: String

  init(incarnation: UInt64) { prefix = "meridian/\(incarnation)/" }

  func key(of ledger: ArchivedLedger) -> String {
    key(Parsed(topic: ledger.topic, ledgerID: ledger.ledgerID, token: ledger.token))
  }

  /// Returns nil for every key that ``key(of:)`` does not produce.
  func parse(_ key: String) -> Parsed? {
    guard key.utf8.starts(with: prefix.utf8) else { return nil }
    var segments: [Substring] = key.dropFirst(prefix.count).split(separator: "/")
    guard let fields = segments.popLast()?.dropLast(Self.suffix.count).split(separator: "-"), fields.count == 2,
      let ledgerID = Int64(fields[0]), let token = UInt64(fields[1], radix: 16)
    else { return nil }
    let name: [UInt8] = Array(segments.map(Self.unescape).joined(separator: [UInt8(ascii: "/")]))
    let topic: String? = segments == [Self.longName[...]] ? nil : String(decoding: name, as: UTF8.self)
    let parsed: Parsed = Parsed(topic: topic, ledgerID: ledgerID, token: token)
    return self.key(parsed).utf8.elementsEqual(key.utf8) ? parsed : nil
  }

  private func key(_ parts: Parsed) -> String {
    let path: String = parts.topic.flatMap(Self.path) ?? Self.longName
    return "\(prefix)\(path)/\(parts.ledgerID)-\(String(parts.token, radix: 16))\(Self.suffix)"
  }

  private static func path(of topic: String) -> String? {
    let segments: [String] = topic.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { escape($0) }
    let path: String = segments.joined(separator: "/")
    let fits: Bool = segments.count <= maximumSegments && segments.allSatisfy { $0.utf8.count <= maximumSegmentBytes }
    return fits && path.utf8.count <= maximumPathBytes ? path : nil
  }

  /// Writes `~XX` for all bytes but letters, digits, `-` and `_`, and `~` for an empty segment.
  private static func escape(_ bytes: some Collection<UInt8>) -> String {
    var text: String = bytes.isEmpty ? "~" : ""
    for byte in bytes {
      switch Unicode.Scalar(byte) {
      case "a"..."z", "A"..."Z", "0"..."9", "-", "_": text.unicodeScalars.append(Unicode.Scalar(byte))
      default: text += (byte < 16 ? "~0" : "~") + String(byte, radix: 16)
      }
    }
    return text
  }

  private static func unescape(_ segment: Substring) -> [UInt8] {
    var bytes: [UInt8] = []
    for (number, piece) in segment.split(separator: "~", omittingEmptySubsequences: false).enumerated() {
      if number > 0, let byte = UInt8(piece.prefix(2), radix: 16) { bytes.append(byte) }
      bytes += piece.dropFirst(number > 0 ? 2 : 0).utf8
    }
    return bytes
  }
}

import Glibc

/// Finds secrets in free text, such as an error message, by their form. The results may overlap.
struct SecretScanner {
  private static let assignedNames: [String] = [
    "password", "Password", "passwd", "secret", "Secret", "SecretKey", "token", "Token", "AccountKey", "privateKey",
  ]

  private static let keyMark: String = "PRIVATE KEY-----"

  let text: [UInt8]
  /// Whether each line is a record of its own. Users' names can look like the start of a secret, and must not hide other records.
  var hasRecords: Bool = false

  var secrets: [Range<Int>] { Array([inURLs, inAddresses, tokens, inlineData, privateKeys, assignments].joined()) }

  /// Whether what is assigned to the name at the end of this text is a secret.
  static func endsWithNameOfSecret(_ text: ArraySlice<UInt8>) -> Bool {
    assignedNames.contains { text.suffix($0.utf8.count).elementsEqual($0.utf8) }
  }

  /// Where a known secret occurs. A short one counts only as a whole word, because it can be part of a metric's name.
  func occurrences(ofSecret secret: String) -> [Range<Int>] {
    find(secret).filter { $0.count >= 16 || !byte($0.lowerBound - 1).isWordByte && !byte($0.upperBound).isWordByte }
  }

  /// User information and queries. Topic names look like URLs, and may contain `@` and `?`.
  private var inURLs: [Range<Int>] {
    let topics: Set<Int> = Set(find("persistent://").map(\.upperBound))
    return find("://").filter { !topics.contains($0.upperBound) }.flatMap { scheme -> [Range<Int>] in
      let rest: Range<Int> = word(from: scheme.upperBound)
      var found: [Range<Int>] = []
      if let at = text[rest].lastIndex(of: UInt8(ascii: "@")) { found.append(rest.lowerBound..<at) }
      if let query = text[rest].firstIndex(of: UInt8(ascii: "?")) { found.append(query + 1..<rest.upperBound) }
      // An error message may have shortened the URL before its `@`.
      let shown: String = String(decoding: text[rest], as: UTF8.self)
      if found.isEmpty, shown.contains("…") || shown.contains("...") { found.append(rest) }
      return found
    }
  }

  /// `user:password@host`, as errors about an invalid URL repeat it without the scheme.
  private var inAddresses: [Range<Int>] {
    find("@").compactMap { at in
      let start: Int = text[..<at.lowerBound].lastIndex(where: Self.endsWord).map { $0 + 1 } ?? 0
      guard let colon = text[start..<at.lowerBound].firstIndex(of: UInt8(ascii: ":")) else { return nil }
      return text[colon...].starts(with: "://".utf8) ? nil : start..<at.lowerBound
    }
  }

  /// JSON Web Tokens, even shortened ones, and the values of `Authorization` fields.
  private var tokens: [Range<Int>] {
    let webTokens: [Range<Int>] = find("eyJ").filter { !byte($0.lowerBound - 1).isWordByte }.map {
      run(from: $0.lowerBound) { $0.isWordByte || ".-".utf8.contains($0) }
    }
    let fields: [Range<Int>] = (find("Bearer ") + find("Basic ")).map { word(from: $0.upperBound) }
    return (webTokens + fields).filter { $0.count >= 8 }
  }

  private var inlineData: [Range<Int>] {
    find("data:").filter { !byte($0.lowerBound - 1).isWordByte }.map { word(from: $0.upperBound) }
      .filter { text[$0].contains(UInt8(ascii: ",")) }
  }

  private var privateKeys: [Range<Int>] {
    // Marks are not paired, because a name can contain one. What follows an end mark is not secret.
    find(Self.keyMark).filter { !isEndMark($0) }.map { mark in
      var end: Int = quoted(from: mark.upperBound).upperBound
      while hasRecords, byte(end) == UInt8(ascii: "\n") {
        let line: Range<Int> = run(from: end + 1) { $0 != UInt8(ascii: "\n") }
        guard Self.isKeyLine(text[line]) else { break }
        end = line.upperBound
      }
      return mark.upperBound..<(text[mark.upperBound..<end].firstRange(of: Array("-----END ".utf8))?.lowerBound ?? end)
    }
  }

  private func isEndMark(_ mark: Range<Int>) -> Bool {
    // The words between the dashes, such as `END ENCRYPTED `.
    let words: [UInt8] = text[..<mark.lowerBound].suffix(32).reversed().prefix { $0 != UInt8(ascii: "-") }.reversed()
    return words.starts(with: "END ".utf8)
  }

  /// Base64, or a header of an encrypted key.
  private static func isKeyLine(_ line: ArraySlice<UInt8>) -> Bool {
    let content: ArraySlice<UInt8> = line.drop { $0 <= 0x20 }
    return content.starts(with: "Proc-Type:".utf8) || content.starts(with: "DEK-Info:".utf8)
      || content.allSatisfy { $0.isWordByte || "+/=\r".utf8.contains($0) }
  }

  /// `password=x`, `token:x` and `"client_secret": "x"`, but not prose such as `invalid token: expired`.
  private var assignments: [Range<Int>] {
    Self.assignedNames.flatMap(find).compactMap { name in
      let sign: Int = run(from: name.upperBound) { "\\\"".utf8.contains($0) }.upperBound
      guard "=:".utf8.contains(byte(sign)) else { return nil }
      let value: Int = run(from: sign + 1) { " \\".utf8.contains($0) }.upperBound
      return byte(value) == UInt8(ascii: "\"") ? quoted(from: value + 1) : word(from: sign + 1)
    }
  }

  private func byte(_ index: Int) -> UInt8 { text.indices.contains(index) ? text[index] : 0 }

  private func word(from start: Int) -> Range<Int> { run(from: start) { !Self.endsWord($0) } }

  private static func endsWord(_ byte: UInt8) -> Bool { byte <= 0x20 || "\"`".utf8.contains(byte) }

  private func quoted(from start: Int) -> Range<Int> {
    var end: Int = start
    while end < text.count, text[end] != UInt8(ascii: "\""), !hasRecords || text[end] != UInt8(ascii: "\n") {
      end += text[end] == UInt8(ascii: "\\") && byte(end + 1) != UInt8(ascii: "\n") ? 2 : 1
    }
    return start..<min(end, text.count)
  }

  private func run(from start: Int, while isPart: (UInt8) -> Bool) -> Range<Int> {
    start..<(text[start...].firstIndex { !isPart($0) } ?? text.count)
  }

  private func find(_ pattern: String) -> [Range<Int>] {
    let needle: [UInt8] = Array(pattern.utf8)
    return text.withUnsafeBytes { bytes in
      guard let base = bytes.baseAddress, let first = needle.first else { return [] }
      var found: [Range<Int>] = []
      var start: Int = 0
      while bytes.count - start >= needle.count,
        let candidate = memchr(base + start, CInt(first), bytes.count - start - needle.count + 1)
      {
        let index: Int = UnsafeRawPointer(candidate) - base
        if memcmp(candidate, needle, needle.count) == 0 { found.append(index..<index + needle.count) }
        start = index + 1
      }
      return found
    }
  }
}

extension UInt8 {
  /// Whether it is an ASCII letter, a digit or an underscore.
  var isWordByte: Bool { (0x61...0x7A).contains(self | 0x20) || (0x30...0x39).contains(self) || self == 0x5F }
}

import Inputs

/// The rules for keys, which are the same for every driver. They keep a key inside its bucket or directory.
enum ObjectKey {
  static func check(_ key: String) throws(ObjectStoreError) {
    guard key.utf8.count <= 1024, !key.hasControlCharacters, segments(of: key).allSatisfy(isValid) else {
      throw ObjectStoreError(
        .invalid,
        "invalid object key \(key.shown): expected up to 1024 bytes, and no segment that is empty or starts with a dot")
    }
  }

  /// A prefix can end anywhere in a key.
  static func check(prefix: String) throws(ObjectStoreError) {
    guard !prefix.isEmpty else { return }
    try check(prefix.utf8.last == UInt8(ascii: "/") ? String(decoding: prefix.utf8.dropLast(), as: UTF8.self) : prefix)
  }

  /// Splits bytes, because a slash that is followed by a combining mark is not the `Character` "/".
  static func segments(of key: String) -> [String] {
    key.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  private static func isValid(_ segment: String) -> Bool { !segment.isEmpty && segment.utf8.first != UInt8(ascii: ".") }
}

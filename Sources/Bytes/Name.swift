/// Text that names something: a topic, a producer, a subscription. Two names are the same if their bytes are; `String` also
/// takes "é" for equal to "e" with an accent.
public struct Name: Hashable, Comparable, Sendable {
  /// The name as it was given.
  public let text: String

  /// A name that is written as `text`.
  @inlinable
  public init(_ text: String) { self.text = text }

  /// Whether the bytes are the same.
  @inlinable
  public static func == (a: Name, b: Name) -> Bool {
    var (one, other) = (a.text, b.text)
    return one.withUTF8 { one in
      other.withUTF8 { other in one.count == other.count && one.indices.allSatisfy { one[$0] == other[$0] } }
    }
  }

  /// By bytes.
  @inlinable
  public static func < (a: Name, b: Name) -> Bool { a.text.utf8.lexicographicallyPrecedes(b.text.utf8) }

  /// Of the bytes, and of their end: names in a row are told apart.
  @inlinable
  public func hash(into hasher: inout Hasher) {
    let isContiguous: Void? = text.utf8.withContiguousStorageIfAvailable {
      hasher.combine(bytes: UnsafeRawBufferPointer($0))
    }
    if isContiguous == nil { for byte in text.utf8 { hasher.combine(byte) } }
    hasher.combine(0xff as UInt8)
  }
}

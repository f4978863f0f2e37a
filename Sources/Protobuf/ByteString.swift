/// The value of a proto2 `string` field, which may be any bytes: proto2 does not require UTF-8.
///
/// Valid UTF-8 is stored only as a `String`, so the common case costs no extra allocation. Equality compares the bytes.
public struct ByteString: Hashable, Sendable {
  /// The value as text. Each byte that is not part of valid UTF-8 is written as `\xFF`, so that different values remain
  /// different, which U+FFFD would not ensure.
  public let text: String
  /// The bytes if they are not valid UTF-8; otherwise nil.
  public let binary: [UInt8]?

  /// The UTF-8 bytes of a text.
  @inlinable
  public init(_ text: String) {
    self.text = text
    binary = nil
  }

  /// Any bytes.
  public init(bytes: [UInt8]) { self = bytes.withUnsafeBytes { ByteString(copying: $0) } }

  /// Any bytes, from borrowed memory.
  public init(copying bytes: UnsafeRawBufferPointer) {
    // Most names are ASCII, and the generic validation costs a thousand instructions.
    if bytes.allSatisfy({ $0 < 0x80 }) {
      self.init(String(decoding: bytes, as: UTF8.self))
    } else if let text = String(validating: bytes, as: UTF8.self) {
      self.init(text)
    } else {
      self.init(binary: Array(bytes))
    }
  }

  private init(binary: [UInt8]) {
    let digits = Array("0123456789ABCDEF".utf8)
    var (parser, input) = (UTF8.ForwardParser(), binary.makeIterator())
    var (escaped, offset) = ([UInt8](), 0)
    while offset < binary.count {
      switch parser.parseScalar(from: &input) {
      case .valid(let scalar):
        escaped += binary[offset..<offset + scalar.count]
        offset += scalar.count
      case .error(let length):
        for byte in binary[offset..<offset + length] {
          escaped += [UInt8(ascii: "\\"), UInt8(ascii: "x"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
        }
        offset += length
      case .emptyInput: offset = binary.count
      }
    }
    text = String(decoding: escaped, as: UTF8.self)
    self.binary = binary
  }

  /// The exact bytes.
  public var bytes: [UInt8] { binary ?? Array(text.utf8) }

  /// The number of bytes.
  @inlinable
  public var count: Int { binary?.count ?? text.utf8.count }

  /// Whether the bytes are the same.
  public static func == (a: ByteString, b: ByteString) -> Bool {
    a.binary == b.binary && a.text.utf8.elementsEqual(b.text.utf8)
  }

  /// Hashes the value. Equal bytes have equal texts.
  public func hash(into hasher: inout Hasher) { hasher.combine(text) }
}

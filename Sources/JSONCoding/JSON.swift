/// Values to JSON and back. Unlike Foundation's coders it tells names apart by their bytes.
package enum JSON {
  /// Keys come out in order, so that equal values give equal bytes.
  package static func encode(_ value: some Encodable, isIndented: Bool = false) throws -> [UInt8] {
    try JSONTreeEncoder.encode(value, isIndented: isIndented)
  }

  /// - Parameter takesQuoted: whether a scalar of another type, such as a number in quotes, is converted.
  package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], takesQuoted: Bool = false)
    throws
    -> Value
  {
    try JSONTreeDecoder.decode(type, from: bytes, takesQuoted: takesQuoted)
  }

  /// How deeply lists and objects are nested, without reading them.
  package static func depth(of bytes: [UInt8]) -> Int {
    var (depth, deepest, isText, rest) = (0, 0, false, bytes[...])
    while let byte = rest.popFirst() {
      switch Unicode.Scalar(byte) {
      case "\"": isText.toggle()
      case "\\": rest = rest.dropFirst()
      case "[", "{": if !isText { depth += 1 }
      case "]", "}": if !isText { depth -= 1 }
      default: break
      }
      deepest = max(deepest, depth)
    }
    return deepest
  }
}

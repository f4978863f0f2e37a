/// Values to JSON and back. Unlike Foundation's coders it tells names apart by their bytes.
package enum JSON {
  /// Keys come out in order, so that equal values give equal bytes.
  package static func encode(_ value: some Encodable, isIndented: Bool) throws -> [UInt8] {
    try JSONTreeEncoder.encode(value, isIndented: isIndented)
  }

  /// - Parameter takesQuoted: whether numbers and truth values may be in quotes.
  package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], takesQuoted: Bool) throws
    -> Value
  {
    try JSONTreeDecoder.decode(type, from: bytes, takesQuoted: takesQuoted)
  }
}

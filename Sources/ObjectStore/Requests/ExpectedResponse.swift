import HTTP

/// What a request asks for. It limits the memory that the response can take, because a tenant may choose the server.
enum ExpectedResponse: Hashable, Sendable {
  /// No body, or a short document.
  case confirmation
  case listing
  /// These bytes of an object.
  case data(Range<Int64>)

  /// For confirmations and errors.
  static let documentBytes: Int = 64 << 10

  var isData: Bool { if case .data = self { true } else { false } }

  func window(for head: HTTPResponseHead) -> HTTPBodyWindow {
    guard (200..<300).contains(head.status) else { return Self.first(Self.documentBytes) }
    switch self {
    case .confirmation: return Self.first(Self.documentBytes)
    case .listing: return Self.first(XMLReader.maximumSize)
    case .data(let range):
      // With status 200, the server has ignored the range and sends the whole object.
      let start: Int = head.status == 200 ? Int(min(range.lowerBound, Int64(PartLimits.largestTransfer))) : 0
      let kept: Range<Int> = start..<start + range.count
      // Without a length, the object's size is known only at its end.
      let needsEnd: Bool = head.status == 200 && head.headers["Content-Length"] == nil
      // Reading a short surplus keeps the connection usable.
      return HTTPBodyWindow(
        keeping: kept, readingUpTo: needsEnd ? PartLimits.largestTransfer : kept.upperBound + Self.documentBytes)
    }
  }

  /// Throws if a successful response was too long. An error response that was cut still has its status.
  func check(_ answer: HTTPAnswer) throws(ObjectStoreError) {
    guard answer.isCut, answer.head.status < 300, !isData else { return }
    throw .malformed("at most \(answer.body.readableBytes) bytes")
  }

  private static func first(_ bytes: Int) -> HTTPBodyWindow { HTTPBodyWindow(keeping: 0..<bytes, readingUpTo: bytes) }
}

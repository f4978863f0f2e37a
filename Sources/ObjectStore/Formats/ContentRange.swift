import Bytes
import HTTP

/// The `Content-Range` header of a partial response, such as `bytes 0-9/100`.
struct ContentRange: Hashable {
  let range: Range<Int64>
  let total: Int64

  init?(_ text: String) {
    guard text.hasPrefix("bytes ") else { return nil }
    let halves: [Substring] = text.dropFirst(6).split(separator: "/", omittingEmptySubsequences: false)
    let ends: [Substring] = halves[0].split(separator: "-", omittingEmptySubsequences: false)
    guard halves.count == 2, ends.count == 2, let first = Int64(ends[0]), let last = Int64(ends[1]),
      let total = Int64(halves[1]), first <= last, last < total
    else { return nil }
    (range, self.total) = (first..<last + 1, total)
  }

  /// The value of a `Range` header. HTTP cannot express an empty range, so it requests one byte then.
  static func header(for range: Range<Int64>) -> String {
    "bytes=\(range.lowerBound)-\(max(range.lowerBound, range.upperBound - 1))"
  }

  /// Checks that a response contains the requested range, and returns it with the object's size.
  /// - Parameter answer: with the body that ``ExpectedResponse`` keeps.
  /// - Returns: no size if the range starts at or after the end of the object.
  static func extract(_ wanted: Range<Int64>, from answer: HTTPAnswer) throws(ObjectStoreError) -> (
    bytes: ByteBuffer, total: Int64?
  ) {
    if answer.head.status == 416 { return (ByteBuffer(), nil) }
    let length: Int64 = Int64(answer.body.readableBytes + answer.droppedBytes)
    let problem: ObjectStoreError = .malformed("the range \(Self.header(for: wanted))")
    guard answer.head.status != 200 else {
      // The server has ignored the range and sent the whole object.
      let total: Int64? = answer.isCut ? answer.head.headers["Content-Length"].flatMap({ Int64($0) }) : length
      guard let total, wanted.lowerBound <= PartLimits.largestTransfer,
        wanted.clamped(to: 0..<total).count == answer.body.readableBytes
      else { throw problem }
      return (answer.body, total)
    }
    guard let header = answer.head.headers["Content-Range"].flatMap(ContentRange.init),
      answer.isCut ? header.range.count >= length : header.range.count == length,
      header.range.lowerBound == wanted.lowerBound, header.range.upperBound >= min(wanted.upperBound, header.total)
    else { throw problem }
    return (answer.body, header.total)
  }
}

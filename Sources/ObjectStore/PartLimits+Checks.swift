extension PartLimits {
  /// The most bytes that one request transfers, since they are held in one buffer.
  static let largestTransfer: Int = 1 << 30

  func check(part number: Int, size: Int) throws(ObjectStoreError) {
    guard number >= 1, number <= maximumCount else {
      throw ObjectStoreError(.invalid, "invalid part number \(number): expected 1 to \(maximumCount)")
    }
    guard size <= maximumSize else {
      throw ObjectStoreError(.invalid, "part \(number) has \(size) bytes: expected at most \(maximumSize)")
    }
  }

  func check(_ parts: [UploadedPart]) throws(ObjectStoreError) {
    guard !parts.isEmpty, zip(parts, parts.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
      throw ObjectStoreError(.invalid, "invalid list of parts: expected one or more, in ascending order")
    }
    for part in parts { try check(part: part.number, size: Int(part.size)) }
    if let small = parts.dropLast().first(where: { $0.size < minimumSize }) {
      throw ObjectStoreError(.invalid, "part \(small.number) has \(small.size) bytes: expected at least \(minimumSize)")
    }
  }

  static func check(read range: Range<Int64>) throws(ObjectStoreError) {
    guard range.lowerBound >= 0, range.count <= largestTransfer else {
      throw ObjectStoreError(.invalid, "invalid range \(range): expected at most \(largestTransfer) bytes from 0 on")
    }
  }
}

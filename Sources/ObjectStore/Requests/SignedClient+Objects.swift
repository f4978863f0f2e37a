import Bytes

/// The requests that S3 and Azure have in common.
extension SignedClient {
  /// - Returns: no size if the range starts at or after the end of the object.
  func read(_ key: String, range: Range<Int64>) async throws -> (bytes: ByteBuffer, total: Int64?) {
    try PartLimits.check(read: range)
    let request: StoreRequest = StoreRequest(
      method: "GET", key: key, headers: ["range": ContentRange.header(for: range)], workSize: range.count,
      expected: .data(range))
    return try await send(request, to: "read") { try ContentRange.extract(range, from: $0) }
  }

  func delete(_ key: String, query: [String: String] = [:], headers: [String: String] = [:]) async throws {
    let request: StoreRequest = StoreRequest(method: "DELETE", key: key, query: query, headers: headers)
    try await ObjectStoreError.unlessNotFound {
      try await send(request, to: query.isEmpty ? "delete" : "abort the upload of") { _ in }
    }
  }
}

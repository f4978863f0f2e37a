import Bytes

/// Why a request to an object store failed. Its message names the store and the key, and contains no secret.
package struct ObjectStoreError: Error, Hashable, CustomStringConvertible {
  package enum Kind: Hashable, Sendable {
    /// The store answered that the object or upload does not exist. A missing bucket or directory is `invalid`.
    case notFound
    /// The store could not be reached, or failed. A later attempt may succeed.
    case unavailable
    /// Credentials are missing, or the store rejected them.
    case denied
    /// The configuration or the request is wrong.
    case invalid
  }

  package var kind: Kind
  package var message: String

  package init(_ kind: Kind, _ message: String) { (self.kind, self.message) = (kind, message) }

  package var description: String { message }
}

extension ObjectStoreError {
  /// Adds the operation and the object to the message.
  func during(_ action: String, of key: String, in store: String) -> ObjectStoreError {
    ObjectStoreError(kind, "failed to \(action) \(store)/\(key.printable): \(message)")
  }

  /// Returns nil if `body` throws `notFound`.
  @discardableResult
  static func unlessNotFound<Value>(_ body: () async throws -> Value) async throws -> Value? {
    do {
      return try await body()
    } catch let error as ObjectStoreError where error.kind == .notFound {
      return nil
    }
  }
}

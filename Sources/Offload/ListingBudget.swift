import ObjectStore

/// Ends a listing whose store keeps announcing another page.
struct ListingBudget: Sendable {
  private let idlePages: Int
  private var spent: Int = 0
  private var greatestKey: String = ""

  /// - Parameter idlePages: how many pages may bring no key that is greater than all earlier ones.
  init(idlePages: Int) { self.idlePages = idlePages }

  /// Call it for each page that is not the last.
  mutating func spend(lastKey: String?, in store: String) throws {
    if let lastKey, greatestKey.utf8.lexicographicallyPrecedes(lastKey.utf8) {
      greatestKey = lastKey
      return
    }
    spent += 1
    guard spent < idlePages else {
      throw ObjectStoreError(.unavailable, "failed to list \(store): \(spent) pages of the listing made no progress")
    }
  }
}

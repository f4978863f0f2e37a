import Catalog
import EventLoops
import ObjectStore
import Ownership

/// Tests a policy before it is stored: one broker writes an empty pack, and all brokers read it.
struct BackupProbe: Sendable {
  let site: BackupSite

  /// For each step, so that the answer comes before an admin client gives up.
  private static let timeLimit: TimeAmount = .seconds(10)
  /// Some stores allocate space during the first write to a bucket.
  private static let writeLimit: TimeAmount = .seconds(27)

  func check(_ policy: BackupPolicy) async throws {
    let store: SeriesStore = try await site.open(policy)
    let pack: PackReference = try await site.request(to: policy.to.url, within: Self.writeLimit) {
      try await store.write(PackBuilder())
    }
    let failures: [String?] = await site.brokers.concurrentMap { session in
      await failure(of: session, policy, pack, keys: store.bucket.keys).map { site.attribute($0, to: session) }
    }
    // Brokers need no permission to delete. Expiry removes packs that no manifest lists.
    try? await site.request(to: policy.to.url, within: .seconds(3)) {
      try await store.bucket.store.delete(store.bucket.prefix + store.path(of: pack))
    }
    if let failure = failures.compactMap({ $0 }).first { throw BackupError(.invalid, failure) }
  }

  func read(_ pack: PackReference, under policy: BackupPolicy) async -> BackupAnswer {
    do {
      return try await site.request(to: policy.to.url, within: Self.timeLimit) {
        let store: SeriesStore = try await site.open(policy)
        _ = try await store.index(of: pack)
        _ = try await store.bucket.store.list(prefix: store.bucket.prefix + store.path(of: pack), page: nil)
        return BackupAnswer(keyID: store.bucket.keys.currentID)
      }
    } catch {
      return BackupAnswer(failure: "\(error)")
    }
  }

  private func failure(of session: BrokerSession?, _ policy: BackupPolicy, _ pack: PackReference, keys: BackupKeys)
    async -> String?
  {
    let answer: BackupAnswer
    do {
      answer = try await site.send(.probe(policy: policy, pack: pack), to: session)
    } catch {
      let isEarlier: Bool = WireText.brokerRequest.occurs(in: error)
      return isEarlier ? "its release has no backups; upgrade all brokers first" : "\(error)"
    }
    if let failure = answer.failure {
      return session == nil ? failure : "\(failure); all brokers need the same store and key file"
    }
    return answer.keyID.map(keys.ids.contains) == true ? nil : "its \(policy.keyFile) has a key that other brokers lack"
  }
}

import Catalog
import EventLoops
import MetadataStore
import Ownership
import Telemetry
import TopicLog

/// Follows the number of stored topics of each namespace in which topics are being created. Thread-safe.
///
/// A count comes from a watch, so it includes what any broker of any release creates, a moment late.
final class TopicCounter: Sendable {
  /// A namespace is followed until nobody has asked for so long.
  private static let keepTime: Duration = .seconds(60)

  private struct Followed {
    /// Nil until the namespace has been listed.
    var count: Int?
    var isWanted: Bool = false
  }

  private let context: BrokerContext
  private let changes: ChangeSignal
  private let state: NIOLockedValueBox<(followed: [NamespaceName: Followed], new: [NamespaceName])> =
    NIOLockedValueBox(([:], []))

  init(context: BrokerContext) { (self.context, changes) = (context, ChangeSignal(on: context.group.next())) }

  /// Nil if the namespace is not followed yet.
  func recentCount(in namespace: NamespaceName) -> Int? {
    let known: Followed? = state.withLockedValue { state in
      if state.followed[namespace] == nil { state.new.append(namespace) }
      defer { state.followed[namespace, default: Followed()].isWanted = true }
      return state.followed[namespace]
    }
    if known == nil { changes.signal() }
    return known?.count
  }

  /// Waits until the namespace is followed.
  func count(in namespace: NamespaceName) async throws -> Int {
    let deadline: NIODeadline = .now() + .seconds(10)
    while NIODeadline.now() < deadline {
      if let count: Int = recentCount(in: namespace) { return count }
      try await pause(for: .milliseconds(20))
    }
    throw BrokerError.notReady("The topics of \(namespace) are still being counted: try again")
  }

  /// Runs until it is cancelled.
  func run() async {
    await withDiscardingTaskGroup { tasks in
      while !Task.isCancelled {
        let seen: Int = changes.count
        for namespace in state.withLockedValue({ exchange(&$0.new, with: []) }) {
          tasks.addTask { await self.followWhileWanted(namespace) }
        }
        await changes.wait(since: seen, until: .now() + .seconds(1))
      }
    }
  }

  private func followWhileWanted(_ namespace: NamespaceName) async {
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { [self] in
        await context.logger.attempt("count the topics of \(namespace)", level: .debug) { try await follow(namespace) }
      }
      tasks.addTask { [self] in
        repeat {
          state.withLockedValue { $0.followed[namespace]?.isWanted = false }
          await pauseUnlessCancelled(for: Self.keepTime)
        } while !Task.isCancelled && state.withLockedValue({ $0.followed[namespace]?.isWanted == true })
      }
      await tasks.next()
      tasks.cancelAll()
    }
    state.withLockedValue { $0.followed[namespace] = nil }
  }

  private func follow(_ namespace: NamespaceName) async throws {
    let prefix: String = TopicCatalog.topicKeyPrefix(of: namespace)
    let events: AsyncStream<MetadataEvent> = try await context.metadata.watch(prefix: prefix)
    var (hashes, page): (Set<UInt64>, [String]) = ([], [])
    repeat {
      try Task.checkCancellation()
      page = try await context.metadata.keys(prefix: prefix, after: page.last, limit: TopicCatalog.topicPageSize)
      hashes.formUnion(page.lazy.map(Self.hash))
    } while page.count == TopicCatalog.topicPageSize
    state.withLockedValue { $0.followed[namespace]?.count = hashes.count }
    for await event in events {
      if event.kind == .put { hashes.insert(Self.hash(event.key)) } else { hashes.remove(Self.hash(event.key)) }
      state.withLockedValue { $0.followed[namespace]?.count = hashes.count }
    }
  }

  private static func hash(_ key: String) -> UInt64 {
    var key: String = key
    return key.withUTF8 { Fingerprint.of(UnsafeRawBufferPointer($0)) }
  }
}

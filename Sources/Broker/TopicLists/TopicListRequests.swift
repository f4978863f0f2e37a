import Access
import Catalog
import EventLoops
import PulsarWire
import Telemetry

/// The topic listings and topic list watchers of one connection. Confined to the session's loop.
///
/// A watcher gets no updates while its `lookUp` permission is revoked. If it has missed one when the permission
/// returns, the connection is closed, so that the client lists the topics again.
final class TopicListRequests {
  private enum Phase {
    case opening(requestID: UInt64, knownHash: String)
    case open
    /// An update was withheld because the client had lost its permission.
    case outdated
  }

  private struct Watcher {
    let membership: TopicListFeeds.Membership
    let permission: Permission
    var phase: Phase
  }

  /// The time per second that a connection may spend on compiling patterns: one read can contain thousands of requests.
  private static let compilationBudget: TimeAmount = .milliseconds(50)

  private unowned let session: ClientSession
  private var watchers: [UInt64: Watcher] = [:]
  private var compiled: (time: TimeAmount, since: NIODeadline) = (.zero, .now())

  init(of session: ClientSession) { self.session = session }

  func handle(_ command: ProtoCommandGetTopicsOfNamespace) {
    let mode: TopicListMode =
      switch command.mode {
      case .persistent: .persistent
      case .nonPersistent: .nonPersistent
      case .all: .all
      }
    let readsAnyFrame: Bool = session.client?.isCPlusPlus == true
    session.runLookup(needing: Permission(.lookUp, try NamespaceName(command.namespace))) {
      [session, queries = session.queries] in
      let pattern: TopicPattern? = await session.eventLoop.perform {
        // The client filters the list if the broker does not.
        command.hasTopicsPattern ? try? session.topicLists.compile(command.topicsPattern) : nil
      }
      let namespace: NamespaceName = try NamespaceName(command.namespace)
      let list: TopicList
      if let remote = try await queries?.topics(of: namespace, mode: mode, matching: pattern) {
        list = remote
      } else {
        list = try await session.broker.catalog.topicList(
          of: namespace, mode: mode, matching: pattern, mayExceedFrame: readsAnyFrame)
      }
      var response: ProtoCommandGetTopicsOfNamespaceResponse = ProtoCommandGetTopicsOfNamespaceResponse()
      (response.requestID, response.filtered, response.topicsHash) = (command.requestID, pattern != nil, list.hash)
      response.changed = response.topicsHash != command.topicsHash
      if response.changed { response.topics = list.names }
      return ProtoBaseCommand(response)
    } then: { (session: ClientSession, result: Result<ProtoBaseCommand, any Error>) in
      switch result {
      case .success(let response): session.send(response)
      case .failure(let error): session.send(.error(command.requestID, error))
      }
    }
  }

  /// A client whose watcher is refused with `NotAllowedError` polls instead.
  func handle(_ command: ProtoCommandWatchTopicList) {
    do {
      try open(command)
    } catch let error as UnsupportedPattern {
      session.send(.error(command.requestID, .notAllowedError, "Unable to create topic list watcher: \(error.reason)"))
    } catch {
      session.send(.error(command.requestID, error))
    }
  }

  func close(_ id: UInt64) {
    end(id, BrokerError(.notAllowed, "The topic list watcher was closed while it was being created"))
  }

  func closeAll() { for id in watchers.keys { close(id) } }

  /// The protocol cannot reset a watcher, but a client lists its topics again when it reconnects.
  func reviewRights() {
    for watcher in watchers.values {
      guard case .outdated = watcher.phase, (try? session.require(watcher.permission)) != nil else { continue }
      return session.abort("a topic list watcher missed updates while its permission was revoked")
    }
  }

  private func compile(_ text: String) throws -> TopicPattern {
    let start: NIODeadline = .now()
    if start - compiled.since >= .seconds(1) { compiled = (.zero, start) }
    guard compiled.time < Self.compilationBudget else {
      throw BrokerError(.tooManyRequests, "Too many topic patterns on this connection: try again in a second")
    }
    defer { compiled.time = compiled.time + (NIODeadline.now() - start) }
    return try TopicPattern(text, session.broker.configuration)
  }

  private func open(_ command: ProtoCommandWatchTopicList) throws {
    let (id, broker): (UInt64, Broker) = (command.watcherID, session.broker)
    let namespace: NamespaceName = try NamespaceName(command.namespace)
    let permission: Permission = Permission(.lookUp, namespace)
    try session.require(permission)
    if case .opening = watchers[id]?.phase {
      throw BrokerError.notReady("Topic list watcher is already present on the connection")
    }
    let limit: Int = broker.configuration.maxTopicListWatchersPerConnection
    guard watchers[id] != nil || limit == 0 || watchers.count < limit else {
      Limit.watchers.reached()
      throw BrokerError(.notAllowed, "Reached the maximum number of topic list watchers on one connection (\(limit))")
    }
    let membership: TopicListFeeds.Membership = try broker.topicListFeeds.join(
      compile(command.topicsPattern), in: namespace
    ) { [session] membershipID, event in
      session.eventLoop.execute { session.topicLists.receive(event, for: id, membershipID) }
    }
    let replaced: Watcher? = watchers.updateValue(
      Watcher(
        membership: membership, permission: permission,
        phase: .opening(requestID: command.requestID, knownHash: command.topicsHash)), forKey: id)
    if let replaced { broker.topicListFeeds.leave(replaced.membership) }
  }

  private func end(_ id: UInt64, _ error: BrokerError) {
    guard let watcher: Watcher = watchers.removeValue(forKey: id) else { return }
    session.broker.topicListFeeds.leave(watcher.membership)
    if case .opening(let requestID, _) = watcher.phase { session.send(.error(requestID, error)) }
  }

  private func receive(_ event: TopicListFeed.Event, for id: UInt64, _ membershipID: UInt64) {
    guard let watcher: Watcher = watchers[id], watcher.membership.id == membershipID else { return }
    switch (event, watcher.phase) {
    case (.failed(let error), _): end(id, error)
    case (.listed(let names, let hash), .opening(let requestID, let knownHash)):
      watchers[id]?.phase = .open
      var success: ProtoCommandWatchTopicListSuccess = ProtoCommandWatchTopicListSuccess()
      (success.requestID, success.watcherID, success.topicsHash) = (requestID, id, hash)
      if hash != knownHash { success.topic = names }
      session.send(ProtoBaseCommand(success))
    case (.changed(let change, let hash), .open):
      guard (try? session.require(watcher.permission)) != nil else {
        watchers[id]?.phase = .outdated
        return
      }
      send(change.deleted, as: \.deletedTopics, to: id, hash: hash)
      send(change.added, as: \.newTopics, to: id, hash: hash)
    default: break
    }
  }

  private func send(
    _ names: [String], as field: WritableKeyPath<ProtoCommandWatchTopicUpdate, [String]>, to id: UInt64, hash: String
  ) {
    guard let longest: Int = names.lazy.map(\.utf8.count).max() else { return }
    let perFrame: Int = max(1, session.broker.catalog.topicListLimit / (longest + TopicList.nameOverhead))
    for start in stride(from: 0, to: names.count, by: perFrame) {
      var update: ProtoCommandWatchTopicUpdate = ProtoCommandWatchTopicUpdate()
      (update.watcherID, update.topicsHash) = (id, hash)
      update[keyPath: field] = Array(names[start...].prefix(perFrame))
      session.send(ProtoBaseCommand(update))
    }
  }
}

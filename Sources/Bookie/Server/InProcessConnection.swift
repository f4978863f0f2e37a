import BookieWire
import EventLoops
import Queues

/// A client in the same process. Confined to its loop, except for `deliver`.
final class InProcessConnection: LocalBookieConnection, ReplyTarget, @unchecked Sendable {
  /// Bytes of adds that the storage is handed at once.
  private static let batchBytes = 1 << 20

  let wantsEncodedReceipts = false
  private let eventLoop: any EventLoop
  private var session: BookieSession
  /// Adds that came while earlier ones wait for room: as if they were still in a socket that is not read.
  private var held: Deque<AddRun> = []
  private var onResponses: (([BookieResponse]) -> Void)?
  private var onClose: (() -> Void)?

  init(
    storage: BookieStorage, eventLoop: any EventLoop, onResponses: @escaping ([BookieResponse]) -> Void,
    onClose: @escaping () -> Void
  ) {
    self.eventLoop = eventLoop
    self.onResponses = onResponses
    self.onClose = onClose
    session = BookieSession(storage: storage)
  }

  func submit(_ requests: [BookieRequest]) {
    eventLoop.assertInEventLoop()
    var responses: [BookieResponse] = []
    for request in requests {
      if case .add(let add) = request, add.flags.isEmpty {
        held.append(AddRun(add))
        continue
      }
      passHeld()
      if let response = session.receive(request, from: self, capacity: 0) { responses.append(response) }
    }
    passHeld()
    session.flush(to: self)
    if !responses.isEmpty { deliver([.responses(responses)]) }
  }

  func submit(runs: [AddRun]) {
    eventLoop.assertInEventLoop()
    for run in runs { held.append(run) }
    passHeld()
  }

  /// Adds go on to the storage, until something has to wait for room.
  private func passHeld() {
    while session.waiting == 0, !held.isEmpty {
      var (runs, size, capacity) = (0, 0, 0)
      while runs < held.count, size < Self.batchBytes {
        for entry in held[runs].entries {
          size += entry.size
          capacity += 8 + (entry.size < EntrySegment.gatherLimit ? entry.size : 0)
        }
        runs += 1
      }
      for _ in 0..<runs { session.receive(held.removeFirst(), from: self, capacity: capacity) }
      session.flush(to: self)
    }
  }

  private func resume() {
    session.resume()
    passHeld()
  }

  func close() {
    eventLoop.assertInEventLoop()
    onResponses = nil
    onClose = nil
    held = []
  }

  func deliver(_ replies: [BookieReply]) {
    eventLoop.execute {
      for reply in replies {
        switch reply {
        case .responses(let responses): self.onResponses?(responses)
        case .resume: self.resume()
        case .encoded: break
        }
      }
    }
  }

  /// The bookie stops. Any thread.
  func shutDown() {
    eventLoop.execute {
      let onClose = self.onClose
      self.onResponses = nil
      self.onClose = nil
      self.held = []
      onClose?()
    }
  }
}

/// The connections that must be told when the bookie stops; those that are gone are forgotten.
final class InProcessConnections: Sendable {
  private struct Entry {
    weak var connection: InProcessConnection?
  }

  private let entries = NIOLockedValueBox<(list: [Entry], isClosed: Bool)>(([], false))

  func add(_ connection: InProcessConnection) {
    let isClosed = entries.withLockedValue { entries in
      entries.list.removeAll { $0.connection == nil }
      if !entries.isClosed { entries.list.append(Entry(connection: connection)) }
      return entries.isClosed
    }
    if isClosed { connection.shutDown() }
  }

  func shutDown() {
    let open = entries.withLockedValue { entries in
      entries.isClosed = true
      defer { entries.list = [] }
      return entries.list.compactMap(\.connection)
    }
    open.forEach { $0.shutDown() }
  }
}

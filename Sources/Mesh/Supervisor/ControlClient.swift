import Bytes
import EventLoops
import FoundationEssentials
import MeshOperations
import Transport

/// Gives orders to the supervisor of a local mesh.
struct ControlClient: Sendable {
  /// Why there is nobody to take an order.
  enum Absence: Error {
    /// Nobody listens.
    case ended
    /// Somebody holds the socket, and does not answer.
    case silent
    /// It took the order, and went without an answer.
    case lost
  }

  let directory: MeshDirectory
  let group: any EventLoopGroup
  /// Time in which a supervisor says that it is there, whatever else it does.
  var patience = TimeAmount.seconds(2)

  /// Whether a supervisor takes orders. That it can be connected to says little: one that is stopped keeps its socket,
  /// and what earlier versions started keeps that of a dead one.
  func isReachable() async -> Bool {
    guard let stream = try? await connect() else { return false }
    let connection = stream.connection
    let timer = connection.eventLoop.scheduleTask(in: patience) { connection.close() }
    defer {
      timer.cancel()
      connection.close()
    }
    guard let question = try? ControlServer.encode(ControlRequest.hello) else { return false }
    // If this fails, so does the read.
    try? await connection.send(question)
    guard let answer = try? await stream.read() else { return false }
    return answer.readableBytes > 0
  }

  /// Gives an order and waits for its answer.
  ///
  /// - Parameters:
  ///   - request: the order.
  ///   - progress: called with each line of progress.
  /// - Throws: ``Absence`` if no supervisor answers, or ``MeshError`` with its reason if it could not do as told.
  @discardableResult
  func call(_ request: ControlRequest, progress: @Sendable (String) -> Void = { _ in }) async throws
    -> ControlResponse
  {
    guard let stream = try? await connect() else { throw Absence.ended }
    defer { stream.connection.close() }
    // An order may take long, but whoever carries it out can say that he is there.
    let isSilent = NIOLockedValueBox(false)
    let watch = Task(on: group.next()) {
      var failures = 0
      while true {
        failures = await isReachable() ? 0 : failures + 1
        if failures == 2 { break }
        // One that ends with its answer is not there the first time, and the answer is.
        do { try await pause(for: .nanoseconds(patience.nanoseconds / 2)) } catch { return }
      }
      isSilent.withLockedValue { $0 = true }
      stream.connection.close()
    }
    defer { watch.cancel() }
    // If this fails, so does the read.
    try? await stream.connection.send(ControlServer.encode(request))
    var received = ByteBuffer()
    while let bytes = try? await stream.read() {
      received.writeImmutableBuffer(bytes)
      while let end = received.readableBytesView.firstIndex(of: UInt8(ascii: "\n")) {
        let length = end - received.readerIndex
        guard let line = received.readSlice(length: length) else { break }
        received.moveReaderIndex(forwardBy: 1)
        let response = try JSONDecoder().decode(ControlResponse.self, from: Data(line.readableBytesView))
        switch response {
        case .progress(let text): progress(text)
        case .failed(let reason): throw MeshError(reason)
        case .status, .done: return response
        }
      }
    }
    try Task.checkCancellation()
    throw isSilent.withLockedValue { $0 } ? Absence.silent : .lost
  }

  private func connect() async throws -> ConnectionStream {
    try await ConnectionStream.connect(
      to: SocketAddress(unixDomainSocketPath: directory.controlSocket), on: group.next(), timeout: patience)
  }
}

import EventLoops

extension LedgerOperator {
  /// The time that a bookie takes to answer; nil if it does not answer within the timeout.
  ///
  /// The bookie protocol has no ping, so this reads from a ledger that does not exist. It uses a connection of its own,
  /// because a timeout on a shared one would fail the writes in flight and count toward a quarantine.
  package func ping(_ bookie: String, timeout: TimeAmount) throws -> EventLoopFuture<TimeAmount?> {
    let loop: any EventLoop = client.group.next()
    let bookies: LoopBookies = try client.bookies(on: loop)
    return loop.flatSubmit {
      let connection: BookieConnection = BookieConnection(
        bookieID: bookie, eventLoop: loop, directory: bookies.directory, configuration: bookies.configuration,
        logger: bookies.logger, affectsReputation: false)
      let promise: EventLoopPromise<TimeAmount?> = loop.makePromise()
      // The shutdown fails the read in flight.
      let alarm: Scheduled<Void> = loop.scheduleTask(in: timeout) { connection.shutdown() }
      let start: NIODeadline = .now()
      connection.read(ledgerID: .max, entryID: 0) { code, _ in
        guard code != nil else { return promise.succeed(nil) }
        // The first read included the handshake, so its time is used only if the second one fails.
        let connected: NIODeadline = .now()
        connection.read(ledgerID: .max, entryID: 0) { code, _ in
          promise.succeed(code == nil ? connected - start : NIODeadline.now() - connected)
        }
      }
      return promise.futureResult.map { time in
        alarm.cancel()
        loop.execute { connection.shutdown() }
        return time
      }
    }
  }
}

import EventLoops

extension LedgerOperator {
  /// The time that a bookie takes to answer; nil if it does not answer within the timeout.
  ///
  /// The bookie protocol has no ping, so this reads from a ledger that does not exist.
  package func ping(_ bookie: String, timeout: TimeAmount) throws -> EventLoopFuture<TimeAmount?> {
    let loop: any EventLoop = client.group.next()
    let bookies: LoopBookies = try client.bookies(on: loop)
    return loop.flatSubmit {
      let (start, promise): (NIODeadline, EventLoopPromise<TimeAmount?>) = (.now(), loop.makePromise())
      let alarm: Scheduled<Void> = loop.scheduleTask(in: timeout) { promise.succeed(nil) }
      bookies.connection(to: bookie).read(ledgerID: .max, entryID: 0) { code, _ in
        alarm.cancel()
        promise.succeed(code.map { _ in NIODeadline.now() - start })
      }
      return promise.futureResult
    }
  }
}

@testable import Election

/// What the brokers do with an elector's leases and tasks: a synchronous quorum of two, and failovers.
extension World {
  /// The permit of either broker of the region.
  func permits(_ machine: Machine, namespace: Int = 0) -> [Permit] {
    guard !machine.isPaused, machine.clock >= machine.parkedUntil[namespace] else { return [] }
    var permits: [Permit] = []
    let name = namespaces[namespace]
    if let own = machine.elector?.leases.permit(for: name, at: machine.clock) { permits.append(own) }
    if let lent = machine.borrower.table.permit(for: name, at: machine.borrowerClock) { permits.append(lent) }
    return permits
  }

  func serve() {
    let regions = machines.prefix(policy.regions.count)
    for namespace in namespaces.indices {
      var serving = 0
      for region in regions {
        let permits = permits(region, namespace: namespace)
        if !permits.isEmpty { serving += 1 }
        for permit in permits { publish(permit, in: namespace, at: region) }
      }
      if serving > 1, !clocksHaveStopped { referees[namespace].fail("two regions serve at \(now) ms") }
    }
    guard now % 1000 == 0 else { return }
    for region in regions where !region.isPaused {
      guard let elector = region.elector else { continue }
      let loan = elector.leases.lend(region.borrower.request(at: region.borrowerClock), at: region.clock)
      post(.loan(loan, askedAt: now), from: region, to: region, after: Self.step + region.loanDelay)
      for namespace in namespaces.indices { replicate(namespace, from: region) }
      continueCatchUps(region)
    }
  }

  func receive(_ packet: Packet, from sender: Machine, at machine: Machine) {
    switch packet {
    case .election(let message): handle(.received(message, from: sender.name), at: machine)
    case .loan(let loan, let askedAt): if machine.borrower.receive(loan) { machine.borrowedAt = askedAt }
    case .entries(let namespace, let count):
      guard confirms else { return }
      machine.logs[namespace][sender.index] = max(machine.logs[namespace][sender.index], count)
      let promised = machine.disk[namespaces[namespace]]?.promised ?? 0
      send(.confirmation(namespace: namespace, count: count, promised: promised), from: machine, to: sender)
    case .confirmation(let namespace, let count, let promised):
      machine.confirmed[namespace][sender.index] = (count, now)
      for permit in permits(machine, namespace: namespace) where permit.counts(sender.name, promised: promised) {
        referees[namespace].receipt(from: machine.index, count: count, term: permit.term, at: now)
      }
    case .collect(let namespace, let term):
      send(.collected(namespace: namespace, term: term, machine.logs[namespace]), from: machine, to: sender)
    case .collected(let namespace, let term, let log):
      machine.logs[namespace] = zip(machine.logs[namespace], log).map(max)
      activate(namespace, term: term, at: machine)
    }
  }

  func perform(_ task: ElectionTask<Int>, in namespace: Int, at machine: Machine) {
    switch task {
    case .promote(_, let term, let sources):
      if policy.witness != nil { return activate(namespace, term: term, at: machine) }
      for source in sources {
        send(.collect(namespace: namespace, term: term), from: machine, to: self.machine(source))
      }
    case .catchUp(let standby, let ticket):
      guard !machine.catchUps.contains(where: { $0.ticket == ticket }) else { return }
      machine.catchUps.append(
        .init(namespace: namespace, standby: self.machine(standby).index, ticket: ticket, since: now))
    case .withdraw(let ticket):
      // A broker whose loans are slow does not confirm in time.
      guard machine.loanDelay == 0, let elector = machine.elector else { return }
      machine.borrower.receive(
        elector.leases.lend(machine.borrower.request(at: machine.borrowerClock), at: machine.clock))
      handle(.report(namespace: namespaces[namespace], .withdrawn(ticket)), at: machine)
    case .failBack(let region): failOver(namespace, from: machine, to: self.machine(region))
    }
  }

  /// A planned failover. The drain parks the clients of all brokers, for longer than a loan lasts.
  func failOver(_ namespace: Int = 0, from machine: Machine, to target: Machine) {
    guard !machine.isPaused, !permits(machine, namespace: namespace).isEmpty else { return }
    machine.parkedUntil[namespace] = machine.clock + ElectionTiming.promise
    target.logs[namespace][machine.index] = machine.logs[namespace][machine.index]
    command(machine, .handOver(to: target.name, isDrained: true), namespace: namespace)
  }

  private func activate(_ namespace: Int, term: Term, at machine: Machine) {
    guard let mandate = machine.disk[namespaces[namespace]]?.mandate else { return }
    handle(.report(namespace: namespaces[namespace], .promoted(term: term, mandate.home + 1)), at: machine)
  }

  private func publish(_ permit: Permit, in namespace: Int, at region: Machine) {
    let epoch = region.disk[namespaces[namespace]]?.mandate.home ?? 0
    referees[namespace].serving(region.index, term: permit.term, epoch: epoch, log: region.logs[namespace])
    region.logs[namespace][region.index] += 1
    guard permit.awaited.isEmpty else { return }
    let count = region.logs[namespace][region.index]
    referees[namespace].receipt(from: region.index, count: count, term: permit.term, at: now)
  }

  private func replicate(_ namespace: Int, from region: Machine) {
    guard let mandate = region.disk[namespaces[namespace]]?.mandate, mandate.holder == region.name else { return }
    for standby in machines.prefix(policy.regions.count) where standby !== region {
      send(.entries(namespace: namespace, count: region.logs[namespace][region.index]), from: region, to: standby)
      if now - region.confirmed[namespace][standby.index].at < 1500 {
        handle(.report(namespace: namespaces[namespace], .close(standby: standby.name)), at: region)
      }
    }
  }

  private func continueCatchUps(_ region: Machine) {
    let jobs = region.catchUps
    region.catchUps = []
    for var job in jobs {
      // The other broker must wait for the standby too.
      if job.mark == nil, region.borrowedAt > job.since { job.mark = region.logs[job.namespace][region.index] }
      guard let mark = job.mark, region.confirmed[job.namespace][job.standby].count >= mark else {
        region.catchUps.append(job)
        continue
      }
      let report = ElectionReport<Int>.caughtUp(standby: machines[job.standby].name, job.ticket)
      handle(.report(namespace: namespaces[job.namespace], report), at: region)
    }
  }
}

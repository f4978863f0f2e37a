import Statistics

/// Adds up the samples of replicators to what is reported of links and namespaces.
enum LagAccount {
  /// What a link's report says, and its journal takes note of it.
  ///
  /// - Parameter loading: topics with a replicator on the link that are not loaded yet: of these nothing is known;
  ///     `nil` if that is not known either.
  static func link(
    to remote: String, _ samples: [ReplicatorSample], status: LinkStatus, loading: Int?, journal: inout LinkJournal,
    nowMs: Int64, paths: PlannedPaths = PlannedPaths()
  ) -> LinkLag {
    let total = figures(samples, loading: loading)
    let blocked = samples.filter(\.isBlocked)
    let roundTripMs = status.roundTrip.map { Double($0.nanoseconds) / 1e6 }
    let waiting = samples.filter { ($0.lag?.messages ?? 1) > 0 }
    let unknown =
      switch loading {
      case nil: "searching for replicated topics"
      case 0 where samples.contains(where: \.isAgeUnknown): "the backlog's age is unknown because a clock was wrong"
      case 0: "measuring the backlog"
      case let count?: "loading \(count) topic\(count == 1 ? "" : "s")"
      }
    let via: [String]? = samples.relayPath ?? paths.via
    var observation = LinkVerdict.Observation(
      isUp: status.isUp, wasUp: status.wasUp, linkReason: status.reason, blockedTopics: blocked.count,
      blockedReason: blocked.first.map { "\($0.topic): \($0.reason)" } ?? "", lag: total,
      unknownReason: unknown,
      limiter: limiter(waiting), patience: 1 + 3 * (roundTripMs ?? 0) / 1000)
    // Confirmations return through each relay at intervals.
    observation.patience += 1.5 * Double(via?.count ?? 0)
    observation.pauseReason = samples.lazy.filter(\.isPaused).map(\.reason).min()
    if paths.isIndirect { observation.isUp = true }
    if let problem = paths.problem { (observation.blockedTopics, observation.blockedReason) = (1, problem) }
    let (state, reason) = journal.verdict.judge(observation, nowMs: nowMs)
    journal.note(state, reason, nowMs: nowMs)

    var lag = LinkLag(to: remote, state: state, reason: reason, sinceMs: journal.sinceMs, connected: status.isUp)
    if paths.isIndirect {
      (lag.isIndirect, lag.via) = (true, via)
    } else if !status.isUp || samples.allSatisfy({ !$0.via.isEmpty }) {
      lag.via = samples.relayPath
    }
    lag.behindSeconds = total?.seconds
    lag.behindMessages = total?.messages
    lag.behindBytes = total?.bytes
    lag.rttMs = roundTripMs
    lag.clockSkewMs = status.clockSkewMs
    lag.topics = samples.reduce(loading ?? 0) { $0 + $1.topics }
    lag.blockedTopics = blocked.count
    lag.pausedTopics = samples.sumUnlessZero { $0.isPaused ? $0.topics : 0 }
    lag.history = journal.history
    var records: [TopicGap] = []
    for sample in samples {
      lag.inBytesPerSecond += sample.enteredBytesPerSecond
      lag.inMessagesPerSecond += sample.enteredMessagesPerSecond
      lag.outBytesPerSecond += sample.sentBytesPerSecond
      lag.outMessagesPerSecond += sample.sentMessagesPerSecond
      lag.inFlightBytes += sample.inFlightBytes
      lag.windowBytes += sample.windowBytes
      lag.resentEntries += sample.resent
      lag.gaps += Int(clamping: sample.gaps.count)
      records += sample.gaps.records.map { TopicGap(topic: sample.topic.description, gap: $0) }
    }
    if lag.gaps > 0 {
      lag.gapsByNamespace = GapTally.uniting(
        samples.filter { $0.gaps.count > 0 }.map { $0.gaps.tally(in: $0.topic.namespace.description) })
    }
    if !records.isEmpty {
      records.sort { $0.gap.recordedAtMs > $1.gap.recordedAtMs }
      lag.gapRecords = Array(records.prefix(LinkLag.maximumGapRecords))
    }
    lag.drainBytesPerSecond = journal.verdict.drainBytesPerSecond
    if let total {
      if total.messages == 0 {
        lag.etaSeconds = 0
      } else if lag.drainBytesPerSecond > 0, lag.pausedTopics == nil {
        lag.etaSeconds = Double(total.bytes) / lag.drainBytesPerSecond
      }
    }
    return lag
  }

  /// The namespaces of a link, by name.
  static func namespaces(to remote: String, _ samples: [ReplicatorSample]) -> [NamespaceLag] {
    Dictionary(grouping: samples) { $0.topic.namespace.description }
      .map { namespace, samples in
        let total = figures(samples, loading: 0)
        // What is not known is worse than anything that is.
        let worst = samples.max { a, b in (a.lag?.seconds ?? .infinity) < (b.lag?.seconds ?? .infinity) }
        let troubled = samples.first(where: \.isBlocked) ?? worst
        var lag: NamespaceLag = NamespaceLag(
          namespace: namespace, to: remote, behindSeconds: total?.seconds, behindMessages: total?.messages,
          behindBytes: total?.bytes, worstTopic: worst?.topic.description, phase: troubled?.phase ?? .stopped,
          reason: troubled?.bandwidthLimit ?? troubled?.reason ?? "", topics: samples.reduce(0) { $0 + $1.topics },
          blockedTopics: samples.count(where: \.isBlocked))
        lag.pausedTopics = samples.sumUnlessZero { $0.isPaused ? $0.topics : 0 }
        lag.rates = NamespaceRates.sum(samples.lazy.map(\.rates))
        return lag
      }
      .sorted { $0.namespace < $1.namespace }
  }

  /// The oldest age and the sums; `nil` if one of them is not known, as the truth might be larger.
  private static func figures(_ samples: [ReplicatorSample], loading: Int?) -> LagState.Figures? {
    guard loading == 0 else { return nil }
    var total = LagState.Figures.none
    for sample in samples {
      guard let lag = sample.lag else { return nil }
      total.seconds = max(total.seconds, lag.seconds)
      total.messages += lag.messages
      total.bytes += lag.bytes
    }
    return total
  }

  /// What holds back the largest backlog.
  private static func limiter(_ waiting: [ReplicatorSample]) -> String {
    guard let worst = waiting.max(by: { ($0.lag?.bytes ?? 0) < ($1.lag?.bytes ?? 0) }) else { return "" }
    switch worst.phase {
    case .waitingForSchema: return "waiting for a schema"
    case .connecting, .backingOff: return worst.reason.isEmpty ? "a stream is being opened" : worst.reason
    case .stopped: return worst.reason
    case .streaming:
      if let limit = worst.bandwidthLimit { return limit }
      if worst.limiter == .connection, !worst.reason.isEmpty { return worst.reason }
      switch worst.limiter {
      case .none: return ""
      case .window: return "window full"
      case .connection: return "connection saturated"
      case .source: return "source read"

      case .refillRate: return "refill rate"
      case .dispatchRate: return "replicatorDispatchRate"
      }
    }
  }
}

extension ReplicatorSample {
  var rates: NamespaceRates {
    NamespaceRates(
      inMessages: enteredMessagesPerSecond, inBytes: enteredBytesPerSecond, outMessages: sentMessagesPerSecond,
      outBytes: sentBytesPerSecond)
  }
}

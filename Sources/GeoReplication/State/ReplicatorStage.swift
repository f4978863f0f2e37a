import EventLoops
import Statistics

/// Where a replicator is in its life cycle. Each stage carries the data that exists only in it.
public enum ReplicatorStage: Sendable, Equatable {
  /// Why a stream is being opened.
  public enum Purpose: Sendable, Equatable {
    /// To send entries.
    case replicate
    /// Only to repeat that no more entries will come. It must not create the topic in the remote region.
    case reportIdle(IdleReportSchedule)
  }

  /// What an open stream is doing. Entries are sent only in ``sending``.
  public enum Flow: Sendable, Equatable {
    /// Reads and sends entries.
    case sending
    /// Waits for the remote region to register a schema.
    case waitingForSchema
    /// Waits for the remote region to store the gap records.
    case reportingGaps
  }

  /// How a remote region learns of gaps.
  public enum GapDelivery: Sendable, Equatable {
    /// Apache Pulsar keeps no gap records.
    case unsupported
    /// Meridian 0.1 reads them from the PRODUCER command, so a new gap needs a new stream.
    case onOpen
    /// In a link message, while the stream stays open.
    case message
  }

  /// Created, but not started.
  case notStarted
  /// Waits for the link, or for the remote region to open the stream.
  case connecting(Purpose)
  /// The stream is open.
  case open(Flow, GapDelivery)
  /// The stream failed and is opened again after a pause.
  case backingOff(Purpose)
  /// The topic has no clients and the remote region has every entry, so there is no stream.
  case idle(IdleReportSchedule)
  /// Stopped permanently.
  case stopped

  /// What the open stream is doing; nil if none is open.
  public var flow: Flow? {
    if case .open(let flow, _) = self { flow } else { nil }
  }

  /// Why a stream is being opened; nil in other stages.
  public var purpose: Purpose? {
    switch self {
    case .connecting(let purpose), .backingOff(let purpose): purpose
    case .notStarted, .open, .idle, .stopped: nil
    }
  }

  /// Whether the stage is ``connecting(_:)``.
  public var isConnecting: Bool {
    if case .connecting = self { true } else { false }
  }

  /// Whether the stage is ``backingOff(_:)``.
  public var isBackingOff: Bool {
    if case .backingOff = self { true } else { false }
  }

  /// Whether the stage is ``idle(_:)``.
  public var isIdle: Bool {
    if case .idle = self { true } else { false }
  }

  /// Whether the stream that is being opened only reports that the replicator is idle.
  public var isReportingIdle: Bool {
    if case .reportIdle? = purpose { true } else { false }
  }

  /// A stream that was being opened for an idle report is needed for entries.
  mutating func cancelIdleReport() {
    switch self {
    case .connecting: self = .connecting(.replicate)
    case .backingOff: self = .backingOff(.replicate)
    case .notStarted, .open, .idle, .stopped: break
    }
  }

  /// Returns whether an idle replicator is due to report.
  mutating func advanceIdleReports(now: NIODeadline, firstPause: TimeAmount?) -> Bool {
    guard case .idle(var schedule) = self else { return false }
    let isDue = schedule.advance(now: now, firstPause: firstPause)
    self = .idle(schedule)
    return isDue
  }

  /// The stage as the lag report names it. Its values are part of the REST API, which has no value for an idle replicator.
  func reportedPhase(isLinkUp: Bool) -> ReplicatorPhase {
    switch self {
    case .notStarted, .stopped: .stopped
    case .connecting: .connecting
    case .backingOff: .backingOff
    case .open(.waitingForSchema, _): .waitingForSchema
    case .open: .streaming
    case .idle: isLinkUp ? .streaming : .stopped
    }
  }
}

/// When an idle replicator repeats that no more entries will come.
///
/// The remote region forgets the report when it reloads the topic. Each report counts as a use there, so the pauses double
/// until one is long enough for the topic to become inactive.
public struct IdleReportSchedule: Sendable, Equatable {
  private struct Next: Sendable, Equatable {
    var due: NIODeadline
    var pause: TimeAmount
  }

  private static let longestPause: TimeAmount = .seconds(366 * 86_400)

  private var next: Next?

  /// A schedule that starts with the first call of ``advance(now:firstPause:)``.
  public init() {}

  /// Returns whether a report is due, and schedules the next one if so.
  ///
  /// - Parameter firstPause: nil if the topic's policies need no reports.
  public mutating func advance(now: NIODeadline, firstPause: TimeAmount?) -> Bool {
    guard firstPause != nil, let last = next else {
      next = firstPause.map { Next(due: now + $0, pause: $0) }
      return false
    }
    guard now >= last.due else { return false }
    let pause = min(last.pause + last.pause, Self.longestPause)
    next = Next(due: now + pause, pause: pause)
    return true
  }
}

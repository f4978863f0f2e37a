import Access
import Bytes
import PulsarWire

/// A position in an origin's log of the same topic partition.
public struct OriginPosition: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The origin's ledger.
  public var ledgerID: Int64
  /// The entry in that ledger.
  public var entryID: Int64

  /// Before everything: what the first entry follows.
  public static let none = OriginPosition(ledgerID: -1, entryID: -1)

  /// A position of its two parts.
  public init(ledgerID: Int64, entryID: Int64) {
    self.ledgerID = ledgerID
    self.entryID = entryID
  }

  /// By ledger, then by entry.
  public static func < (a: OriginPosition, b: OriginPosition) -> Bool {
    a.ledgerID == b.ledgerID ? a.entryID < b.entryID : a.ledgerID < b.ledgerID
  }

  /// `ledger:entry`.
  public var description: String { "\(ledgerID):\(entryID)" }
}

/// How far each origin's entries of a topic partition are stored here, without a gap.
///
/// An entry names the one its origin sent before it. It is stored only if that one is this watermark: an entry that is
/// lost, refused or re-ordered on the way stops the stream instead of leaving a hole. Watermarks move when the log
/// confirms, and can be rebuilt from the log alone.
///
/// A Pulsar cluster sends no chain, only growing positions: there, `pushIncreasing` is all that can be checked. One that is
/// set up anew under its name begins with low ones again. So where nothing is checked (`follow`), its mark goes where it
/// stands.
///
/// Events in, verdicts out: no clock, no I/O. The order of calls is the order of the log.
struct OriginWatermarks: Sendable {
  enum Verdict: Hashable, Sendable {
    /// The next one: store it; the pushed mark has been moved.
    case store
    /// Stored before: confirm it without storing.
    case stored
    /// On its way to storage: it will be confirmed with the watermark.
    case inFlight
    /// Not the next one; `expected` is what the next one would follow.
    case refused(expected: OriginPosition)
  }

  private struct Marks: Hashable, Sendable {
    var pushed: OriginPosition
    var persisted: OriginPosition
    /// When the origin stored the entry at `persisted`; 0 if it does not say.
    var storedAtMs: Int64 = 0
  }

  /// Of one region's incarnations, and of all Pulsar clusters together.
  static let maximumIncarnations: Int = 64
  /// A relay or a refill source sends in the name of other regions.
  static let maximumOrigins: Int = 1024

  private var marks: [OriginKey: Marks] = [:]

  init() {}

  /// Every origin seen and how far it is stored.
  var persisted: [OriginKey: OriginPosition] { marks.mapValues(\.persisted) }

  /// How far `key` is stored; `.none` if it never sent anything.
  func watermark(_ key: OriginKey) -> OriginPosition { marks[key]?.persisted ?? .none }

  /// The last entry of `key` that was handed to the log.
  func pushed(_ key: OriginKey) -> OriginPosition { marks[key]?.pushed ?? .none }

  /// The watermark as the origin is told it.
  func stamp(_ key: OriginKey) -> OriginStamp {
    let watermark = watermark(key)
    return OriginStamp(
      region: key.region, incarnation: key.incarnation, ledgerID: watermark.ledgerID, entryID: watermark.entryID,
      storedAtMs: marks[key]?.storedAtMs ?? 0)
  }

  /// Why a new origin gets no watermark; nil if it does, or has one. None is ever evicted, because its entries would be
  /// stored again (R4).
  /// - Parameter connected: the origins that may send their first entry at any moment.
  func refusal(of key: OriginKey, beside connected: [OriginKey]) -> String? {
    guard marks[key] == nil, !connected.contains(key) else { return nil }
    let known: Set<OriginKey> = Set(marks.keys).union(connected)
    let alike: Int = known.count(where: { key.isPulsar ? $0.isPulsar : !$0.isPulsar && $0.region == key.region })
    if alike >= Self.maximumIncarnations {
      let what: String = key.isPulsar ? "Pulsar clusters" : "incarnations of region \(key.region)"
      return "it has reached the limit of \(Self.maximumIncarnations) \(what)"
    }
    return known.count >= Self.maximumOrigins ? "it has reached the limit of \(Self.maximumOrigins) origins" : nil
  }

  /// Judges an entry of a chain before it is stored.
  mutating func push(_ key: OriginKey, _ position: OriginPosition, previous: OriginPosition) -> Verdict {
    let known = marks[key] ?? Marks(pushed: .none, persisted: .none)
    if position <= known.persisted { return .stored }
    if position <= known.pushed { return .inFlight }
    guard previous == known.pushed, position > .none else { return .refused(expected: known.pushed) }
    marks[key, default: known].pushed = position
    return .store
  }

  /// Judges an entry of an origin whose positions only grow.
  mutating func pushIncreasing(_ key: OriginKey, _ position: OriginPosition) -> Verdict {
    let known = marks[key] ?? Marks(pushed: .none, persisted: .none)
    if position <= known.persisted { return .stored }
    if position <= known.pushed { return .inFlight }
    marks[key, default: known].pushed = position
    return .store
  }

  /// An entry of a Pulsar cluster is stored whatever was stored before.
  mutating func follow(_ key: OriginKey, _ position: OriginPosition) {
    marks[key, default: Marks(pushed: .none, persisted: .none)].pushed = position
  }

  /// The entry is stored.
  mutating func persist(_ key: OriginKey, _ position: OriginPosition, storedAtMs: Int64 = 0) {
    guard !key.isPulsar else {
      marks[key, default: Marks(pushed: position, persisted: position)].persisted = position
      return
    }
    var known = marks[key] ?? Marks(pushed: position, persisted: .none)
    if position > known.persisted {
      known.persisted = position
      known.storedAtMs = storedAtMs
    }
    known.pushed = max(known.pushed, position)
    marks[key] = known
  }

  /// An entry found in the log after a restart, in log order.
  mutating func replay(_ origin: OriginStamp) {
    let key = OriginKey(region: origin.region, incarnation: origin.incarnation)
    let position = OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID)
    if key.isPulsar { follow(key, position) }
    persist(key, position, storedAtMs: origin.storedAtMs)
  }

  /// Forgets where Pulsar clusters stand: what they send next is stored.
  mutating func forgetPulsarClusters() {
    marks = marks.filter { !$0.key.isPulsar }
  }

  /// Nothing is in flight any more and something failed: what is not stored has not been sent.
  mutating func forgetUnpersisted() {
    marks = marks.compactMapValues { known in
      known.persisted == .none
        ? nil : Marks(pushed: known.persisted, persisted: known.persisted, storedAtMs: known.storedAtMs)
    }
  }

  // MARK: Snapshot

  /// Appends what is persisted to `buffer`.
  func encode(into buffer: inout ByteBuffer) {
    let stored = marks.filter { $0.value.persisted > .none }
    buffer.writeInteger(UInt32(stored.count))
    for (key, marks) in stored.sorted(by: { $0.key.description < $1.key.description }) {
      let bytes = key.region.utf8.prefix(Int(UInt16.max))
      buffer.writeInteger(UInt16(bytes.count))
      buffer.writeBytes(bytes)
      buffer.writeInteger(key.incarnation)
      buffer.writeInteger(marks.persisted.ledgerID)
      buffer.writeInteger(marks.persisted.entryID)
      buffer.writeInteger(marks.storedAtMs)
    }
  }

  /// Reads what ``encode(into:)`` wrote; nil if it is damaged.
  ///
  /// - Parameter hasTimes: false for what a version wrote that knew positions only.
  init?(decoding buffer: inout ByteBuffer, hasTimes: Bool = true) {
    guard let count = buffer.readInteger(as: UInt32.self) else { return nil }
    for _ in 0..<count {
      guard let length = buffer.readInteger(as: UInt16.self), let region = buffer.readString(length: Int(length)),
        let incarnation = buffer.readInteger(as: UInt64.self), let ledger = buffer.readInteger(as: Int64.self),
        let entry = buffer.readInteger(as: Int64.self),
        let storedAtMs = hasTimes ? buffer.readInteger(as: Int64.self) : 0
      else { return nil }
      let position = OriginPosition(ledgerID: ledger, entryID: entry)
      marks[OriginKey(region: region, incarnation: incarnation)] = Marks(
        pushed: position, persisted: position, storedAtMs: storedAtMs)
    }
  }
}

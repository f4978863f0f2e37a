import Bytes
import Catalog
import Checksums
import Failover
import Topics

/// What the examination of some settled topics found, by the fingerprint of each topic's records.
///
/// An entry says "records with this content mean this under these policies". That never becomes false, so it does not
/// matter who wrote a page, or when.
struct IdlePage: Equatable, Sendable {
  struct Entry: Equatable, Sendable {
    var profile: IdleProfile
    /// ``IdleSummary/packed``, without the times of the topic's use.
    var summary: [UInt8]
    /// Whether the topic will need maintenance at some time.
    var isEverDue: Bool
  }

  /// Raise it with any change of the encoding, of ``IdleSummary/packed``, or of what makes a topic settled.
  private static let version: UInt8 = 2
  /// Entries beyond this size are left out, to stay far below etcd's limit for a request.
  static let maximumBytes: Int = 256 << 10

  /// ``IdlePageBasis/digest``.
  let basis: UInt64
  var entries: [UInt64: Entry] = [:]

  /// The version, the basis, the entries in the order of their fingerprints, and a CRC-32C. A profile is written where it
  /// is first used.
  var encoded: [UInt8] {
    var buffer: ByteBuffer = ByteBuffer()
    buffer.writeInteger(Self.version)
    buffer.writeInteger(basis)
    var places: [IdleProfile: UInt16] = [:]
    for (fingerprint, entry) in entries.sorted(by: { $0.key < $1.key }) {
      let place: UInt16? = places[entry.profile]
      guard let profile: ByteBuffer = place == nil ? Self.encode(entry.profile) : ByteBuffer(),
        let length: UInt16 = UInt16(exactly: entry.summary.count),
        buffer.readableBytes + 17 + profile.readableBytes + entry.summary.count <= Self.maximumBytes
      else { continue }
      buffer.writeInteger(fingerprint)
      buffer.writeInteger(place ?? UInt16(places.count))
      buffer.writeImmutableBuffer(profile)
      buffer.writeInteger(UInt8(entry.isEverDue ? 1 : 0))
      buffer.writeInteger(length)
      buffer.writeBytes(entry.summary)
      if place == nil { places[entry.profile] = UInt16(places.count) }
    }
    buffer.writeInteger(CRC32C.checksum(buffer))
    return buffer.readBytes(length: buffer.readableBytes) ?? []
  }

  /// Nil for a profile that would not be read back as it is.
  private static func encode(_ profile: IdleProfile) -> ByteBuffer? {
    var buffer: ByteBuffer = ByteBuffer()
    func put(_ text: String) {
      buffer.writeInteger(UInt16(truncatingIfNeeded: text.utf8.count))
      buffer.writeString(text)
    }
    let flags: [Bool] = [
      profile.keepsMessages, profile.isReadyForFailover, profile.sleepsThroughEpochs, profile.backup != nil,
    ]
    let numbers: [Int64] = [
      Int64(profile.subscriptions), Int64(profile.replicatedSubscriptions), Int64(profile.quorum?.regions ?? -1),
      profile.quorum?.maxLagMs ?? 0,
    ]
    for flag in flags { buffer.writeInteger(UInt8(flag ? 1 : 0)) }
    for number in numbers { buffer.writeInteger(number) }
    put(profile.keys?.rawValue ?? "")
    buffer.writeInteger(UInt16(truncatingIfNeeded: profile.destinations?.count ?? 0))
    for region in (profile.destinations ?? []).sorted() {
      put(region)
      buffer.writeInteger(UInt8(profile.replicas[region] == nil ? 0 : 1))
      buffer.writeInteger(profile.replicas[region] ?? 0)
    }
    if let backup: BackupStanding = profile.backup {
      buffer.writeInteger(backup.series)
      buffer.writeInteger(backup.base)
    }
    var written: ByteBuffer = buffer
    return readProfile(from: &written) == profile ? buffer : nil
  }

  private static func readProfile(from buffer: inout ByteBuffer) -> IdleProfile? {
    func text() -> String? { buffer.readInteger(as: UInt16.self).flatMap { buffer.readString(length: Int($0)) } }
    guard let flags: [UInt8] = buffer.readBytes(length: 4), let subscriptions: Int64 = buffer.readInteger(),
      let replicated: Int64 = buffer.readInteger(), let quorum: Int64 = buffer.readInteger(),
      let maxLagMs: Int64 = buffer.readInteger(), let keys: String = text(), let regions: UInt16 = buffer.readInteger()
    else { return nil }
    var profile: IdleProfile = IdleProfile()
    (profile.keepsMessages, profile.isReadyForFailover) = (flags[0] == 1, flags[1] == 1)
    profile.sleepsThroughEpochs = flags[2] == 1
    (profile.subscriptions, profile.replicatedSubscriptions) = (Int(subscriptions), Int(replicated))
    profile.quorum = quorum < 0 ? nil : ReplicationQuorum(regions: Int(quorum), maxLagMs: maxLagMs)
    (profile.keys, profile.destinations) = (FailoverFacts.Keys(rawValue: keys), [])
    for _ in 0..<regions {
      guard let region: String = text(), let isReplica: UInt8 = buffer.readInteger(),
        let incarnation: UInt64 = buffer.readInteger()
      else { return nil }
      profile.destinations?.insert(region)
      if isReplica == 1 { profile.replicas[region] = incarnation }
    }
    if flags[3] == 1 {
      guard let series: Int64 = buffer.readInteger(), let base: Int64 = buffer.readInteger() else { return nil }
      profile.backup = BackupStanding(series: series, base: base)
    }
    return profile
  }
}

extension IdlePage {
  /// Reads ``encoded``; nil if it is damaged, has another version or was made for another basis.
  init?(_ bytes: [UInt8], basis: UInt64) {
    var whole: ByteBuffer = ByteBuffer()
    whole.writeBytes(bytes)
    guard bytes.count >= 4, var buffer: ByteBuffer = whole.readSlice(length: bytes.count - 4),
      whole.readInteger(as: UInt32.self) == CRC32C.checksum(buffer),
      buffer.readInteger(as: UInt8.self) == Self.version, buffer.readInteger(as: UInt64.self) == basis
    else { return nil }
    self.init(basis: basis)
    var profiles: [IdleProfile] = []
    while buffer.readableBytes > 0 {
      guard let fingerprint: UInt64 = buffer.readInteger(), let place: UInt16 = buffer.readInteger() else { return nil }
      if place == profiles.count, let profile: IdleProfile = Self.readProfile(from: &buffer) {
        profiles.append(profile)
      }
      guard place < profiles.count, let isEverDue: UInt8 = buffer.readInteger(),
        let length: UInt16 = buffer.readInteger(), let summary: [UInt8] = buffer.readBytes(length: Int(length))
      else { return nil }
      entries[fingerprint] = Entry(profile: profiles[Int(place)], summary: summary, isEverDue: isEverDue == 1)
    }
  }
}

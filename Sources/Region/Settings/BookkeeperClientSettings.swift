import Ledgers
import Transport

/// How a broker uses bookies: the settings of Pulsar's `broker.conf` of the same names.
public struct BookkeeperClientSettings: Sendable, Equatable {
  /// Seconds that an add or a read may take on one bookie.
  public var bookkeeperClientTimeoutInSeconds = 5
  /// Milliseconds after which a second bookie is asked for an entry, at most; 0 leaves it to how long reads take.
  public var bookkeeperClientSpeculativeReadTimeoutInMillis = 0
  /// Ask bookies that answer well before those that are slow, failed of late, or are away.
  public var bookkeeperClientReorderReadSequenceEnabled = true
  /// Read a ledger from one bookie where each has every entry.
  public var bookkeeperEnableStickyReads = true
  /// Put the copies of an entry on different racks.
  public var bookkeeperClientRackawarePolicyEnabled = true
  /// Put the copies of an entry into different regions, and there on different racks; goes before the racks.
  public var bookkeeperClientRegionawarePolicyEnabled = false
  /// Racks (or regions) that the copies of an entry should be on, at least.
  public var bookkeeperClientMinNumRacksPerWriteQuorum = 2
  /// Rather store nothing than on fewer racks (or regions).
  public var bookkeeperClientEnforceMinNumRacksPerWriteQuorum = false
  /// Spread a new ledger over fewer bookies than it should have where there are no more, down to its copies.
  public var opportunisticStriping = true
  /// Prefer bookies with more free disk.
  public var bookkeeperDiskWeightBasedPlacementEnabled = false
  /// Leave bookies alone for long that fail often.
  public var bookkeeperClientHealthCheckEnabled = true
  /// Seconds over which failures are counted.
  public var bookkeeperClientHealthCheckIntervalSeconds = 60
  /// Failures that are too many.
  public var bookkeeperClientHealthCheckErrorThresholdPerInterval = 100
  /// Seconds that a bookie is left alone then.
  public var bookkeeperClientQuarantineTimeInSeconds = 1_800
  /// Seconds that an entry may wait for its ack quorum before its ledger fails; 0: for ever.
  public var bookkeeperClientAddEntryQuorumTimeoutInSeconds = 0
  /// Bytes, of each event loop, that others have stored and one bookie has not, beyond which it is replaced.
  public var bookkeeperClientMaxBytesPerBookie = 64 << 20
  /// The rate that backlogs and offloads keep while they give way to small publishes; 0: they do not give way.
  public var backgroundMinBytesPerSecond: Int = 8 << 20
  /// Certificates that those of bookies must be issued by (PEM); connections to bookies are then TLS.
  public var bookkeeperTLSTrustCertsFilePath = ""
  /// Whether the broker shows bookies a certificate of its own; connections to bookies are then TLS.
  public var bookkeeperTLSClientAuthentication = false
  /// That certificate, followed by intermediate ones (PEM).
  public var bookkeeperTLSCertificateFilePath = ""
  /// Its private key (PEM).
  public var bookkeeperTLSKeyFilePath = ""
  /// Whether a bookie's certificate must name the address that it advertises.
  public var checksHostNames = false

  /// The defaults.
  public init() {}

  /// Checks what the types cannot.
  public func validate() throws {
    guard
      !bookkeeperTLSClientAuthentication
        || !(bookkeeperTLSCertificateFilePath.isEmpty || bookkeeperTLSKeyFilePath.isEmpty)
    else {
      throw RegionError(
        "bookkeeperTLSClientAuthentication needs bookkeeperTLSCertificateFilePath and bookkeeperTLSKeyFilePath")
    }
  }

  /// What connections to bookies are encrypted with; nil: they are not.
  private func tls(_ rules: TLSRules) throws -> TLSContext? {
    guard bookkeeperTLSClientAuthentication || !bookkeeperTLSTrustCertsFilePath.isEmpty else { return nil }
    var tls = TLSConfiguration(verification: checksHostNames ? .fullHostname : .certificate)
    tls.rules = rules
    if !bookkeeperTLSTrustCertsFilePath.isEmpty { tls.trustRootsFile = bookkeeperTLSTrustCertsFilePath }
    if bookkeeperTLSClientAuthentication {
      tls.certificateChainFile = bookkeeperTLSCertificateFilePath
      tls.privateKeyFile = bookkeeperTLSKeyFilePath
    }
    return try TLSContext(tls, role: .client)
  }

  /// Puts the settings into a ledger client's configuration. Reads the certificates.
  public func apply(to configuration: inout LedgerClientConfiguration, rules: TLSRules = TLSRules()) throws {
    configuration.tls = try tls(rules)
    configuration.addEntryTimeout = .seconds(Int64(bookkeeperClientTimeoutInSeconds))
    configuration.readEntryTimeout = .seconds(Int64(bookkeeperClientTimeoutInSeconds))
    if bookkeeperClientSpeculativeReadTimeoutInMillis > 0 {
      configuration.speculativeReadDelay = .milliseconds(Int64(bookkeeperClientSpeculativeReadTimeoutInMillis))
    }
    configuration.reorderReadSequenceEnabled = bookkeeperClientReorderReadSequenceEnabled
    configuration.stickyReadsEnabled = bookkeeperEnableStickyReads
    configuration.bookieErrorThresholdPerInterval =
      bookkeeperClientHealthCheckEnabled ? bookkeeperClientHealthCheckErrorThresholdPerInterval : 0
    configuration.bookieHealthCheckInterval = .seconds(Int64(bookkeeperClientHealthCheckIntervalSeconds))
    configuration.bookieQuarantineTime = .seconds(Int64(bookkeeperClientQuarantineTimeInSeconds))
    configuration.addEntryQuorumTimeout =
      bookkeeperClientAddEntryQuorumTimeoutInSeconds > 0
      ? .seconds(Int64(bookkeeperClientAddEntryQuorumTimeoutInSeconds)) : nil
    configuration.maximumQueuedBytesPerBookie = bookkeeperClientMaxBytesPerBookie
    configuration.minimumBackgroundBytesPerSecond = backgroundMinBytesPerSecond
    configuration.opportunisticStripingEnabled = opportunisticStriping
    configuration.placement = placement
  }

  /// Which bookies get the copies of an entry.
  var placement: any PlacementPolicy {
    let weighs = bookkeeperDiskWeightBasedPlacementEnabled
    let minimum = bookkeeperClientMinNumRacksPerWriteQuorum
    let enforces = bookkeeperClientEnforceMinNumRacksPerWriteQuorum
    if bookkeeperClientRegionawarePolicyEnabled {
      return RegionAwarePlacement(
        minimumRegionsForDurability: minimum, enforceMinimumRegions: enforces, diskWeightBasedPlacementEnabled: weighs)
    }
    if bookkeeperClientRackawarePolicyEnabled {
      return RackAwarePlacement(
        minNumRacksPerWriteQuorum: minimum, enforceMinNumRacksPerWriteQuorum: enforces,
        diskWeightBasedPlacementEnabled: weighs)
    }
    return RandomPlacement(diskWeightBasedPlacementEnabled: weighs)
  }
}

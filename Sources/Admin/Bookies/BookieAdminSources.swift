import Bookie
import Broker
import Ledgers
import MetadataStore
import Telemetry

/// What of bookies and ledgers an admin server shows and operates.
public struct BookieAdminSources: Sendable {
  /// The bookies of this process.
  public var bookies: [Bookie]
  /// Reaches the region's ledgers; nil: what is about ledgers and other bookies is answered with 503.
  public var ledgers: LedgerClient?
  /// The auto-recovery of this process, for its figures; nil: it runs none.
  public var autoRecovery: AutoRecovery?
  /// Settings of the process told at `/api/v1/config/server_config`, besides those of its bookies.
  public var settings: [String: String]

  /// What a process has.
  public init(
    bookies: [Bookie], ledgers: LedgerClient? = nil, autoRecovery: AutoRecovery? = nil, settings: [String: String] = [:]
  ) {
    self.bookies = bookies
    self.ledgers = ledgers
    self.autoRecovery = autoRecovery
    self.settings = settings
  }
}

/// All that the handlers of `/api/v1` work with.
struct BookieAdminServices: Sendable {
  var sources: BookieAdminSources
  var logger: Logger
  /// Nil in a bookie's process.
  let broker: Broker?
  let jobs = BookieJobs()

  init(sources: BookieAdminSources, broker: Broker? = nil, logger: Logger) {
    self.broker = broker
    self.sources = sources
    self.logger = logger
  }

  /// The bookie that a request is about: the one that its path names, or the only one there is. It serves, else 503.
  func bookie(_ request: AdminRequest) throws -> Bookie {
    let bookie = try anyBookie(request)
    guard bookie.isRunning else { throw AdminFailure(503, "Bookie \(bookie.bookieID) is shut down") }
    return bookie
  }

  /// The ledger that a request is about. An ID from a client has a failover epoch in its high bits, which is removed.
  func ledger(in request: AdminRequest) async throws -> LedgerID {
    let id: LedgerID = try request.ledgerID
    let stored: LedgerID = id % LedgerNumbers.end
    // Ledgers that are older than the ranges have the same IDs in every region.
    guard stored != id, stored >= LedgerNumbers.range(incarnation: 0).lowerBound else { return id }
    do {
      return try await operations.show(stored).ledgerID
    } catch LedgerError.noSuchLedger {
      throw AdminFailure(
        404,
        "Ledger \(id) was deleted, or belongs to another region: `meridian topics stats-internal` lists a topic's "
          + "ledgers in this region")
    }
  }

  /// As `bookie`, also if it is shut down.
  func anyBookie(_ request: AdminRequest) throws -> Bookie {
    let names = sources.bookies.map(\.bookieID).joined(separator: ", ")
    if let name = request.parameters["bookie"] {
      guard let found = sources.bookies.first(where: { $0.bookieID == name }) else {
        throw AdminFailure(
          404,
          names.isEmpty
            ? "No bookie is running in this process"
            : "Bookie \(name) is not running in this process, which runs \(names)"
        )
      }
      return found
    }
    guard let first = sources.bookies.first else { throw AdminFailure(404, "No bookie is running in this process") }
    guard sources.bookies.count == 1 else {
      throw AdminFailure(
        400, "This process runs several bookies (\(names)): prefix the path with /bookies/<id> to select one")
    }
    return first
  }

  /// What operates on the region's ledgers.
  var operations: LedgerOperator {
    get throws { LedgerOperator(client: try client) }
  }

  /// The client of the region's ledgers.
  var client: LedgerClient {
    get throws {
      guard let client = sources.ledgers else { throw AdminFailure(503, "This process has no ledger client") }
      return client
    }
  }
}

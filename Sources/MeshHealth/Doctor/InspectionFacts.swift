import AdminClient
import Catalog
import Members
import Statistics
import Transport

/// What the doctor found out by asking brokers, beyond the regions' reports.
struct InspectionFacts: Sendable {
  /// Why a question was not answered.
  struct Failure: Error, CustomStringConvertible {
    let description: String
    var httpStatus: Int?
  }

  struct Broker: Sendable {
    enum Reach: Sendable {
      case reachable(String)
      /// With the reason why the observer cannot reach it.
      case onlyInside(String)
      case unreachable(String)
    }

    let name: String
    var reach: Reach
    var version: String?
    var skewMs: Int64?
    var health: String?
  }

  struct Region: Sendable {
    var brokers: [Broker]
    /// The settings that must be equal, by broker.
    var settings: Result<[String: [String: String]], Failure>
    /// By bundle; empty for a bundle without an owner.
    var owners: Result<[String: String], Failure>
    var recovery: Result<Doctor.Recovery, Failure>
    var objectStores: Result<[ObjectStoreCheck], Failure>
    var transactions: Result<TransactionList, Failure> = .success(TransactionList(isEnabled: false))
    var members: Result<MemberList, Failure> = .success(MemberList(asOfMs: 0))
    /// Nil unless a remedy needs it, and the role may read it.
    var etcdURL: String?
  }

  struct Witness: Sendable {
    let health: String
    let certificates: [CertificateEnd]
    var deployment: Deployment = .processes
  }

  /// The region whose broker collected the facts; nil for the command line.
  var observer: String?
  var regions: [String: Result<Region, Failure>] = [:]
  var witnesses: [String: Result<Witness, Failure>] = [:]
  /// The shared policies of the namespaces that differ, by namespace and region.
  var policies: [String: [String: [String: String]]] = [:]
  /// Why policies could not be read, by region.
  var unreadPolicies: [String: Failure] = [:]
  /// By region or witness.
  var revocations: [String: Result<RegionRevocations, Failure>] = [:]

  static func ask<Value>(_ question: () async throws -> Value) async -> Result<Value, Failure> {
    do { return .success(try await question()) } catch {
      return .failure(Failure(description: "\(error)", httpStatus: (error as? AdminClientError)?.status))
    }
  }
}

/// Whether a broker can use one object store: an element of the answer to `GET /meridian/v1/object-stores`.
package struct ObjectStoreCheck: Codable, Sendable, Equatable {
  /// Nil for offload policies that are incomplete or not allowed.
  let store: String?
  /// One of the namespaces or topics that it concerns.
  let usedBy: String
  /// False if no policy offloads to it now. It may still hold ledgers.
  let isConfigured: Bool
  package var problem: String?

  package init(store: String?, usedBy: String, isConfigured: Bool, problem: String? = nil) {
    (self.store, self.usedBy, self.isConfigured, self.problem) = (store, usedBy, isConfigured, problem)
  }
}

import Catalog
/// Decides who may do what. Sessions ask it for each request, the admin API for each call.
public protocol Authorizer: Sendable {
  /// Called on event loops, so it must not wait.
  func allows(_ principal: Principal, _ permission: Permission) -> Bool
}

extension Authorizer {
  /// Throws an error of kind `unauthorized` that says who may not do what.
  public func require(_ permission: Permission, of principal: Principal) throws(BrokerError) {
    guard allows(principal, permission) else { throw BrokerError(.unauthorized, "\(principal) may not \(permission)") }
  }
}

/// Lets everybody do everything. Streams of other regions still have to pass ``ReplicatorAdmission``.
public struct Everybody: Authorizer {
  /// It needs no settings.
  public init() {}
  /// Always true.
  public func allows(_ principal: Principal, _ permission: Permission) -> Bool { true }
}

import Catalog
extension AdminResponse {
  /// The answer to who has set a policy: nothing, or that it has no effect.
  static func stored(_ policy: PolicyFacts) -> AdminResponse {
    guard let feature = policy.missing else { return .noContent }
    var answer = AdminResponse.noContent
    answer.headers.append(("Warning", "299 - \"Stored without effect: \(feature.rawValue)\""))
    return answer
  }
}

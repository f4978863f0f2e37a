import Election

/// A witness in the console's overview. It sends no reports, so only the regions' votes show whether it answers.
struct OverviewWitness: Encodable, Equatable {
  let name: String
  /// The regions that it answers.
  let heardBy: [String]
  /// The regions that it does not answer.
  let silentTo: [String]

  /// - Parameter joined: the witnesses to list even if they have no vote.
  static func all(joined: [String], votes: [VoterReport]) -> [OverviewWitness] {
    let enabled: [VoterReport] = votes.filter { !$0.isDisabled }
    return Set(joined + enabled.compactMap(\.policy.witness)).sorted().map { name in
      let own: [VoterReport] = enabled.filter { $0.isLive && $0.policy.witness == name }
      let silent: Set<String> = Set(own.filter { $0.silentVoters.contains(name) }.map(\.voter))
      return OverviewWitness(
        name: name, heardBy: Set(own.map(\.voter)).subtracting(silent).sorted(), silentTo: silent.sorted())
    }
  }
}

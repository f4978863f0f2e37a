extension Mix {
  /// Draws features and the weights of actions independently. Each seed leaves many out, so that the others occur often
  /// enough to meet.
  init(_ dice: Dice) {
    let density: Int = dice.pick([15, 30, 50])
    var drawn: Set<Feature> = Set(Feature.allCases.filter { dice.percent($0.percent ?? density) })
    drawn = drawn.filter { $0.needs.allSatisfy(drawn.contains) && !$0.excludes.contains(where: drawn.contains) }
    let groups: [[Action]] = Action.groups.map { group in
      group.filter { $0.needs.allSatisfy(drawn.contains) && !$0.excludes.contains(where: drawn.contains) }
    }
    let work: [Action] = [.work(.publish), .work(.publish)] + Self.weighted(groups[0], count: 4, dice)
    let others: [Action] = zip(groups.dropFirst(), [[1, 2, 3], [0, 0, 0, 1], [0, 1, 2], [0, 2, 4]]).flatMap {
      Self.weighted($0, count: dice.pick($1), dice)
    }
    let (overlap, followUp): (Int, Int) = (dice.pick([10, 50, 90]), dice.pick([0, 30, 70]))
    // An operation on an empty topic shows little.
    var steps: [Step] = [0, 1, 0, 1].prefix(dice.number(1...4)).map {
      Step(awaitsPrevious: true, delayMs: 0, action: .work(.publish), role: .active, topic: $0, lengthMs: 0)
    }
    for _ in 0..<dice.number(2...8) {
      let action: Action = dice.pick(others)
      steps.append(Step(action, awaitsPrevious: !dice.percent(overlap), dice))
      if case .operation = action, dice.percent(followUp) {
        // Whatever an operation has reported must survive the loss of the active region.
        steps.append(
          Step(
            awaitsPrevious: dice.percent(70), delayMs: Step.time(upToBits: 10, dice),
            action: dice.percent(50) ? .outage(.kill) : dice.pick(Action.outages), role: .active, topic: 0,
            lengthMs: dice.number(12_000...20_000)))
      }
      for _ in 0..<dice.number(1...3) { steps.append(Step(dice.pick(work), awaitsPrevious: dice.percent(20), dice)) }
    }
    self.init(features: drawn, steps: steps)
  }

  private static func weighted(_ actions: [Action], count: Int, _ dice: Dice) -> [Action] {
    dice.pick(count, of: actions).flatMap { Array(repeating: $0, count: dice.pick([1, 2, 4])) }
  }
}

extension Mix.Feature {
  /// Nil if it is as likely as the seed's other features.
  fileprivate var percent: Int? {
    switch self {
    case .elections, .quorum: 60
    case .continueAlone, .idleUnloading, .shortLedgers, .deduplication, .allActive: 50
    case .standbyLost, .sharedCredentials: 10
    // It costs as much as ten other seeds.
    case .manyTopics: 1
    default: nil
    }
  }
}

extension Mix.Step {
  fileprivate init(_ action: Action, awaitsPrevious: Bool, _ dice: Dice) {
    let (lengthMs, activePercent): (Int, Int) =
      switch action {
      case .work: (Self.time(upToBits: 13, dice), 100)
      case .operation: (dice.number(500...12_000), 25)
      case .mistake: (dice.number(3000...8000), 0)
      case .outage: (dice.number(1000...20_000), 60)
      case .fault, .killCommands, .hangingStores: (100 + Self.time(upToBits: 13, dice), 50)
      }
    self.init(
      awaitsPrevious: awaitsPrevious, delayMs: Self.time(upToBits: 13, dice), action: action,
      role: dice.percent(activePercent) ? .active : dice.pick([.standby, .standby, .lastStandby]),
      topic: dice.pick([0, 0, 0, 1, 1, 2]), lengthMs: lengthMs)
  }

  /// All orders of magnitude are equally likely, so that a step can hit any stage of a short or a long operation.
  fileprivate static func time(upToBits bits: Int, _ dice: Dice) -> Int { dice.number(0...1 << dice.number(3...bits)) }
}

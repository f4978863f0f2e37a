import MeshOperations

/// Decides the steps that rotate one key. Generations are numbered from 1.
///
/// Processes do not reload their files at the same moment. So a step starts only after the one before it has reached every
/// process, and the files of two consecutive steps work together. Only `replace` breaks that rule, to end a leak.
package struct KeyRotation: Codable, Equatable, Sendable {
  /// What an operator asks for.
  package enum Request: Equatable, Sendable {
    case add, retire, replace
    /// The generations to trust, oldest first. Unlike `replace`, it can be repeated without effect.
    case trust([Int])
  }

  /// The generations in the files after a step.
  struct Stage: Codable, Equatable, Sendable {
    var issuing: Int
    /// The next or the previous generation, which is trusted too.
    var other: Int?

    var trusted: [Int] { [issuing, other].compactMap { $0 }.sorted() }
    var newest: Int { max(issuing, other ?? issuing) }
  }

  private(set) var stage: Stage
  /// The stage before, while a process may still have its files.
  private var outgoing: Stage?
  private var planned: [Stage] = []

  init(generation: Int = 1) { stage = Stage(issuing: generation) }

  package var isSettled: Bool { outgoing == nil }
  /// Whether the step in progress changes the trust files.
  var changesTrust: Bool { outgoing.map { $0.trusted != stage.trusted } ?? false }
  /// The generation that was added, and is not yet planned to sign.
  package var added: Int? { goal.issuing == goal.newest ? nil : goal.newest }

  private var goal: Stage { planned.last ?? stage }

  /// Plans the steps, and starts the first unless another one is in progress.
  mutating func request(_ request: Request, of key: RegionKey) throws(MeshError) {
    switch request {
    case .add: if goal.other == nil { add(goal.newest + 1, of: key) }
    case .retire:
      guard goal.other != nil || !isSettled else {
        throw MeshError(
          "\(key.rawValue) has no old generation to retire; add a new one first, or replace it after a leak")
      }
      retire()
    case .replace: replace(by: goal.newest + 1, of: key)
    case .trust(let wanted): try trust(wanted, of: key)
    }
    if isSettled { confirm() }
  }

  /// Every process has the files of the current stage. Starts the next step, if there is one.
  mutating func confirm() {
    outgoing = planned.isEmpty ? nil : stage
    if !planned.isEmpty { stage = planned.removeFirst() }
  }

  private mutating func add(_ new: Int, of key: RegionKey) {
    let old: Int = goal.issuing
    planned.append(Stage(issuing: old, other: new))
    // Clients need new tokens before the old key is retired. A new CA must wait until the clients trust it.
    if key == .tokenKey { planned.append(Stage(issuing: new, other: old)) }
  }

  private mutating func retire() {
    if let added { planned.append(Stage(issuing: added, other: goal.issuing)) }
    if goal.other != nil { planned.append(Stage(issuing: goal.newest)) }
  }

  private mutating func replace(by new: Int, of key: RegionKey) {
    guard key == .internalCA else {
      (planned, outgoing) = ([Stage(issuing: new)], nil)
      return
    }
    // etcd reads its trust file only when it starts, so it would lose its quorum without an overlap.
    retire()
    add(new, of: key)
    retire()
  }

  private mutating func trust(_ wanted: [Int], of key: RegionKey) throws(MeshError) {
    let (present, next): ([Int], Int) = (goal.trusted, goal.newest + 1)
    var choices: [[Int]] = [present, goal.other == nil ? present + [next] : [goal.newest]]
    if key != .internalCA { choices.append([next]) }
    guard choices.contains(wanted) else {
      throw MeshError(
        "the generations of \(key.rawValue) cannot change from \(present) to \(wanted): expected "
          + choices.map { "\($0)" }.joined(separator: " or "))
    }
    if wanted == [next] {
      replace(by: next, of: key)
    } else if wanted.count == 1 {
      retire()
    } else if wanted != present {
      add(next, of: key)
    }
  }

  package var summary: String {
    let both: String? = stage.other.map { "; generation \($0) is \($0 > stage.issuing ? "already" : "still") trusted" }
    return "generation \(stage.issuing) signs\(both ?? "")\(isSettled ? "" : " (in progress)")"
  }
}

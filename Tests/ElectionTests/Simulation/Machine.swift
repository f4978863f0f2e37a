@testable import Election

/// The simulated home is an epoch.
typealias Message = ElectionMessage<Int>

struct Dice {
  var state: UInt64

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    let mixed = (state ^ (state >> 31)) &* 0xd6e8_feb8_6659_fd93
    return mixed ^ (mixed >> 32)
  }

  mutating func below(_ limit: Int) -> Int { Int(next() % UInt64(limit)) }
  mutating func pick<T>(_ values: [T]) -> T { values[below(values.count)] }
}

enum Packet {
  case election(Message)
  case loan(Loan, askedAt: Milliseconds)
  case entries(namespace: Int, count: Int)
  case confirmation(namespace: Int, count: Int, promised: Term)
  case collect(namespace: Int, term: Term)
  case collected(namespace: Int, term: Term, [Int])
}

/// A witness, or a region with a leader broker and a second broker that borrows its lease.
final class Machine {
  struct CatchUp {
    var namespace: Int
    var standby: Int
    var ticket: ElectionTicket
    var since: Milliseconds
    var mark: Int?
  }

  let index: Int
  let name: String
  var elector: Elector<Int>?
  var borrower: LeaseBorrower
  /// When the borrower asked for the last loan that it took, in true time.
  var borrowedAt: Milliseconds = -1
  var disk: [String: StoredVote<Int>] = [:]
  var write: (votes: [String: StoredVote<Int>?], at: Milliseconds, isDone: Bool)?
  var inbox: [(from: Int, packet: Packet)] = []
  var catchUps: [CatchUp] = []
  /// For each namespace, how many messages of each origin are stored here, and how many each region has confirmed.
  var logs: [[Int]]
  var confirmed: [[(count: Int, at: Milliseconds)]]
  var parkedUntil: [BootTime]

  var clock: BootTime
  var borrowerClock = BootTime(milliseconds: 0)
  /// In percent.
  var rate: Milliseconds = 100
  var borrowerRate: Milliseconds = 100
  var isPaused = false
  var clockStops = false
  var isSick = false
  var writeDelay: Milliseconds = 0
  var loanDelay: Milliseconds = 0

  init(index: Int, name: String, namespaces: Int) {
    (self.index, self.name) = (index, name)
    clock = BootTime(milliseconds: Milliseconds(index) * 1_000_000)
    borrower = LeaseBorrower(run: UInt64(index))
    logs = Array(repeating: [0, 0, 0], count: namespaces)
    confirmed = Array(repeating: Array(repeating: (0, -10_000), count: 3), count: namespaces)
    parkedUntil = Array(repeating: .distantPast, count: namespaces)
  }
}

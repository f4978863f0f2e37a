import EventLoops
import Testing

/// Lets a test begin when there is a core for it.
///
/// Swift Testing begins all tests at once. One that talks to a real process or socket would then wait behind hundreds of others at
/// every `await`, while the other side's clock runs.
public struct CoreShare: SuiteTrait, TestTrait, TestScoping {
  private actor Cores {
    private var free = 4 * System.coreCount
    private var waiting: [(quarters: Int, turn: CheckedContinuation<Void, Never>)] = []

    func take(_ quarters: Int) async {
      await withCheckedContinuation {
        waiting.append((quarters, $0))
        give(0)
      }
    }

    func give(_ quarters: Int) {
      free += quarters
      while let next = waiting.first, next.quarters <= free {
        free -= next.quarters
        waiting.removeFirst().turn.resume()
      }
    }
  }

  private static let all = Cores()
  /// Of a core.
  fileprivate let quarters: Int

  /// It holds for every test of a suite.
  public var isRecursive: Bool { true }

  /// Each case waits by itself, unless the wait would count towards a time limit.
  public func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
    !test.isSuite && (testCase == nil) == (test.timeLimit != nil) ? self : nil
  }

  /// Runs the test in its turn.
  public func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void)
    async throws
  {
    await Self.all.take(quarters)
    defer { Task { await Self.all.give(quarters) } }
    try await function()
  }
}

extension Trait where Self == CoreShare {
  /// The usual test.
  public static var oneCore: Self { Self(quarters: 4) }
  /// A test that spends most of its time waiting for a real clock, process or disk.
  public static var mostlyWaiting: Self { Self(quarters: 1) }
  /// A test that keeps the whole machine busy.
  public static var allCores: Self { Self(quarters: 4 * System.coreCount) }
}

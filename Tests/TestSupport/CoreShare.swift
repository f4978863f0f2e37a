import EventLoops
import Testing

/// Lets a test begin when there is a core for it.
///
/// Swift Testing begins all tests at once. One that talks to a real process or socket would then wait behind hundreds of others at
/// every `await`, while the other side's clock runs.
public struct CoreShare: SuiteTrait, TestTrait, TestScoping {
  private actor Cores {
    private var free = System.coreCount
    private var waiting: [(cores: Int, turn: CheckedContinuation<Void, Never>)] = []

    func take(_ cores: Int) async {
      await withCheckedContinuation {
        waiting.append((cores, $0))
        give(0)
      }
    }

    func give(_ cores: Int) {
      free += cores
      while let next = waiting.first, next.cores <= free {
        free -= next.cores
        waiting.removeFirst().turn.resume()
      }
    }
  }

  private static let all = Cores()
  fileprivate let cores: Int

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
    await Self.all.take(cores)
    defer { Task { await Self.all.give(cores) } }
    try await function()
  }
}

extension Trait where Self == CoreShare {
  /// The usual test.
  public static var oneCore: Self { Self(cores: 1) }
  /// A test that keeps the whole machine busy.
  public static var allCores: Self { Self(cores: System.coreCount) }
}

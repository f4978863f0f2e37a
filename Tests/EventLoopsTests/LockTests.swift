import TestSupport
import EventLoops
import Glibc
import Testing

@Suite(.oneCore) struct LockTests {
  @Test func aBoxLetsOneInAtATime() async {
    let box = NIOLockedValueBox((count: 0, isBusy: false))
    let atomic = ManagedAtomic(0)
    await withTaskGroup(of: Void.self) { group in
      for _ in 0..<4 {
        group.addTask {
          for _ in 0..<5_000 {
            box.withLockedValue {
              #expect(!$0.isBusy)
              $0.isBusy = true
              $0.count += 1
              $0.isBusy = false
            }
            atomic.wrappingIncrement(ordering: .relaxed)
          }
        }
      }
    }
    #expect(box.withLockedValue { $0.count } == 20_000)
    #expect(atomic.load(ordering: .relaxed) == 20_000)
  }

  @Test func atomicsReturnWhatTheirNamesSay() {
    let number = ManagedAtomic<UInt64>(1)
    #expect(number.loadThenWrappingIncrement(ordering: .relaxed) == 1)
    let count = ManagedAtomic(5)
    #expect(count.wrappingIncrementThenLoad(ordering: .relaxed) == 6)
    #expect(count.wrappingDecrementThenLoad(by: 2, ordering: .relaxed) == 4)
    #expect(count.exchange(9, ordering: .relaxed) == 4)
    let flag = ManagedAtomic(true)
    #expect(flag.exchange(false, ordering: .relaxed))
    #expect(!flag.load(ordering: .sequentiallyConsistent))
    #expect(flag.compareExchange(expected: false, desired: true, ordering: .relaxed) == (true, false))
  }

  @Test func conditionsWaitForTheirValue() {
    let lock = ConditionLock(value: 0)
    #expect(!lock.lock(whenValue: 1, timeoutSeconds: 0.01))
    let thread = SystemThread {
      lock.lock(whenValue: 1)
      lock.unlock(withValue: 2)
    }
    lock.lock()
    lock.unlock(withValue: 1)
    #expect(lock.lock(whenValue: 2, timeoutSeconds: 30))
    lock.unlock()
    thread.join()
    #expect(lock.value == 2)
  }
}

import TestSupport
import Queues
import Testing

@Suite(.oneCore) struct QueueTests {
  /// Queues and their copies are used at random beside arrays. The elements are objects, so that a lost or doubled
  /// reference shows.
  @Test(arguments: 0..<20 as Range<UInt64>) func aDequeBehavesAsAnArray(seed: UInt64) {
    var chance = SeededGenerator(seed: seed)
    let alive = Count()
    var queue = Deque<Element>()
    var array: [Int] = []
    var copies: [(queue: Deque<Element>, array: [Int])] = []
    for number in 0..<600 {
      let element = Element(number, alive)
      let index = Int.random(in: 0...array.count, using: &chance)
      switch Int.random(in: 0..<15, using: &chance) {
      case 0...3:
        queue.append(element)
        array.append(number)
      case 4:
        queue.prepend(element)
        array.insert(number, at: 0)
      case 5...6: #expect(queue.popFirst()?.number == (array.isEmpty ? nil : array.removeFirst()))
      case 7: #expect(queue.popLast()?.number == array.popLast())
      case 8 where index < array.count: #expect(queue.remove(at: index).number == array.remove(at: index))
      case 9:
        queue.insert(element, at: index)
        array.insert(number, at: index)
      case 10 where index < array.count:
        queue[index] = element
        array[index] = number
      case 11:
        let end = Swift.min(index + 3, array.count)
        queue.replaceSubrange(index..<end, with: [element, element])
        array.replaceSubrange(index..<end, with: [number, number])
      case 12:
        let odd = number % 7
        queue.removeAll { $0.number % 7 == odd }
        array.removeAll { $0 % 7 == odd }
      case 13 where number % 5 == 0:
        queue.removeAll(keepingCapacity: number % 2 == 0)
        array = []
      default:
        copies.append((queue, array))
        if copies.count > 3 { copies.removeFirst() }
      }
      guard queue.map(\.number) == array, copies.allSatisfy({ $0.queue.map(\.number) == $0.array }) else {
        Issue.record("The queue differs from the array")
        return
      }
    }
    queue = []
    copies = []
    #expect(alive.value == 0)
  }

  @Test func equalQueuesBeginAnywhere() {
    var queue: Deque = [0, 1, 2, 3]
    queue.removeFirst(2)
    queue.append(4)
    queue.append(5)
    #expect(queue == [2, 3, 4, 5])
    #expect(queue.description == "[2, 3, 4, 5]")
    #expect(CircularBuffer(queue.filter { $0 > 3 }) == [4, 5])
  }

  @Test(arguments: 0..<10 as Range<UInt64>) func aHeapGivesTheSmallestFirst(seed: UInt64) {
    var chance = SeededGenerator(seed: seed)
    var array = (0..<Int.random(in: 0...40, using: &chance)).map { _ in Int.random(in: 0...50, using: &chance) }
    var heap = Heap(array)
    for _ in 0..<300 {
      if Bool.random(using: &chance) {
        let number = Int.random(in: 0...50, using: &chance)
        heap.insert(number)
        array.append(number)
      } else {
        #expect(heap.min == array.min())
        #expect(heap.popMin() == array.min())
        if let least = array.min(), let place = array.firstIndex(of: least) { array.remove(at: place) }
      }
      #expect(heap.count == array.count)
    }
    #expect(heap.unordered.sorted() == array.sorted())
  }

  @Test func aMarkHoldsUntilItsElementIsGone() {
    var queue = MarkedCircularBuffer<Int>(initialCapacity: 2)
    queue.mark()
    #expect(!queue.hasMark)
    queue.append(1)
    queue.append(2)
    queue.mark()
    queue.append(3)
    #expect(queue.removeFirst() == 1)
    #expect(queue.hasMark)
    #expect(queue.popFirst() == 2)
    #expect(!queue.hasMark)
    queue[0] = 4
    #expect(Array(queue) == [4])
  }
}

/// How many elements live.
private final class Count {
  var value = 0
}

private final class Element {
  let number: Int
  private let alive: Count

  init(_ number: Int, _ alive: Count) {
    self.number = number
    self.alive = alive
    alive.value += 1
  }

  deinit { alive.value -= 1 }
}

/// A queue with two ends and random access: adding and removing at either end takes constant time and, once it has grown, no
/// allocation.
public struct Deque<Element> {
  /// Nil until there was an element.
  @usableFromInline var storage: DequeStorage<Element>?

  /// An empty queue; allocates nothing.
  @inlinable public init() {}

  /// An empty queue with room for some elements.
  @inlinable
  public init(minimumCapacity: Int) { reserveCapacity(minimumCapacity) }

  /// An empty queue with room for some elements.
  @inlinable
  public init(initialCapacity: Int) { reserveCapacity(initialCapacity) }

  /// Makes room for `capacity` elements in all.
  @inlinable
  public mutating func reserveCapacity(_ capacity: Int) {
    if capacity > 0 { _ = writable(capacity: capacity) }
  }

  /// Adds an element at the end.
  @inlinable
  public mutating func append(_ element: consuming Element) {
    let storage = writable(capacity: count + 1)
    (storage.places + storage.ring.pointee.place(storage.ring.pointee.count)).initialize(to: element)
    storage.ring.pointee.count += 1
  }

  /// Adds an element at the beginning.
  @inlinable
  public mutating func prepend(_ element: Element) {
    let storage = writable(capacity: count + 1)
    let place = storage.ring.pointee.place(-1)
    (storage.places + place).initialize(to: element)
    storage.ring.pointee.first = place
    storage.ring.pointee.count += 1
  }

  /// Takes the first element, or nil if there is none.
  @inlinable
  public mutating func popFirst() -> Element? {
    guard !isEmpty else { return nil }
    let storage = writable(capacity: 0)
    let place = storage.ring.pointee.first
    storage.ring.pointee.first = storage.ring.pointee.place(1)
    storage.ring.pointee.count -= 1
    return (storage.places + place).move()
  }

  /// Takes the last element, or nil if there is none.
  @inlinable
  public mutating func popLast() -> Element? {
    guard !isEmpty else { return nil }
    let storage = writable(capacity: 0)
    storage.ring.pointee.count -= 1
    return (storage.places + storage.ring.pointee.place(storage.ring.pointee.count)).move()
  }

  /// Takes the first element, which there must be.
  @inlinable
  @discardableResult
  public mutating func removeFirst() -> Element {
    guard let element = popFirst() else { preconditionFailure("The queue is empty") }
    return element
  }

  /// Takes the last element, which there must be.
  @inlinable
  @discardableResult
  public mutating func removeLast() -> Element {
    guard let element = popLast() else { preconditionFailure("The queue is empty") }
    return element
  }

  /// Removes the first `count` elements, which there must be.
  @inlinable
  public mutating func removeFirst(_ count: Int) {
    precondition(count >= 0 && count <= self.count, "The queue has fewer elements")
    for _ in 0..<count { removeFirst() }
  }

  /// Removes all elements.
  @inlinable
  public mutating func removeAll(keepingCapacity: Bool = false) {
    if keepingCapacity, isKnownUniquelyReferenced(&storage) { removeFirst(count) } else { storage = nil }
  }

  /// The storage, of which this queue is the only owner and which has room for `capacity` elements.
  @inlinable
  mutating func writable(capacity: Int) -> DequeStorage<Element> {
    if capacity > (storage?.ring.pointee.mask ?? -1) + 1 || !isKnownUniquelyReferenced(&storage) { move(capacity) }
    return storage.unsafelyUnwrapped
  }

  /// Moves or copies the elements to new storage.
  @inlinable
  @inline(never)
  mutating func move(_ capacity: Int) {
    let isOwner = isKnownUniquelyReferenced(&storage)
    let copy = DequeStorage<Element>.allocate(capacity: Swift.max(capacity, count))
    if let storage {
      let ring = storage.ring.pointee
      for index in 0..<ring.count {
        let place = storage.places + ring.place(index)
        (copy.places + index).initialize(to: isOwner ? place.move() : place.pointee)
      }
      copy.ring.pointee.count = ring.count
      if isOwner { storage.ring.pointee.count = 0 }
    }
    storage = copy
  }
}

extension Deque: RandomAccessCollection, MutableCollection, RangeReplaceableCollection {
  /// Always 0.
  @inlinable public var startIndex: Int { 0 }
  /// How many elements there are.
  @inlinable public var endIndex: Int { count }
  /// How many elements there are.
  @inlinable public var count: Int { storage?.ring.pointee.count ?? 0 }
  /// Whether there is no element.
  @inlinable public var isEmpty: Bool { count == 0 }

  /// The element at an index, counted from the beginning.
  @inlinable
  public subscript(index: Int) -> Element {
    _read {
      precondition(index >= 0 && index < count, "The index is outside of the queue")
      let storage = storage.unsafelyUnwrapped
      defer { withExtendedLifetime(storage) {} }
      yield storage.places[storage.ring.pointee.place(index)]
    }
    _modify {
      precondition(index >= 0 && index < count, "The index is outside of the queue")
      let storage = writable(capacity: 0)
      defer { withExtendedLifetime(storage) {} }
      yield &storage.places[storage.ring.pointee.place(index)]
    }
  }

  /// Replaces some elements by others; takes time for those behind them.
  @inlinable
  public mutating func replaceSubrange<Elements: Collection>(_ range: Range<Int>, with elements: Elements)
  where Elements.Element == Element {
    precondition(range.lowerBound >= 0 && range.upperBound <= count, "The range is outside of the queue")
    let rest = ContiguousArray(self[range.upperBound...])
    for _ in range.lowerBound..<count { removeLast() }
    reserveCapacity(count + elements.count + rest.count)
    for element in elements { append(element) }
    for element in rest { append(element) }
  }

  /// The first index whose element is `isBehind`, which is false up to some element and true from there on; `count` if none is.
  @inlinable
  public func partitioningIndex(where isBehind: (borrowing Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if isBehind(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }

  /// Takes an element out of the middle; the shorter side moves up.
  @inlinable
  @discardableResult
  public mutating func remove(at index: Int) -> Element {
    precondition(index >= 0 && index < count, "The index is outside of the queue")
    if index < count / 2 {
      for place in stride(from: index, to: 0, by: -1) { swapAt(place, place - 1) }
      return removeFirst()
    }
    for place in index..<count - 1 { swapAt(place, place + 1) }
    return removeLast()
  }
}

extension Deque: ExpressibleByArrayLiteral {
  /// A queue with these elements.
  @inlinable public init(arrayLiteral elements: Element...) { self.init(elements) }
}

extension Deque: Equatable where Element: Equatable {
  /// Whether the elements are the same, in the same order.
  @inlinable public static func == (left: Deque, right: Deque) -> Bool { left.elementsEqual(right) }
}

extension Deque: CustomStringConvertible {
  /// The elements, as an array shows them.
  public var description: String { Array(self).description }
}

extension Deque: @unchecked Sendable where Element: Sendable {}

/// The same by its other name.
public typealias CircularBuffer = Deque

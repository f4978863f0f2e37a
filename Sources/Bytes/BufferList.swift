/// Labelled buffers in order, most of which lie side by side in a few pieces of memory: entries that were read together.
///
/// An array counts a reference for each element whenever it is filled, cut or dropped. This counts one for each piece of
/// memory, as long as elements are reached by ``label(at:)``, ``size(at:)`` and ``withBytes(at:_:)``.
public struct BufferList<Element: LabelledBuffer>: @unchecked Sendable {
  @usableFromInline struct Place {
    @usableFromInline let label: Element.Label
    @usableFromInline let bytes: BorrowedBytes

    @inlinable init(_ label: Element.Label, _ bytes: BorrowedBytes) { (self.label, self.bytes) = (label, bytes) }
  }

  /// Keep the memory of all places, and keep others from writing to it.
  @usableFromInline var owners: ContiguousArray<ByteStorage> = []
  @usableFromInline var lastOwner: UnsafeMutableRawPointer?
  @usableFromInline var places: ContiguousArray<Place> = []
  /// Which of `places` belong to it: parts of a list share them.
  @usableFromInline var own = 0..<0

  /// An empty list; allocates nothing.
  @inlinable public init() {}

  /// A list of these elements.
  @inlinable
  public init(_ elements: some Sequence<Element>) {
    for element in elements { append(element) }
  }

  /// Makes room for `count` elements in all.
  @inlinable public mutating func reserveCapacity(_ count: Int) { places.reserveCapacity(count) }

  // MARK: Reading

  /// The label of an element.
  @inlinable @inline(__always)
  public func label(at index: Int) -> Element.Label { place(index).label }

  /// Bytes of an element.
  @inlinable @inline(__always)
  public func size(at index: Int) -> Int { Int(place(index).bytes.count) }

  /// Bytes of all elements; looks at each.
  @inlinable public var byteCount: Int { indices.reduce(0) { $0 &+ size(at: $1) } }

  /// Calls `body` with the bytes of an element.
  @inlinable @inline(__always)
  public func withBytes<Result, Failure: Error>(
    at index: Int, _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    defer { withExtendedLifetime(owners) {} }
    return try body(place(index).bytes.memory)
  }

  /// Some of the elements, counted from 0 again. They keep the memory of all, unless there are none.
  @inlinable
  public func part(_ indices: Range<Int>) -> BufferList {
    precondition(indices.lowerBound >= 0 && indices.upperBound <= count, "The list has fewer elements")
    guard !indices.isEmpty else { return BufferList() }
    var part = self
    part.own = own.lowerBound + indices.lowerBound..<own.lowerBound + indices.upperBound
    return part
  }

  /// The same bytes under other labels.
  @inlinable
  public func relabelled<Other>(_ label: (Element.Label) -> Other.Label) -> BufferList<Other> {
    var other = BufferList<Other>()
    other.places = ContiguousArray(unsafeUninitializedCapacity: count) { room, filled in
      for index in indices {
        let place = place(index)
        room.initializeElement(at: index, to: .init(label(place.label), place.bytes))
      }
      filled = count
    }
    (other.owners, other.lastOwner, other.own) = (owners, lastOwner, indices)
    return other
  }

  // MARK: Growing

  /// Adds an element.
  @inlinable
  public mutating func append(_ element: Element) {
    let buffer = element.buffer
    append(element.label, 0..<buffer.readableBytes, of: buffer)
  }

  /// Adds bytes of a buffer; `range` counts from its first readable one.
  @inlinable @inline(__always)
  public mutating func append(_ label: Element.Label, _ range: Range<Int>, of buffer: ByteBuffer) {
    append(label, BorrowedBytes(range, of: buffer))
    withExtendedLifetime(buffer) {}
  }

  /// Adds the bytes of an element of another list, without the first `skipped` of them.
  @inlinable @inline(__always)
  public mutating func append<Other>(
    _ label: Element.Label, bytesAt index: Int, of other: BufferList<Other>, skipping skipped: Int = 0
  ) {
    append(label, other.place(index).bytes.dropFirst(skipped))
    withExtendedLifetime(other.owners) {}
  }

  /// Adds the elements of another list.
  @inlinable
  public mutating func append(contentsOf other: BufferList) {
    guard !isEmpty else { return self = other }
    for index in other.indices { append(other.label(at: index), bytesAt: index, of: other) }
  }

  @inlinable @inline(__always)
  mutating func append(_ label: Element.Label, _ bytes: BorrowedBytes) {
    if own.count != places.count { leaveWhole() }
    keep(bytes)
    places.append(Place(label, bytes))
    own = 0..<places.count
  }

  /// Lets go of what only the rest of the list needs: one that is cut at the front and grows at the end would keep everything.
  @inlinable @inline(never)
  mutating func leaveWhole() {
    let before = owners
    (owners, lastOwner, places, own) = ([], nil, ContiguousArray(places[own]), indices)
    for index in indices { keep(places[index].bytes) }
    withExtendedLifetime(before) {}
  }

  @inlinable @inline(__always)
  mutating func keep(_ bytes: BorrowedBytes) {
    guard let owner = bytes.owner, owner.toOpaque() != lastOwner else { return }
    owners.append(owner.takeUnretainedValue())
    lastOwner = owner.toOpaque()
  }

  @inlinable @inline(__always)
  func place(_ index: Int) -> Place {
    precondition(index >= 0 && index < count, "The list has fewer elements")
    return places[own.lowerBound &+ index]
  }
}

extension BufferList: RandomAccessCollection, ExpressibleByArrayLiteral {
  /// A list of these elements.
  @inlinable public init(arrayLiteral elements: Element...) { self.init(elements) }

  /// Always 0.
  @inlinable public var startIndex: Int { 0 }
  /// How many elements there are.
  @inlinable public var endIndex: Int { own.upperBound &- own.lowerBound }

  /// An element as a value of its own.
  @inlinable
  public subscript(index: Int) -> Element {
    defer { withExtendedLifetime(owners) {} }
    let place = place(index)
    return Element(label: place.label, buffer: place.bytes.buffer)
  }
}

extension BufferList: Equatable where Element: Equatable {
  /// Whether both have the same elements.
  public static func == (left: BufferList, right: BufferList) -> Bool { left.elementsEqual(right) }
}

extension BufferList: Hashable where Element: Hashable {
  /// Hashes the elements.
  public func hash(into hasher: inout Hasher) {
    hasher.combine(count)
    for element in self { hasher.combine(element) }
  }
}

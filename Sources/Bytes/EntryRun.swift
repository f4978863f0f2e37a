/// Entries that travel together. Each is a head, which we wrote, followed by a body, which stays where it arrived.
///
/// A run holds two buffers and a few integers for each entry, so handing it on costs the same for one entry as for a thousand.
public struct EntryRun: Sendable {
  @usableFromInline struct Place: Sendable {
    @usableFromInline var head: Range<Int>
    @usableFromInline var body: Range<Int>
    /// Bytes of all entries up to and including this one.
    @usableFromInline var total: Int
    @usableFromInline var checksum: UInt32?

    @inlinable init(head: Range<Int>, body: Range<Int>, total: Int, checksum: UInt32? = nil) {
      (self.head, self.body, self.total, self.checksum) = (head, body, total, checksum)
    }
  }

  @usableFromInline var heads: ByteBuffer
  @usableFromInline let bodies: ByteBuffer
  @usableFromInline var places: ContiguousArray<Place> = []
  /// Which of `places` belong to it: parts of a run share them.
  @usableFromInline var own = 0..<0

  /// An empty run of entries whose bodies are in `bodies`, with room for so many entries and bytes of heads.
  @inlinable
  public init(bodies: ByteBuffer, entries: Int, headBytes: Int) {
    self.bodies = bodies.slice()
    heads = ByteBuffer(capacity: headBytes)
    places.reserveCapacity(entries)
  }

  /// A run of one entry.
  public init(head: ByteBuffer, body: ByteBuffer) {
    (heads, bodies, own) = (head.slice(), body.slice(), 0..<1)
    places = [
      Place(head: 0..<head.readableBytes, body: 0..<body.readableBytes, total: head.readableBytes + body.readableBytes)
    ]
  }

  /// Adds an entry. `body` counts from the first readable byte of the bodies; `head` appends the head.
  /// - Parameter checksum: the body's CRC32C, if it is known.
  @inlinable @inline(__always)
  public mutating func append(body: Range<Int>, checksum: UInt32? = nil, head: (inout ByteBuffer) -> Void) {
    precondition(own.upperBound == places.count, "A part of a run cannot grow")
    precondition(body.lowerBound >= 0 && body.upperBound <= bodies.readableBytes, "The body is outside of the buffer")
    let start = heads.writerIndex
    head(&heads)
    let head = start..<heads.writerIndex
    places.append(
      Place(head: head, body: body, total: (places.last?.total ?? 0) + head.count + body.count, checksum: checksum))
    own = own.lowerBound..<places.count
  }

  /// How many entries it has.
  @inlinable public var count: Int { own.count }

  /// Bytes of all entries.
  @inlinable public var byteCount: Int { own.isEmpty ? 0 : byteCount(through: count - 1) }

  /// Bytes of the entries up to and including one.
  @inlinable public func byteCount(through index: Int) -> Int { place(index).total - place(0).total + size(at: 0) }

  /// Bytes of one entry.
  @inlinable public func size(at index: Int) -> Int { place(index).head.count + place(index).body.count }

  /// The head of an entry.
  @inlinable public func head(at index: Int) -> ByteBuffer { heads.subslice(place(index).head) }

  /// The body of an entry.
  @inlinable public func body(at index: Int) -> ByteBuffer { bodies.subslice(place(index).body) }

  /// The CRC32C of an entry's body, if it is known: who needs one over the entry need not read the body again.
  @inlinable public func bodyChecksum(at index: Int) -> UInt32? { place(index).checksum }

  /// Calls `visit` with head and body of an entry.
  @inlinable @inline(__always)
  public func withBytes(at index: Int, _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void) {
    let place = place(index)
    heads.withUnsafeReadableBytes { heads in
      bodies.withUnsafeReadableBytes { visit(.init(rebasing: heads[place.head]), .init(rebasing: $0[place.body])) }
    }
  }

  /// Some of the entries, counted from 0 again.
  @inlinable
  public subscript(indices: Range<Int>) -> EntryRun {
    precondition(indices.lowerBound >= 0 && indices.upperBound <= count, "The run has fewer entries")
    var part = self
    part.own = own.lowerBound + indices.lowerBound..<own.lowerBound + indices.upperBound
    return part
  }

  /// Gives the first entry another head.
  public mutating func replaceFirstHead(with head: ByteBuffer) {
    places[own.lowerBound].head = heads.writerIndex..<heads.writerIndex + head.readableBytes
    heads.writeImmutableBuffer(head)
  }

  /// The same entries with `size` more bytes in front of each. `fill` writes them, and is shown the entry.
  @inlinable @inline(__always)
  public func prefixed(
    by size: Int,
    _ fill: (UnsafeMutableRawBufferPointer, _ head: UnsafeRawBufferPointer, _ body: UnsafeRawBufferPointer) -> Void
  ) -> EntryRun {
    var run = EntryRun(bodies: bodies, entries: count, headBytes: heads.readableBytes + count * size)
    for index in 0..<count {
      withBytes(at: index) { head, body in
        run.append(body: place(index).body, checksum: place(index).checksum) { heads in
          heads.writeWithUnsafeMutableBytes(minimumWritableBytes: size + head.count) { room in
            fill(.init(rebasing: room[..<size]), head, body)
            UnsafeMutableRawBufferPointer(rebasing: room[size...]).copyMemory(from: head)
            return size + head.count
          }
        }
      }
    }
    return run
  }

  /// Copies heads and bodies together, unless there are no heads: afterwards each body is a whole entry.
  public mutating func join() {
    guard heads.readableBytes > 0 else { return }
    var whole = ByteBuffer(capacity: byteCount)
    for index in 0..<count {
      withBytes(at: index) { head, body in
        whole.writeBytes(head)
        whole.writeBytes(body)
      }
    }
    var run = EntryRun(bodies: whole, entries: count, headBytes: 0)
    for index in 0..<count {
      let end = byteCount(through: index)
      run.append(body: end - size(at: index)..<end) { _ in }
    }
    self = run
  }

  @inlinable @inline(__always)
  func place(_ index: Int) -> Place {
    precondition(index >= 0 && index < count, "The run has fewer entries")
    return places[own.lowerBound + index]
  }
}

extension BufferList {
  /// Adds the body of an entry of a run.
  @inlinable @inline(__always)
  public mutating func append(_ label: Element.Label, bodyAt index: Int, of run: EntryRun) {
    append(label, run.place(index).body, of: run.bodies)
  }
}

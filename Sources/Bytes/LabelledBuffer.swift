/// Bytes, and plain numbers that say what they are: an element of a ``BufferList``.
public protocol LabelledBuffer: Sendable {
  /// Everything but the bytes.
  associatedtype Label: BitwiseCopyable & Sendable

  /// The value of these parts.
  init(label: Label, buffer: ByteBuffer)
  /// Everything but the bytes.
  var label: Label { get }
  /// The bytes.
  var buffer: ByteBuffer { get }
}

extension ByteBuffer: LabelledBuffer {
  /// A buffer needs no label.
  @inlinable public init(label: Void, buffer: ByteBuffer) { self = buffer }
  /// Nothing.
  @inlinable public var label: Void { () }
  /// Itself.
  @inlinable public var buffer: ByteBuffer { self }
}

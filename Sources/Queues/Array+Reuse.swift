extension Array {
  /// Empties an array that is filled again for each batch. Only a small one keeps its memory: a large batch shares the
  /// cost of an allocation, and an idle owner should hold little.
  @inlinable
  public mutating func removeAllForReuse() {
    let isSmall: Bool = capacity <= 16
    removeAll(keepingCapacity: isSmall)
  }
}

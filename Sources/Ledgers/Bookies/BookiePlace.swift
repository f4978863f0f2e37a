/// The properties of a bookie that decide whether replicas are well placed, and whether they can move to it.
struct BookiePlace: Codable, Equatable, Sendable {
  /// A stay in one place. A bookie that leaves and returns has another `arrival`.
  struct Stay: Equatable, Sendable {
    var place: BookiePlace
    var arrival: Int
  }

  var rack: String
  var group: String?
  var isWritable: Bool

  /// Whether a check that saw the bookie in `earlier` still holds. One that stops taking entries offers no new place.
  func isCovered(by earlier: BookiePlace?) -> Bool {
    guard let earlier else { return false }
    return rack == earlier.rack && group == earlier.group && (earlier.isWritable || !isWritable)
  }
}

extension BookiePlace {
  init(_ bookie: BookieInfo) {
    self.init(rack: bookie.rack, group: bookie.group, isWritable: !bookie.isReadOnly && !bookie.isDraining)
  }
}

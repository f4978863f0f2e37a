import BookieWire

/// Hears how adds ended on one bookie.
protocol BookieAddReceiver: AnyObject {
  /// `code` is nil if the bookie did not answer: it is gone or was too slow.
  func addsAnswered(_ entries: ArraySlice<AddRun.Entry>, slot: Int, generation: UInt32, _ code: BookieReturnCode?)
  /// Whether the entry is stored already, by others than those who have not answered.
  func isStored(_ entry: EntryID) -> Bool
}

extension BookieAddReceiver {
  /// Who waits for every copy never lets one bookie fall behind the others.
  func isStored(_ entry: EntryID) -> Bool { false }
}

/// The same for one that adds entry by entry.
protocol SingleAddReceiver: BookieAddReceiver {
  func addAnswered(_ entry: EntryID, slot: Int, generation: UInt32, _ code: BookieReturnCode?)
}

extension SingleAddReceiver {
  func addsAnswered(_ entries: ArraySlice<AddRun.Entry>, slot: Int, generation: UInt32, _ code: BookieReturnCode?) {
    for entry in entries { addAnswered(entry.id, slot: slot, generation: generation, code) }
  }
}

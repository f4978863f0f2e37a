/// A source of a topic's entries. Positions increase, but need not be consecutive: a compacted view leaves entries out.
package protocol TopicReader: AnyObject {
  /// Reads entries at or after `from`; none at the end. `completion` is called on the topic's loop, after this has returned.
  func read(
    from: Position, maxEntries: Int, maxBytes: Int, completion: @escaping (Result<LogEntries, TopicLogError>) -> Void)
}

extension TopicLog: TopicReader {}

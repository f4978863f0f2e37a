import MetadataStore

extension TopicLog {
  /// Whether a cursor's name fits into one metadata key together with the topic's. It can be called from any loop.
  package func canStoreCursor(named cursor: String) -> Bool {
    keys.cursor(cursor).utf8.count <= MetadataKey.maximumLength
  }
}

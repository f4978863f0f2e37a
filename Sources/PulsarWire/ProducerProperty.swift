/// What a producer may say of itself in its properties, for the broker to act on.
public enum ProducerProperty {
  /// The regions that its messages are for, with commas between them. A region without the topic is refused: the messages
  /// would be stored here and go nowhere.
  public static let regions = "meridian.replicate-to"
}

import EventLoops

extension Array where Element: Sendable {
  /// Reads each element on its own loop, in turns that are short enough not to delay messages.
  func flatMap<Value: Sendable>(on loop: (Element) -> any EventLoop, _ read: @escaping @Sendable (Element) -> [Value])
    async -> [Value]
  {
    var all: [Value] = []
    for (_, group) in Dictionary(grouping: self, by: { loop($0).id }).sorted(by: { $0.key < $1.key }) {
      for start in stride(from: 0, to: group.count, by: 256) {
        all += await loop(group[0]).perform { group[start...].prefix(256).flatMap(read) }
      }
    }
    return all
  }
}

import Glibc
import Inputs

/// The time formats of requests and listings. Times are milliseconds since 1970.
enum WireTime {
  private static let days: [String] = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
  private static let months: [String] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
  ]

  /// `20130524T000000Z`
  static func compact(_ ms: Int64) -> String {
    let time: tm = fields(ms)
    return "\(time.tm_year + 1900)\(two(time.tm_mon + 1))\(two(time.tm_mday))T\(clock(time, separator: ""))Z"
  }

  /// `Fri, 24 May 2013 00:00:00 GMT`
  static func http(_ ms: Int64) -> String {
    let time: tm = fields(ms)
    let date: String = "\(two(time.tm_mday)) \(months[Int(time.tm_mon)]) \(time.tm_year + 1900)"
    return "\(days[Int(time.tm_wday)]), \(date) \(clock(time, separator: ":")) GMT"
  }

  /// Reads the HTTP format or ISO 8601.
  static func read(_ text: String) -> Int64? {
    let words: [Substring] = text.split(separator: " ")
    guard words.count == 6, words[5] == "GMT", let month = months.firstIndex(of: String(words[2])) else {
      return try? TimeText.read(text)
    }
    return try? TimeText.read("\(words[3])-\(month + 1)-\(words[1])T\(words[4])Z")
  }

  private static func fields(_ ms: Int64) -> tm {
    var seconds: time_t = time_t(ms / 1000)
    var time: tm = tm()
    gmtime_r(&seconds, &time)
    return time
  }

  private static func clock(_ time: tm, separator: String) -> String {
    [time.tm_hour, time.tm_min, time.tm_sec].map(two).joined(separator: separator)
  }

  private static func two(_ number: CInt) -> String { String(number).padded(to: 2) }
}

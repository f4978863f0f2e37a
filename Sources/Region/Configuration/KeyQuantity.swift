/// What a key measures, according to the unit at the end of its name.
enum KeyQuantity {
  case size, time

  init?(of key: String) {
    let sizes: [String] = ["Byte", "Bytes", "KB", "Kb", "MB", "Mb", "GB", "Gb", "Size"]
    let times: [String] = ["Ms", "Millis", "Mills", "Sec", "Secs", "Seconds", "Minutes", "Hours", "Days"]
    if sizes.contains(where: { key.hasSuffix($0) }) {
      self = .size
    } else if times.contains(where: { key.hasSuffix($0) }) {
      self = .time
    } else {
      return nil
    }
  }
}

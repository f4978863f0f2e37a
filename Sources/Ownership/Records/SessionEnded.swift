/// A broker's session ended while a caller waited for it. A request that it had received may have taken effect.
package struct SessionEnded: Error, CustomStringConvertible {
  package var description: String { "The broker's session ended before it responded" }
}

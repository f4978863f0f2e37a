import Catalog
import Election
import FoundationEssentials
import LinkWire
@testable import Broker

/// What voters send to each other, from the link's bytes into running electors.
struct ElectionFuzzing {
  private static let names: [String] = ["us", "eu", "w"]

  private var electors: [String: Elector<NamespaceHome>] = [:]
  private var promised: [[String]: Int64] = [:]
  private var now: BootTime = BootTime(milliseconds: 0)

  /// Each line is a byte that chooses the sender and a delay, and a message or a reply. The first line's mandates are enabled.
  static func messages(_ bytes: [UInt8]) throws {
    var voters: ElectionFuzzing = ElectionFuzzing()
    for line in bytes.split(separator: 10).prefix(8) {
      let link: LinkElection = LinkElection.with { $0.body = Data(line.dropFirst()) }
      let isReply: Bool = link.body.first == UInt8(ascii: "[")
      for message in try isReply ? ElectionCoding.decodeReply(link, nowMs: 0) : [ElectionCoding.decode(link, nowMs: 0)]
      {
        let again: VoterMessage? = try? ElectionCoding.decode(ElectionCoding.encode(message), nowMs: 0)
        precondition(again == message, "it is not read back")
        voters.deliver(message, choice: Int(line[line.startIndex]))
      }
    }
  }

  private mutating func deliver(_ message: VoterMessage, choice: Int) {
    if electors.isEmpty {
      for name in Self.names {
        electors[name] = Elector(name: name, run: 7, stored: [:], leadsUntil: .distantFuture, now: now)
        for (namespace, mandate) in message.mandates {
          handle(.command(namespace: namespace, .enable(mandate)), in: name)
        }
      }
    }
    for name in Self.names { handle(.received(message, from: Self.names[choice % 3]), in: name) }
    now = now + Int64(choice / 3 % 16) * 1000
    for name in Self.names.reversed() { handle(.tick, in: name) }
  }

  /// Messages beyond the first hundred steps are lost.
  private mutating func handle(_ event: ElectionEvent<NamespaceHome>, in name: String) {
    var queue: ArraySlice<(String, ElectionEvent<NamespaceHome>)> = [(name, event)]
    while let (name, event) = queue.popFirst() {
      for action in electors[name]?.handle(event, at: now) ?? [] {
        switch action {
        case .send(let message, let receiver):
          if queue.endIndex < 100 { queue.append((receiver, .received(message, from: name))) }
        case .store(let votes):
          for case (let namespace, let vote?) in votes {
            let before: Int64 = promised.updateValue(vote.promised, forKey: [name, namespace]) ?? 0
            precondition(vote.promised >= before, "a vote goes back")
          }
          queue.append((name, .stored))
        case .perform, .audit: break
        }
      }
    }
  }
}

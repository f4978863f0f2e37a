import Queues

/// Orders the streams that wait for a link's budget, by fair queueing on two levels.
///
/// Groups (namespaces) share the link by weight. Within a group, live streams go before backlogs, and among either kind the
/// stream that has sent the fewest bytes goes first.
struct TurnQueue: Sendable {
  struct Request: Sendable, Comparable {
    let stream: Int
    let demand: BudgetState.Demand
    fileprivate let ticket: UInt64
    fileprivate let rank: Int

    static func < (a: Request, b: Request) -> Bool { (a.rank, a.ticket) < (b.rank, b.ticket) }
    static func == (a: Request, b: Request) -> Bool { a.ticket == b.ticket }
  }

  private struct Member: Sendable {
    var group: Int
    /// The virtual time of its lane, in bytes, up to which it has been served.
    var served: Int = 0
    /// Identifies its request; 0 if it is not waiting.
    var ticket: UInt64 = 0
    var isLive: Bool = false
  }

  private struct Lane: Sendable {
    var requests: Heap<Request> = Heap()
    var virtualTime: Int = 0

    mutating func dropWithdrawn(_ members: [Member]) {
      while let first = requests.min, members[first.stream].ticket != first.ticket { requests.removeMin() }
    }
  }

  private struct Group: Sendable {
    var weight: Double = 1
    /// The virtual time of the link, in bytes per unit of weight, up to which it has been served.
    var served: Double = 0
    var live: Lane = Lane()
    var backlog: Lane = Lane()
    /// The bytes by which live streams have exceeded their share while a backlog waited.
    var liveLead: Int = 0
    /// Identifies its candidate; 0 if none of its streams is waiting.
    var ticket: UInt64 = 0
  }

  /// The next request of a group.
  struct Candidate: Sendable, Comparable {
    let request: Request
    /// Whether the stream is live, and its group within its share of the link.
    let isUrgent: Bool
    fileprivate let group: Int
    fileprivate let start: Double
    fileprivate let ticket: UInt64

    static func < (a: Candidate, b: Candidate) -> Bool {
      a.isUrgent == b.isUrgent ? (a.start, a.ticket) < (b.start, b.ticket) : a.isUrgent
    }
    static func == (a: Candidate, b: Candidate) -> Bool { a.ticket == b.ticket }
  }

  /// The bytes by which live streams may get ahead of their share.
  private static let liveCredit: Int = 1 << 20
  /// The bytes that live streams may send for each byte of their group's backlogs.
  private static let liveRatio: Int = 4

  private var members: [Member] = []
  private var groups: [Group] = []
  private var candidates: Heap<Candidate> = Heap()
  private var virtualTime: Double = 0
  private var lastTicket: UInt64 = 0
  /// The total weight of the groups that have a candidate.
  private var waitingWeight: Double = 0

  /// Streams and groups are numbered densely from 0, and their numbers may be reused.
  mutating func add(_ stream: Int, to group: Int) {
    while groups.count <= group { groups.append(Group()) }
    if stream == members.count { members.append(Member(group: group)) } else { members[stream] = Member(group: group) }
  }

  func group(of stream: Int) -> Int { members[stream].group }

  func isWaiting(_ stream: Int) -> Bool { members[stream].ticket != 0 }

  /// - Parameter credit: the bytes of missed turns that the stream's group may make up for.
  mutating func insert(_ stream: Int, demand: BudgetState.Demand, isLive: Bool, credit: Int) {
    let index: Int = members[stream].group
    let weight: Double = Double(max(1, demand.weight))
    if groups[index].ticket != 0 { waitingWeight += weight - groups[index].weight }
    groups[index].weight = weight
    if groups[index].ticket == 0 {
      groups[index].served = max(groups[index].served, virtualTime - Double(credit) / weight)
    }
    let earliest: Int = isLive ? groups[index].live.virtualTime - Self.liveCredit : groups[index].backlog.virtualTime
    let start: Int = members[stream].isLive == isLive ? max(members[stream].served, earliest) : earliest
    lastTicket += 1
    members[stream] = Member(group: index, served: start, ticket: lastTicket, isLive: isLive)
    // Among streams that were served equally, a shorter backlog goes first.
    let request: Request = Request(
      stream: stream, demand: demand, ticket: lastTicket, rank: start + min(demand.backlog, 1 << 20) / 8)
    if isLive { groups[index].live.requests.insert(request) } else { groups[index].backlog.requests.insert(request) }
    nominate(in: index)
  }

  /// The fraction of the link that is due to a group which is missing from the queue while others wait; otherwise 0.
  func shareOfAbsent(_ group: Int) -> Double {
    groups[group].ticket == 0 && waitingWeight > 0 ? groups[group].weight / (groups[group].weight + waitingWeight) : 0
  }

  /// The request whose turn it is.
  var first: Candidate? { candidates.min }

  /// Removes the first request, which is granted `bytes`.
  mutating func serveFirst(bytes: Int) {
    guard let first else { return }
    let (stream, index): (Int, Int) = (first.request.stream, first.group)
    // A request that went ahead of its turn says nothing about how far the others have been served.
    if !first.isUrgent || waitingWeight == groups[index].weight { virtualTime = max(virtualTime, first.start) }
    if members[stream].isLive {
      groups[index].live.virtualTime = max(groups[index].live.virtualTime, members[stream].served)
    } else {
      groups[index].backlog.virtualTime = max(groups[index].backlog.virtualTime, members[stream].served)
    }
    charge(bytes, to: stream)
    remove(stream)
  }

  /// Corrects the bytes that a stream was granted by the difference to those that it used.
  mutating func charge(_ bytes: Int, to stream: Int) {
    let index: Int = members[stream].group
    members[stream].served += bytes
    groups[index].served += Double(bytes) / groups[index].weight
    if !members[stream].isLive {
      groups[index].liveLead = max(0, groups[index].liveLead - max(0, bytes) * Self.liveRatio)
    } else if !groups[index].backlog.requests.isEmpty {
      groups[index].liveLead = max(0, groups[index].liveLead + bytes)
    }
  }

  mutating func remove(_ stream: Int) {
    guard isWaiting(stream) else { return }
    members[stream].ticket = 0
    nominate(in: members[stream].group)
  }

  /// Replaces a group's candidate.
  private mutating func nominate(in index: Int) {
    groups[index].live.dropWithdrawn(members)
    groups[index].backlog.dropWithdrawn(members)
    if groups[index].ticket != 0 { waitingWeight -= groups[index].weight }
    groups[index].ticket = 0
    while let first, groups[first.group].ticket != first.ticket { candidates.removeMin() }
    let (live, backlog): (Request?, Request?) = (groups[index].live.requests.min, groups[index].backlog.requests.min)
    guard let request = groups[index].liveLead < Self.liveCredit ? live ?? backlog : backlog ?? live else { return }
    let start: Double = groups[index].served
    let isUrgent: Bool = request == live && (start - virtualTime) * groups[index].weight < Double(Self.liveCredit)
    lastTicket += 1
    waitingWeight += groups[index].weight
    groups[index].ticket = lastTicket
    candidates.insert(Candidate(request: request, isUrgent: isUrgent, group: index, start: start, ticket: lastTicket))
  }
}

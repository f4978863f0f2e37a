import Statistics

/// The result of `meridian replication cost`.
package struct CostReport: Encodable, Sendable {
  /// A shorter period is not projected to a month.
  private static let shortestPeriod: Double = 60
  private static let monthSeconds: Double = 30 * 86_400

  struct Usage: Encodable, Sendable {
    let bytes: UInt64
    let wireBytes: UInt64
    let ratio: Double?
    let wireBytesPerMonth: Double?
    let cost: Double?
    let costPerMonth: Double?

    init(_ count: LinkTraffic.Count, perMonth: Double?, price: Double?) {
      (bytes, wireBytes, wireBytesPerMonth) = (count.bytes, count.wireBytes, perMonth)
      ratio = count.wireBytes == 0 ? nil : Double(count.bytes) / Double(count.wireBytes)
      cost = price.map { Double(count.wireBytes) / 1e9 * $0 }
      costPerMonth = price.flatMap { price in perMonth.map { $0 / 1e9 * price } }
    }
  }

  struct Link: Encodable, Sendable {
    let from: String
    let to: String
    /// The longest period of any broker.
    let periodSeconds: Double
    let brokerPeriodSeconds: [String: Double]
    let total: Usage
    let namespaces: [String: Usage]
  }

  let pricePerGB: Double?
  let links: [Link]
  let total: Usage
  let unknown: [UnknownSource]
  let notAsked: [String]

  package init(_ reports: [BrokerReports<LinkTraffic>], pricePerGB: Double?) {
    let links: [Link] = reports.flatMap { report in
      Set(report.brokers.flatMap { $0.items ?? [] }.map(\.to)).sorted().map { Self.link(to: $0, report, pricePerGB) }
    }
    let counts: [LinkTraffic.Count] = reports.flatMap(\.brokers).flatMap { $0.items ?? [] }.flatMap(\.namespaces.values)
    let projected: [Double] = links.compactMap(\.total.wireBytesPerMonth)
    (self.pricePerGB, self.links) = (pricePerGB, links)
    total = Usage(
      counts.reduce(.zero, +), perMonth: projected.count == links.count ? projected.reduce(0, +) : nil,
      price: pricePerGB)
    unknown = reports.flatMap(\.unknown)
    notAsked = Set(links.map(\.to)).subtracting(reports.map(\.region)).sorted()
  }

  private static func link(to remote: String, _ report: BrokerReports<LinkTraffic>, _ price: Double?) -> Link {
    var periods: [String: Double] = [:]
    var counts: [String: LinkTraffic.Count] = [:]
    for answer in report.brokers {
      guard let traffic = answer.items?.first(where: { $0.to == remote }) else { continue }
      periods[answer.broker] = traffic.seconds
      counts.merge(traffic.namespaces, uniquingKeysWith: +)
    }
    // Adding up each broker's own rate would count a topic twice after it has moved to a new broker.
    let period: Double = periods.values.max() ?? 0
    func usage(_ count: LinkTraffic.Count) -> Usage {
      Usage(
        count, perMonth: period < shortestPeriod ? nil : Double(count.wireBytes) / period * monthSeconds, price: price)
    }
    return Link(
      from: report.region, to: remote, periodSeconds: period, brokerPeriodSeconds: periods,
      total: usage(counts.values.reduce(.zero, +)), namespaces: counts.mapValues(usage))
  }

  package static func table(hasPrice: Bool) -> FittingTable {
    let titles: [String] = ["BEFORE", "AFTER", "RATIO", "PER MONTH"] + (hasPrice ? ["COST", "COST/MONTH"] : [])
    let figures: [FittingTable.Column] = titles.map { .init(title: $0, isRight: true) }
    return FittingTable(columns: [.init(title: "LINK / NAMESPACE")] + figures + [.init(title: "PERIOD")])
  }

  /// Sorting keeps the namespaces under their link, and the total last.
  package func lines(_ layout: TableLayout = TableLayout()) -> [String] {
    let omissions: [String] = LinkText.omissions(unknown, notAsked: notAsked)
    guard !links.isEmpty else {
      return unknown.isEmpty ? ["There are no links, because no namespace is replicated."] : omissions
    }
    var table: FittingTable = Self.table(hasPrice: pricePerGB != nil)
    func row(of link: Link) -> [String] {
      cells("\(link.from):\(link.to)", link.total, period: Humanize.seconds(link.periodSeconds))
    }
    for link in layout.sort?.apply(to: links, columns: table.columns, cells: row) ?? links {
      table.rows += LinkText.rows(row(of: link), layout)
      let namespaces: [[String]] = link.namespaces.sorted {
        ($1.value.wireBytes, $0.key) < ($0.value.wireBytes, $1.key)
      }
      .map { cells($0.key, $0.value) }
      for namespace in layout.sort?.apply(to: namespaces, columns: table.columns, cells: { $0 }) ?? namespaces {
        table.rows += LinkText.rows(namespace, layout).map { ["  " + $0[0]] + $0.dropFirst() }
      }
    }
    table.rows.append(cells(unknown.isEmpty ? "total" : "total (incomplete)", total))
    return LinkText.sections([
      table.lines(TableLayout(width: layout.width)), omissions, notes.flatMap(LinkText.paragraph),
    ])
  }

  private func cells(_ name: String, _ usage: Usage, period: String = "") -> [String] {
    func size(_ bytes: Double?) -> String { bytes.map { LinkText.decimal($0, "B") } ?? "-" }
    func money(_ amount: Double?) -> String {
      amount.map { $0 > 0 && $0 < 0.005 ? "<0.01" : Humanize.fixed($0, digits: $0 < 100_000 ? 2 : 0) } ?? "-"
    }
    var cells: [String] = [
      size(Double(usage.bytes)), size(Double(usage.wireBytes)),
      usage.ratio.map { Humanize.fixed($0, digits: 1) + "x" } ?? "-", size(usage.wireBytesPerMonth),
    ]
    if pricePerGB != nil { cells += [money(usage.cost), money(usage.costPerMonth)] }
    return [name] + cells + [period]
  }

  private var notes: [String] {
    var notes: [String] = [
      "BEFORE and AFTER refer to link compression. PER MONTH is 30 days at the period's average rate.",
      "Counts start again when a broker restarts. They exclude TLS and TCP overhead and control traffic.",
    ]
    for link in links {
      guard let youngest = link.brokerPeriodSeconds.min(by: { $0.value < $1.value }),
        link.periodSeconds - youngest.value > max(10, link.periodSeconds / 100)
      else { continue }
      notes.append(
        "\(link.from):\(link.to): broker \(youngest.key) has counted for only \(Humanize.seconds(youngest.value)). "
          + "If it was restarted, the link's totals and projections are too low.")
    }
    if total.wireBytesPerMonth == nil { notes.append("A projection needs a period of at least one minute.") }
    if pricePerGB == nil { notes.append("Pass --price-per-gb to see the cost.") }
    return notes
  }
}

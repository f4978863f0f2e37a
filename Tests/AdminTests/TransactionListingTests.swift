import Catalog
import PulsarWire
import Statistics
import TestSupport
import Testing

@testable import Admin
@testable import Transactions

@Suite(.oneCore) struct TransactionListingTests {
  private let orders = "persistent://demo/shop/orders-partition-1"
  private let audit = "persistent://demo/books/audit"

  private func view() throws -> CoordinatorView {
    var view = CoordinatorView(number: 0)
    let (orders, audit) = (try TopicName(self.orders), try TopicName(self.audit))
    view.open = [
      .init(
        id: TransactionID(coordinator: 0, number: 5),
        terms: .init(role: "app", openedAtMs: 90_000, deadlineMs: 150_000),
        status: .open, topics: [orders]),
      .init(
        id: TransactionID(coordinator: 0, number: 6), terms: .init(role: "", openedAtMs: 99_000, deadlineMs: 150_000),
        status: .committing, topics: []),
    ]
    view.undecided = [(orders, Int64(50_000)), (audit, 40_000)].map {
      .init(
        id: TransactionID(coordinator: 0, number: 9), namespace: $0.namespace, region: "eu", epoch: 1, topics: [$0],
        messages: 1, sinceMs: $1)
    }
    (view.lastNumber, view.openCount, view.undecidedCount) = (6, 2, 2)
    return view
  }

  @Test func listsTheOldestFirstAndFilters() throws {
    let views = [try view()]
    let rows = TransactionListing(nowMs: 100_000).rows(of: views)
    #expect(rows.map(\.id) == ["0:9", "0:5", "0:6"])
    #expect(rows.map(\.state) == ["undecided", "open", "committing"])
    #expect(rows.map(\.ageSeconds) == [60, 10, 1])
    #expect(rows.map(\.secondsLeft) == [nil, 50, nil])
    #expect(rows.map(\.role) == [nil, "app", nil])
    #expect(rows[0].topics == [audit, orders])
    let byNamespace = TransactionListing(namespace: try NamespaceName("demo/books"), nowMs: 100_000)
    #expect(byNamespace.rows(of: views).map(\.id) == ["0:9"])
    let byTopic = TransactionListing(topic: try TopicName("persistent://demo/shop/orders"), nowMs: 100_000)
    #expect(byTopic.rows(of: views).map(\.id) == ["0:9", "0:5"])
    #expect(TransactionListing(minimumAgeSeconds: 11, nowMs: 100_000).rows(of: views).map(\.id) == ["0:9"])
  }

  @Test func aTopicThatDidNotAnswerIsNotReportedAsFree() throws {
    var rows = TransactionListing(nowMs: 100_000).rows(of: [try view()])
    var status = TopicTransactionStatus()
    (status.heldBackBy, status.heldBackSeconds) = ("0:5", 8)
    TransactionListing.addHeldTopics(to: &rows, from: [orders: status])
    #expect(rows.map { $0.holdsBack?.map(\.topic) } == [nil, [orders], []])
  }

  @Test func readsBothFormsOfAnID() throws {
    #expect(try TransactionAdmin.id("1:17") == TransactionID(coordinator: 1, number: 17))
    #expect(try TransactionAdmin.id("(1,17)") == TransactionID(coordinator: 1, number: 17))
    for text in ["", "1", "1:", "1:2:3", "-1:2", "()", "(1:2)", "1:99999999999999999999"] {
      #expect(throws: AdminFailure.self) { try TransactionAdmin.id(text) }
    }
  }

  @Test func pulsarsBodies() throws {
    let view = try view()
    #expect(PulsarTransactionBodies.CoordinatorStats(view).lowWaterMark == 4)
    var (status, part) = (TopicTransactionStatus(), TopicTransactionStatus.Part(startPosition: nil))
    part.acknowledgements = [.init(subscription: "s", cumulativePosition: "3:4")]
    status.parts = ["0:5": part]
    let body = PulsarTransactionBodies.Metadata(view.open[0], [try TopicName(orders): status])
    #expect(body.txnId == "(0,5)" && body.status == "OPEN" && body.timeoutAt == 60_000)
    #expect(body.producedPartitions.isEmpty)
    #expect(body.ackedPartitions[orders]?["s"]?.cumulativeAckPosition == "3:4")
  }

  @Test func aNamespaceReportsItsLongestWait() throws {
    var metrics = TopicMetrics(cluster: "us")
    for (name, seconds) in [("a", 7.0), ("b", 30)] {
      var stats = TopicStats()
      stats.transactions = TopicTransactionStatus()
      stats.transactions?.heldBackSeconds = seconds
      metrics.add(try TopicName("persistent://demo/shop/\(name)"), stats)
    }
    #expect(metrics.byNamespace.filter { $0.name == "meridian_txn_held_back_seconds" }.map(\.value) == [30])
    let all = metrics.samples + TransactionMetrics.coordinator(try view(), cluster: "us")
    let described = (MetricGroup.transactionCoordinators.metrics + MetricGroup.topicTransactions.metrics).map(\.name)
    #expect(Set(all.map(\.name).filter { $0.contains("_txn_") }) == Set(described))
  }

  @Test func routesRefuseBadInput() async throws {
    try await AdminFixture.run { api in
      #expect(await api.status("GET", "/meridian/v1/transactions") == 200)
      #expect(await api.status("GET", "/meridian/v1/transactions?olderThanSeconds=-1") == 400)
      #expect(await api.status("GET", "/meridian/v1/transactions/x") == 400)
      #expect(await api.status("POST", "/meridian/v1/transactions/9:1/abort") == 404)
      #expect(await api.status("POST", "/admin/v3/transactions/abortTransaction/0/1") == 503)
    }
  }
}

import Catalog
import JSONCoding
import TestSupport
import Testing

@testable import Admin

@Suite(.oneCore) struct TopicPageTests {
  private static let routes = ["/admin/v2/persistent/public/default", "/admin/v2/namespaces/public/default/topics"]
  private let prefix = "persistent://public/default/"

  private func withTopics(_ body: (AdminFixture) async throws -> Void) async throws {
    try await AdminFixture.run { admin in
      for name in [
        "A", "__change_events", "__transaction_buffer_snapshot", "__transaction_pending_ack", "b", "c", "d", "\u{e9}",
      ] {
        try await admin.broker.creator.createTopic(try TopicName(prefix + name), properties: [:])
      }
      try await body(admin)
    }
  }

  private func page(_ admin: AdminFixture, _ target: String) async throws -> [String] {
    let text = await admin.call("GET", target).text
    return try PolicyJSON.decode([String].self, from: Array(text.utf8), what: "page").map {
      String($0.dropFirst(prefix.count))
    }
  }

  @Test(arguments: routes) func pagesFollowEachOtherInTheOrderOfEncodedNames(route: String) async throws {
    try await withTopics { admin in
      let all = "\(route)?includeSystemTopic=true"
      let pages: [(query: String, names: [String])] = [
        ("limit=3", ["\u{e9}", "A", "__change_events"]),
        (
          "limit=3&after=\(prefix)__change_events", ["__transaction_buffer_snapshot", "__transaction_pending_ack", "b"]
        ),
        ("limit=3&after=\(prefix)b", ["c", "d"]), ("limit=3&after=\(prefix)d", []),
        // The last topic of a page may be deleted before the next request.
        ("after=\(prefix)bb", ["c", "d"]),
      ]
      for (query, expected) in pages {
        let names = try await page(admin, "\(all)&\(query)")
        #expect(names == expected, "\(query)")
      }
    }
  }

  @Test(arguments: routes) func hiddenTopicsDoNotShortenAPage(route: String) async throws {
    try await withTopics { admin in
      let names = try await page(admin, "\(route)?limit=2&after=\(prefix)A")
      #expect(names == ["b", "c"])
    }
  }

  @Test(arguments: routes) func invalidRequestsAreRefused(route: String) async throws {
    try await withTopics { admin in
      for query in ["limit=0", "limit=-1", "limit=100001", "limit=x", "after=persistent://public/other/t"] {
        #expect(await admin.status("GET", "\(route)?\(query)") == 400, "\(query)")
      }
      #expect(await admin.status("GET", "\(route)?limit=100000") == 200)
      #expect(await admin.status("GET", route.replacing("default", with: "missing") + "?limit=1") == 404)
    }
  }

  @Test(arguments: [0, 1, 5000, 15_001]) func aWholeListingIsOneArray(count: Int) async throws {
    let names = try (0..<count).map { try TopicName($0 / 5000 == 1 ? "__\($0)" : "t\"\($0)") }
    let response = try await AdminResponse.topics(names, where: { !$0.localName.hasPrefix("__") })
    #expect(try response.body == PolicyJSON.encode(names.filter { $0.localName.hasPrefix("t") }))
  }
}

import TestSupport
import Testing

@testable import EventLoops

@Suite(.oneCore) struct ControlGroupsTests {
  private func groups(_ membership: String, _ files: [String: String]) -> ControlGroups {
    ControlGroups {
      $0 == "/proc/self/cgroup" ? membership : files[String($0.dropFirst("/sys/fs/cgroup/".count))] ?? ""
    }
  }

  @Test func theSmallestLimitOnThePathApplies() {
    let service = groups(
      "0::/system.slice/meridian.service\n",
      [
        "system.slice/meridian.service/memory.max": "268435456\n", "system.slice/memory.max": "max\n",
        "system.slice/meridian.service/cpu.max": "150000 100000\n", "system.slice/cpu.max": "50000 100000\n",
        "user.slice/memory.max": "1\n",
      ])
    #expect(service.memoryLimit == 256 << 20)
    #expect(service.cpuQuota == 0.5)
  }

  @Test func version1ContainerSeesItsGroupAtTheRoot() {
    let container = groups(
      "5:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n",
      [
        "memory/memory.limit_in_bytes": "1024\n", "cpu/cpu.cfs_quota_us": "150000\n",
        "cpu/cpu.cfs_period_us": "100000\n",
      ])
    #expect(container.memoryLimit == 1024)
    #expect(container.cpuQuota == 1.5)
  }

  @Test func theSmallestKindOfMemoryLimitApplies() {
    #expect(groups("0::/\n", ["memory.max": "max\n", "memory.high": "512\n"]).memoryLimit == 512)
    #expect(groups("0::/\n", ["memory.max": "256\n", "memory.high": "512\n"]).memoryLimit == 256)
    let files: [String: String] = [
      "memory/memory.limit_in_bytes": "9223372036854771712\n",
      "memory/memory.stat": "cache 1\nhierarchical_memory_limit 512\ntotal_cache 1\n",
    ]
    #expect(groups("5:memory:/docker/abc\n", files).memoryLimit == 512)
  }

  @Test func unlimitedGroupsHaveNoLimit() {
    let free = groups(
      "0::/\n3:cpu:/\n",
      [
        "memory.max": "max\n", "cpu.max": "max 100000\n", "cpu/cpu.cfs_quota_us": "-1\n",
        "cpu/cpu.cfs_period_us": "100000\n",
      ])
    #expect(free.memoryLimit == nil)
    #expect(free.cpuQuota == nil)
    #expect(Double(System.coreCount) >= System.cpuCapacity && System.cpuCapacity > 0)
  }
}

"""docs/reference/metrics.md, policies.md and error-codes.md"""

import collections
import json

from markdown_text import Record, code, codes, contents, escape, page, sentence, table

METRICS = """
Brokers, bookies and proxies serve `/metrics` in the Prometheus text format. Scrape every process, because each one
reports only its own part. [Monitoring](../guides/monitoring.md) covers dashboards and alerts.

```sh tested
curl -fsS http://localhost:18080/metrics | grep meridian_link_behind_seconds
```

- **Names** are those of Apache Pulsar and BookKeeper where the meaning is the same. Names that contain `meridian` are
  specific to Meridian.
- **Counters** start at 0 when the process starts, or when the topic is loaded.
- **Summaries** have `_sum` and `_count` series that cover the life of the process. Series with `success="false"` count
  failures. The quantiles (0.5, 0.75, 0.95, 0.99, 0.999, 0.9999 and 1.0) cover the last one to two minutes. They are
  interpolated within buckets, and are `NaN` if there were no observations.
- **Cardinality.** With `exposeTopicLevelMetricsInPrometheus=false`, a broker reports one series per namespace instead of
  one per topic, and omits timestamps, averages and quotas.
- **`/metrics?scope=region`** returns the topic metrics of all brokers, with the extra label `broker`.
"""

POLICIES = """
A topic's policy overrides its namespace's policy, which overrides the broker's [configuration](configuration.md).
[Policies](../concepts/policies.md) explains how they apply.

- **policy** is the field's name in the output of `meridian namespaces policies`. The [REST API reference](rest-api.md#namespace-policies)
  lists the routes.
- **command** is the name that follows `get-`, `set-` and `remove-` in `meridian namespaces` and `meridian topics`, as in
  `meridian namespaces set-retention`. If it is empty, the policy has either commands of its own or only REST routes.
- **default** is the built-in value, in the JSON form that the REST API uses. For rates, TTLs and `max_` limits,
  0 means unlimited. A retention of 0 keeps no acknowledged messages.
- **sync** is *synced* if [policy sync](../concepts/policies.md#policy-sync) copies the policy to the namespace's other regions,
  *global only* if it reaches them only as a [global topic policy](../concepts/policies.md#global-topic-policies), and *regional* if no other
  region can set it.
"""

ERRORS = """
When a [REST API](rest-api.md) request fails, the response has an HTTP status of 400 or above and a JSON body with these
fields:

| field | description |
| --- | --- |
| `code` | One of the codes below. Match on this field in scripts. Later releases may add codes. |
| `reason` | An explanation for people. The wording can change between releases. |

Apache Pulsar sends only `reason`.
"""


def metrics(groups: list[Record]) -> str:
    names = collections.Counter(metric["name"] for group in groups for metric in group["metrics"])
    if repeated := [name for name, count in names.items() if count > 1]:
        raise SystemExit(f"metrics described twice in Sources/Admin/Metrics/Descriptions: {', '.join(repeated)}")
    blocks = [METRICS, contents(group["title"] for group in groups)]
    for group in groups:
        rows = (
            [code(metric["name"]), metric["type"], codes(group["labels"] + metric["labels"]), escape(metric["help"])]
            for metric in group["metrics"]
        )
        blocks += [f"## {group['title']}", group["note"], table(["metric", "type", "labels", "description"], rows)]
    return page("Metrics reference", "Sources/Admin/Metrics/Descriptions", blocks)


def policy_cells(policy: Record) -> list[str]:
    levels = [level for level in ("namespace", "topic") if level in policy]
    description = sentence(policy["summary"])
    if policy["isForSuperusers"]:
        description += " Only a superuser can set it on a namespace."
    sync = "synced" if not policy["isRegional"] else "global only" if policy["canArrive"] else "regional"
    return [code(policy[levels[0]]["key"]), description, ", ".join(levels), sync]


def policy_row(policy: Record) -> list[str]:
    names = {level: policy[level]["command"] for level in ("namespace", "topic") if "command" in policy.get(level, {})}
    command = codes(set(names.values()))
    if len(set(names.values())) > 1:
        command = f"{code(names['namespace'])} (topics: {code(names['topic'])})"
    default = json.dumps(policy["defaultValue"], sort_keys=True) if "defaultValue" in policy else ""
    return [*policy_cells(policy), command, code(default)]


def policies(all_policies: list[Record]) -> str:
    headings = ["policy", "description", "level", "sync"]
    blocks = [
        POLICIES,
        "## Supported policies",
        table([*headings, "command", "default"], (policy_row(p) for p in all_policies if "missing" not in p)),
        "## Ignored policies",
        "These policies are stored and returned, so that scripts written for Pulsar keep working, but they have no effect "
        "for the reason given. The response to a request that sets one has a `Warning` header with that reason. "
        "The policies for authorization are ignored only while `authorizationEnabled` is not set.",
        table(
            [*headings, "ignored because"],
            ([*policy_cells(p), sentence(p["missing"])] for p in all_policies if "missing" in p),
        ),
    ]
    return page("Policy reference", "Sources/Catalog/Policies/PolicyTable.swift", blocks)


def error_codes(errors: list[Record]) -> str:
    rows = ([code(error["code"]), str(error["status"]), sentence(error["meaning"])] for error in errors)
    return page(
        "Error codes", "AdminErrorCode in Sources/AdminAPI", [ERRORS, table(["code", "HTTP status", "meaning"], rows)]
    )

"""docs/reference/configuration.md"""

from collections.abc import Iterator

from markdown_text import Record, code, codes, contents, escape, page, sentence, table

INTRODUCTION = """
These are the keys of the file that `--config` passes to `meridian standalone`, `meridian broker` and
`meridian bookie run`. The file can contain JSON, YAML or `key=value` lines. Command-line flags override the file.
An empty value closes a plaintext port, is an error for a security switch, and otherwise means the default.
An unknown key is an error. Changes take effect after a restart. Keys marked **Dynamic** can also be
[changed at run time](../guides/configure.md#change-settings-without-a-restart).

`meridian config show` prints the effective values, and `meridian config explain KEY` describes one key.
See [the guide](../guides/configure.md) for examples. In the tables, an empty default means "not set".
"""

# The settings tables in the code keep related keys together. Each key below starts a new section.
BROKER_SECTIONS = {
    "clusterName": "addresses, ports and logging",
    "loadBalancerEnabled": "load balancing",
    "tlsCertificateFilePath": "TLS",
    "authenticationEnabled": "authentication",
    "authorizationEnabled": "authorization and audit log",
    "maxPendingConnections": "limits for unauthenticated clients and HTTP",
    "metadataStoreUrl": "metadata store",
    "bootstrapNamespaces": "topics and timeouts",
    "ttlDurationDefaultInSeconds": "policy defaults and replication",
    "maxMessageSize": "size, connection and rate limits",
    "maxUnackedMessagesPerConsumer": "message delivery",
    "managedLedgerDefaultEnsembleSize": "ledgers and cache",
    "bookkeeperClientTimeoutInSeconds": "connections to bookies",
}
BOOKIE_SECTIONS = {
    "metadataStoreUrl": "identity, directories and metadata store",
    "tlsProviderFactoryClass": "TLS",
    "httpServerHost": "HTTP port and access control",
    "ensemblePlacementPolicy": "replica placement",
}
STORAGE_SECTIONS = {
    "numberOfBookies": "journal, caches and reads",
    "gcWaitTime": "garbage collection and scrubbing",
    "diskUsageThreshold": "disk usage",
    "lostBookieRecoveryDelay": "auto-recovery",
}


def description(setting: Record) -> str:
    return escape(setting["meaning"]) + (" **Dynamic.**" if setting["isDynamic"] else "")


def sections(prefix: str, settings: list[Record], titles: dict[str, str]) -> Iterator[str]:
    starts = [index for index, setting in enumerate(settings) if setting["key"] in titles]
    if len(starts) != len(titles) or starts[0] != 0:
        raise SystemExit(f"the {prefix} settings were renamed or reordered; update the sections in {__file__}")
    for start, end in zip(starts, [*starts[1:], len(settings)]):
        yield f"### {prefix}: {titles[settings[start]['key']]}"
        rows = ([code(s["key"]), code(s["defaultValue"]), description(s)] for s in settings[start:end])
        yield table(["key", "default", "description"], rows)


def render(configuration: Record) -> str:
    broker, standalone, bookie = (configuration["settings"][role] for role in ("broker", "standalone", "bookie"))
    storage = [setting for setting in standalone if setting not in broker]
    parts = {
        "Broker settings": [
            "These keys apply to `meridian broker` and `meridian standalone`.",
            *sections("Broker", broker, BROKER_SECTIONS),
        ],
        "Storage settings": [
            "These keys apply to `meridian bookie run`, and to each bookie of `meridian standalone`. "
            "`numberOfBookies` applies only to `meridian standalone`.",
            *sections("Storage", storage, STORAGE_SECTIONS),
        ],
        "Bookie settings": [
            "These keys apply to `meridian bookie run`.",
            *sections("Bookie", [setting for setting in bookie if setting not in storage], BOOKIE_SECTIONS),
        ],
        "Aliases": [
            table(
                ["key", "alias of"], ([code(key), code(name)] for key, name in sorted(configuration["aliases"].items()))
            )
        ],
        "Unsupported settings": [
            "These keys of Pulsar and BookKeeper request a feature that Meridian lacks. A server refuses to start "
            "unless the key has the accepted value, or is listed above for that kind of server.",
            table(
                ["keys", "accepted value", "reason"],
                (
                    [codes(g["keys"]), escape(g["accepted"]), sentence(g["reason"])]
                    for g in configuration["unsupported"]
                ),
            ),
        ],
        "Settings that cause a warning": [
            "These keys are ignored, unless they are listed above for that kind of server. If a value requests "
            "behavior that Meridian lacks, the server logs a warning at startup, and `meridian config check` prints it.",
            table(
                ["keys", "no warning for", "warning"],
                ([codes(g["keys"]), escape(g["accepted"]), sentence(g["reason"])] for g in configuration["warned"]),
            ),
        ],
        "Ignored settings": [
            "These keys of Pulsar and BookKeeper are accepted and ignored, so that existing files work unchanged. "
            "A server logs the ignored keys of its file at startup.",
            table(["reason", "keys"], ([sentence(g["reason"]), codes(g["keys"])] for g in configuration["ignored"])),
        ],
    }
    blocks = [INTRODUCTION, contents(parts)]
    for title, part in parts.items():
        blocks += [f"## {title}", *part]
    return page("Configuration reference", "Sources/Region/Settings and Sources/Region/Configuration", blocks)

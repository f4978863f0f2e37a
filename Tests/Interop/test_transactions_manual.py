"""The Java example of docs/concepts/transactions.md runs as it is written."""

import os
import pathlib
import re
import subprocess

import pulsar

from java_transactions import needs_java
from meridian import Region, eventually
from topology import ROOT

PROGRAM = """
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.transaction.Transaction;

public class Example {
  public static void main(String[] arguments) throws Exception {
    try (PulsarClient client = PulsarClient.builder().serviceUrl(arguments[0]).enableTransaction(true).build()) {
      Consumer<byte[]> orders = client.newConsumer().topic("orders").subscriptionName("billing").subscribe();
      Producer<byte[]> invoices = client.newProducer().topic("invoices").create();
      client.newProducer().topic("orders").create().send("order 1".getBytes());
      EXAMPLE
    }
  }
}
"""


@needs_java
def test_the_java_example_turns_an_order_into_an_invoice(tmp_path):
    (example,) = re.findall(r"```java\n(.*?)```", (ROOT / "docs/concepts/transactions.md").read_text(), re.S)
    (tmp_path / "Example.java").write_text(PROGRAM.replace("EXAMPLE", example))
    (tmp_path / "conf").write_text("transactionCoordinatorEnabled=true\n")
    # Without the telemetry plugin that probes for a cloud's metadata server.
    jars = [str(jar) for jar in pathlib.Path(os.environ["PULSAR_HOME"]).glob("lib/*.jar") if "gcp-res" not in jar.name]
    region = Region(tmp_path).start(f"--config={tmp_path}/conf")
    client = pulsar.Client(region.url)
    try:
        invoices = client.subscribe("invoices", "s")
        options = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", ":".join(sorted(jars))]
        subprocess.run(["java", *options, "Example.java", region.url], cwd=tmp_path, timeout=180, check=True)
        assert invoices.receive(timeout_millis=30_000).data() == b"order 1"
        stats = "persistent/public/default/orders/stats"
        eventually(lambda: region.admin("GET", stats)["subscriptions"]["billing"]["msgBacklog"] == 0)
    finally:
        client.close()
        region.stop()

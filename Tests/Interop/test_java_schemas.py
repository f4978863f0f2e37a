"""Schemas, dead-letter topics and retry topics with Pulsar's Java client."""

import os
import pathlib
import shutil
import subprocess

import pytest

# The results of the same program against Apache Pulsar 4.0.8, except that it refuses the consumers of the last two cases.
EXPECTED = {
    **{f"{way}-{reader}": "m" for way in ["nack", "later"] for reader in ["bytes", "auto-bytes"]},
    **{f"{way}-{reader}": "7" for way in ["nack", "later"] for reader in ["avro", "auto-avro"]},
    "auto-produce": "BYTES 7",
    "names": "7 8",
    "json": "accepted accepted refused",
    "key-value": "accepted accepted refused",
    "nested-key-value": "accepted refused",
    "protobuf": "accepted accepted",
    "native": "accepted refused",
    "large-native": "accepted",
    "uploaded-key-value": "true 0 1",
    "active": "accepted",
    "no-auto-update": "refused accepted accepted 1",
}


@pytest.mark.skipif(
    "PULSAR_HOME" not in os.environ or not shutil.which("javac"), reason="PULSAR_HOME is not set, or there is no JDK"
)
def test_the_java_client_gets_the_same_results_as_from_pulsar(region):
    options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.environ["PULSAR_HOME"] + "/lib/*"]
    command = ["java", *options, pathlib.Path(__file__).with_name("SchemaClients.java"), region.url, region.admin_url]
    done = subprocess.run(command, capture_output=True, text=True, timeout=400)
    results = dict(line.split("\t", 2)[1:] for line in done.stdout.splitlines() if line.startswith("case\t"))
    assert results == EXPECTED, done.stderr

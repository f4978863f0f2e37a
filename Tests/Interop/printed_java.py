"""Runs a Java program whose client is built by the code that `meridian failover client-config` prints."""

import os
import pathlib
import re
import shutil

HAS_JAVA = "PULSAR_HOME" in os.environ and bool(shutil.which("java"))
PLACEHOLDER = 'throw new IllegalStateException("printed_java.py puts the printed settings here");'


def java_command(program, directory, setup, *options):
    """`setup` is the output of `--json`. Without settings in it, the program is not changed."""
    source = pathlib.Path(__file__).with_name(program)
    if "settings" in setup:
        client, _ = setup["settings"]["java"].split("Producer<byte[]> producer")
        imports = " ".join(re.findall(r"^// (import .*)", client, re.MULTILINE))
        text = imports + source.read_text().replace(PLACEHOLDER, client + "return client;")
        source = directory / program
        source.write_text(text)
    # Without the telemetry plugin that probes for a cloud's metadata server.
    jars = [str(jar) for jar in pathlib.Path(os.environ["PULSAR_HOME"]).glob("lib/*.jar") if "gcp-res" not in jar.name]
    small = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    return ["java", *small, *options, "-cp", ":".join(sorted(jars)), source]

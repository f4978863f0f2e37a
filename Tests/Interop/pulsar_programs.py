"""Pulsar's function runtime, functions worker and WebSocket service, configured as the guides describe."""

import base64
import contextlib
import json
import os
import pathlib
import socket
import subprocess
import zipfile

import yaml

from guarded import PLUGIN, PROVIDER
from meridian import eventually, free_ports

HOME = pathlib.Path(os.environ.get("PULSAR_HOME", "/nonexistent"))
# A reduced installation of Pulsar can lack Byte Buddy. Debian has it in libbyte-buddy-java.
BYTE_BUDDY = [*HOME.glob("lib/*byte-buddy*.jar"), *pathlib.Path("/usr/share/java").glob("byte-buddy.jar")][:1]
QUICK_START = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
STATE_IN_ZOOKEEPER = "org.apache.pulsar.functions.instance.state.PulsarMetadataStateStoreProviderImpl"
TOKEN_PLUGIN = f"{PLUGIN}AuthenticationToken"


class Programs(contextlib.AbstractContextManager):
    """One JVM that runs all programs against `site`. Its log is `java.log` in the directory."""

    def __init__(self, directory, site, ca):
        self.directory, self.site, self.ca = directory, site, ca
        self.zookeeper_port, self.worker_port, self.websocket_port = free_ports(3)
        self.package_store = f"zk://127.0.0.1:{self.zookeeper_port}/ledgers"
        self.worker_url = f"https://localhost:{self.worker_port}"
        self.jar, self.nar = directory / "examples.jar", directory / "connectors/examples.nar"

    def __enter__(self):
        # Without the telemetry plugin that probes for a cloud's metadata server.
        jars = [jar for jar in sorted(HOME.glob("lib/*.jar")) if "gcp-resources" not in jar.name]
        classes, path = self.directory / "classes", ":".join(map(str, jars + BYTE_BUDDY))
        sources = pathlib.Path(__file__).with_name("functions").glob("*.java")
        quick = [f"-J{option}" for option in QUICK_START]
        subprocess.run(["javac", *quick, "-proc:none", "-cp", path, "-d", classes, *sources], check=True)
        self.package(classes)
        options = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("java.io", "java.nio", "sun.net")]
        options += [f"-Djava.io.tmpdir={self.directory}", f"-Dlog4j.configurationFile={HOME}/conf/log4j2.yaml"]
        with open(self.directory / "java.log", "w") as log:
            self.jvm = subprocess.Popen(
                ["java", *QUICK_START, *options, "-cp", f"{classes}:{path}", "org.apache.pulsar.admin.cli.Programs"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                cwd=self.directory,
            )
        return self

    def __exit__(self, *_):
        self.jvm.kill()
        self.jvm.communicate()

    def package(self, classes):
        """Moves the examples off the class path, so that they can only be loaded from their packages."""
        self.nar.parent.mkdir()
        with zipfile.ZipFile(self.jar, "w") as jar, zipfile.ZipFile(self.nar, "w") as nar:
            for file in list(classes.glob("Examples*.class")):
                jar.write(file, file.name)
                nar.write(file, file.name)
                file.unlink()
            definition = {"name": "examples", "sourceClass": "Examples$Numbers", "sinkClass": "Examples$Lines"}
            nar.writestr("META-INF/services/pulsar-io.yaml", yaml.dump(definition))
            nar.writestr("META-INF/bundled-dependencies/", "")

    def run(self, *words):
        print(json.dumps(list(map(str, words))), file=self.jvm.stdin, flush=True)
        succeeded, output = json.loads(self.jvm.stdout.readline() or '[false, ""]')
        assert succeeded, output + (self.directory / "java.log").read_text()[-3000:]
        return output

    def admin(self, line, url=None, role="admin"):
        credential = ["--auth-plugin", TOKEN_PLUGIN, "--auth-params", self.site.token(role)]
        return self.run("admin", "--admin-url", url or self.site.admin_url, *credential, *line.split())

    def wait_for(self, port):
        def is_decided():
            return self.jvm.poll() is not None or not socket.create_connection(("127.0.0.1", port)).close()

        eventually(is_decided, within=180, what=f"port {port} is open")
        assert self.jvm.poll() is None, (self.directory / "java.log").read_text()[-3000:]

    def conf(self, name, **settings):
        (self.directory / name).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return self.directory / name

    def instance(self, kind, name, **details):
        port, metrics_port = free_ports(2)
        details = {
            "className": "org.apache.pulsar.functions.api.utils.IdentityFunction",
            "autoAck": kind != "SINK",
        } | details
        details |= {"tenant": "acme", "namespace": "app", "name": name, "componentType": kind, "parallelism": 1}
        flags = {
            "function_details": json.dumps(details),
            "jar": self.jar,
            "instance_id": 0,
            "function_id": name,
            "function_version": 1,
            "cluster_name": self.site.name,
            "pulsar_serviceurl": self.site.tls_url,
            "tls_trust_cert_path": self.ca,
            "client_auth_plugin": TOKEN_PLUGIN,
            "client_auth_params": self.site.token("app"),
            "port": port,
            "metrics_port": metrics_port,
            "max_buffered_tuples": 100,
            "expected_healthcheck_interval": -1,
        }
        self.run("instance", *(f"--{key}={value}" for key, value in flags.items()))
        self.wait_for(metrics_port)

    def websocket_service(self):
        conf = self.conf(
            "websocket.conf",
            clusterName=self.site.name,
            webServicePort=self.websocket_port,
            brokerServiceUrlTls=self.site.tls_url,
            brokerClientTlsEnabled=True,
            brokerClientTrustCertsFilePath=self.ca,
            brokerClientAuthenticationPlugin=TOKEN_PLUGIN,
            brokerClientAuthenticationParameters=self.site.token("app"),
            authenticationEnabled=True,
            authenticationProviders=f"{PROVIDER}Token",
            tokenPublicKey=self.site.der_public_key(),
            authorizationEnabled=True,
            configurationMetadataStoreUrl="memory:websocket",
            superUserRoles="browser",
        )
        self.run("org.apache.pulsar.websocket.service.WebSocketServiceStarter", conf)
        self.wait_for(self.websocket_port)

    def zookeeper(self):
        settings = {"clientPortAddress": "127.0.0.1", "admin.enableServer": "false", "forceSync": "no"}
        conf = self.conf("zookeeper.conf", clientPort=self.zookeeper_port, dataDir=self.directory / "zk", **settings)
        self.run("org.apache.zookeeper.server.ZooKeeperServerMain", conf)
        self.wait_for(self.zookeeper_port)

    def bookie(self):
        self.run("initnewcluster", self.package_store)
        [port] = free_ports(1)
        conf = self.conf(
            "bookkeeper.conf",
            metadataServiceUri=self.package_store,
            bookiePort=port,
            advertisedAddress="127.0.0.1",
            allowLoopback=True,
            journalDirectories=self.directory / "journal",
            ledgerDirectories=self.directory / "ledgers",
            diskUsageThreshold=0.999,
        )
        self.run("org.apache.bookkeeper.server.Main", "--conf", conf)
        self.wait_for(port)

    def worker(self):
        settings = {
            "workerId": "one",
            "workerHostname": "localhost",
            "workerPortTls": self.worker_port,
            "tlsEnabled": True,
            "tlsCertificateFilePath": str(self.site.settings["tlsCertificateFilePath"]),
            "tlsKeyFilePath": str(self.site.settings["tlsKeyFilePath"]),
            "pulsarFunctionsCluster": self.site.name,
            "pulsarServiceUrl": self.site.tls_url,
            "pulsarWebServiceUrl": self.site.https_url,
            "brokerClientTrustCertsFilePath": self.ca,
            "tlsTrustCertsFilePath": self.ca,
            "brokerClientAuthenticationEnabled": True,
            "brokerClientAuthenticationPlugin": TOKEN_PLUGIN,
            "brokerClientAuthenticationParameters": self.site.token("admin"),
            "authenticationEnabled": True,
            "authenticationProviders": [f"{PROVIDER}Token"],
            "properties": {"tokenPublicKey": self.site.der_public_key()},
            "authorizationEnabled": True,
            "configurationMetadataStoreUrl": "memory:worker",
            "superUserRoles": ["admin", "deployer"],
            "stateStorageServiceUrl": f"zk:127.0.0.1:{self.zookeeper_port}",
            "stateStorageProviderImplementation": STATE_IN_ZOOKEEPER,
            "functionRuntimeFactoryClassName": "org.apache.pulsar.functions.runtime.thread.ThreadRuntimeFactory",
            "functionRuntimeFactoryConfigs": {"threadGroupName": "functions"},
            "connectorsDirectory": str(self.nar.parent),
            "downloadDirectory": str(self.directory / "download"),
            # These have values in Pulsar's functions_worker.yml, but no defaults.
            "pulsarFunctionsNamespace": "public/functions",
            "functionMetadataTopicName": "metadata",
            "clusterCoordinationTopicName": "coordinate",
            "functionAssignmentTopicName": "assignments",
            "schedulerClassName": "org.apache.pulsar.functions.worker.scheduler.RoundRobinScheduler",
            "numFunctionPackageReplicas": 1,
            "failureCheckFreqMs": 30_000,
            "rescheduleTimeoutMs": 60_000,
            "instanceLivenessCheckFreqMs": 30_000,
            "topicCompactionFrequencySec": 5,
        }
        (self.directory / "worker.yml").write_text(yaml.dump(settings))
        self.run("org.apache.pulsar.functions.worker.FunctionWorkerStarter", "-c", self.directory / "worker.yml")
        self.wait_for(self.worker_port)


class WebSocket(contextlib.AbstractContextManager):
    """A client for short JSON messages. `status` is the HTTP status of the handshake."""

    def __init__(self, port, path, token):
        with socket.create_connection(("127.0.0.1", port), timeout=120) as connection:
            self.stream = connection.makefile("rwb")
        self.stream.write(
            f"GET /ws/v2/{path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
            "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            f"Sec-WebSocket-Key: {base64.b64encode(os.urandom(16)).decode()}\r\n\r\n".encode()
        )
        self.stream.flush()
        self.status = int(self.stream.readline().split()[1])
        while self.stream.readline().strip():
            pass

    def __exit__(self, *_):
        self.stream.close()

    def send(self, **fields):
        text = json.dumps(fields).encode()
        assert len(text) < 126
        # A mask of zeros leaves the text as it is.
        self.stream.write(bytes([0x81, 0x80 | len(text), 0, 0, 0, 0]) + text)
        self.stream.flush()

    def receive(self):
        kind, length = self.stream.read(2)
        text = self.stream.read(int.from_bytes(self.stream.read(2)) if length == 126 else length)
        assert kind == 0x81, text
        return json.loads(text)

"""Tiered storage, against an S3 server that checks signatures and against a directory."""

import contextlib
import http.server
import json
import os
import random
import threading
import time

import pulsar
import pytest
import requests
from guarded import bearer
from meridian import eventually, quiet
from object_stores import EAGER, OffloadingRegion, s3_server, wait_for_rollover
from processes import run
from releases import V0_1_0
from sites import Sites
from verification import verify

AT_ONCE = {"managedLedgerOffloadThresholdInBytes": 0}
EVERYTHING = {"ledgerId": 2**62, "entryId": 0}


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    with s3_server(tmp_path_factory.mktemp("s3")) as server:
        yield server


@pytest.fixture(scope="module")
def broker(tmp_path_factory, store):
    """Has a bucket and credentials from the environment, but no threshold."""
    settings = EAGER | store.settings(store.bucket())
    settings |= {"managedLedgerOffloadSweepIntervalSeconds": 1, "managedLedgerOffloadSweepGraceMs": 0}
    with OffloadingRegion(tmp_path_factory.mktemp("broker"), store.variables, **settings) as region:
        yield region.start()


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), **EAGER) as sites:
        yield sites


def publish(region, topic, count=35, size=100):
    payloads = [random.Random(number).randbytes(size) for number in range(count)]
    with contextlib.closing(region.client()) as client:
        producer = client.create_producer(f"persistent://{topic}", batching_enabled=False)
        for payload in payloads:
            producer.send(payload)
            wait_for_rollover(region, topic)
    return payloads


def read(region, topic, count):
    with contextlib.closing(region.client()) as client:
        reader = client.create_reader(f"persistent://{topic}", pulsar.MessageId.earliest)
        payloads = [reader.read_next(20_000).data() for _ in range(count)]
        assert not reader.has_message_available()
        return payloads


def ledgers(region, topic):
    return region.admin("GET", f"persistent/{topic}/internalStats")["ledgers"]


def wait_until_only_offloaded(region, topic, count=3):
    def moved():
        return sum(ledger.get("bookkeeperDeleted", False) for ledger in ledgers(region, topic)) >= count

    eventually(moved, within=40, what=f"{count} ledgers of {topic} left the bookies")


def status(region, topic):
    return region.admin("GET", f"persistent/{topic}/offload")


def metric(region, name):
    lines = requests.get(f"{region.admin_url}/metrics", timeout=30).text.splitlines()
    return sum(float(line.rsplit("} ", 1)[1].split()[0]) for line in lines if line.startswith(name + "{"))


def cli(region, *arguments, code=0):
    return run(*arguments, "--admin-url", region.admin_url, code=code)


def directory_policy(path):
    path.mkdir(exist_ok=True)
    return {"managedLedgerOffloadDriver": "filesystem", "fileSystemURI": f"file://{path}"}


def test_offload_by_command_is_invisible_to_readers(broker, store):
    topic, bucket = "public/default/command", broker.settings["s3ManagedLedgerOffloadBucket"]
    payloads = publish(broker, topic)
    assert status(broker, topic)["status"] == "NOT_RUN"
    assert "no offload has run" in cli(broker, "topics", "offload-status", topic, "-w", code=1)
    assert "Nothing to offload" in cli(broker, "topics", "offload", topic, "--size-threshold", "1M")
    assert "triggered" in cli(broker, "topics", "offload", topic, "--size-threshold", "0")
    assert "success" in cli(broker, "topics", "offload-status", topic, "-w")
    wait_until_only_offloaded(broker, topic)
    listed = ledgers(broker, topic)
    assert [ledger["offloaded"] for ledger in listed] == [True, True, True, False]
    assert status(broker, topic)["firstUnoffloadedMessage"]["ledgerId"] == listed[3]["ledgerId"]
    stats = broker.admin("GET", f"persistent/{topic}/stats")
    assert stats["offloadedStorageSize"] == sum(ledger["size"] for ledger in listed[:3])
    assert stats["lastOffloadLedgerId"] == listed[2]["ledgerId"] and stats["lastOffloadSuccessTimeStamp"] > 0
    assert metric(broker, "pulsar_storage_offloaded_size") >= stats["offloadedStorageSize"]
    assert len(store.objects(bucket)) == 3

    broker.admin("PUT", f"persistent/{topic}/unload")
    assert read(broker, topic, len(payloads)) == payloads
    assert metric(broker, "meridian_offload_read_bytes_total") > 0
    with contextlib.closing(broker.client()) as client:
        consumer = client.subscribe(topic, "seeker", initial_position=pulsar.InitialPosition.Earliest)
        messages = [consumer.receive(20_000) for _ in payloads]
        consumer.seek(messages[13].message_id())
        assert consumer.receive(20_000).data() in payloads[13:15]
        consumer.seek(messages[0].publish_timestamp() - 1)
        assert consumer.receive(20_000).data() == payloads[0]

    broker.admin("DELETE", f"persistent/{topic}?force=true")
    eventually(lambda: not store.objects(bucket), what="the topic's objects are deleted")


def test_policies_override_by_field_and_data_outlives_them(broker, store, tmp_path):
    bucket, namespace = store.bucket(), "public/levels"
    broker.admin("PUT", f"namespaces/{namespace}")
    cli(broker, "namespaces", "set-offload-policies", namespace, "--bucket", bucket)
    cli(broker, "namespaces", "set-offload-threshold-in-seconds", namespace, "--time", "1s")
    cli(broker, "topics", "set-offload-policies", f"{namespace}/own", "-d", "filesystem", "--directory", tmp_path)
    payloads = {topic: publish(broker, f"{namespace}/{topic}") for topic in ("inherits", "own")}
    for topic in payloads:
        wait_until_only_offloaded(broker, f"{namespace}/{topic}")
    assert len(store.objects(bucket)) == 3 and len(list(tmp_path.rglob("*.ledger"))) == 3

    broker.admin("DELETE", f"namespaces/{namespace}/removeOffloadPolicies")
    cli(broker, "topics", "remove-offload-policies", f"{namespace}/own")
    for topic, sent in payloads.items():
        broker.admin("PUT", f"persistent/{namespace}/{topic}/unload")
        assert read(broker, f"{namespace}/{topic}", len(sent)) == sent

    retention = {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0}
    broker.admin("POST", f"namespaces/{namespace}/retention", retention)
    eventually(lambda: not store.objects(bucket) and not list(tmp_path.rglob("*.ledger")), what="retention applies")


def test_the_google_cloud_storage_driver(broker, store):
    topic, bucket = "public/default/gcs", store.bucket()
    policy = {
        "managedLedgerOffloadDriver": "google-cloud-storage",
        "gcsManagedLedgerOffloadBucket": bucket,
        "managedLedgerOffloadServiceEndpoint": store.url,
    }
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", policy | AT_ONCE)
    payloads = publish(broker, topic)
    wait_until_only_offloaded(broker, topic)
    assert len(store.objects(bucket)) == 3
    broker.admin("PUT", f"persistent/{topic}/unload")
    assert read(broker, topic, len(payloads)) == payloads
    broker.admin("DELETE", f"persistent/{topic}?force=true")
    eventually(lambda: not store.objects(bucket), what="the topic's objects are deleted")


def test_a_rejected_signature_is_reported_and_the_right_key_recovers(broker, store):
    topic, bucket = "public/default/signature", store.bucket()
    policy = store.policy(bucket) | AT_ONCE
    wrong = policy | {"s3ManagedLedgerOffloadCredentialSecret": "not-the-secret"}
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", wrong)
    payloads = publish(broker, topic)
    eventually(lambda: "SignatureDoesNotMatch" in status(broker, topic)["lastError"], what="the store refuses")
    assert not any(ledger["offloaded"] for ledger in ledgers(broker, topic))
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", policy)
    wait_until_only_offloaded(broker, topic)

    paths = [f"persistent/{topic}/{end}" for end in ("offloadPolicies?applied=true", "offload", "internalStats")]
    shown = [json.dumps(broker.admin("GET", path)) for path in [*paths, "brokers/configuration/runtime"]]
    for text in [*shown, (broker.directory / "log").read_text()]:
        assert store.secret not in text and "not-the-secret" not in text
    broker.admin("DELETE", f"persistent/{topic}/offloadPolicies")
    broker.admin("PUT", f"persistent/{topic}/unload")
    assert read(broker, topic, len(payloads)) == payloads


@pytest.mark.parametrize(
    "name, policy, reason",
    [
        ("directory", {"managedLedgerOffloadDriver": "filesystem"}, "needs fileSystemURI"),
        ("driver", {"managedLedgerOffloadDriver": "tape"}, "tape"),
        ("key", {"s3ManagedLedgerOffloadCredentialId": "id"}, "must be set together"),
        ("lag", {"managedLedgerOffloadDeletionLagInMillis": "soon"}, "expected an integer"),
        ("region", {"s3ManagedLedgerOffloadRegion": "a/b"}, "invalid region"),
    ],
)
def test_an_incomplete_policy_is_reported_and_loses_nothing(broker, name, policy, reason):
    topic = f"public/default/incomplete-{name}"
    answer = requests.post(
        f"{broker.admin_url}/admin/v2/persistent/{topic}/offloadPolicies", json=policy | AT_ONCE, timeout=30
    )
    assert answer.status_code == 204 and reason in answer.headers["Warning"]
    payloads = publish(broker, topic)
    assert reason in cli(broker, "topics", "offload-status", topic, code=1)
    assert reason in broker.admin("PUT", f"persistent/{topic}/offload", EVERYTHING, ok=(412,))["reason"]
    assert read(broker, topic, len(payloads)) == payloads
    assert not any(ledger["offloaded"] for ledger in ledgers(broker, topic))


@pytest.mark.skipif("MERIDIAN_WEED" in os.environ, reason="the second key comes from moto")
def test_a_rotated_key_is_remembered_and_a_wrong_one_is_not(broker, store):
    topic, policy, iam = "public/default/rotated", store.policy(store.bucket()) | AT_ONCE, store.service("iam")
    path, secret = f"persistent/{topic}/offloadPolicies", "s3ManagedLedgerOffloadCredentialSecret"
    old = iam.create_access_key(UserName="broker")["AccessKey"]
    old_fields = {"s3ManagedLedgerOffloadCredentialId": old["AccessKeyId"], secret: old["SecretAccessKey"]}
    broker.admin("POST", path, policy | old_fields)
    payloads = publish(broker, topic)
    wait_until_only_offloaded(broker, topic)
    broker.admin("POST", path, policy)
    iam.delete_access_key(UserName="broker", AccessKeyId=old["AccessKeyId"])

    answer = requests.post(f"{broker.admin_url}/admin/v2/{path}", json=policy | {secret: "mistyped"}, timeout=30)
    assert "Failed to verify" in answer.headers["Warning"]
    payloads += publish(broker, topic)
    eventually(lambda: status(broker, topic)["status"] == "ERROR")
    # An incomplete policy, so that the failed upload does not move to the broker's bucket.
    broker.admin("POST", path, {"managedLedgerOffloadDriver": "filesystem"})
    broker.admin("PUT", f"persistent/{topic}/unload")
    assert read(broker, topic, len(payloads)) == payloads


def test_ledgers_stay_readable_when_their_topic_no_longer_inherits_the_key(store, tmp_path):
    topic, endpoint = "public/default/t", "s3ManagedLedgerOffloadServiceEndpoint"
    path, policy = "namespaces/public/default/offloadPolicies", store.policy(store.bucket())
    with OffloadingRegion(tmp_path, **EAGER) as region:
        region.start().admin("POST", path, policy)
        region.admin("POST", f"persistent/{topic}/offloadPolicies", {endpoint: store.url} | AT_ONCE)
        payloads = publish(region, topic, count=12)
        wait_until_only_offloaded(region, topic, count=1)
        region.admin("POST", path, policy | {endpoint: f"http://localhost:{store.port}"})
        region.admin("PUT", f"persistent/{topic}/unload")
        assert read(region, topic, len(payloads)) == payloads


def test_the_sweep_removes_an_abandoned_upload_and_keeps_foreign_objects(broker, store):
    topic, bucket = "public/default/sweep", store.bucket()
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", store.settings(bucket) | AT_ONCE)
    payloads = publish(broker, topic)
    wait_until_only_offloaded(broker, topic)
    store.s3.put_object(Bucket=bucket, Key="notes.txt", Body=b"mine")
    kept = store.objects(bucket)
    store.s3.create_multipart_upload(Bucket=bucket, Key=kept[0])
    eventually(lambda: not store.uploads(bucket), what="the upload is aborted")
    assert store.objects(bucket) == kept and read(broker, topic, len(payloads)) == payloads


def test_a_damaged_object_is_named_and_never_skipped(broker, tmp_path):
    topic = "public/default/damaged"
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", directory_policy(tmp_path) | AT_ONCE)
    payloads = publish(broker, topic)
    wait_until_only_offloaded(broker, topic)
    first = ledgers(broker, topic)[0]["ledgerId"]
    (file,) = tmp_path.rglob(f"{first}-*.ledger")
    intact = file.read_bytes()
    file.write_bytes(intact.replace(payloads[0], bytes(len(payloads[0]))))
    broker.admin("PUT", f"persistent/{topic}/unload")
    assert file.name in broker.admin("GET", f"persistent/{topic}/ledger/{first}/entry/0", ok=(500, 503))["reason"]
    with contextlib.closing(broker.client()) as client:
        reader = client.create_reader(topic, pulsar.MessageId.earliest)
        with pytest.raises(pulsar.Timeout):
            reader.read_next(500)
        file.write_bytes(intact)
        assert [reader.read_next(30_000).data() for _ in payloads] == payloads


def test_a_fully_compacted_topic_is_read_without_the_store(broker, tmp_path):
    topic = "public/default/compacted"
    with contextlib.closing(broker.client()) as client:
        client.create_producer(topic).send(b"1", partition_key="a")
    cli(broker, "topics", "compact", topic)
    cli(broker, "topics", "compaction-status", topic, "-w")
    broker.admin("PUT", f"persistent/{topic}/unload")
    broker.admin("POST", f"persistent/{topic}/offloadPolicies", directory_policy(tmp_path) | AT_ONCE)
    wait_until_only_offloaded(broker, topic, count=1)
    next(tmp_path.rglob("*.ledger")).unlink()
    with contextlib.closing(broker.client()) as client:
        reader = client.create_reader(topic, pulsar.MessageId.earliest, is_read_compacted=True)
        assert reader.has_message_available() and reader.read_next(20_000).data() == b"1"


def test_an_unloaded_topic_with_damaged_objects_expires_and_is_trimmed(broker, tmp_path):
    namespace, topic = "namespaces/public/expiring", "public/expiring/t"
    broker.admin("PUT", namespace, {"offload_policies": directory_policy(tmp_path) | AT_ONCE})
    with contextlib.closing(broker.client()) as client:
        client.subscribe(topic, "s").close()
    publish(broker, topic)
    wait_until_only_offloaded(broker, topic)
    for file in tmp_path.rglob("*.ledger"):
        file.write_bytes(b"damaged")
    broker.admin("PUT", f"persistent/{topic}/unload")
    broker.admin("POST", f"{namespace}/retention", {"retentionTimeInMinutes": 0, "retentionSizeInMB": 0})
    broker.admin("POST", f"{namespace}/messageTTL", 1)
    eventually(lambda: not list(tmp_path.rglob("*.ledger")), what="the expired ledgers are deleted")


def test_sigkill_during_and_after_an_upload_loses_nothing(store, tmp_path):
    topic, bucket = "public/default/killed", store.bucket()
    file = tmp_path / "credentials"
    file.write_text(f"[default]\naws_access_key_id={store.key}\naws_secret_access_key={store.secret}\n")
    settings = EAGER | store.settings(bucket) | {"managedLedgerOffloadCredentialsFile": file}
    with OffloadingRegion(tmp_path, managedLedgerOffloadMaxBytesPerSecond=8 << 20, **settings) as region:
        payloads = publish(region.start(), topic, count=21, size=2 << 20)
        region.admin("POST", "namespaces/public/default/offloadThreshold", 0)
        (upload,) = eventually(lambda: store.uploads(bucket), what="an upload has begun")
        parts = {"Bucket": bucket, "Key": upload["Key"], "UploadId": upload["UploadId"]}
        eventually(lambda: store.s3.list_parts(**parts).get("Parts"), what="a part is stored")
        region.kill()
        assert not store.objects(bucket)

        region.settings["managedLedgerOffloadMaxBytesPerSecond"] = 0
        region.start()
        eventually(lambda: upload["Key"] in store.objects(bucket), what="the upload continues without a client")
        region.kill()
        wait_until_only_offloaded(region.start(), topic)
        region.kill()
        assert read(region.start(), topic, len(payloads)) == payloads
        assert len(store.objects(bucket)) == 3 and not store.uploads(bucket)


class CredentialService(http.server.BaseHTTPRequestHandler):
    """Stands for both the instance metadata service and the Security Token Service."""

    def answer(self, text):
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def fields(self, token_name):
        end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        fields = self.server.session | {"Expiration": end}
        fields[token_name] = fields.pop("SessionToken")
        return fields

    def do_PUT(self):
        self.answer("imds-token")

    def do_GET(self):
        assert self.headers["X-aws-ec2-metadata-token"] == "imds-token"
        self.answer(json.dumps(self.fields("Token") | {"Code": "Success"}) if self.path.endswith("/role") else "role")

    def do_POST(self):
        assert b"WebIdentityToken=identity" in self.rfile.read(int(self.headers["Content-Length"]))
        text = "".join(f"<{name}>{value}</{name}>" for name, value in self.fields("SessionToken").items())
        for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
            text = f"<{name}>{text}</{name}>"
        self.answer(text)


@pytest.mark.skipif("MERIDIAN_WEED" in os.environ, reason="the session comes from moto")
@pytest.mark.parametrize("source", ["instance", "web-identity"])
def test_temporary_credentials(store, tmp_path, source):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), CredentialService) as service:
        service.session, url = store.session(), f"http://127.0.0.1:{service.server_port}"
        threading.Thread(target=service.serve_forever, daemon=True).start()
        (tmp_path / "token").write_text("identity")
        settings = EAGER | store.settings(store.bucket()) | {"managedLedgerOffloadAutoTriggerSizeThresholdBytes": 0}
        if source == "instance":
            settings["s3ManagedLedgerOffloadInstanceMetadataUrl"] = url
        else:
            settings["s3ManagedLedgerOffloadWebIdentityTokenFile"] = tmp_path / "token"
            settings["s3ManagedLedgerOffloadRole"] = "arn:aws:iam::123456789012:role/broker"
        try:
            with OffloadingRegion(tmp_path, {"AWS_ENDPOINT_URL_STS": url}, **settings) as region:
                publish(region.start(), "public/default/t")
                eventually(lambda: status(region, "public/default/t")["status"] == "SUCCESS")
        finally:
            service.shutdown()


def test_only_a_superuser_chooses_a_directory_or_where_broker_credentials_go(sites, store, tmp_path):
    us, namespace, topic = sites.us, "namespaces/acme/ns", "persistent/acme/ns/t"
    us.admin("PUT", "tenants/acme", {"allowedClusters": ["us"], "adminRoles": ["owner"]})
    us.admin("PUT", namespace)

    def as_owner(method, path, body):
        url = f"{us.admin_url}/admin/v2/{path}"
        return requests.request(method, url, json=body, headers=bearer(us.token("owner")), timeout=30).status_code

    bucket, directory = store.bucket(), directory_policy(tmp_path)
    for policy in (directory, store.settings(bucket)):
        for path in ("/offloadPolicies", "/offloadPolicies?isGlobal=true"):
            assert as_owner("POST", topic + path, policy) == 403
        assert as_owner("POST", f"{namespace}/offloadPolicies", policy) == 403
        assert as_owner("PUT", "namespaces/acme/other", {"offload_policies": policy}) == 403
    assert as_owner("POST", f"{namespace}/offloadPolicies", store.policy(bucket)) == 204

    # Removing the key that a topic inherits leaves it with the broker's credentials, without any write to refuse.
    assert as_owner("POST", f"{topic}/offloadPolicies", store.settings(bucket) | AT_ONCE) == 204
    assert as_owner("DELETE", f"{namespace}/offloadPolicies", None) == 204
    payloads = publish(us, "acme/ns/t")
    assert "only a superuser" in status(us, "acme/ns/t")["lastError"] and not store.objects(bucket)

    us.admin("POST", f"{topic}/offloadPolicies", directory)
    assert as_owner("POST", f"{topic}/offloadPolicies", directory | AT_ONCE) == 204
    wait_until_only_offloaded(us, "acme/ns/t")
    assert read(us, "acme/ns/t", len(payloads)) == payloads


def test_a_replicator_sends_offloaded_data(sites, store):
    us, eu, topic = sites.us, sites.eu, "mesh/ns/t"
    us.admin("PUT", "tenants/mesh", {"allowedClusters": ["us"]})
    sites.run("join", "us", "eu", "--namespace", "mesh/ns")
    us.admin("POST", "namespaces/mesh/ns/offloadPolicies", store.policy(store.bucket()) | AT_ONCE)
    eu.stop()
    payloads = publish(us, topic)
    wait_until_only_offloaded(us, topic)
    us.kill()
    eu.start()
    us.start()
    assert read(eu, topic, len(payloads)) == payloads
    assert eu.admin("GET", "namespaces/mesh/ns/offloadPolicies") is None
    assert verify(topic, **sites.environment)["comparedMessages"] == len(payloads)


@V0_1_0.required
def test_the_earlier_release_stores_a_policy_and_then_refuses_the_offloaded_topic(tmp_path):
    topic, plain, archive = "public/default/old", "public/default/plain", tmp_path / "archive"
    with OffloadingRegion(tmp_path, **EAGER) as region:
        region.start(binary=V0_1_0.binary)
        region.admin("POST", f"persistent/{topic}/offloadPolicies", directory_policy(archive) | AT_ONCE)
        region.admin("POST", f"persistent/{plain}/offloadPolicies", {"managedLedgerOffloadDriver": "filesystem"})
        payloads, others = publish(region, topic), publish(region, plain)
        region.stop()

        wait_until_only_offloaded(region.start(), topic)
        eventually(lambda: metric(region, "meridian_offload_ineffective_policies") == 1)
        assert "needs fileSystemURI" in (tmp_path / "log").read_text()
        region.stop()
        objects = {file: file.read_bytes() for file in archive.rglob("*.ledger")}

        region.start(binary=V0_1_0.binary)
        refused = range(400, 600)
        region.admin("GET", f"persistent/{topic}/internalStats", ok=refused)
        region.admin("POST", f"persistent/{topic}/trim", ok=refused)
        region.admin("DELETE", f"persistent/{topic}?force=true", ok=refused)
        client = pulsar.Client(region.url, operation_timeout_seconds=1, logger=quiet())
        with contextlib.closing(client), pytest.raises(pulsar.PulsarException):
            client.create_producer(topic)
        assert read(region, plain, len(others)) == others
        region.stop()

        assert read(region.start(), topic, len(payloads)) == payloads
        assert all(file.read_bytes() == content for file, content in objects.items())


def test_a_refill_does_not_replace_the_only_readable_copy(sites, tmp_path):
    us, eu, topic = sites.us, sites.eu, "damaged/ns/t"
    sites.run("replication", "enable", "damaged/ns", "--regions=us,eu", "--retention=1d")
    us.admin("PUT", f"persistent/{topic}")
    us.admin("POST", f"persistent/{topic}/offloadPolicies", directory_policy(tmp_path) | AT_ONCE)
    payloads = publish(us, topic)
    assert read(eu, topic, len(payloads)) == payloads
    wait_until_only_offloaded(us, topic)
    us.admin("PUT", f"persistent/{topic}/unload")
    sorted(tmp_path.rglob("*.ledger"))[1].unlink()

    refill = ("replication", "refill", topic, "--replace", "--yes", "--max-stall=10s")
    assert "us cannot read its copy" in " ".join(sites.run(*refill, "--region=eu", "--allow-loss", code=1).split())
    assert read(eu, topic, len(payloads)) == payloads
    sites.run(*refill, "--region=us")
    assert read(us, topic, len(payloads)) == payloads

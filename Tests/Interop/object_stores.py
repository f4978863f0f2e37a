"""S3 servers on loopback, and regions that offload to them."""

import itertools
import json
import os
import socket
import subprocess
import sys

import boto3
import botocore.config
from meridian import Region, eventually, free_ports


def environment_without_credentials():
    """Keeps the developer's own cloud credentials away from the processes under test."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "AZURE_"))}
    return variables | {"AWS_SHARED_CREDENTIALS_FILE": os.devnull}


class S3Server:
    """A subclass starts `process`, and sets `key` and `secret`."""

    def __init__(self, directory):
        self.directory, self.port = directory, free_ports(1)[0]
        self.url = f"http://127.0.0.1:{self.port}"
        self.numbers = itertools.count()

    def launch(self, command, **variables):
        with open(self.directory / "s3.log", "ab") as log:
            environment = environment_without_credentials() | variables
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=environment, cwd=self.directory)
        eventually(lambda: socket.create_connection(("127.0.0.1", self.port)).close() is None, 60, what="S3 listens")

    def service(self, name):
        keys = {"aws_access_key_id": self.key, "aws_secret_access_key": self.secret}
        config = botocore.config.Config(signature_version="s3v4" if name == "s3" else "v4")
        return boto3.client(name, endpoint_url=self.url, region_name="us-east-1", config=config, **keys)

    def bucket(self):
        name = f"bucket-{next(self.numbers)}"
        self.s3.create_bucket(Bucket=name)
        return name

    def objects(self, bucket):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
        return [item["Key"] for page in pages for item in page.get("Contents", [])]

    def uploads(self, bucket):
        return self.s3.list_multipart_uploads(Bucket=bucket).get("Uploads", [])

    def settings(self, bucket):
        """The keys that a broker's configuration and an offload policy share."""
        return {
            "managedLedgerOffloadDriver": "aws-s3",
            "s3ManagedLedgerOffloadBucket": bucket,
            "s3ManagedLedgerOffloadServiceEndpoint": self.url,
        }

    def policy(self, bucket):
        keys = {"s3ManagedLedgerOffloadCredentialId": self.key, "s3ManagedLedgerOffloadCredentialSecret": self.secret}
        return self.settings(bucket) | keys

    @property
    def variables(self):
        return {"AWS_ACCESS_KEY_ID": self.key, "AWS_SECRET_ACCESS_KEY": self.secret}

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(10)


class Moto(S3Server):
    """Checks the signature of every request after the three that create its user."""

    RIGHTS = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})

    def session(self):
        """Temporary credentials, which are valid only with their session token."""
        iam, name = self.service("iam"), f"role-{next(self.numbers)}"
        trust = {"Statement": [{"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"}]}
        role = iam.create_role(RoleName=name, AssumeRolePolicyDocument=json.dumps(trust))["Role"]
        iam.put_role_policy(RoleName=name, PolicyName="all", PolicyDocument=self.RIGHTS)
        return self.service("sts").assume_role(RoleArn=role["Arn"], RoleSessionName="broker")["Credentials"]

    def start(self):
        command = [sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(self.port)]
        self.launch(command, INITIAL_NO_AUTH_ACTION_COUNT="3")
        self.key = self.secret = "setup"
        iam = self.service("iam")
        iam.create_user(UserName="broker")
        iam.put_user_policy(UserName="broker", PolicyName="all", PolicyDocument=self.RIGHTS)
        created = iam.create_access_key(UserName="broker")["AccessKey"]
        self.key, self.secret = created["AccessKeyId"], created["SecretAccessKey"]
        self.s3 = self.service("s3")


class SeaweedFS(S3Server):
    """A real S3 server, from the binary in MERIDIAN_WEED."""

    def start(self):
        self.key, self.secret = "broker", os.urandom(16).hex()
        identity = {"name": "broker", "credentials": [{"accessKey": self.key, "secretKey": self.secret}]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity | {"actions": ["Admin"]}]}))
        names = [f"{part}.port{kind}" for part in ("master", "volume", "filer") for kind in ("", ".grpc")]
        ports = [f"-{name}={port}" for name, port in zip([*names, "s3.port.grpc"], free_ports(7))]
        local = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-dir=.", "-master.telemetry=false"]
        sizes = ["-volume.max=500", "-master.volumeSizeLimitMB=1024"]
        s3 = ["-s3", f"-s3.port={self.port}", "-s3.port.iceberg=0", "-s3.config=s3.json"]
        self.launch([os.environ["MERIDIAN_WEED"], "server", *local, *sizes, *ports, *s3])
        self.s3 = self.service("s3")
        eventually(self.bucket, 60, 1, "S3 stores")

    def bucket(self):
        """Soon after the server's start, the first write to a bucket can take 20 seconds."""
        name = super().bucket()
        self.s3.put_object(Bucket=name, Key="ready", Body=b"1")
        self.s3.delete_object(Bucket=name, Key="ready")
        return name


def s3_server(directory):
    return (SeaweedFS if os.environ.get("MERIDIAN_WEED") else Moto)(directory)


# Short ledgers that leave the bookies as soon as their copies are verified.
EAGER = {
    "managedLedgerMaxEntriesPerLedger": 10,
    "managedLedgerMinLedgerRolloverTimeMinutes": 0,
    "managedLedgerOffloadDeletionLagMs": 0,
    "brokerDeduplicationEntriesInterval": 1,
    "retentionCheckIntervalInSeconds": 1,
    "defaultRetentionTimeInMinutes": -1,
    "defaultRetentionSizeInMB": -1,
}


def wait_for_rollover(region, topic):
    """A full ledger accepts entries until the next one is ready, so a fast producer would get fewer ledgers."""
    path, most = f"persistent/{topic}/internalStats", EAGER["managedLedgerMaxEntriesPerLedger"]
    eventually(lambda: region.admin("GET", path)["currentLedgerEntries"] < most, what="the full ledger is replaced")


class OffloadingRegion(Region):
    def __init__(self, directory, variables=None, **settings):
        super().__init__(directory)
        self.variables, self.settings = variables or {}, settings

    def start(self, **options):
        (self.directory / "conf").write_text("".join(f"{key}={value}\n" for key, value in self.settings.items()))
        environment = environment_without_credentials() | self.variables
        return super().start(f"--config={self.directory}/conf", environment=environment, **options)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

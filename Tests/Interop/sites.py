"""Standalone regions that share nothing: each has its own CA and token key, and the operator has a context for each.

with Sites(tmp_path) as sites:
    us, eu = sites.us, sites.eu
    sites.run("join", "us", "eu", "--namespace", "acme/orders")
"""

import concurrent.futures
import os
import signal
import subprocess

import pulsar
import requests

from guarded import bearer, openssl, signed, token, with_tokens
from meridian import BINARY, Region, free_ports, quiet
from processes import run


class Site(Region):
    """A secured region. Its CA is in `authority`, and the broker's files are in `certs`. The superuser is `admin`."""

    binary = BINARY
    ca = property(lambda self: str(self.certs / "ca.crt"))

    def __init__(self, directory, name, **settings):
        super().__init__(directory / name, name)
        self.authority, self.certs = self.directory / "authority", self.directory / "certs"
        self.secret = os.urandom(32)
        run("certs", "init", name, "--dir", self.authority)
        self.renew()
        self.settings = with_tokens(self.secret) | {
            "authenticationProviders": "token,tls",
            "superUserRoles": "admin",
            "brokerClientAuthenticationPlugin": "token",
            "brokerClientAuthenticationParameters": self.token("admin"),
            "tlsCertificateFilePath": self.certs / f"{name}.crt",
            "tlsKeyFilePath": self.certs / f"{name}.key",
            "tlsTrustCertsFilePath": self.ca,
            "webServicePortTls": free_ports(1)[0],
            "auditLogFile": self.directory / "audit",
        }
        self.settings |= settings
        self.https_url = f"https://localhost:{self.settings['webServicePortTls']}"
        (self.directory / "admin.token").write_text(self.token("admin"))

    def token(self, role):
        return token(role, life=86_400, secret=self.secret)

    def renew(self):
        """Issues a new certificate and overwrites the trust file, as docker/secrets.sh does."""
        run("certs", "issue", self.name, "--dir", self.authority, "--output", self.certs)

    def write_settings(self):
        lines = [f"{key}={value}\n" for key, value in self.settings.items() if value is not None]
        (self.directory / "conf").write_text("".join(lines))

    def start(self, *arguments, **options):
        self.write_settings()
        return super().start(f"--config={self.directory}/conf", *arguments, **{"binary": self.binary} | options)

    def call(self, method, path, body=None):
        """As superuser. A path without a leading slash is below /admin/v2."""
        url = self.admin_url + (path if path[0] == "/" else f"/admin/v2/{path}")
        return requests.request(method, url, json=body, headers=bearer(self.token("admin")), timeout=30)

    def admin(self, method, path, body=None, ok=(200, 204)):
        answer = self.call(method, path, body)
        assert answer.status_code in ok, f"{self.name}: {method} {path}: {answer.status_code} {answer.text}"
        return answer.json() if answer.text else None

    def client(self, role="admin", **options):
        credential = pulsar.AuthenticationToken(self.token(role))
        return pulsar.Client(self.url, credential, operation_timeout_seconds=20, logger=quiet(), **options)


class WitnessSite(Site):
    """A secured `meridian witness`."""

    command = "witness"


class KeyedSite(Site):
    """Signs its tokens with a key pair and has a CRL, so it can share credentials."""

    def __init__(self, directory, name, **settings):
        self.key, self.tokens = directory / f"{name}.private", {}
        own = {"tokenSecretKey": None, "tokenPublicKey": f"file://{self.key.with_suffix('.public')}"}
        self.replace_key()
        super().__init__(directory, name, **own | {"tlsCrlFilePath": directory / name / "authority/ca.crl"} | settings)

    def replace_key(self):
        openssl("genrsa", "-out", self.key, 2048)
        openssl("pkey", "-in", self.key, "-pubout", "-out", self.key.with_suffix(".public"))
        self.tokens.clear()

    def der_public_key(self):
        """As a setting for Pulsar, which does not read PEM."""
        return "data:;base64," + "".join(self.key.with_suffix(".public").read_text().splitlines()[1:-1])

    def token(self, role):
        if role not in self.tokens:
            self.tokens[role] = signed(
                {"alg": "RS256"}, {"sub": role}, lambda text: openssl("sha256", "-sign", self.key, data=text)
            )
        return self.tokens[role]


class Sites:
    """Sites that are not joined yet, as attributes by their names. `settings` apply to each.

    `witness` is the name of a further site that runs `meridian witness`. Join it with `join us eu NAME`.
    """

    def __init__(self, directory, names=("us", "eu"), kind=Site, witness=None, **settings):
        self.all = [kind(directory, name, **settings) for name in names]
        if witness:
            self.all.append(WitnessSite(directory, witness, **settings))
        self.environment = {"XDG_CONFIG_HOME": str(directory / "config")}
        for site in self.all:
            setattr(self, site.name, site)
            self.add_context(site.name, site)

    def add_context(self, name, site):
        addresses = ["--admin-url", site.https_url, "--service-url", site.tls_url]
        self.run(
            "context", "add", name, *addresses, "--token-file", site.directory / "admin.token", "--tls-trust", site.ca
        )

    def run(self, *arguments, code=0):
        """Runs `meridian` with the contexts, and returns standard output and standard error. `code=None` accepts any."""
        ended = subprocess.run(
            [BINARY, *map(str, arguments)],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=150,
            env=os.environ | self.environment,
        )
        assert code in (None, ended.returncode), ended.stdout
        return ended.stdout

    def __enter__(self):
        try:
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(Site.start, self.all))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        # All at once, and without a handover.
        for site in self.all:
            if site.process:
                site.process.send_signal(signal.SIGINT)
        for site in self.all:
            site.stop()

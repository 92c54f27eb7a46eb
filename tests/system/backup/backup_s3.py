"""writ backup into an S3-compatible store: moto's server, which checks each signature, and boto3 as the
judge. PYTHON (of backup_s3.sh) has both."""
import json
import os
import subprocess
import sys
import time

import boto3
import botocore.exceptions
from support.backups import Place, backup, restore, writ

from node import Node, main

REGION = "eu-central-1"


class Store:
    """with Store(place) as s: a store with one bucket behind TLS, and the environment for it."""

    def __init__(self, place):
        self.cert, key = place / "s3.crt", place / "s3.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj",
                        "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out",
                        self.cert], check=True, capture_output=True)
        self.log = place / "moto.log"
        with open(self.log, "w", encoding="utf-8") as log:
            # After these calls nobody is let in without a right signature.
            self.server = subprocess.Popen(
                [sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", "0", "-c", self.cert, "-k", key],
                stdout=log, stderr=log, env=dict(os.environ, INITIAL_NO_AUTH_ACTION_COUNT="3"))

    def __enter__(self):
        self.url = f"https://localhost:{self.port()}"
        iam = self.client("iam", "first", "first")
        iam.create_user(UserName="backup")
        allow = {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}
        iam.put_user_policy(UserName="backup", PolicyName="all",
                            PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [allow]}))
        key = iam.create_access_key(UserName="backup")["AccessKey"]
        self.env = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"],
                    "AWS_REGION": REGION, "AWS_ENDPOINT_URL": self.url, "SSL_CERT_FILE": self.cert}
        self.s3 = self.client("s3", key["AccessKeyId"], key["SecretAccessKey"])
        self.s3.create_bucket(Bucket="backups", CreateBucketConfiguration={"LocationConstraint": REGION})
        return self

    def port(self):
        """The one that the kernel gave."""
        for _ in range(600):
            with open(self.log, encoding="utf-8") as f:
                for line in f:
                    if "Running on https://" in line:
                        return int(line.split("Running on https://")[1].split(":")[1].split()[0].rstrip("/\x1b[0m"))
            assert self.server.poll() is None, "moto ended"
            time.sleep(0.1)
        raise AssertionError("moto does not start")

    def client(self, kind, user, secret):
        return boto3.client(kind, endpoint_url=self.url, region_name=REGION, aws_access_key_id=user,
                            aws_secret_access_key=secret, verify=self.cert)

    def __exit__(self, *what):
        self.server.terminate()
        self.server.wait()


def test_a_bucket():
    with Place() as place, Store(place) as s:
        where = "s3://backups/a b/ü+1"
        with Node("--governance", "off") as a:
            a.produce("t", [f"{n} " + "x" * 1000 for n in range(3000)])
            backup(a, where, env=s.env)
            a.produce("t", ["last"])
            backup(a, where, env=s.env)
            whole = a.consume("t")
        assert "Whole" in writ("backup", where, "--verify", env=s.env).stdout
        found = {o["Key"]: o["Size"] for o in s.s3.list_objects_v2(Bucket="backups")["Contents"]}
        manifest = json.loads(s.s3.get_object(Bucket="backups", Key="a b/ü+1/manifest.json")["Body"].read())
        files = [c for p in manifest["topics"][0]["partitions"] for c in p["chunks"]] + manifest["audit"]["chunks"]
        files += [manifest["catalogue"], manifest["groups"]]
        named = {"a b/ü+1/" + f["file"]: f["bytes"] for f in files}
        found.pop("a b/ü+1/manifest.json")
        assert found == named, "the bucket holds other files than the manifest names"
        with Node("--governance", "off") as b:
            restore(b, where, env=s.env)
            assert b.consume("t") == whole
        for env, says in (({"AWS_SECRET_ACCESS_KEY": "wrong"}, "SignatureDoesNotMatch"),
                          ({"SSL_CERT_FILE": "/dev/null"}, "certificate")):
            refused = writ("backup", where, "--verify", env={**s.env, **env}, check=False)
            assert refused.returncode == 1 and says in refused.stderr, refused.stderr
        none = writ("backup", "s3://nobody/x", "--verify", env=s.env, check=False)
        assert none.returncode == 1 and "NoSuchBucket" in none.stderr, none.stderr
        try:
            s.client("s3", s.env["AWS_ACCESS_KEY_ID"], "wrong").list_buckets()
            raise AssertionError("the store checks no signatures")
        except botocore.exceptions.ClientError:
            pass


if __name__ == "__main__":
    import __main__
    main(__main__)

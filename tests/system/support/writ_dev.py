"""A running `writ dev`."""
import base64
import json
import os
import subprocess
import urllib.error
import urllib.request

from node import BINARY, parse, wait


class Dev:
    def __init__(self, root, *arguments, program=BINARY):
        self.root = root
        (root / "output").write_text("")
        with open(root / "output", "ab") as output:
            self.process = subprocess.Popen([program, "dev", "--port", "0", "-o", "json", *arguments], cwd=root, stdout=subprocess.PIPE,
                                            stderr=output, env=dict(os.environ, TMPDIR=str(root / "tmp")))
        self.at = json.loads(self.process.stdout.readline() or "null")
        assert self.at, self.output()

    def __enter__(self):
        return self

    def __exit__(self, *error):
        with self.process:
            self.process.terminate()
        if error[0]:
            print(self.output())

    def output(self):
        return (self.root / "output").read_text()

    def call(self, path, body=None, user=None, at="admin", headers=()):
        fields = {"Content-Type": "application/json", **dict(headers)}
        if user:
            fields["Authorization"] = "Basic " + base64.b64encode(f"{user}:dev".encode()).decode()
        request = urllib.request.Request(self.at[at] + path, None if body is None else json.dumps(body).encode(), fields)
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return response.status, parse(response.read())
        except urllib.error.HTTPError as error:
            return error.code, parse(error.read())

    def send(self, topic, value, user=None):
        """The code of the rejection, or None."""
        status, body = self.call(f"/v1/topics/{topic}/records", value, user, "events")
        return None if status < 300 else body["code"]

    def read(self, topic, user=None):
        status, body = self.call(f"/v1/topics/{topic}/records?from=earliest", None, user, "events")
        return [item["value"] for item in body["items"]] if status == 200 else body["code"]

    def kcat(self, value, user=None, mechanism="PLAIN"):
        login = ["security.protocol=SASL_PLAINTEXT", f"sasl.mechanism={mechanism}", f"sasl.username={user}", "sasl.password=dev"]
        return subprocess.run(["kcat", "-P", "-b", self.at["bootstrap"], "-t", "shop.orders", *(f"-X{x}" for x in login if user)],
                              input=value, text=True, capture_output=True, timeout=60, check=False).returncode == 0

    def change(self, name, text, awaited="Applied:"):
        """Writes or removes a file, and returns what the command prints in response."""
        before = len(self.output())
        if text is None:
            (self.root / name).unlink()
        else:
            (self.root / ".new").write_text(text)
            (self.root / ".new").rename(self.root / name)
        wait(lambda: awaited in self.output()[before:], seen=self.output)
        return self.output()[before:]

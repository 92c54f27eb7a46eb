"""What the Helm chart renders from the values that it accepts, and which values it rejects."""
import base64
import json
import re
import shutil

import yaml
from runtime import run

EVERYTHING = {
    "tls": {"secretName": "tls"}, "external": {"enabled": True, "type": "NodePort", "addresses": ["a:1", "b:2", "c:3"]},
    "metrics": {"serviceMonitor": True, "rules": True}, "contracts": {"existingConfigMap": "c"}, "antiAffinity": "preferred",
    "backup": {"enabled": True, "location": "s3://b/p", "environmentSecret": "s3"}, "existingSecret": "s"}
UNUSUAL = {
    "image": {"tag": "1.10", "digest": "sha256:" + "a" * 64, "pullSecrets": ["1", {"name": "two"}]}, "existingSecret": "12345",
    "persistence": {"size": 10 << 30, "storageClass": "-"}, "clusterDomain": "k8s.example.com", "replicas": 5,
    "settings": {"ledger-rows": 20000000, "governance": False, "log-level": None, "fraction": 0.5},
    "external": {"enabled": True, "domain": "example.com", "options": "", "annotations": None, "addresses": None},
    "contracts": {"existingConfigMap": "c"}, "backup": EVERYTHING["backup"],
    "jobs": {"podLabels": {"sidecar.istio.io/inject": "false"}, "podAnnotations": {"a": "b"}}}
SIDECAR = {"name": "proxy", "image": "proxy", "volumeMounts": [{"name": "extra", "mountPath": "/extra"}]}
CUSTOM = {
    "commonLabels": {"team": "events", "tier": "1"}, "podLabels": {"tier": "2"}, "jobs": {"podLabels": {"tier": "3"}},
    "metrics": {"serviceMonitor": True, "rules": True, "labels": {"tier": "4"}},
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
        {"matchExpressions": [{"key": "disk", "operator": "Exists"}]}]}}},
    "service": {"type": "LoadBalancer", "annotations": {"internal": "true"}, "loadBalancerSourceRanges": ["10.0.0.0/8"]},
    "extraContainers": [SIDECAR], "extraInitContainers": [{**SIDECAR, "name": "prepare"}],
    "extraVolumes": [{"name": "extra", "emptyDir": {}}]}
BUCKET = {
    "tier": {"bucket": "s3://b/p", "endpoint": "https://s3.test", "region": "r", "credentialsSecret": "1", "environmentSecret": "2"},
    "webIdentity": {"roleArn": "arn:aws:iam::1:role/writ", "endpoint": "https://sts.test"}, "backup": EVERYTHING["backup"]}
VOLUME = {"tier": {"existingClaim": "shared"}}
STANDBY = {"formCluster": "standby", "otherSite": {"servers": ["https://east.test:9192"], "ca": "a\nb\n", "tokenSecret": "1"}}
PRODUCTION = {"production": True, "external": {"enabled": True, "domain": "example.com", "addresses": ["192.0.2.1:9094"]},
              "backup": {"location": "s3://b/p"}}
NOT_FOR_PRODUCTION = (
    {"replicas": 2}, {"initialVoters": 1}, {"tls": {"plaintext": True}}, {"existingSecret": "s"}, {"metrics": {"serviceMonitor": True}},
    {"settings": {"kafka-listen": "*:9092"}}, {"settings": {"listener": "open=*:9095 tls=on"}}, {"settings": {"events-listen": ["*:9492"]}},
    {"external": {"enabled": True, "domain": "example.com", "options": "login=plain"}})
NAMES = "1st", "a.b", "x" * 52 + "a", "x" * 52 + "b"
REJECTED = (
    {"external": {"enabled": True}}, {"backup": {"enabled": True, "location": "/tmp/b"}}, {"settings": {"data": "/d"}},
    {"settings": {"open": "on"}}, {"replicas": 0},
    {"tier": {"bucket": "b"}}, {"tier": {"bucket": "s3://b", "existingClaim": "c"}}, {"tier": {"credentialsSecret": "s"}},
    {"tier": {"bucket": "s3://b", "endpoint": "s3.test"}},
    {"otherSite": {"servers": ["https://east.test"]}}, {"otherSite": {"servers": ["east.test:9192"], "tokenSecret": "s"}},
    {"formCluster": "never"}, {"replicaCount": 5}, {"tls": {"enabled": True}}, {"persistence": {"storageClassName": "fast"}},
    {"image": {"tag": 1.10}}, {"image": {"tag": "sha256:abc"}}, {"podAnnotations": {"prometheus.io/port": 9192}},
    {"podLabels": {"app.kubernetes.io/instance": "other"}}, {"backup": {"arguments": ["--keep", 7]}},
    {"commonLabels": {"app.kubernetes.io/name": "x"}}, {"commonLabels": {"app.kubernetes.io/version": "1"}},
    {"commonLabels": {"tier": 1}}, {"affinity": {"nodeSelector": {}}}, {"service": {"type": "ExternalName"}},
    {"service": {"loadBalancerSourceRanges": ["10.0.0.0/8"]}},
    {"external": {"addresses": ["no-port"]}}, {"external": {"addresses": ["a:1", "a:1"]}}, {"external": {"addresses": ["::1:9094"]}},
    {"external": {**EVERYTHING["external"], "options": "", "loadBalancerSourceRanges": ["10.0.0.0/8"]}})


def template(chart, values, name="a", flags=(), **options):
    return run("helm", "template", name, chart, "-n", "shop", "--kube-version", "1.35.0", *flags, "-f", "-",
               input=json.dumps({"production": False, **values}), **options)


def render(chart, values, name="a", flags=()):
    return {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(template(chart, values, name, flags).stdout) if o}


def check_monitoring(chart, scratch):
    objects = render(chart, EVERYTHING)
    assert not {"ClusterRole", "Secret"} & {kind for kind, _ in objects} and "WRIT_RACK" in str(objects)
    assert {o["metadata"]["namespace"] for o in objects.values()} == {"shop"}
    rules = objects["PrometheusRule", "a-writ"]["spec"]
    (scratch / "rules.json").write_text(json.dumps(rules))
    run("promtool", "check", "rules", scratch / "rules.json")
    job = objects["ServiceMonitor", "a-writ"]["spec"]["endpoints"][0]["relabelings"][0]["replacement"]
    assert f'up{{job="{job}"}}' in str(rules)


def check_unusual_values(chart):
    objects = render(chart, UNUSUAL)
    files = objects["ConfigMap", "a-writ"]["data"]
    assert yaml.safe_load(files["writ.conf"]) == {
        "ledger-rows": 20000000, "governance": "off", "fraction": 0.5, "listener": []}
    assert "a-writ-4.a-writ-nodes.shop.svc.k8s.example.com" in files["formation.conf"]
    spec = objects["StatefulSet", "a-writ"]["spec"]
    assert spec["template"]["spec"]["imagePullSecrets"] == [{"name": "1"}, {"name": "two"}]
    assert spec["template"]["spec"]["containers"][0]["image"] == "localhost/writ:1.10@sha256:" + "a" * 64
    (claim,) = spec["volumeClaimTemplates"]
    assert (claim["kind"], claim["spec"]["storageClassName"]) == ("PersistentVolumeClaim", "")
    assert claim["spec"]["resources"]["requests"]["storage"] == 10 << 30
    pods = [o["spec"]["template"]["metadata"] for (kind, _), o in objects.items() if kind == "Job"]
    assert [(pod["labels"]["sidecar.istio.io/inject"], pod["annotations"]) for pod in pods] == [("false", {"a": "b"})] * 4


def check_restarts(chart):
    def pod(**external):
        values = {**EVERYTHING, "external": {**EVERYTHING["external"], "type": "LoadBalancer", **external}}
        return render(chart, values)["StatefulSet", "a-writ"]["spec"]["template"]
    assert pod() == pod(annotations={"a": "b"}, loadBalancerSourceRanges=["10.0.0.0/8"]) != pod(options="tls=on")


def check_anti_affinity(chart):
    pod = render(chart, {})["StatefulSet", "a-writ"]["spec"]["template"]
    (term,) = pod["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
    assert term["topologyKey"] == "kubernetes.io/hostname"
    selector = term["labelSelector"]["matchLabels"].items()
    assert selector <= pod["metadata"]["labels"].items()
    jobs = [o["spec"]["template"] for (kind, _), o in render(chart, EVERYTHING).items() if kind == "Job"]
    assert jobs and not any(selector <= job["metadata"]["labels"].items() for job in jobs)


def check_customization(chart):
    values = {**EVERYTHING, **CUSTOM, "existingSecret": "", "rack": {"source": "node"}}
    plain, objects = render(chart, EVERYTHING), render(chart, values)
    for (kind, name), o in objects.items():
        labels = o["metadata"]["labels"]
        assert (labels["team"], labels["tier"]) == ("events", "4" if "coreos" in o["apiVersion"] else "1"), (kind, name)
        if kind == "Job":
            assert o["spec"]["template"]["metadata"]["labels"].items() >= {("team", "events"), ("tier", "3")}
    spec, before = (o["StatefulSet", "a-writ"]["spec"] for o in (objects, plain))
    assert all(spec[key] == before[key] for key in ("selector", "volumeClaimTemplates"))  # they cannot be changed
    assert spec["template"]["metadata"]["labels"].items() >= {("team", "events"), ("tier", "2")}
    pod = spec["template"]["spec"]
    assert pod["affinity"] == {**CUSTOM["affinity"], **before["template"]["spec"]["affinity"]}
    assert [c["name"] for c in pod["initContainers"] + pod["containers"]] == ["rack", "prepare", "writ", "proxy"]
    assert pod["containers"][1] == SIDECAR and CUSTOM["extraVolumes"][0] in pod["volumes"]
    service = objects["Service", "a-writ"]
    assert service["spec"] == {**plain["Service", "a-writ"]["spec"], "type": "LoadBalancer", "loadBalancerSourceRanges": ["10.0.0.0/8"]}
    assert service["metadata"]["annotations"] == {"internal": "true"}

    own = {"affinity": {"podAntiAffinity": {}}, "extraInitContainers": [SIDECAR]}
    pod = render(chart, own)["StatefulSet", "a-writ"]["spec"]["template"]["spec"]
    assert (pod["affinity"], pod["initContainers"]) == (own["affinity"], [SIDECAR])


def volume_at(pod, path):
    (name,) = (m["name"] for m in pod["containers"][0]["volumeMounts"] if m["mountPath"] == path)
    return next(v for v in pod["volumes"] if v["name"] == name)


def check_tier(chart):
    def parts(values):
        objects = render(chart, values)
        return (yaml.safe_load(objects["ConfigMap", "a-writ"]["data"]["writ.conf"]),
                objects["StatefulSet", "a-writ"]["spec"]["template"]["spec"], objects.get(("CronJob", "a-writ-backup")))

    company = {"addressing": "virtual", "encryption": "alias/writ", "credentialsCommand": "keys --for 'a: b'"}
    settings, _, backup = parts({"tier": {"bucket": "s3://b", **company}, "backup": {"enabled": True, "location": "s3://c", **company}})
    command = backup["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["command"]
    for name, value in zip(("addressing", "encryption", "credentials-command"), company.values(), strict=True):
        assert settings["tier-" + name] == value == command[command.index("--s3-" + name) + 1]

    settings, node, backup = parts(BUCKET)
    assert [settings["tier-" + key] for key in ("store", "endpoint", "region")] == ["s3://b/p", "https://s3.test", "r"]
    assert volume_at(node, settings["tier-credentials-file"].removesuffix("/credentials"))["secret"]["secretName"] == "1"
    assert node["containers"][0]["envFrom"] == [{"secretRef": {"name": "2"}}]
    for pod in node, backup["spec"]["jobTemplate"]["spec"]["template"]["spec"]:
        env = {e["name"]: e.get("value") for e in pod["containers"][0]["env"]}
        directory, _, file = env["AWS_WEB_IDENTITY_TOKEN_FILE"].rpartition("/")
        token = volume_at(pod, directory)["projected"]["sources"][0]["serviceAccountToken"]
        assert (token["path"], token["audience"], pod["serviceAccountName"]) == (file, "sts.amazonaws.com", "a-writ")
        assert [env["AWS_ROLE_ARN"], env["AWS_ENDPOINT_URL_STS"]] == list(BUCKET["webIdentity"].values())
    settings, node, _ = parts(VOLUME)
    assert volume_at(node, settings["tier-store"])["persistentVolumeClaim"] == {"claimName": "shared"}
    plain = parts({"backup": BUCKET["backup"]})  # helm upgrade --reuse-values has none of a newer chart's defaults
    assert plain == parts({"backup": BUCKET["backup"], "tier": None, "webIdentity": None})
    assert "tier" not in str(plain) and "AWS" not in str(plain)


def check_standby(chart):
    objects = render(chart, STANDBY)
    assert yaml.safe_load(objects["ConfigMap", "a-writ"]["data"]["formation.conf"])["form-cluster"] == "standby"
    pod = objects["Job", "a-writ-site"]["spec"]["template"]["spec"]
    link = json.loads(pod["containers"][0]["command"][-1])
    assert link["source"] == {"kind": "writ", "servers": ["https://east.test:9192"], "tls": {"ca": "a\nb\n"}}
    assert volume_at(pod, "/site")["secret"]["secretName"] == "1"
    assert ("Job", "a-writ-site") not in render(chart, {})


def check_backup_secrets(chart, scratch):
    def job(values, **backup):
        objects = render(chart, {**values, "backup": {"enabled": True, "location": "/backup/b", "existingClaim": "c", **backup}})
        pod = objects["CronJob", "a-writ-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        return objects, pod, pod["containers"][0]["command"]

    objects, pod, command = job({})
    directory, _, file = command[command.index("--passphrase-file") + 1].rpartition("/")
    secret = volume_at(pod, directory)["secret"]
    (item,) = secret["items"]
    assert "--secrets" in command and item["path"] == file and item["key"] in objects["Secret", secret["secretName"]]["data"]
    assert volume_at(pod, "/backup")["persistentVolumeClaim"] == {"claimName": "c"}
    assert job({}, arguments=["--secrets"])[2].count("--secrets") == 1

    # The user's own Secret may lack the key. The job runs either way.
    _, pod, command = job({"existingSecret": "s"}, arguments=["--keep", "7"])
    assert volume_at(pod, directory)["secret"] == {"secretName": "s", "items": [item], "optional": True}
    command = [word.replace(directory, str(scratch)) for word in command]
    command[command.index("writ")] = "echo"
    lacking = run(*command)
    assert lacking.stdout == "backup /backup/b --keep 7\n" and "backup-passphrase" in lacking.stderr
    (scratch / file).write_text("a passphrase")
    assert run(*command).stdout == f"backup /backup/b --keep 7 --secrets --passphrase-file {scratch / file}\n"


def check_default_backup(chart):
    objects = render(chart, {"production": True, "persistence": {"size": "7Gi", "storageClass": "fast"}})
    pod = objects["CronJob", "a-writ-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    assert pod["containers"][0]["command"][:4] == ["writ", "backup", "/backup/writ", "--secrets"]
    assert volume_at(pod, "/backup")["persistentVolumeClaim"] == {"claimName": "a-writ-backup"}
    claim = objects["PersistentVolumeClaim", "a-writ-backup"]
    assert claim["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    assert (claim["spec"]["storageClassName"], claim["spec"]["resources"]["requests"]["storage"]) == ("fast", "7Gi")
    (binder,) = (o for (kind, name), o in objects.items() if kind == "Job" and name.startswith("a-writ-bind-"))
    assert volume_at(binder["spec"]["template"]["spec"], "/backup") == volume_at(pod, "/backup")
    assert ("PersistentVolumeClaim", "a-writ-backup") not in render(chart, {"production": True, "backup": {"existingClaim": "c"}})
    assert ("CronJob", "a-writ-backup") not in render(chart, {})


def check_production(chart, scratch):
    objects = render(chart, PRODUCTION)
    files = objects["ConfigMap", "a-writ"]["data"]
    settings = yaml.safe_load(files["writ.conf"]) | yaml.safe_load(files["formation.conf"])
    assert [settings[key] for key in ("kafka-listen", "admin-tls", "metrics-login", "form-production")] == ["off", "on", "on", "on"]
    assert (settings["listener"], settings["replace-after"]) == (["tls=*:9093 tls=on login=scram-sha-512,scram-sha-256"], "10m")
    pod = objects["StatefulSet", "a-writ"]["spec"]["template"]["spec"]
    directory, _, key = settings["first-password-file"].rpartition("/")
    assert key in objects["Secret", volume_at(pod, directory)["secret"]["secretName"]]["data"]
    assert ("CronJob", "a-writ-backup") in objects and ("PersistentVolumeClaim", "a-writ-backup") not in objects

    data = objects["Secret", volume_at(pod, "/etc/writ/tls")["secret"]["secretName"]]["data"]
    for name, text in data.items():
        (scratch / name).write_bytes(base64.b64decode(text))
    for option, name in (("-verify_hostname", "a-writ.shop.svc.cluster.local"), ("-verify_hostname", "a-writ-1.example.com"),
                         ("-verify_hostname", "a-writ-7.a-writ-nodes.shop.svc.cluster.local"), ("-verify_ip", "192.0.2.1")):
        run("openssl", "verify", "-x509_strict", "-CAfile", scratch / "ca.crt", option, name, scratch / "tls.crt")
    secret = objects.pop(("Secret", "a-writ-authority"))["data"]["ca.key"]
    assert secret not in str(objects) and "a-writ-authority" not in str(objects)

    own = {"production": True, "existingSecret": "s", "tls": {"secretName": "tls"}}
    assert render(chart, own) == render(chart, own) and "Secret" not in {kind for kind, _ in render(chart, own)}
    for values in NOT_FOR_PRODUCTION:
        assert "production" in template(chart, {"production": True, **values}, check=False).stderr, values


def check_open_only_if_stated(chart):
    def is_open(production, *flags):
        return "WRIT_OPEN" in str(render(chart, {"production": production}, flags=flags))

    assert is_open(False) and not is_open(True) and not is_open(None, "--is-upgrade")
    assert "state production: true" in template(chart, {"production": None}, check=False).stderr
    assert "state production: true" in run("helm", "template", "a", chart, "--kube-version", "1.35.0", check=False).stderr


def check_removed_values(chart):
    current = render(chart, EVERYTHING)
    for values in *({"edition": edition} for edition in ("", None, 2027, "2027")), {"settings": {"join-role": "administrator"}}:
        assert render(chart, EVERYTHING | values) == current, values
    for values, step in (({"edition": "none"}, "remove the value edition"),
                         ({"settings": {"join-role": "operator"}}, "remove settings.join-role")):
        assert step in template(chart, values, check=False).stderr


def check_running_release(chart, scratch):
    """In a copy of the chart, the checks look the running objects up in the values."""
    copy = shutil.copytree(chart, scratch / "chart-with-lookups")
    checks = copy / "templates/checks.yaml"
    checks.write_text(re.sub(r'lookup "\S+" "(\w+)" \S+ \$name', r"(.Values.global.\1 | default dict)", checks.read_text()))

    def refusal(running, **values):
        done = template(copy, {"global": running, **values}, flags=["--is-upgrade"], check=False)
        return done.stderr if done.returncode else ""

    def nodes(tag, label, ready=3, **container):
        return {"StatefulSet": {"metadata": {"labels": {"app.kubernetes.io/version": label}}, "status": {"readyReplicas": ready},
                                "spec": {"template": {"spec": {"containers": [{"image": f"registry:5000/writ:{tag}", **container}]}}}}}

    for early in nodes("0.6.0", "0.7.0"), nodes("0.2.0@sha256:" + "a" * 64, "0.7.0"), nodes("own", "0.6.0"):
        assert "upgrade to 0.7.0 first" in refusal(early) and not refusal(early, maintenance=True), early
    for allowed in (nodes("0.7.0", "0.6.0"), nodes("0.10.0", "0.10.0"), nodes("own", "0.7.0"), nodes("0.6.0", "0.6.0", ready=0),
                    nodes("0.6.0", "0.6.0", command=["sh"])):
        assert not refusal(allowed), allowed
    assert "state it again" in refusal({"ConfigMap": render(chart, PRODUCTION)["ConfigMap", "a-writ"]}, production=None)
    assert not refusal({"ConfigMap": render(chart, {})["ConfigMap", "a-writ"]}, production=None)


def check_empty_sections(chart):
    """A section whose entries are all commented out is null, which removes its defaults."""
    for name, default in yaml.safe_load((chart / "values.yaml").read_text()).items():
        if isinstance(default, dict):
            result = template(chart, {name: None}, check=False)
            assert result.returncode == 0 or f"missing property '{name}'" in result.stderr, (name, result.stderr)
    assert render(chart, {"settings": None, "external": {"addresses": ["[2001:db8::1]:9094"]}})


def check(chart, scratch):
    for values in ({"replicas": 1}, EVERYTHING, PRODUCTION):
        (scratch / "values.json").write_text(json.dumps({"production": False, **values}))
        run("helm", "lint", "--strict", chart, "-f", scratch / "values.json")
    check_monitoring(chart, scratch)
    check_unusual_values(chart)
    check_restarts(chart)
    check_anti_affinity(chart)
    check_customization(chart)
    check_tier(chart)
    check_standby(chart)
    check_backup_secrets(chart, scratch)
    check_default_backup(chart)
    check_production(chart, scratch)
    check_open_only_if_stated(chart)
    check_removed_values(chart)
    check_running_release(chart, scratch)
    check_empty_sections(chart)
    assert render(chart, EVERYTHING) == render(chart, EVERYTHING)  # as GitOps tools require
    assert not set(render(chart, {}, NAMES[-1])) & set(render(chart, {}, NAMES[-2]))
    assert ("StatefulSet", "events") in render(chart, {"fullnameOverride": "events"})
    for values in REJECTED:
        assert template(chart, values, check=False).returncode, values


def validate(chart, k8s):
    """The API server must accept the variants that are not run."""
    for values, name in [(EVERYTHING, "a"), (CUSTOM, "a"), (BUCKET, "a"), (VOLUME, "a"), (STANDBY, "a"), (PRODUCTION, "a"),
                         *((UNUSUAL, name) for name in NAMES)]:
        for (kind, _), o in render(chart, values, name).items():
            if "coreos" not in o["apiVersion"]:
                prefix = "/api" if o["apiVersion"] == "v1" else "/apis"
                assert k8s.api("POST", f"{prefix}/{o['apiVersion']}/namespaces/shop/{kind.lower()}s"
                                       "?dryRun=All&fieldValidation=Strict", o), kind

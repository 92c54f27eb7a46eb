"""Uses more of the generated Python client: plan, apply, each kind of document, and every GET whose path it can fill."""
import importlib
import inspect
import json
import os
import pathlib
import re

from writ_admin import AuthenticatedClient, models

NAMES = {"topics": "shop.orders", "teams": "orders", "producers": "shop", "policies": "root", "grants": "readers", "quotas": "all",
         "webhooks": "mail", "links": "old", "nodes": "1", "keys": "k1", "subjects": "shop.paid-value", "versions": "1", "ids": "1"}
client = AuthenticatedClient(os.environ["WRIT_SERVER"], os.environ["WRIT_TOKEN"])
modules = {path.stem.replace("_", ""): importlib.import_module(".".join(path.with_suffix("").parts))
           for path in pathlib.Path("writ_admin/api").glob("*/[a-z]*.py")}

change = models.ChangeRequest(documents=[models.NamedTeam(kind="Team", name="billing")])
for operation in "planchange", "applychange":
    assert isinstance(modules[operation].sync(client=client, body=change), models.Plan)
assert modules["getteam"].sync("billing", client=client).name == "billing"

for kind, collection in {"Topic": "topics", "Team": "teams", "Producer": "producers", "Policy": "policies", "Grant": "grants",
                         "Quota": "quotas", "Webhook": "webhooks", "Link": "links"}.items():
    resource = modules["get" + kind.lower()].sync(NAMES[collection], client=client)
    assert isinstance(resource.document, getattr(models, kind + "Document")), resource
    assert modules["put" + kind.lower()].sync(NAMES[collection], client=client, body=resource.document) == resource

parsed = 0
for path, methods in json.loads(pathlib.Path("openapi.json").read_text())["paths"].items():
    places = re.findall(r"/(\w+)/\{", path)
    if "get" in methods and set(places) <= set(NAMES):
        call = modules[methods["get"]["operationId"].lower()].sync_detailed
        if sum(p.default is p.empty for p in inspect.signature(call).parameters.values()) == len(places) + 1:
            parsed += call(*(NAMES[place] for place in places), client=client).status_code == 200
assert parsed > 60, parsed
print(f"ok   python: parsed the responses to {parsed} queries")

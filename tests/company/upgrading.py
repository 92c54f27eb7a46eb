"""A company that begins with the previous release, and the event that upgrades it."""
import re

import week_nodes
from company import Company

from node import BINARY

# What the company uses, and the previous release does not know.
NEW_SETTINGS, NEW_FIELDS = ("replace-after", "join-ca"), ("derived_topics",)


class EarlierCompany(Company):
    """The previous release has no writ init --production. It gets that command's certificates and settings, but its own bundles."""

    def __init__(self, program, *arguments):
        super().__init__(*arguments)
        self.program, self.configs = program, {}

    def init(self, numbers, *options, stdin=""):
        super().init(numbers, *options, stdin=stdin)
        if self.program == BINARY:
            return
        nodes, bundles = [self.nodes[number] for number in numbers], self.dir / "bundles"
        if not self.serving:
            self.writ("init", "--hosts", ",".join(n.host for n in nodes), "--out", bundles, "--token-file", self.dir / "node.token")
        for n in nodes:
            n.env["WRIT_CA"] = self.ca  # instead of join-ca
            text = re.sub(r"(?m)^cluster-id:.*", "", n.config.read_text())
            self.configs[n.id] = re.sub(r"(?m)^bundle:.*", f"bundle: {bundles}/node-{n.id}.bundle", text)
            n.config.write_text(re.sub(rf"(?m)^({'|'.join(NEW_SETTINGS)}):.*", "", self.configs[n.id]))

    def admit_operator(self):
        self.add_user("operator")
        self.apply([{"kind": "Grant", "name": "administrators", "principals": ["operator"], "role": "administrator"}])
        self.writ("access", "on")

    def apply(self, documents, **more):
        unknown = () if self.program == BINARY else NEW_FIELDS
        return super().apply([{key: value for key, value in d.items() if key not in unknown} for d in documents], **more)


def upgrade(week):
    company = week.company
    company.program = BINARY
    for n in company.nodes.values():
        n.command[0] = BINARY
        n.config.write_text(company.configs[n.id])
    week_nodes.rolling_restart(week)
    company.apply(list(week.catalogue.documents()))  # with NEW_FIELDS, which need the new cluster level

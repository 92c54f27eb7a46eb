"""Checks that the operations cover state.def and the commands, and that the manual says how to shrink what they leave."""
import re
import runpy

import age_nodes
from age_operations import OPERATIONS
from paths import ROOT

MANUAL = ROOT / "docs/how-to/sizing.md"
# The reasons for which no operation is needed.
EXEMPT_KINDS = {
    "Its rows are kinds of their own.": "META",
    "Only an upgrade or a restore adds them, at most one for each existing object.": "EARLIER RESTORED_KEY",
    "They end with the Link of a migration.": "LINK_SECRET LINK_SOURCE LINK_SKIP LINK_REGISTRY_SECRET LINK_OWNER SUBJECT_OWNER",
    "They are added only when a new standby cluster is built.": "LINK_AUDIT",
    "Each is one row that drops its oldest content.": "LINEAGE AUDIT_PAGE RETURNS",
    "There is at most one for each Grant, Policy or Webhook, and it ends with that.": "TEAM_AUTHOR",
    "They are kept for each team's last 1,000 deleted topics that a Grant or Producer named.": "FORMER_ACCESS",
    "There is one for each item of a Producer's replies, and it ends with that.": "RELATION",
    "It is one row, which writ restore --open removes.": "HOLD",
    "Operators add them one at a time, and they end with their objects.": "ACCEPTED",
    "There is one for each backup location, and at most 1,000.": "BACKUP_LOCATION",
    "There is at most one for each release.": "BACKUP_RELEASE",
    "There is at most one for each node ID.": "CHOSEN_ROLE",
    "There is one for the site and one for each topic, and each checkpoint replaces them.": "CHECKPOINT CHECKPOINT_TOPIC",
    "They exist only while a standby or the store has work to do.": "ERASURE_SURPLUS TIER_PURGE",
}
EXEMPT_COMMANDS = {
    "They change nothing in a cluster.": """dev, survey, new topic, new schema,
        check, plan, diff, adopt, get, describe, export, generate python, topic list, change list, change show,
        proposal list, proposal show, explain, rejections, sign, verify, key new, key list, flows, transaction list, access status, access preview,
        can, user list, token list, audit, audit verify, audit key, verify-proof, personal list, erase status, erase list, erase export, init,
        check-config, client-config, status, logs, node list, node wait, link list, link status, version, completion bash""",
    "They change only the user's own settings.": "context, context add, context list, context use, context unset, context remove, whoami",
    "They add at most an audit record.": "read, trace, overdue, key signed, prove, personal export, webhook test, scrub",
    "It does what user add does.": "user import",
    "They do what apply or delete does.": "change accept, proposal accept, access request",
    "They replace or remove state, and add only audit records.": """topic undelete, topic compact, redrive, group records, transaction abort,
        webhook headers, webhook resume, access on, access off, token revoke, rotate token, rotate authority, node drain, node undrain, node promote,
        node demote, node replace, node turn, upgrade, link secret, link switchover, topic cut, erase give-up,
        group rename""",
    "They list or accept findings, of which at most 2,000 are kept.": "doctor, doctor accept, doctor revoke",
    "They belong to a migration.": "registry import, link import, link promote, link revert",
    "They follow an accident.": "topic skip, topic elect, topic repair, recover, restore, link failover, link resync",
}
# The row of the manual for each operation that leaves something, and for each store.
ROWS = {
    "Schema versions": "schema-change",
    "Subjects": "deleted-topic registered-schema subjects",
    "Pending changes and proposals": "refused-change refused-proposal changes proposals",
    "Signing keys": "key-rotation ended-project",
    "Documents and users": "former-administrator ended-webhook topics teams producers policies grants users",
    "Tokens": "expired-token",
    "Recent history": "console-session policy-change repeatable-request result-bytes",
    "Groups": "one-off-group group-bytes",
    "Group settings": "group-with-settings group-settings",
    "Erasures": "erasure",
    "Tier objects": "small-tier-object bucket-bytes bucket-objects",
    "Backups": "hourly-backup backup-bytes backup-files",
    "Audit log": "audit-bytes",
    "Records": "data-bytes data-files",
    "Catalogue": "catalogue-bytes",
}


def grows(kind):
    """Single rows do not, and neither do the bounded rows that end with their topic."""
    return kind.limit == "UNBOUNDED" or not (kind.place == "TOPIC" or (kind.per, kind.limit) == ("CLUSTER", "1"))


def commands_in(texts):
    return {name.strip() for text in texts for name in text.split(",") if name}


def compare(findings, name, needed, existing, named):
    findings.check(name, needed <= named <= existing, f"neither repeated nor exempt: {sorted(needed - named)}; unknown: {sorted(named - existing)}")


def check_operations(findings):
    kinds = runpy.run_path(str(ROOT / "tests/layer/state.py"))["kinds"]()
    named = " ".join([age_nodes.KINDS, *EXEMPT_KINDS.values(), *(operation.kinds for operation in OPERATIONS)])
    compare(findings, "age.all-kinds", {kind.key for kind in kinds if grows(kind)}, {kind.key for kind in kinds}, set(named.split()))
    # That page is generated from the table of commands.
    commands = set(re.findall(r"(?m)^### writ ([a-z-]+(?: [a-z-]+)?)", (ROOT / "docs/reference/cli.md").read_text()))
    compare(findings, "age.all-commands", commands, commands,
            commands_in([age_nodes.COMMANDS, *EXEMPT_COMMANDS.values(), *(operation.commands for operation in OPERATIONS)]))


def check_manual(findings, gauges):
    rows = re.findall(r"(?m)^\| ([^|]+) \| [^|]+ \| [^|]+ \|$", MANUAL.read_text())
    missing = {*gauges, *(operation.name for operation in OPERATIONS)} - {name for row in rows for name in ROWS.get(row, "").split()}
    findings.check("age.manual", not missing, f"{MANUAL.name} has no row for {sorted(missing)}")

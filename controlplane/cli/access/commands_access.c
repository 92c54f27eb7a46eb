/* Commands for logins, permissions and the audit log. */
#include "cli/applications/applications.h"
#include "cli/commands.h"

static const struct cli_option access_options[] = {
    {"accept", 0, "GUARD", "override the named guard: no-administrator or unchecked-changes"},
    END_OF_OPTIONS,
};
static const struct cli_option access_off_options[] = {
    {"accept", 0, "GUARD", "override the named guard: reveals-data"},
    END_OF_OPTIONS,
};
static const struct cli_option access_request_options[] = {
    {"reason", 0, "TEXT", "why you need access; the topic's team sees it (required)"},
    {"team", 0, "NAME", "your team that gets access (default: your only team, or else you alone)"},
    END_OF_OPTIONS,
};
static const struct cli_option user_remove_options[] = {
    {"accept", 0, "GUARD", "override the named guard: no-administrator"},
    END_OF_OPTIONS,
};
static const struct cli_option can_options[] = {
    {"host", 0, "ADDRESS", "address that the client connects from"},
    {"issuer-group", 0, "NAME", "a group of the principal at the token issuer; can be repeated"},
    END_OF_OPTIONS,
};
static const struct cli_option password_options[] = {
    {"password-file", 0, "FILE",
     "read the password from the first line of FILE, or - for standard input (default: generate "
     "one)"},
    {"iterations", 0, "N",
     "number of hash iterations for the stored password, 4096 to 16384 (default: 4096)"},
    END_OF_OPTIONS,
};
static const struct cli_option user_import_options[] = {
    {"dry-run", 0, NULL, "check the files and list the users, and change nothing"},
    {"replace", 0, NULL, "also replace the credentials of users that exist"},
    {"iterations", 0, "N",
     "number of hash iterations for passwords, 4096 to 16384 (default: 4096)"},
    END_OF_OPTIONS,
};
static const struct cli_option prove_options[] = {
    {"out", 0, "FILE",
     "where to write the proof; - is standard output (default: TOPIC-PARTITION-OFFSET.proof)"},
    END_OF_OPTIONS,
};
static const struct cli_option verify_proof_options[] = {
    {"public", 0, "KEY",
     "the cluster's public key as writ audit key prints it, or a file that contains it"},
    END_OF_OPTIONS,
};
static const struct cli_option audit_options[] = {
    {"follow", 0, NULL, "print the last 10 entries, then new ones as they arrive"},
    {"principal", 0, "NAME", "only actions and approvals of this principal"},
    {"action", 0, "ACTION", "only this action, such as apply or key.revoke"},
    {"target", 0, "TARGET", "only this target, such as Topic/shop.orders"},
    {"all", 0, NULL, "include the cluster's automatic actions"},
    {"site", 0, "ID", "with a standby: only the chained entries of this site"},
    {"correlation-id", 0, "ID", "only this request"},
    {"since", 0, "TIME",
     "earliest time: 2026-11-25T09:00:00Z, a date, yesterday, or a duration before now (1h)"},
    {"until", 0, "TIME", "latest time; a date includes that whole day"},
    {"limit", 0, "N", "print at most N entries (default: 100 in a table, otherwise all)"},
    END_OF_OPTIONS,
};
static const struct cli_option rotate_token_options[] = {
    {"keep", 0, "TIME", "how long the old token remains valid (default: 1d, maximum: 30d)"},
    {"end-old", 0, NULL, "revoke the old token now, without creating a new one"},
    END_OF_OPTIONS,
};
static const struct cli_option token_add_options[] = {
    {"role", 0, "ROLE",
     "administrator, operator, owner, producer, consumer, auditor, viewer or standby"},
    {"prefix", 0, "PREFIX",
     "limit the token to topics and subjects with this prefix; can be repeated"},
    {"expires", 0, "TIME", "lifetime of the token, such as 30d, or never (default: 90d)"},
    {"principal", 0, "NAME", "principal that the token acts as (default: the token's name)"},
    END_OF_OPTIONS,
};

cli_handler cli_access_status, cli_access_preview, cli_access_on, cli_access_off,
    cli_access_request, cli_can, cli_user_add, cli_user_import, cli_user_passwd, cli_user_list,
    cli_user_remove, cli_client_config, cli_token_add, cli_token_list, cli_token_revoke,
    cli_rotate_token, cli_rotate_authority, cli_audit, cli_audit_verify, cli_audit_key, cli_prove,
    cli_verify_proof;

static const struct cli_command commands[] = {
    {"access status", "", 0, 0, NULL, true, true, cli_access_status,
     "show whether permissions are enforced",
     "Also shows who is allowed to change permissions.\n\n"
     "  writ access status\n"},
    {"access preview", "", 0, 0, NULL, true, true, cli_access_preview,
     "list recent requests that would be denied",
     "Checks what clients did on all nodes in the last 24 hours against the current permissions. "
     "This works whether access control is on or off.\n\n"
     "  writ access preview\n"},
    {"access on", "", 0, 0, access_options, true, true, cli_access_on,
     "start enforcing permissions",
     "Grant, Team and Producer documents define the permissions. Run writ access preview first to "
     "see who would be denied. The command returns when every node enforces them.\n\n"
     "While access control is off, any client can change grants and passwords through the Kafka "
     "protocol. If that has happened, the command lists those changes and stops. Pass --accept "
     "unchecked-changes to keep them.\n\n"
     "  writ access preview && writ access on\n"},
    {"access off", "", 0, 0, access_off_options, true, true, cli_access_off,
     "stop enforcing permissions",
     "If everyone is locked out, run the command with --data on the machine of a node. "
     "If a contract masks personal data, it needs --accept reveals-data.\n\n"
     "  writ access off --data /var/lib/writ\n"},
    {"access request", "TOPIC", 1, 1, access_request_options, true, true, cli_access_request,
     "ask a topic's team for permission to read it",
     "Creates a Grant that waits until a member of the topic's team runs writ change accept. The "
     "Grant covers the topic and the consumer groups that are named after your team. Repeating the "
     "command creates no second request, and shows whether access has been granted.\n\n"
     "  writ access request shop.orders --reason 'Invoices need the totals'\n"},
    {"can", "PRINCIPAL OPERATION RESOURCE", 3, 3, can_options, true, true, cli_can,
     "check a permission and show the rule",
     "PRINCIPAL is the name of a user, a login or an API token. "
     "OPERATION is read, write, create, delete, alter, describe and so on. RESOURCE is a topic, "
     "group/NAME, transactional_id/NAME, subject/NAME or cluster. The exit code is 1 if the "
     "operation is denied.\n\n"
     "  writ can alice read shop.orders\n"
     "  writ can alice read group/billing --host 10.0.0.7\n"},
    {"user add", "USER", 1, 1, password_options, true, false, cli_user_add,
     "add a user who logs in with a password",
     "Without --password-file, a password is generated and printed once. Clients log in with PLAIN "
     "or SCRAM on the listeners that offer these mechanisms.\n\n"
     "Where a Policy has team_logins: true, the members of its owner can add, list and remove "
     "users "
     "named team/TEAM/SERVICE, and change their passwords.\n\n"
     "  writ user add alice > alice.password\n"
     "  writ user add alice --password-file alice.password\n"},
    {"user import", "FILE...", 1, CLI_ARGUMENTS_MAX, user_import_options, true, true,
     cli_user_import, "add many users, from passwords or from Kafka's SCRAM credentials",
     "A file is CSV with the columns name and password, a JAAS file with user_NAME\n"
     "options, or SCRAM credentials from kafka-dump-log, kafka-metadata-shell,\n"
     "kafka-storage or ZooKeeper. - is standard input. All files are checked before\n"
     "anything changes. Users that exist are left alone, so an interrupted import can\n"
     "be repeated.\n\n"
     "  writ user import users.csv --dry-run\n"
     "  writ user import metadata.txt\n"},
    {"user passwd", "USER", 1, 1, password_options, true, false, cli_user_passwd,
     "change the password of a user",
     "Connections and console sessions that logged in with the old password are closed. To change "
     "your own password you need no permission, but must be logged in with the old one.\n\n"
     "  writ user passwd alice > alice.password\n"},
    {"user list", "", 0, 0, NULL, true, true, cli_user_list, "list users that have a password",
     "  writ user list\n"},
    {"user remove", "USER", 1, 1, user_remove_options, true, false, cli_user_remove,
     "remove a user",
     "When the command returns, the user cannot log in on any node and the user's connections are "
     "closed.\n\n"
     "  writ user remove alice\n"},
    {"client-config", "FORMAT", 1, 1, cli_client_config_options, true, false, cli_client_config,
     "write the settings with which an application connects",
     "FORMAT is java, spring, streams (Kafka Streams), connect (a Kafka Connect worker), "
     "librdkafka, kcat or json. The settings have the nodes' addresses, "
     "TLS and the login, and except for librdkafka and kcat the schema registry. The format ca "
     "prints only the certificate of the authority that issued the nodes' certificates. Anyone who "
     "can log in may run this command.\n\n"
     "Your own credentials never enter the settings. Give those of the application in files, or "
     "omit them to get placeholders.\n\n"
     "With --topic, the settings also have the partitioner that the topic's contract states. "
     "Without it, they have murmur2, unless the cluster is older than that default. They also "
     "have timeouts with which the client soon leaves a node that hangs.\n\n"
     "  writ client-config java\n"
     "  writ client-config librdkafka --topic shop.customers\n"
     "  writ client-config kcat --user shop --password-file shop.password --out kcat.conf\n"
     "  writ client-config json --certificate shop.crt --key shop.key --out client.json\n"},
    {"token add", "NAME", 1, 1, token_add_options, true, true, cli_token_add,
     "create a named token with a role",
     "The token is printed once; the cluster stores only its digest. It permits only the "
     "operations of its role, and only on topics with the given prefixes. A member can create a "
     "token named team/TEAM/NAME, which needs no role and only applies that team's documents.\n\n"
     "  writ token add team/shop/ci > token\n"
     "  writ token add pull-requests --role viewer --expires 30d > token\n"
     "  writ token add shop-team --role owner --prefix shop.\n"},
    {"token list", "", 0, 0, NULL, true, true, cli_token_list, "list named tokens",
     "  writ token list\n"},
    {"token revoke", "NAME", 1, 1, NULL, true, true, cli_token_revoke,
     "revoke a named token on all nodes", "  writ token revoke pull-requests\n"},
    {"rotate token", "", 0, 0, rotate_token_options, true, true, cli_rotate_token,
     "replace the admin token",
     "Prints the new token, of which the cluster keeps only a digest. Each node also replaces the "
     "token in its data directory. The old tokens remain valid for one day, or for the time given "
     "with --keep, so that you can update the programs that use them.\n\n"
     "  writ rotate token --keep 7d\n"
     "  writ rotate token --end-old\n"},
    {"rotate authority", "", 0, 0, NULL, true, true, cli_rotate_authority,
     "replace the nodes' certificate authority",
     "Both authorities are trusted until every node has a certificate from the new one. No node "
     "has to restart. If a node is down, the command waits for one minute and then names it. Run "
     "the command again to continue.\n\n"
     "  writ rotate authority\n"},
    {"audit", "", 0, 0, audit_options, true, true, cli_audit, "show the audit log",
     "Each entry shows who made a change, when, from which address and for what reason. Rejected "
     "changes and failed logins are included; repeated ones appear as one line with a count.\n\n"
     "--target also finds a document that was applied together with others. A target without a "
     "kind matches every document with that name, and changes of access to that topic.\n\n"
     "  writ audit --action key.revoke\n"
     "  writ audit --target shop.orders --since yesterday\n"
     "  writ audit --follow\n"},
    {"audit verify", "[FILE]", 0, 1, NULL, true, true, cli_audit_verify,
     "verify the hash chain of the audit log",
     "Each entry contains the hash of the previous one, so an altered, inserted or missing entry "
     "is detected and reported. The exit code is 1 if the chain is broken.\n\n"
     "FILE is verified without a node. It is either audit/audit.log from a data directory or the "
     "JSON output of writ audit.\n\n"
     "  writ audit --all -o json > audit.json && writ audit verify audit.json\n"},
    {"audit key", "", 0, 0, NULL, true, true, cli_audit_key,
     "print the public key that verifies the cluster's proofs",
     "The key changes when the cluster's certificate authority is rotated. Keep the old key for "
     "the proofs that were made with it.\n\n"
     "  writ audit key > cluster.pub\n"},
    {"prove", "TOPIC PARTITION OFFSET", 3, 3, prove_options, true, false, cli_prove,
     "write a proof of who wrote a record, and under which contract",
     "The file contains the record, its signature, the key's history, the contract and schema that "
     "were in force, and their audit entries, signed by the cluster. You need the permissions to "
     "read the topic and to view the audit log.\n\n"
     "  writ prove shop.orders 0 17 --out order.proof\n"},
    {"verify-proof", "FILE", 1, 1, verify_proof_options, false, true, cli_verify_proof,
     "verify a proof and explain it",
     "Says what the file proves and what it cannot prove. The command does not contact a node. The "
     "exit code is 1 if the file was altered, was made with another key, or shows that the "
     "record's signature is not valid.\n\n"
     "  writ verify-proof order.proof --public cluster.pub\n"},
};

const struct cli_section cli_access = CLI_SECTION("Access", commands, NULL);

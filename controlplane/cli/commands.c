/* The table of commands: dispatch, help, completion and docs/reference/cli.md all follow from it. */
#include "cli/internal.h"

#define END_OF_OPTIONS                                                                             \
    {                                                                                              \
        NULL, 0, NULL, NULL                                                                        \
    }

static int completion(struct cli *c);

static const struct cli_option change_options[] = {
    {"reason", 0, "TEXT", "why; it stands in the audit log"},
    {"file", 'f', "PATH", "a folder, a file, or - for standard input; may be repeated"},
    {"if-version", 0, "N", "only if no document has changed since version N"},
    {"prune", 0, NULL, "delete what the documents do not name (needs --scope)"},
    {"scope", 0, "PREFIX", "the names that --prune may touch"},
    {"accept", 0, "GUARD", "override a guard by its name, e.g. loses-records; may be repeated"},
    {"team", 0, "TEAM", "whose topics are those of an AsyncAPI document that names no team"},
    END_OF_OPTIONS,
};
static const struct cli_option diff_options[] = {
    {"file", 'f', "PATH", "a folder, a file, or - for standard input; may be repeated"},
    {"if-version", 0, "N", "only if no document has changed since version N"},
    {"prune", 0, NULL, "delete what the documents do not name (needs --scope)"},
    {"scope", 0, "PREFIX", "the names that --prune may touch"},
    {"accept", 0, "GUARD", "override a guard by its name, e.g. loses-records; may be repeated"},
    {"team", 0, "TEAM", "whose topics are those of an AsyncAPI document that names no team"},
    END_OF_OPTIONS,
};
static const struct cli_option plan_options[] = {
    {"file", 'f', "PATH", "a folder, a file, or - for standard input; may be repeated"},
    {"if-version", 0, "N", "only if no document has changed since version N"},
    {"prune", 0, NULL, "delete what the documents do not name (needs --scope)"},
    {"scope", 0, "PREFIX", "the names that --prune may touch"},
    {"accept", 0, "GUARD", "override a guard by its name, e.g. loses-records; may be repeated"},
    {"team", 0, "TEAM", "whose topics are those of an AsyncAPI document that names no team"},
    {"sample", 0, "N",
     "how many of a topic's last N records a new contract would refuse, by producer"},
    END_OF_OPTIONS,
};
static const struct cli_option check_options[] = {
    {"file", 'f', "PATH", "a folder, a file, or - for standard input; may be repeated"},
    {"against", 0, "PATH", "what is in force before the change: a folder, or what export printed"},
    {"accept", 0, "GUARD", "override a guard by its name, e.g. breaks-schema; may be repeated"},
    {"team", 0, "TEAM", "whose topics are those of an AsyncAPI document that names no team"},
    END_OF_OPTIONS,
};
static const struct cli_option export_options[] = {
    {"asyncapi", 0, NULL, "the topics that have contracts, as an AsyncAPI 3.0 document"},
    {"team", 0, "TEAM", "with --asyncapi: topics of this team"},
    {"topic", 't', "TOPIC", "with --asyncapi: this topic, or 'shop.*'"},
    END_OF_OPTIONS,
};
static const struct cli_option generate_options[] = {
    {"file", 'f', "PATH",
     "contracts or an AsyncAPI document instead of the cluster's; may be repeated"},
    {"team", 0, "TEAM", "topics of this team"},
    {"topic", 't', "TOPIC", "this topic, or 'shop.*'"},
    {"package", 0, "NAME", "what Python calls it (default: as the folder)"},
    END_OF_OPTIONS,
};
static const struct cli_option record_options[] = {
    {"record-key", 0, "KEY", "the record's key (default: none)"},
    {"header", 'H', "NAME=VALUE", "a header of the record, in order; may be repeated"},
    {"principal", 0, "NAME", "who would write it unsigned (default: anonymous)"},
    {"json", 0, NULL, "FILE is JSON that stands for the value, as in a contract's examples"},
    END_OF_OPTIONS,
};
static const struct cli_option get_options[] = {
    {"prefix", 0, "PREFIX", "names that begin with it"},
    {"team", 0, "TEAM", "topics of this team"},
    {"mode", 0, "MODE", "topics of this mode"},
    {"state", 0, "STATE", "groups in this state, e.g. Empty"},
    {"protocol-type", 0, "TYPE", "groups of this type, e.g. consumer"},
    END_OF_OPTIONS,
};
static const struct cli_option delete_options[] = {
    {"reason", 0, "TEXT", "why; it stands in the audit log"},
    {"accept", 0, "GUARD", "override a guard by its name, e.g. loses-records; may be repeated"},
    {"now", 0, NULL, "for good, also where a policy keeps deleted topics for a while"},
    END_OF_OPTIONS,
};
static const struct cli_option topic_list_options[] = {
    {"deleted", 0, NULL, "deleted ones that can be brought back, and until when"},
    {"prefix", 0, "PREFIX", "names that begin with it"},
    {"team", 0, "TEAM", "topics of this team"},
    {"mode", 0, "MODE", "topics of this mode"},
    END_OF_OPTIONS,
};
static const struct cli_option access_options[] = {
    {"accept", 0, "GUARD", "override a guard by its name: no-administrator, unchecked-changes"},
    END_OF_OPTIONS,
};
static const struct cli_option user_remove_options[] = {
    {"accept", 0, "GUARD", "override a guard by its name: no-administrator"},
    END_OF_OPTIONS,
};
static const struct cli_option can_options[] = {
    {"host", 0, "ADDRESS", "from this address"},
    END_OF_OPTIONS,
};
static const struct cli_option compact_options[] = {
    {"all", 0, NULL, "all that writ status names"},
    END_OF_OPTIONS,
};
static const struct cli_option elect_options[] = {
    {"unclean", 0, NULL, "take a replica that may lack acknowledged records"},
    {"accept", 0, "GUARD", "override a guard by its name: loses-records"},
    END_OF_OPTIONS,
};
static const struct cli_option registry_import_options[] = {
    {"credentials-file", 0, "FILE", "USER:PASSWORD for the other registry"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_list_options[] = {
    {"topic", 0, "TOPIC", "only those for this topic"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_show_options[] = {
    {"schema", 0, NULL, "only the schema, for a file"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_accept_options[] = {
    {"accept", 0, "GUARD", "override a guard by its name; may be repeated"},
    END_OF_OPTIONS,
};
static const struct cli_option key_new_options[] = {
    {"out", 0, "FILE", "where the secret key goes (default: writ.key); never overwritten"},
    {"kid", 0, "PRODUCER/KEY", "the key's full name, kept in the file"},
    END_OF_OPTIONS,
};
static const struct cli_option key_add_options[] = {
    {"public", 0, "KEY", "the public key (43 characters), or a key file"},
    {"not-before", 0, "TIME", "not valid before, e.g. 2026-12-01T00:00:00Z"},
    {"not-after", 0, "TIME", "not valid after"},
    END_OF_OPTIONS,
};
static const struct cli_option key_revoke_options[] = {
    {"reason", 0, "TEXT", "why; it stands in the audit record"},
    END_OF_OPTIONS,
};
static const struct cli_option sign_options[] = {
    {"key", 0, "FILE", "the secret key's file, as writ key new makes it"},
    {"kid", 0, "PRODUCER/KEY", "the key's full name (default: as in the file)"},
    {"topic", 't', "TOPIC", "the topic that the record is for"},
    {"record-key", 0, "KEY", "the record's key (default: none)"},
    {"header", 'H', "NAME=VALUE", "a header of the record, in order; may be repeated"},
    {"sign-header", 0, "NAME", "a header that the signature covers; may be repeated"},
    {"time", 0, "TIME", "the signature's time, to try a contract's window (default: now)"},
    {"id", 0, "TEXT", "what jti is made of, for a contract with once (default: random bytes)"},
    {"null", 0, NULL, "the value is null; standard input is not read"},
    {"line", 0, NULL, "the value is the first line without its newline, as kcat reads it"},
    {"batch", 0, NULL, "one value per line in, one signature per line out"},
    {"null-separated", '0', NULL, "with --batch: values end with NUL, not newline"},
    {"key-delimiter", 'K', "TEXT", "with --batch: each line is KEY TEXT VALUE, as kcat's -K"},
    END_OF_OPTIONS,
};
static const struct cli_option verify_options[] = {
    {"public", 0, "KEY", "the public key (43 characters), or a key file"},
    {"signature", 0, "VALUE", "the header's value, or the line that writ sign prints"},
    {"kid", 0, "PRODUCER/KEY", "the signature must name this key"},
    {"topic", 't', "TOPIC", "the topic that the record was read from"},
    {"record-key", 0, "KEY", "the record's key (default: none)"},
    {"header", 'H', "NAME=VALUE", "a header of the record, in order; may be repeated"},
    {"null", 0, NULL, "the value is null; standard input is not read"},
    {"line", 0, NULL, "the value is the first line without its newline"},
    END_OF_OPTIONS,
};
static const struct cli_option read_options[] = {
    {"from", 0, "WHERE",
     "how long ago (10m), a time, a day, an offset, start, or end (only new ones)"},
    {"to", 0, "WHERE", "up to there, likewise; not included"},
    {"partition", 'p', "N", "only this one (default: all, in order of time)"},
    {"key", 'k', "KEY", "only records with this key: as it is shown, or its bytes"},
    {"limit", 'n', "N",
     "at most N: the last ones, or with --from the first (default: the last 10)"},
    {"follow", 'f', NULL, "then each new one as it comes"},
    END_OF_OPTIONS,
};
static const struct cli_option redrive_options[] = {
    {"dry-run", 0, NULL, "only judge: nothing is written"},
    {"group", 0, "GROUP", "this consumer group's dead letters, in place of the quarantine"},
    END_OF_OPTIONS,
};
static const struct cli_option password_options[] = {
    {"password-file", 0, "FILE",
     "its first line is the password; -: standard input (default: one is made)"},
    {"iterations", 0, "N",
     "4096 to 16384 hashes for each try at the stored password (default: 4096)"},
    END_OF_OPTIONS,
};
static const struct cli_option rejection_options[] = {
    {"follow", 0, NULL, "the last ten, then each new one as it comes"},
    {"topic", 't', "TOPIC", "of this topic"},
    {"code", 0, "CODE", "with this verdict, e.g. payload.invalid"},
    {"key-id", 0, "KID", "signed by this key"},
    {"principal", 0, "NAME", "by this principal"},
    {"correlation-id", 0, "ID", "of this request"},
    {"since", 0, "TIME", "not before: 2026-11-25T09:00:00Z, a day, yesterday, or 1h (ago)"},
    {"until", 0, "TIME", "not after; a day means its end"},
    {"limit", 0, "N", "at most N (default: 100 in a table, else all)"},
    END_OF_OPTIONS,
};
static const struct cli_option audit_options[] = {
    {"follow", 0, NULL, "the last ten, then each new one as it comes"},
    {"principal", 0, "NAME", "by this principal"},
    {"action", 0, "ACTION", "e.g. apply, key.revoke"},
    {"target", 0, "TARGET", "e.g. Topic/shop.orders"},
    {"all", 0, NULL, "also what the cluster does by itself"},
    {"correlation-id", 0, "ID", "of this request"},
    {"since", 0, "TIME", "not before: 2026-11-25T09:00:00Z, a day, yesterday, or 1h (ago)"},
    {"until", 0, "TIME", "not after; a day means its end"},
    {"limit", 0, "N", "at most N (default: 100 in a table, else all)"},
    END_OF_OPTIONS,
};

static const struct cli_option wait_options[] = {
    {"version", 0, "VERSION", "it must run this one"},
    {"timeout", 0, "TIME", "how long to wait (default: 10m)"},
    END_OF_OPTIONS,
};
static const struct cli_option upgrade_options[] = {
    {"run", 0, "COMMAND", "does it for each node; {host}, {id} and {version} stand for the node's"},
    {"to", 0, "VERSION", "what each node shall run (default: as this program)"},
    {"restart", 0, NULL, "each node once, whatever it runs: for another configuration"},
    {"timeout", 0, "TIME", "for the command, and then for the node (default: 10m)"},
    END_OF_OPTIONS,
};
static const struct cli_option backup_options[] = {
    {"topic", 't', "PATTERN",
     "topics like this one, e.g. 'shop.*'; may be repeated (default: all)"},
    {"verify", 0, NULL, "read the whole backup and compare it with its digests; needs no node"},
    {"secrets", 0, NULL, "save the operators' token, too, encrypted with a passphrase"},
    {"passphrase-file", 0, "FILE", "holds the passphrase (default: it is asked for)"},
    {"forget-deleted", 0, NULL, "let go of topics that the cluster does not have any more"},
    END_OF_OPTIONS,
};
static const struct cli_option restore_options[] = {
    {"beside", 0, NULL, "into a cluster that has topics: what it lacks, while clients go on"},
    {"give-up", 0, NULL, "end a restore that was interrupted as it is, and let clients in"},
    {"token-out", 0, "FILE", "only write the saved operators' token there; needs no node"},
    {"passphrase-file", 0, "FILE", "holds the passphrase (default: it is asked for)"},
    END_OF_OPTIONS,
};

static const struct cli_option rotate_token_options[] = {
    {"keep", 0, "TIME", "how long the old token stays good (default: 1d, at most 30d)"},
    {"end-old", 0, NULL, "only end the old token, now"},
    END_OF_OPTIONS,
};
static const struct cli_option node_tokens_options[] = {
    {"revoke", 0, "TOKEN", "lets nobody join with this one any more: the token, or its beginning"},
    END_OF_OPTIONS,
};
static const struct cli_option token_add_options[] = {
    {"role", 0, "ROLE",
     "what it may do: administrator, operator, owner, producer, consumer, "
     "auditor or viewer"},
    {"prefix", 0, "PREFIX", "only for topics and subjects that begin with it; may be repeated"},
    {"expires", 0, "TIME", "how long it is good, e.g. 30d, or never (default: 90d)"},
    {"principal", 0, "NAME", "for whom it stands (default: its own name)"},
    END_OF_OPTIONS,
};
static const struct cli_option token_options[] = {
    {"lifetime", 0, "TIME", "how long the token is good (default: 1h, at most 7d)"},
    END_OF_OPTIONS,
};
static const struct cli_option add_options[] = {
    {"lifetime", 0, "TIME", "how long the token is good (default: 1h, at most 7d)"},
    {"node", 0, "N", "the new node's number (default: the next free one)"},
    END_OF_OPTIONS,
};
static const struct cli_option job_options[] = {
    {"wait", 0, NULL, "until it is done, with progress"},
    {"timeout", 0, "TIME", "how long --wait waits (default: 10m)"},
    END_OF_OPTIONS,
};

static const struct cli_option turn_options[] = {
    {"wait", 0, NULL, "until the cluster gives it"},
    {"timeout", 0, "TIME", "how long --wait waits (default: 10m)"},
    END_OF_OPTIONS,
};

static const struct cli_command commands[] = {
    {"plan", "", 0, 0, plan_options, true, true, cli_plan,
     "what applying documents would change, and what is in the way",
     "Reads the documents (all .yaml files of a folder and below), asks the node what applying "
     "them\n"
     "would do, and changes nothing. Refusals name the file, the line and the field.\n\n"
     "  writ plan -f contracts/\n"
     "  writ plan -f contracts/ --sample 1000\n"},
    {"check", "", 0, 0, check_options, false, true, NULL,
     "documents, schemas and examples judged without a node, as plan would",
     "For a pull request's job: the same rules, messages and exit codes as plan, and no cluster. "
     "With\n"
     "--against, the catalogue before the change, whole (writ export): then what it changes is "
     "judged\n"
     "too, such as a schema that breaks its level of compatibility. Without it every document "
     "counts "
     "as\n"
     "new, and teams that are described elsewhere as known.\n\n"
     "  writ check -f contracts/\n"
     "  writ check -f contracts/ --against export.yaml\n"},
    {"apply", "", 0, 0, change_options, true, true, cli_apply,
     "brings documents into force, all of them or none",
     "Applies the documents as one change. Applying the same folder twice changes nothing the "
     "second\n"
     "time and says so. A change that would lose data is refused by a guard, which can be "
     "overridden\n"
     "by its name; the audit record says so.\n\n"
     "  writ apply -f contracts/\n"
     "  writ apply -f contracts/ --if-version 12      # as planned, or not at all\n"
     "  writ apply -f contracts/ --accept loses-records\n"},
    {"diff", "", 0, 0, diff_options, true, true, cli_diff,
     "like plan; exit code 1 when anything differs",
     "For scripts that ask whether a folder and the cluster agree. Exit code 1: they differ; 4: "
     "the\n"
     "documents would be refused. What only the cluster has counts too: topics and producers of "
     "the\n"
     "teams that the folder names, and policies where the folder has any.\n\n"
     "  writ diff -f contracts/ || echo 'the cluster differs'\n"},
    {"export", "", 0, 0, export_options, true, true, cli_export,
     "the whole catalogue as documents that apply accepts",
     "Prints YAML (or, with -o json, one JSON object).\n\n"
     "  writ export > backup.yaml && writ apply -f backup.yaml\n"
     "  writ export --asyncapi --topic 'shop.*' > shop.asyncapi.yaml\n"},
    {"generate python", "DIR", 1, 1, generate_options, true, false, cli_generate_python,
     "a typed Python package from the contracts: classes, a producer and a consumer",
     "A module for each topic, with a class for its values. What the cluster would refuse is "
     "refused "
     "before\n"
     "it is sent. Run it again when contracts have changed.\n\n"
     "  writ generate python contracts/ && pip install ./contracts\n"
     "  writ generate python orders/ -f orders.asyncapi.yaml --team orders\n"},
    {"explain", "TOPIC FILE", 2, 2, record_options, true, true, cli_explain,
     "every rule's result for a record, without writing it",
     "FILE is the value, byte for byte; - is standard input. Exit code 1 when it would be "
     "refused.\n\n"
     "  writ explain shop.orders order.json --record-key o-1 -H traceparent=00-...\n"
     "  writ explain shop.payments payment.json --json    # the topic's format is avro\n"},
    {"get", "KIND [NAME]", 1, 2, get_options, true, true, cli_get,
     "lists topics, teams, producers, policies, grants, quotas, nodes or consumer groups, or shows "
     "one",
     "  writ get topics --team orders\n"
     "  writ get groups --state Empty\n"
     "  writ get topic shop.orders -o yaml\n"},
    {"describe", "KIND NAME", 2, 2, NULL, true, true, cli_describe,
     "one thing with all there is to know: contract, partitions with leader, ISR and lag, refusals",
     "A group: its members, and for each partition how many records it has not read and for how "
     "long\n"
     "the first of them waits.\n\n"
     "  writ describe topic shop.orders\n"
     "  writ describe group billing\n"},
    {"delete", "KIND NAME", 2, 2, delete_options, true, false, cli_delete,
     "deletes a topic, team, producer, policy, grant, quota or consumer group",
     "Guarded: a topic with records, or a team that owns something, is not deleted without naming "
     "the\n"
     "guard that the refusal names.\n\n"
     "A group goes with its committed offsets, and only when it has no members.\n\n"
     "Where a policy says so (deletion.grace), a deleted topic is kept for a while: writ topic "
     "undelete\n"
     "brings it back.\n\n"
     "  writ delete topic shop.old --accept loses-records\n"
     "  writ delete group billing\n"},
    {"access on", "", 0, 0, access_options, true, true, cli_access_on,
     "refuses, from now on, whoever has no right",
     "Grants, Teams and Producers say who may do what; writ access preview tells first whom they\n"
     "would refuse. Answered when every node enforces it.\n\n"
     "Grants and passwords that somebody changed by Kafka's requests while everybody could do so "
     "are\n"
     "shown, and asked about: --accept unchecked-changes says that they count.\n\n"
     "  writ access preview && writ access on\n"},
    {"access off", "", 0, 0, NULL, true, true, cli_access_off, "lets everybody do everything again",
     "With --data DIR on a node's own machine, when nobody gets in any more.\n\n"
     "  writ access off --data /var/lib/writ\n"},
    {"access status", "", 0, 0, NULL, true, true, cli_access_status,
     "is access on, and who could change rights", "  writ access status\n"},
    {"access preview", "", 0, 0, NULL, true, true, cli_access_preview,
     "who did something in the last 24 hours that the rules would refuse",
     "By the rules as they are now, whether access is on or off; from what clients did on all "
     "nodes.\n\n"
     "  writ access preview\n"},
    {"can", "PRINCIPAL OPERATION RESOURCE", 3, 3, can_options, true, true, cli_can,
     "may somebody do something, and which rule says so",
     "OPERATION is read, write, create, delete, alter, describe and so on; RESOURCE a topic,\n"
     "group/NAME, transactional_id/NAME, subject/NAME or cluster. Exit code 1: no.\n\n"
     "  writ can alice read shop.orders\n"
     "  writ can alice read group/billing --host 10.0.0.7\n"},
    {"topic compact", "[NAME]", 0, 1, compact_options, true, true, cli_topic_compact,
     "compacts from now on a topic that was made before there was compaction",
     "Such a topic has kept every value, whatever its cleanup.policy says. This cannot be "
     "undone.\n\n"
     "  writ topic compact connect-offsets\n"},
    {"topic elect", "TOPIC PARTITION", 2, 2, elect_options, true, true, cli_topic_elect,
     "elects a partition's leader: the preferred replica or, with --unclean, any",
     "Without options: leadership goes to the first replica of the partition, if it is in sync.\n"
     "--unclean is for a partition without a leader whose replicas in sync are gone for good: one\n"
     "that lags takes over with what it has, and the acknowledged records that it lacks are lost.\n"
     "The refusal without --accept tells which node that would be and what each one has. The "
     "audit\n"
     "log names it (partition.elect-unclean).\n\n"
     "  writ topic elect shop.orders 0\n"
     "  writ topic elect shop.orders 0 --unclean --accept loses-records\n"},
    {"topic list", "", 0, 0, topic_list_options, true, true, cli_topic_list,
     "topics, or with --deleted those that can be brought back", "  writ topic list --deleted\n"},
    {"topic undelete", "NAME", 1, 1, NULL, true, true, cli_topic_undelete,
     "brings a deleted topic back: its records, contract, subjects and what groups have read",
     "As long as a policy keeps it (deletion.grace). It has the id and the offsets that it had.\n\n"
     "  writ topic undelete shop.orders\n"},
    {"change list", "", 0, 0, NULL, true, true, cli_change_list,
     "changes that wait for somebody's consent",
     "A policy asks for a second person (deletion.approval), or a team opens another team's "
     "topics.\n"
     "What nobody accepts within 7 days is gone.\n\n"
     "  writ change list\n"},
    {"change show", "ID", 1, 1, NULL, true, true, cli_change_show, "one of them, with all of it",
     "  writ change show 7\n"},
    {"change accept", "ID", 1, 1, NULL, true, true, cli_change_accept,
     "agrees to it: it is judged anew, and made",
     "By somebody else than who asked for it. The audit log has both names.\n\n"
     "  writ change accept 7\n"},
    {"change refuse", "ID", 1, 1, NULL, true, true, cli_change_refuse, "takes it away",
     "  writ change refuse 7\n"},
    {"proposal list", "", 0, 0, proposal_list_options, true, true, cli_proposal_list,
     "schemas that applications want for topics with a contract",
     "  writ proposal list --topic shop.orders\n"},
    {"proposal show", "ID", 1, 1, proposal_show_options, true, true, cli_proposal_show,
     "one of them, and what accepting it would do",
     "A contract that stands in files needs the schema there too, or the next apply takes it "
     "back.\n\n"
     "  writ proposal show 17\n"
     "  writ proposal show 17 --schema > schemas/order.avsc\n"},
    {"proposal accept", "ID", 1, 1, proposal_accept_options, true, true, cli_proposal_accept,
     "applies the contract with the proposed schema",
     "The same rules hold as for writ apply, and the audit log tells who did it.\n\n"
     "  writ proposal accept 17\n"},
    {"proposal refuse", "ID", 1, 1, NULL, true, true, cli_proposal_refuse, "takes a proposal away",
     "  writ proposal refuse 17\n"},
    {"key new", "", 0, 0, key_new_options, false, true, cli_key_new,
     "makes a key pair for signing records; needs no node",
     "The secret key goes into a file that only you can read (a JWK, RFC 8037, that any JOSE "
     "library\n"
     "takes); the public key is printed with the document to put it into.\n\n"
     "  writ key new --kid shop/k1 --out shop.key\n"},
    {"key add", "PRODUCER ID", 2, 2, key_add_options, true, true, cli_key_add,
     "adds a public key to a producer", "  writ key add shop k2 --public shop-2.key\n"},
    {"key list", "PRODUCER", 1, 1, NULL, true, true, cli_key_list, "a producer's keys",
     "  writ key list shop\n"},
    {"key revoke", "PRODUCER ID", 2, 2, key_revoke_options, true, true, cli_key_revoke,
     "revokes a key: when this answers, no node takes its signatures",
     "A revoked key stays revoked; add a new one first.\n\n"
     "  writ key revoke shop k1 --reason 'laptop stolen'\n"},
    {"user add", "USER", 1, 1, password_options, true, false, cli_user_add,
     "adds a user who logs in with a password",
     "Without --password-file one is made and printed, this once. Clients log in with PLAIN or "
     "SCRAM\n"
     "at the listeners that offer it.\n\n"
     "  writ user add alice > alice.password\n"
     "  writ user add alice --password-file alice.password\n"},
    {"user passwd", "USER", 1, 1, password_options, true, false, cli_user_passwd,
     "changes a user's password, and ends the connections that came by the old one",
     "  writ user passwd alice > alice.password\n"},
    {"user list", "", 0, 0, NULL, true, true, cli_user_list, "who logs in with a password",
     "  writ user list\n"},
    {"user remove", "USER", 1, 1, user_remove_options, true, false, cli_user_remove,
     "removes a user: when this answers, no node lets it in, and its connections have ended",
     "  writ user remove alice\n"},
    {"sign", "", 0, 0, sign_options, false, false, cli_sign,
     "signs a record; prints the header line that kcat's -H takes",
     "The value is standard input, byte for byte: what the client will send. kcat strips the "
     "newline\n"
     "of a line that it reads from standard input; --line does the same here.\n\n"
     "  sig=$(writ sign --key shop.key --topic shop.orders --record-key o-1 < order.json)\n"
     "  kcat -P -b 127.0.0.1 -t shop.orders -k o-1 -H \"$sig\" order.json\n\n"
     "Many at once, a thousand times faster than one by one:\n\n"
     "  writ sign --key shop.key --topic shop.orders --batch < lines > signatures\n"},
    {"verify", "", 0, 0, verify_options, false, false, cli_verify,
     "checks a record's signature; needs no node",
     "Exit code 0 when it holds. Whether the key was valid at that time is not judged here.\n\n"
     "  writ verify --public shop.key --topic shop.orders --record-key o-1 \\\n"
     "      --signature \"$sig\" < order.json\n"},
    {"read", "TOPIC", 1, 1, read_options, true, true, NULL,
     "a topic's records, their values as JSON whatever the format",
     "Shows the last ten, and who signed them. With --from all from there on.\n\n"
     "  writ read shop.orders\n"
     "  writ read shop.orders --from 10m\n"
     "  writ read shop.orders --from 2026-12-21T10:00:00Z --to 2026-12-21T10:05:00Z\n"
     "  writ read shop.orders --partition 2 --from 1200 --limit 1\n"
     "  writ read shop.orders --key o-1\n"
     "  writ read shop.orders --follow\n\n"
     "Avro and Protobuf that name no schema (framing: none) are shown by the contract's present\n"
     "one, also when they were stored under another.\n\n"
     "-o json prints one object a line: topic, partition, offset, time, key, headers, value. What "
     "is\n"
     "neither JSON nor text has its name with _base64 (key_base64, value_base64); \"tombstone\": "
     "true "
     "is a\n"
     "record without a value. signed_by and signature (valid, invalid, unknown-key) stand where "
     "one "
     "is\n"
     "signed.\n\n"
     "  writ read shop.orders --from today -o json | jq -r .value.id\n"},
    {"redrive", "TOPIC", 1, 1, redrive_options, true, true, NULL,
     "judges again what a topic has quarantined, and puts into it what its contract takes now",
     "A record's times are judged by when it came first, its signer's key and grants by today's. "
     "What "
     "is still refused\ngoes behind the end of TOPIC.quarantine with today's reasons. It may be "
     "stopped, "
     "and goes on where it was;\nno record gets into the topic twice. With --group that group's "
     "dead letters are judged, and go to its\nfirst retry topic, where no other group sees "
     "them.\n\n"
     "  writ redrive shop.orders --dry-run    # how many would pass, and why the others do not\n"
     "  writ redrive shop.orders\n"
     "  writ redrive shop.orders --group billing\n"},
    {"rejections", "", 0, 0, rejection_options, true, true, cli_rejections,
     "the ledger of refused records",
     "  writ rejections --topic shop.orders --code payload.invalid\n"
     "  writ rejections --since 1h -o json\n"
     "  writ rejections --follow\n"},
    {"token add", "NAME", 1, 1, token_add_options, true, true, cli_token_add,
     "a token of its own for a person or program, with a role",
     "Prints the token, once: the cluster keeps its digest only. What the role does not hold is "
     "refused,\n"
     "and so are topics outside of the prefixes.\n\n"
     "  writ token add pull-requests --role viewer --expires 30d > token\n"
     "  writ token add shop-team --role owner --prefix shop.\n"},
    {"token list", "", 0, 0, NULL, true, true, cli_token_list,
     "named tokens: for whom, what for, until when", "  writ token list\n"},
    {"token revoke", "NAME", 1, 1, NULL, true, true, cli_token_revoke,
     "ends a named token, on all nodes at once", "  writ token revoke pull-requests\n"},
    {"rotate token", "", 0, 0, rotate_token_options, true, true, cli_rotate_token,
     "another admin token, in service",
     "Prints the new token. Each node writes it into its data folder at once; the old one is good "
     "for\n"
     "another day, or as long as --keep says, so that programs can be given the new one.\n\n"
     "  writ rotate token --keep 7d\n"
     "  writ rotate token --end-old\n"},
    {"rotate authority", "", 0, 0, NULL, true, true, cli_rotate_authority,
     "another authority for the nodes' certificates",
     "Old and new stand side by side until every node has a certificate of the new one. No node\n"
     "restarts. When one is away the command waits for a minute, and says which; run it again\n"
     "then, and it goes on.\n\n"
     "  writ rotate authority\n"},
    {"audit", "", 0, 0, audit_options, true, true, cli_audit,
     "who changed what, or was refused, and when",
     "Each entry names the person or program, its address and the reason that it gave. Refused "
     "changes\n"
     "and failed logins stand between the others; the same one again and again is one line with a "
     "count.\n"
     "--target finds a document also where it came in a folder with others; without its kind it is "
     "any\n"
     "document of that name.\n\n"
     "  writ audit --action key.revoke\n"
     "  writ audit --target Topic/shop.orders --since yesterday\n"
     "  writ audit --follow\n"},
    {"audit verify", "[FILE]", 0, 1, NULL, true, true, cli_audit_verify,
     "checks the hash chain of the audit log",
     "Every record holds the hash of the one before; an altered, added or missing one is found "
     "and\n"
     "named. Exit code 1 when the chain is broken. FILE is checked without a node: a data "
     "folder's\n"
     "audit/audit.log, or what writ audit has written out.\n\n"
     "  writ audit --all -o json > audit.json && writ audit verify audit.json\n"},
    {"node list", "", 0, 0, NULL, true, true, cli_node_list, "the cluster's nodes",
     "  writ node list\n"},
    {"node add", "", 0, 0, add_options, true, true, cli_node_add,
     "a token with which one new node may join",
     "Prints the token. The new node proves that it has it, and learns by it that it talks to the\n"
     "right cluster. The other nodes and clients must reach it at its listeners: keep these in\n"
     "its configuration. Later starts need neither join nor token.\n\n"
     "  token=$(writ node add)\n"
     "  writ serve --data /var/lib/writ --join http://broker-1:9192 --join-token $token \\\n"
     "             --peer-listen broker-4:9292 --kafka-listen broker-4:9092 \\\n"
     "             --admin-listen broker-4:9192\n"},
    {"node tokens", "", 0, 0, node_tokens_options, true, true, cli_node_tokens,
     "tokens with which nodes may join now",
     "One that was used, or has expired, is gone by itself.\n\n"
     "  writ node tokens\n"
     "  writ node tokens --revoke Zb0cLx3mQ5uWkYt1\n"},
    {"node drain", "ID", 1, 1, job_options, true, true, cli_node_drain,
     "moves all replicas and leaderships off a node",
     "The node stays a member; node undrain lets it hold replicas again, also while it is being\n"
     "drained (replicas that are on their way then still arrive). Refused where its replicas "
     "could\n"
     "go nowhere. To restart a node it need not be drained.\n\n"
     "  writ node drain 3 --wait\n"},
    {"node undrain", "ID", 1, 1, NULL, true, true, cli_node_undrain,
     "lets a drained node hold replicas again, and calls off its removal",
     "A node that had its vote taken already gets it back when there is an even number of voters,\n"
     "else by node promote.\n\n"
     "  writ node undrain 3\n"},
    {"node promote", "ID", 1, 1, NULL, true, true, cli_node_promote,
     "makes an observer a voter, once it has caught up",
     "Three voters survive the loss of one, five the loss of two; more only make agreement\n"
     "slower. Where a promotion or a removal leaves an even number, which is no safer than one\n"
     "less, the next node that is ready becomes a voter by itself.\n\n"
     "  writ node promote 4\n"},
    {"node demote", "ID", 1, 1, NULL, true, true, cli_node_demote,
     "makes a voter an observer again",
     "For a fourth voter: four survive no more failures than three. It keeps its replicas. Where\n"
     "there is an odd number already, none can be spared, and this is refused.\n\n"
     "  writ node demote 4\n"},
    {"node replace", "ID", 1, 1, token_options, true, true, cli_node_replace,
     "a join token for a node whose data folder was emptied",
     "Prints the token. The node comes back under its number, empty, and is filled; from then on\n"
     "the old folder is refused (started before, it is the node as it was). Only for a folder\n"
     "that is lost: a node that stops and has its data is simply started again. If all nodes\n"
     "that it knew were removed meanwhile, it needs the file peers.json of a running node in its\n"
     "folder. The other nodes and clients must reach it at its listeners: keep these in\n"
     "its configuration. Later starts need neither join nor token.\n\n"
     "  token=$(writ node replace 3)\n"
     "  writ serve --node 3 --data /var/lib/writ --join http://broker-1:9192 --join-token $token "
     "\\\n"
     "             --peer-listen broker-3:9292 --kafka-listen broker-3:9092 \\\n"
     "             --admin-listen broker-3:9192\n"},
    {"node remove", "ID", 1, 1, job_options, true, true, cli_node_remove,
     "drains a node and takes it out of the cluster",
     "When it holds no replica any more, and not before, it loses its vote and leaves; its "
     "process\n"
     "then ends by itself. Until then node undrain calls it off. The last voter cannot be "
     "removed.\n"
     "The audit record \"node.remove\" names who asked, \"node.gone\" is the end of it.\n\n"
     "  writ node remove 4 --wait\n"},
    {"node wait", "ID", 1, 1, wait_options, true, false, cli_node_wait, "until a node is in sync",
     "It serves, has the cluster's catalogue, and every replica that it holds is among the ones "
     "in\n"
     "sync: another node may be restarted now. Exit code 1, and why, when that takes too long.\n\n"
     "  ssh broker-2 sudo systemctl restart writ && writ node wait 2\n"},
    {"node turn", "[ID]", 0, 1, turn_options, true, true, cli_node_turn,
     "asks the cluster whether a node may restart now",
     "One node at a time gets the turn, and only while the others are in sync: restarts that wait\n"
     "for it never take a majority or a partition away, whoever begins them and when. It ends "
     "when\n"
     "the node is back, or after five minutes. Exit code 1: not now, and why. Without\n"
     "ID: the node that --data names. A node alone always has the turn.\n\n"
     "  writ node turn --data /var/lib/writ --wait && systemctl restart writ\n"},
    {"upgrade", "", 0, 0, upgrade_options, true, false, cli_upgrade,
     "goes through the cluster node by node, each back in sync before the next",
     "Says what is to be done where, and waits until it is; or does it with --run, whose command "
     "is\n"
     "the shell's. It begins only when all nodes are in sync, and stops when something is not as "
     "it\n"
     "should be. Run again it goes on: nodes that have the version are left alone. The controller\n"
     "comes last.\n\n"
     "  writ upgrade --to 0.2.0\n"
     "  writ upgrade --run 'ssh {host} sudo apt-get install -y writ'\n"
     "  writ upgrade --restart --run 'ssh {host} sudo systemctl restart writ'\n"},
    {"backup", "DIR|s3://BUCKET/FOLDER", 1, 1, backup_options, true, false, NULL,
     "saves contracts, keys, records and groups' offsets, while the cluster works",
     "Run it again into the same place: it adds what is new. It may be killed at any moment; the "
     "last\n"
     "backup that was finished stays whole. Topics keep their offsets, times and headers. The "
     "audit\n"
     "log is saved, too, to be read; secrets only with --secrets.\n\n"
     "  writ backup /backup/week-51\n"
     "  writ backup s3://backups/writ --topic 'shop.*'\n"
     "  writ backup /backup/week-51 --verify\n\n"
     "s3:// takes AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, for any other store\n"
     "than Amazon's, AWS_ENDPOINT_URL.\n"},
    {"restore", "DIR|s3://BUCKET/FOLDER", 0, 1, restore_options, true, false, NULL,
     "brings a backup back into an empty cluster",
     "Every record gets its old offset, time and headers, and every group its place; signatures "
     "stay\n"
     "good. Clients are kept out until it has ended, then they go on where they were. If it is\n"
     "interrupted run it again: it goes on.\n\n"
     "  writ restore /backup/week-51\n"
     "  writ restore /backup/week-51 --beside      # what was deleted, into a cluster that "
     "lives\n"},
    {"registry import", "URL", 1, 1, registry_import_options, true, false, NULL,
     "brings subjects, ids, levels and modes from another schema registry",
     "Ids stay, so records that were written before can be read. It can be repeated: what is "
     "there\n"
     "already stays as it is. Subjects of topics that have a contract are left out.\n\n"
     "  writ registry import http://old-registry:8081\n"
     "  writ registry import https://host/apis/ccompat/v7 --credentials-file user-and-password\n"},
    {"status", "", 0, 0, NULL, true, true, cli_status, "every node's state at a glance",
     "Any node answers for all, and names those that do not answer. DIGEST says whether the node\n"
     "has the same catalogue as the others at its version. With -o json or yaml: all that they "
     "say.\n"
     "With --data alone, through the node's Unix socket, what that node says of itself: works "
     "where\n"
     "its addresses cannot be reached.\n\n"
     "  writ status\n"
     "  writ status --data /var/lib/writ\n"},
    {"completion", "bash", 1, 1, NULL, false, false, completion,
     "prints a completion script for bash, and likewise for zsh and fish",
     "  source <(writ completion bash)\n"},
};

const struct cli_command *cli_commands(size_t *n)
{
    *n = sizeof commands / sizeof commands[0];
    return commands;
}

static int completion(struct cli *c)
{
    return cli_completion(c, commands, sizeof commands / sizeof commands[0]);
}

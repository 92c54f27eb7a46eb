/* Commands that read and change the catalogue. */
#include "cli/commands.h"

/* clang-format off */
#define FILE_OPTION {"file", 'f', "PATH", "a directory, a file, or - for standard input; can be repeated"}
#define ACCEPT_OPTION {"accept", 0, "GUARD", "override the named guard, such as loses-records; can be repeated"}
#define TEAM_OPTION {"team", 0, "TEAM", "owner of the topics in an AsyncAPI document that names no team"}
#define PARAMETER_OPTION {"parameter", 0, "NAME=VALUE", "value of a parameter in the addresses of AsyncAPI channels; can be repeated"}
#define REASON_OPTION {"reason", 0, "TEXT", "reason to record in the audit log"}
#define READABLE_OPTION {"readable", 0, NULL, "show the changes to a schema line by line, as plan does (the default)"}
#define CHANGE_OPTIONS \
    FILE_OPTION, \
    {"if-version", 0, "N", "fail if any document has changed since catalogue version N"}, \
    {"prune", 0, NULL, "delete documents that are not in the input (requires --scope)"}, \
    {"scope", 0, "PREFIX", "limit --prune to names with this prefix"}, \
    ACCEPT_OPTION, TEAM_OPTION, PARAMETER_OPTION
/* clang-format on */

static const struct cli_option apply_options[] = {REASON_OPTION, CHANGE_OPTIONS, READABLE_OPTION,
                                                  END_OF_OPTIONS};
static const struct cli_option refuse_options[] = {
    {"reason", 0, "TEXT", "reason, which the requester sees"}, END_OF_OPTIONS};
static const struct cli_option diff_options[] = {CHANGE_OPTIONS, END_OF_OPTIONS};
static const struct cli_option plan_options[] = {
    CHANGE_OPTIONS,
    {"sample", 0, "N",
     "validate the last N records of each topic against its new contract, and count the rejections "
     "by producer and by rule"},
    {"link-secret", 0, "NAME=FILE",
     "check the source of this Link with the secret in FILE (-: standard input), without storing "
     "it; can be repeated"},
    END_OF_OPTIONS,
};
static const struct cli_option check_options[] = {
    FILE_OPTION,
    {"against", 0, "PATH",
     "the catalogue before the change: a directory, or the output of writ export"},
    {"strict", 0, NULL, "fail if --against lacks the older versions that a transitive level needs"},
    ACCEPT_OPTION,
    TEAM_OPTION,
    PARAMETER_OPTION,
    END_OF_OPTIONS,
};
static const struct cli_option dev_options[] = {
    {"file", 'f', "PATH", "a directory or a file of documents; can be repeated"},
    {"data", 0, "DIR", "keep the data in this directory (default: delete it on exit)"},
    {"port", 0, "N",
     "port for Kafka; HTTP uses N+100 and N+400 (default: 9092; 0 selects free ports)"},
    {"outbound", 0, NULL, "also run the Links and Webhooks that connect to other hosts"},
    {"max-retry-delay", 0, "DURATION", "shorten longer retry delays to this time, such as 10ms"},
    TEAM_OPTION,
    PARAMETER_OPTION,
    END_OF_OPTIONS,
};
static const struct cli_option export_options[] = {
    {"asyncapi", 0, NULL, "export the topics that have contracts as an AsyncAPI 3.0 document"},
    {"schemas", 0, "DIR", "write the topics' schemas into DIR, as files for code generators"},
    {"team", 0, "TEAM",
     "only topics of this team; by itself, the output is meant for writ check --against"},
    {"topic", 't', "TOPIC",
     "with --asyncapi or --schemas: only this topic, or a pattern such as 'shop.*'"},
    {"file", 'f', "PATH",
     "with --schemas: read contracts or an AsyncAPI document from PATH instead of the cluster; "
     "can be repeated"},
    PARAMETER_OPTION,
    {"no-observed", 0, NULL,
     "with --asyncapi: leave out the writers and readers that the nodes have seen"},
    {"services", 0, NULL, "with --asyncapi: name the services of those writers and readers"},
    END_OF_OPTIONS,
};
static const struct cli_option generate_options[] = {
    {"file", 'f', "PATH",
     "read contracts or an AsyncAPI document from PATH instead of the cluster; can be repeated"},
    {"team", 0, "TEAM", "only topics of this team and those that its Producers name"},
    {"topic", 't', "TOPIC", "only this topic, or a pattern such as 'shop.*'; can be repeated"},
    {"package", 0, "NAME", "name of the Python package (default: the directory name)"},
    {"asyncio", 0, NULL, "generate pydantic models, and a producer and a consumer for asyncio"},
    PARAMETER_OPTION,
    END_OF_OPTIONS,
};
static const struct cli_option get_options[] = {
    {"prefix", 0, "PREFIX", "only names with this prefix"},
    {"team", 0, "TEAM", "only topics of this team"},
    {"mode", 0, "MODE", "only topics in this mode"},
    {"size", 0, NULL, "show the sizes of topics"},
    {"sort", 0, "ORDER", "order of topics: name, or size (largest first; implies --size)"},
    {"state", 0, "STATE", "only groups in this state, such as Empty"},
    {"protocol-type", 0, "TYPE", "only groups of this type, such as consumer"},
    END_OF_OPTIONS,
};
static const struct cli_option delete_options[] = {
    REASON_OPTION,
    ACCEPT_OPTION,
    {"now", 0, NULL, "delete permanently, without a grace period"},
    {"for", 0, "DURATION", "with the kind unused: how long since the last use, such as 2d"},
    END_OF_OPTIONS,
};
static const struct cli_option topic_list_options[] = {
    {"deleted", 0, NULL, "list deleted topics that can still be restored, and until when"},
    {"prefix", 0, "PREFIX", "only names with this prefix"},
    {"team", 0, "TEAM", "only topics of this team"},
    {"mode", 0, "MODE", "only topics in this mode"},
    END_OF_OPTIONS,
};
static const struct cli_option registry_import_options[] = {
    {"credentials-file", 0, "FILE", "file with USER:PASSWORD for the source registry"},
    END_OF_OPTIONS,
};
static const struct cli_option survey_options[] = {
    {"command-config", 0, "FILE", "properties file with TLS and the login, as for Kafka's tools"},
    {"registry", 0, "URL", "the schema registry (default: schema.registry.url of that file)"},
    {"topic", 0, "NAME", "only this topic, or those of PREFIX*; may be repeated"},
    {"sample", 0, "N", "records to read of each topic (default: 1000)"},
    {"out", 0, "DIR", "write report.html and drafts of contracts into this directory"},
    END_OF_OPTIONS,
};
static const struct cli_option adopt_options[] = {
    {"team", 0, "TEAM", "owner of the topics (default: adopt.team of their policy)"},
    {"mode", 0, "MODE", "mode of the contracts (default: adopt.mode of their policy, or enforce)"},
    {"rules", 0, NULL,
     "copy the CEL conditions of the schema's ruleSet as rules, also into existing contracts"},
    END_OF_OPTIONS,
};
static const struct cli_option new_topic_options[] = {
    {"from", 0, "FILE", "sample records, a schema, or FILE.py:CLASS; - for standard input"},
    {"file", 'f', "PATH", "update the schema of the topic's contract in this file or directory"},
    {"as", 0, "KIND",
     "what FILE contains: records, csv, json-schema, avro or protobuf (default: by its name and "
     "contents)"},
    {"team", 0, "TEAM", "owner of the topic (default: as the Policies say, or your only team)"},
    {"description", 0, "TEXT", "what the records mean"},
    {"type", 0, "NAME", "message type of the topic; selects a message of a Protobuf schema"},
    {"separator", 0, "CHAR",
     "what separates the columns of CSV, or tab (default: as in its first row)"},
    {"offline", 0, NULL, "do not ask a cluster for its Policies"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_list_options[] = {
    {"topic", 0, "TOPIC", "only proposals for this topic"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_show_options[] = {
    {"schema", 0, NULL, "print only the schema"},
    END_OF_OPTIONS,
};
static const struct cli_option proposal_accept_options[] = {ACCEPT_OPTION, READABLE_OPTION,
                                                            END_OF_OPTIONS};

cli_handler cli_plan, cli_apply, cli_diff, cli_new_topic, cli_new_schema, cli_adopt, cli_get,
    cli_describe, cli_delete, cli_export, cli_generate_python, cli_topic_list, cli_topic_undelete,
    cli_change_list, cli_change_show, cli_change_accept, cli_change_refuse, cli_proposal_list,
    cli_proposal_show, cli_proposal_accept, cli_proposal_refuse;

static const struct cli_command commands[] = {
    {"check", "", 0, 0, check_options, false, true, NULL, "validate documents without a cluster",
     "Validates documents, schemas and examples with the same rules, messages and exit codes as "
     "writ plan. Use it in the CI job of a pull request.\n\n"
     "With --against, the change from the given catalogue is validated too, which finds "
     "incompatible schema changes. Without --against, every document is treated as new. Teams and "
     "topics that may be defined elsewhere are assumed to exist. "
     "A transitive compatibility level needs the older versions of schemas, which only the output "
     "of writ export contains. Without them, a changed schema gets a warning, or the exit code 1 "
     "with --strict.\n\n"
     "  writ check -f contracts/\n"
     "  writ check -f contracts/ --against export.yaml\n"},
    {"dev", "", 0, 0, dev_options, false, true, NULL, "run a node for development and tests",
     "Runs one node on loopback with production's documents, applies them again when they change, "
     "and prints each rejected record, dead letter and overdue record. Without -f, topics need no "
     "contract.\n\n"
     "A client without a login may write and read everywhere. To get the permissions of a service, "
     "log in with its principal and the password dev.\n\n"
     "With -o json, standard output is one line with the addresses, printed when the node is "
     "ready. The node stops on SIGINT or SIGTERM, and when the reader of standard output exits.\n\n"
     "  writ dev -f contracts/\n"
     "  writ dev -f contracts/ --port 0 -o json\n"},
    {"plan", "", 0, 0, plan_options, true, true, cli_plan, "preview what writ apply would change",
     "Reads the documents (all .yaml files in a directory and its subdirectories) and shows what "
     "applying them would do. Nothing is changed. Errors name the file, the line and the field.\n\n"
     "  writ plan -f contracts/\n"
     "  writ plan -f contracts/ --sample 1000\n"},
    {"apply", "", 0, 0, apply_options, true, true, cli_apply,
     "apply documents as one atomic change",
     "Either all documents are applied or none. Applying the same directory twice changes nothing "
     "the second time. A guard rejects changes that would lose data. You can override a guard by "
     "name, which is recorded in the audit log.\n\n"
     "  writ apply -f contracts/\n"
     "  writ apply -f contracts/ --if-version 12      # only if the plan still holds\n"
     "  writ apply -f contracts/ --accept loses-records\n"},
    {"diff", "", 0, 0, diff_options, true, true, cli_diff, "compare documents with the cluster",
     "Works like writ plan, for scripts. The exit code is 1 if the documents and the cluster "
     "differ, and 4 if the documents would be rejected. Documents that exist only in the cluster "
     "count as differences too: topics and producers of the teams in the input, and policies if "
     "the input contains any.\n\n"
     "  writ diff -f contracts/ || echo 'the cluster differs'\n"},
    {"new topic", "NAME", 1, 1, new_topic_options, true, false, cli_new_topic,
     "print a first contract from samples or a schema, or update its schema",
     "FILE contains sample records (JSON lines, a JSON array, one JSON value, or CSV) or a schema "
     "(JSON Schema, Avro or Protobuf). Only the names and types of fields are taken from samples, "
     "never their values. With FILE.py:CLASS, python3 imports the file, and the schema is that of "
     "the pydantic model.\n\n"
     "The contract satisfies the cluster's Policies as far as that needs no decision from you. The "
     "fields that you must decide are marked with TODO, and listed on standard error. Without a "
     "cluster, no Policies are considered, and the contract says so.\n\n"
     "With -f, the command replaces the schema in the existing contract, or in the schema file "
     "that "
     "the contract names, and keeps all other fields and the comments. The cluster is not "
     "changed.\n\n"
     "  writ new topic shop.orders --from orders.jsonl --team orders > orders.yaml\n"
     "  writ new topic shop.orders --from shop.py:Order -f orders.yaml\n"
     "  writ plan -f orders.yaml\n"},
    {"new schema", "", 0, 0, NULL, false, false, cli_new_schema,
     "print a JSON Schema of the documents, for editors",
     "With this schema, an editor completes and validates the fields of all kinds of documents. It "
     "does not require the fields that a Policy's defaults can supply. Use writ check for what "
     "depends on several fields or documents.\n\n"
     "  writ new schema > writ.schema.json\n\n"
     "Editors that use yaml-language-server find it by this first line of a YAML file:\n\n"
     "  # yaml-language-server: $schema=./writ.schema.json\n"},
    {"adopt", "TOPIC|PREFIX", 1, 1, adopt_options, true, true, cli_adopt,
     "print contracts for topics that have none",
     "Prints a contract for the topic, or for each topic with the prefix. The schemas are the "
     "latest versions of the subjects TOPIC-value and TOPIC-key. Partitions, replicas, retention "
     "and compaction are the topic's own. A topic that has a subject but does not exist yet is "
     "included. Nothing is changed.\n\n"
     "The argument is a prefix if it ends with * or if no topic has that name.\n\n"
     "  writ adopt cdc.shop. --team data --mode quarantine > cdc.yaml\n"
     "  writ plan -f cdc.yaml --sample 1000\n"},
    {"get", "KIND [NAME]", 1, 2, get_options, true, true, cli_get,
     "list objects of one kind, or show one",
     "KIND is topics, teams, producers, policies, grants, quotas, webhooks, links, nodes or groups "
     "(consumer groups). The singular is accepted too.\n\n"
     "  writ get topics --team orders\n"
     "  writ get groups --state Empty\n"
     "  writ get topic shop.orders -o yaml\n"},
    {"describe", "KIND NAME", 2, 2, NULL, true, true, cli_describe,
     "show the details of one object",
     "For a topic, shows the contract, the partitions with their leaders, in-sync replicas and "
     "lag, recent rejections, and who writes and reads it. For a consumer group, shows the members "
     "and the lag of each "
     "partition, both in records and as the age of the oldest unread record. For a webhook, shows "
     "its state, its lag and its last attempts.\n\n"
     "  writ describe topic shop.orders\n"
     "  writ describe group billing\n"},
    {"delete", "KIND NAME", 2, 2, delete_options, true, false, cli_delete,
     "delete a topic or another object",
     "KIND is topic, team, producer, policy, grant, quota, webhook, link or group. To delete a "
     "topic that has records, pass --accept with the guard that the error names. Further effects "
     "are printed on standard error.\n\n"
     "A consumer group is deleted with its committed offsets, and only if it has no members. If "
     "retries or dead letters wait for it, that needs --accept loses-records, and deletes them.\n\n"
     "The kind unused deletes the groups without members and the transactional IDs without a "
     "transaction of a principal, or of team:NAME. Without --accept loses-offsets it only counts "
     "them. It skips groups that have retries or dead letters, and needs the alter permission on "
     "the cluster.\n\n"
     "A deleted topic that has a contract is kept for 7 days, or for a policy's deletion.grace, "
     "and writ topic undelete restores it.\n\n"
     "  writ delete topic shop.old --accept loses-records\n"
     "  writ delete group billing\n"
     "  writ delete unused ads-report --for 2d\n"},
    {"export", "", 0, 0, export_options, true, true, cli_export, "print the catalogue as documents",
     "Prints YAML, or one JSON object with -o json. writ apply accepts both. If a topic has a "
     "transitive compatibility level, the YAML ends with comments that hold the versions of its "
     "schemas for writ check --against.\n\n"
     "  writ export > backup.yaml && writ apply -f backup.yaml\n"
     "  writ export --team shop > baseline.yaml\n"
     "  writ export --asyncapi --topic 'shop.*' > shop.asyncapi.yaml\n"
     "  writ export --schemas schemas/ -f contracts/\n"},
    {"generate python", "DIR", 1, 1, generate_options, true, false, cli_generate_python,
     "generate a typed Python package",
     "Writes a producer, a consumer, and one module for each topic with a class for its values. "
     "Values that the cluster would reject are rejected before they are sent. Run the command "
     "again after contracts change.\n\n"
     "With --asyncio, the cluster validates each record, and each send returns the record's offset "
     "or reports why it was rejected. Protobuf schemas then need protoc, or a python3 that has "
     "grpcio-tools.\n\n"
     "  writ generate python contracts/ --asyncio -f shop.asyncapi.yaml --team orders\n"
     "  writ generate python contracts/ && pip install ./contracts\n"
     "  writ generate python orders/ -f orders.asyncapi.yaml --team orders\n"},
    {"topic list", "", 0, 0, topic_list_options, true, true, cli_topic_list,
     "list topics, or restorable deleted topics", "  writ topic list --deleted\n"},
    {"topic undelete", "NAME", 1, 1, NULL, true, true, cli_topic_undelete,
     "restore a deleted topic",
     "Restores the topic with its records, contract, subjects and committed offsets. This is "
     "possible during the grace period, which a policy can set (deletion.grace). The topic keeps "
     "its ID and its offsets.\n\n"
     "  writ topic undelete shop.orders\n"},
    {"change list", "", 0, 0, NULL, true, true, cli_change_list,
     "list changes that are waiting for approval",
     "A change needs approval if a policy requires a second person (deletion.approval), or if one "
     "team grants access to the topics of another. A change that is not approved within 7 days "
     "expires.\n\n"
     "  writ change list\n"},
    {"change show", "ID", 1, 1, NULL, true, true, cli_change_show, "show a pending change",
     "  writ change show 7\n"},
    {"change accept", "ID", 1, 1, NULL, true, true, cli_change_accept,
     "approve and apply a pending change",
     "The change is validated again before it is applied. The person who requested it cannot "
     "approve it. The audit log records both names.\n\n"
     "  writ change accept 7\n"},
    {"change refuse", "ID", 1, 1, refuse_options, true, true, cli_change_refuse,
     "reject a pending change", "  writ change refuse 7\n"},
    {"proposal list", "", 0, 0, proposal_list_options, true, true, cli_proposal_list,
     "list schemas proposed by applications", "  writ proposal list --topic shop.orders\n"},
    {"proposal show", "ID", 1, 1, proposal_show_options, true, true, cli_proposal_show,
     "show a proposal and its effect",
     "If you keep the contract in files, add the schema there too. Otherwise the next writ apply "
     "stops at the guard reverts-schema.\n\n"
     "  writ proposal show 17\n"
     "  writ proposal show 17 --schema > schemas/order.avsc\n"},
    {"proposal accept", "ID", 1, 1, proposal_accept_options, true, true, cli_proposal_accept,
     "apply a proposed schema to its contract",
     "The same rules apply as for writ apply, and the audit log records who accepted the "
     "proposal.\n\n"
     "  writ proposal accept 17\n"},
    {"proposal refuse", "ID", 1, 1, NULL, true, true, cli_proposal_refuse, "reject a proposal",
     "  writ proposal refuse 17\n"},
    {"survey", "HOST:PORT[,...]", 1, 1, survey_options, false, true, NULL,
     "find bad data in a Kafka cluster",
     "Samples the topics of any Kafka cluster, and reports records that violate their schema or "
     "differ from the others, and settings that can lose records. It only reads, and needs no Writ "
     "cluster. No output contains a key or value of a record. The exit code is 0 if the survey "
     "ran, "
     "whatever it found.\n\n"
     "  writ survey localhost:9092 --topic 'shop.*'\n"
     "  writ survey kafka-1:9093 --command-config client.properties --out survey/\n"},
    {"registry import", "URL", 1, 1, registry_import_options, true, false, NULL,
     "import schemas from another registry",
     "Imports subjects, schema IDs, settings and modes. IDs are preserved and reserved, so "
     "existing "
     "records remain readable. The command can be repeated: what was already imported is left "
     "unchanged. Subjects of topics that have a contract are skipped.\n\n"
     "  writ registry import http://old-registry:8081\n"
     "  writ registry import https://host/apis/ccompat/v7 --credentials-file login\n"},
};

const struct cli_section cli_contracts = CLI_SECTION("Contracts", commands, NULL);

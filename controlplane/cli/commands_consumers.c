/* Commands for consumer groups and transactions. */
#include "cli/commands.h"

static const struct cli_option reset_options[] = {
    {"to", 0, "WHERE",
     "earliest, latest, an offset, a time (2026-12-21T10:00:00Z), a date, or a duration before now "
     "(2h)"},
    {"shift", 0, "N", "move the committed offsets by N; a negative number moves them back"},
    {"delete", 0, NULL, "delete the committed offsets; needs the delete permission on the group"},
    {"topic", 't', "TOPIC[:0,1]",
     "only this topic, or these partitions of it; can be repeated (default: all topics with "
     "committed offsets)"},
    {"share", 0, NULL, "if the group does not exist, create a share group"},
    {"execute", 0, NULL, "reset the offsets"},
    {"dry-run", 0, NULL, "only show the new offsets (default)"},
    END_OF_OPTIONS,
};
static const struct cli_option unfinished_options[] = {
    {"topic", 't', "TOPIC", "the topic of the queue (required)"},
    {"from", 0, "PARTITION:OFFSET", "list only this partition, from this offset"},
    {"retry", 0, "PARTITION:OFFSET",
     "end the delay of this record; the value all ends every delay"},
    {"give-up", 0, "PARTITION:OFFSET", "give up this record, which must be ready or waiting"},
    {"message", 0, "TEXT", "with --give-up: the reason in the dead letter"},
    END_OF_OPTIONS,
};
static const struct cli_option flows_options[] = {
    {"topic", 't', "TOPIC", "only this topic, or a pattern such as 'shop.*'"},
    {"team", 0, "TEAM", "only topics of this team"},
    {"series", 0, NULL, "with -o json or yaml: include the last hour, by the minute"},
    {"services", 0, NULL, "also show what each service reads and writes"},
    END_OF_OPTIONS,
};
static const struct cli_option list_options[] = {
    {"topic", 't', "TOPIC",
     "list the transactions that are open in this topic, with their start offsets"},
    {"all", 0, NULL, "include transactional IDs that have no open transaction"},
    END_OF_OPTIONS,
};
static const struct cli_option abort_options[] = {
    {"topic", 't', "TOPIC", "instead of ID: a topic in which the transaction is open"},
    {"partition", 'p', "N", "with --topic: the partition"},
    {"start-offset", 0, "OFFSET", "with --topic: the offset at which the transaction starts"},
    END_OF_OPTIONS,
};
static const struct cli_option headers_options[] = {
    {"set", 0, NULL, "replace all headers by the lines NAME: VALUE of standard input"},
    {"clear", 0, NULL, "remove all headers"},
    END_OF_OPTIONS,
};

static const struct cli_option secret_options[] = {
    {"rotate", 0, NULL, "replace the secret and the key pair"},
    {"set", 0, NULL, "like --rotate, but read the new secret from standard input"},
    {"keep", 0, "DURATION",
     "how long requests are also signed with the previous keys (default: 24h)"},
    {"public", 0, NULL, "print the Ed25519 public key instead of the secret"},
    END_OF_OPTIONS,
};

cli_handler cli_flows, cli_webhook_secret, cli_webhook_test, cli_webhook_headers, cli_webhook_pause,
    cli_webhook_resume;

static const struct cli_command commands[] = {
    {"flows", "[TOPIC]", 0, 1, flows_options, true, true, cli_flows,
     "show who writes and reads each topic",
     "Lists the producers, groups, consumers and HTTP readers of the last five weeks, and the "
     "differences from the documents: unused permissions, topics that nobody reads, and writers "
     "that are in no document.\n\n"
     "  writ flows\n"
     "  writ flows 'shop.*' -o json\n"},
    {"group records", "GROUP", 1, 1, unfinished_options, true, true, NULL,
     "list, retry or give up the unfinished records of a queue",
     "Lists up to 1000 records. A record that is given up becomes a dead letter if the topic keeps "
     "them, and is dropped otherwise.\n\n"
     "You need the read permission on the group and on the topic. The audit log records a change "
     "as group.retry or group.give-up.\n\n"
     "  writ group records mailer -t shop.emails\n"
     "  writ group records mailer -t shop.emails --retry all\n"},
    {"group rename", "OLD NEW", 2, 2, NULL, true, true, NULL,
     "move the offsets, retries and dead letters of a group to a new name",
     "Moves the offsets or queues, waiting retries, dead letters and settings of a stopped group, "
     "and deletes it. NEW must have no offsets or failed records of its own. If the command is "
     "interrupted, run it again.\n\n"
     "You need the read permission on both groups and on the topics, and the delete permission on "
     "OLD. The audit log records the rename as group.rename.\n\n"
     "  writ group rename billing payments-billing\n"},
    {"group reset", "GROUP", 1, 1, reset_options, true, true, NULL,
     "reset the offsets of a consumer group or a share group",
     "Shows the current and the new offset of each partition. Nothing is changed unless you add "
     "--execute, which requires that the group has no members. An offset outside the range of a "
     "partition is replaced by the nearest valid one. The group gets each record from the new "
     "offsets on once: it skips their waiting retries, and keeps those of earlier records.\n\n"
     "You need the read permission on the group and on the topics. The audit log records the reset "
     "as group.reset.\n\n"
     "  writ group reset billing --to earliest\n"
     "  writ group reset billing --to 2026-12-21T10:00:00Z --execute\n"
     "  writ group reset billing --topic shop.orders:2 --shift 1 --execute\n"},
    {"transaction list", "", 0, 0, list_options, true, true, NULL, "list open transactions",
     "Lists the oldest transaction first, and only transactional IDs on which you have the "
     "describe permission. With --topic, the partitions are asked directly, which also finds "
     "transactions whose coordinator is unavailable. This requires the read permission on the "
     "topic.\n\n"
     "  writ transaction list\n"
     "  writ transaction list --topic shop.payments\n"},
    {"transaction abort", "[ID]", 0, 1, abort_options, true, true, NULL,
     "abort an open transaction",
     "Aborts the transaction of the given transactional ID in all of its partitions and fences its "
     "producer. If the coordinator is unavailable, identify the transaction by topic, partition "
     "and start offset. It is then aborted in that partition only.\n\n"
     "You need the alter permission on the cluster. The audit log records the abort as "
     "transaction.abort.\n\n"
     "  writ transaction abort invoicer-1\n"
     "  writ transaction abort -t shop.payments -p 0 --start-offset 4711\n"},
    {"webhook secret", "NAME", 1, 1, secret_options, true, true, cli_webhook_secret,
     "show or rotate the secret of a webhook",
     "Prints the secret with which a receiver verifies requests. It is in no export or log, and "
     "only in a backup with --secrets. You must be a member of the webhook's team or an "
     "administrator.\n\n"
     "  writ webhook secret billing\n"
     "  writ webhook secret billing --rotate --keep 1h\n"},
    {"webhook test", "NAME", 1, 1, NULL, true, true, cli_webhook_test,
     "send a test request to a webhook's endpoint",
     "Sends one signed request of the type writ.test. The exit code is 1 unless the endpoint "
     "responds with a 2xx status.\n\n"
     "  writ webhook test billing\n"},
    {"webhook headers", "NAME", 1, 1, headers_options, true, false, cli_webhook_headers,
     "show or set the request headers of a webhook",
     "Headers such as Authorization are added to each request, and protected like the secret.\n\n"
     "  writ webhook headers billing --set < headers.txt\n"},
    {"webhook pause", "NAME", 1, 1, NULL, true, false, cli_webhook_pause,
     "pause a webhook until it is resumed",
     "Requests in flight finish. Other records wait in the topic and use no attempts.\n\n"
     "  writ webhook pause billing\n"},
    {"webhook resume", "NAME", 1, 1, NULL, true, false, cli_webhook_resume,
     "resume a disabled or paused webhook",
     "A webhook is disabled when its endpoint responds 410, and paused while the endpoint is down. "
     "Delivery continues at once with the records that have been waiting.\n\n"
     "  writ webhook resume billing\n"},
};

const struct cli_section cli_consumers =
    CLI_SECTION("Consumer groups and transactions", commands, NULL);

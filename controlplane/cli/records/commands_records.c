/* Commands for records and their signatures. */
#include "cli/commands.h"

/* clang-format off */
#define RECORD_OPTIONS \
    {"record-key", 0, "KEY", "key of the record (default: none)"}, \
    {"header", 'H', "NAME=VALUE", "header of the record; repeat for several, in order"}
/* clang-format on */

static const struct cli_option explain_options[] = {
    RECORD_OPTIONS,
    {"principal", 0, "NAME",
     "principal that would write the record, if it is unsigned (default: anonymous)"},
    {"json", 0, NULL, "FILE contains the value as JSON, like the examples in a contract"},
    END_OF_OPTIONS,
};
static const struct cli_option key_new_options[] = {
    {"out", 0, "FILE", "file for the secret key, which must not exist yet (default: writ.key)"},
    {"kid", 0, "PRODUCER/KEY", "full name of the key, stored in the file"},
    END_OF_OPTIONS,
};
static const struct cli_option key_add_options[] = {
    {"public", 0, "KEY", "the public key (43 characters), or a key file"},
    {"not-before", 0, "TIME", "start of validity, such as 2026-12-01T00:00:00Z"},
    {"not-after", 0, "TIME", "end of validity"},
    END_OF_OPTIONS,
};
static const struct cli_option key_revoke_options[] = {
    {"reason", 0, "TEXT", "reason to record in the audit log"},
    END_OF_OPTIONS,
};
static const struct cli_option key_records_options[] = {
    {"since", 0, "TIME", "earliest time: a time, a date, or a duration before now (1h)"},
    {"until", 0, "TIME", "latest time; a date includes that whole day"},
    {"topic", 't', "TOPIC", "only this topic, with its quarantine, retry and dead-letter topics"},
    {"limit", 0, "N", "stop after N records (default: 100000)"},
    {"cursor", 0, "CURSOR", "continue a search that has stopped"},
    END_OF_OPTIONS,
};
static const struct cli_option sign_options[] = {
    {"key", 0, "FILE", "secret key file, as written by writ key new"},
    {"kid", 0, "PRODUCER/KEY", "full name of the key (default: the name in the file)"},
    {"topic", 't', "TOPIC", "topic that the record will be written to"},
    RECORD_OPTIONS,
    {"sign-header", 0, "NAME", "include this header in the signature; can be repeated"},
    {"time", 0, "TIME",
     "time of the signature, for testing a contract's time window (default: now)"},
    {"id", 0, "TEXT",
     "text from which the record ID (jti) is derived, for a contract with once (default: random)"},
    {"null", 0, NULL, "sign a null value; standard input is not read"},
    {"line", 0, NULL, "sign the first line without its newline, as kcat reads it"},
    {"batch", 0, NULL, "read one value per line and print one signature per line"},
    {"null-separated", '0', NULL, "with --batch: values end with NUL instead of a newline"},
    {"key-delimiter", 'K', "TEXT",
     "with --batch: TEXT separates the key from the value, like -K in kcat"},
    END_OF_OPTIONS,
};
static const struct cli_option verify_options[] = {
    {"public", 0, "KEY", "the public key (43 characters), or a key file"},
    {"signature", 0, "VALUE", "value of the signature header, or the output of writ sign"},
    {"kid", 0, "PRODUCER/KEY", "require the signature to name this key"},
    {"topic", 't', "TOPIC", "topic that the record was read from"},
    RECORD_OPTIONS,
    {"null", 0, NULL, "verify a null value; standard input is not read"},
    {"line", 0, NULL, "verify the first line without its newline"},
    END_OF_OPTIONS,
};
static const struct cli_option read_options[] = {
    {"from", 0, "WHERE",
     "where to start: a duration before now (10m), a time, a date, an offset, start, or end (new "
     "records only)"},
    {"to", 0, "WHERE", "where to stop (exclusive); takes the same values as --from"},
    {"partition", 'p', "N", "only this partition (default: all, ordered by time)"},
    {"key", 'k', "KEY", "only records with this key, given as displayed or as raw bytes"},
    {"where", 0, "EXPRESSION", "only records for which this CEL expression is true"},
    {"limit", 'n', "N",
     "print the last N records, or the first N with --from (default: the last 10)"},
    {"follow", 'f', NULL, "keep printing new records as they arrive"},
    {"readable", 0, NULL,
     "show decimals, dates, times and UUIDs as such (default on a terminal, except with -o)"},
    {"raw", 0, NULL, "print the stored bytes of keys and values, for an exact copy"},
    {"discarded", 0, "FILE",
     "with --data: read this file of its directory discarded/ instead, including aborted and open "
     "transactions"},
    TIER_OPTIONS,
    END_OF_OPTIONS,
};
static const struct cli_option send_options[] = {
    {"file", 'f', "FILE", "read the values from this file (default: standard input)"},
    {"whole", 0, NULL, "the whole input is one value, not one value per line"},
    {"csv", 0, NULL, "the input is CSV, whose first row names a field for each column"},
    {"separator", 0, "CHAR",
     "with --csv: what separates the columns, or tab (default: as in the first row)"},
    {"decimal", 0, "MARK", "with --csv: point or comma, for numbers such as 1,234"},
    {"dates", 0, "ORDER", "with --csv: dmy or mdy, for dates such as 01/02/2026"},
    {"utc-offset", 0, "OFFSET", "with --csv: Z or an offset such as +01:00, for times without one"},
    {"raw", 0, NULL, "send the bytes as they are, without converting them from JSON"},
    {"envelope", 0, NULL,
     "each value is a whole record, as writ read -o json prints it; it keeps its partition number"},
    {"partition-by-key", 0, NULL,
     "with --envelope: ignore partition numbers and choose by the key"},
    {"tombstone", 0, NULL, "send a record with a null value"},
    {"generate", 0, "N", "send this many records that are made from the contract's schema"},
    {"seed", 0, "NUMBER", "with --generate: another number gives other records (default: 0)"},
    {"key", 'k', "KEY", "key of the records, as writ read shows it (default: none)"},
    {"key-field", 0, "POINTER", "take each key from this field of the value, such as /id"},
    {"header", 'H', "NAME=VALUE", "header of the records; repeat for several, in order"},
    {"partition", 'p', "N", "partition of the records (default: chosen by the key)"},
    {"sign", 0, "FILE", "sign each record and its headers with this secret key file"},
    {"kid", 0, "PRODUCER/KEY", "full name of the signing key (default: the name in the file)"},
    {"idempotency-key", 0, "TEXT",
     "repeating the command with the same key and input stores nothing twice"},
    END_OF_OPTIONS,
};
static const struct cli_option redrive_options[] = {
    {"dry-run", 0, NULL, "validate the records but write nothing"},
    {"group", 0, "GROUP",
     "redrive the dead letters of this consumer group instead of the quarantine"},
    {"where", 0, "EXPRESSION",
     "only records for which this CEL expression is true; the others stay as they are"},
    {"set", 0, "POINTER=EXPRESSION",
     "correct this field of each value, or header:NAME; null removes a field; can be repeated"},
    {"discard", 0, NULL, "delete the records instead of writing them"},
    {"sign", 0, "FILE", "with --set: sign the corrected records with this secret key file"},
    {"kid", 0, "PRODUCER/KEY", "full name of the signing key (default: the name in the file)"},
    {"overdue", 0, "SERVICE",
     "with --group: redrive the service's overdue records whose cause is no-reply or "
     "reply-rejected"},
    {"overwrite", 0, NULL,
     "with compaction or event: change, also write records whose key has been written or deleted "
     "since"},
    {"accept", 0, "GUARD",
     "override the named guard: loses-records, reveals-data, restores-deleted-keys or "
     "stores-twice; can be "
     "repeated"},
    END_OF_OPTIONS,
};
static const struct cli_option rejection_options[] = {
    {"follow", 0, NULL, "print the last 10 entries, then new ones as they arrive"},
    {"topic", 't', "TOPIC", "only this topic"},
    {"code", 0, "CODE", "only this verdict, such as payload.invalid"},
    {"key-id", 0, "KID", "only records signed with this key"},
    {"principal", 0, "NAME", "only records from this principal"},
    {"correlation-id", 0, "ID", "only this request"},
    {"since", 0, "TIME",
     "earliest time: 2026-11-25T09:00:00Z, a date, yesterday, or a duration before now (1h)"},
    {"until", 0, "TIME", "latest time; a date includes that whole day"},
    {"limit", 0, "N", "print at most N entries (default: 100 in a table, otherwise all)"},
    END_OF_OPTIONS,
};
static const struct cli_option trace_options[] = {
    {"since", 0, "TIME", "earliest time: a time, a date, or a duration before now (1h)"},
    {"until", 0, "TIME", "latest time; a date includes that whole day"},
    {"limit", 0, "N", "print at most N items (default: 100 in a table, otherwise 1000)"},
    {"cursor", 0, "CURSOR", "continue after an earlier page"},
    END_OF_OPTIONS,
};
static const struct cli_option overdue_options[] = {
    {"limit", 0, "N", "print at most N records (default: 1000); 0 prints only their number"},
    {"dismiss", 0, "RECORD",
     "remove this record, written as TOPIC/PARTITION@OFFSET, from the list"},
    {"reason", 0, "TEXT", "with --dismiss: why it needs no reply, for the audit log"},
    END_OF_OPTIONS,
};
static const struct cli_option cut_options[] = {
    {"before", 0, "PLACE", "an offset, a time, an age such as 3d, or end"},
    {"partition", 0, "NUMBER", "only this partition"},
    {"accept", 0, "GUARD", "override the named guard: loses-records"},
    {"reason", 0, "TEXT", "reason to record in the audit log"},
    END_OF_OPTIONS,
};
static const struct cli_option compact_options[] = {
    {"all", 0, NULL, "all such topics, as listed by writ status"},
    END_OF_OPTIONS,
};

cli_handler cli_explain, cli_rejections, cli_trace, cli_overdue, cli_topic_compact, cli_sign,
    cli_verify, cli_key_new, cli_key_add, cli_key_list, cli_key_records, cli_key_revoke;

static const struct cli_command records[] = {
    {"send", "TOPIC [VALUE...]", 1, CLI_ARGUMENTS_MAX, send_options, true, true, NULL,
     "send records to a topic",
     "Sends each VALUE, or each line of the input, as one record. If the first line is only { or "
     "[, the input is one or more indented JSON values, as jq prints them. Values are written as "
     "JSON and converted to the contract's format. The input is UTF-8, or what its byte order "
     "mark says, and blank lines are skipped. Binary data needs --raw, or --whole if the topic has "
     "no schema.\n\n"
     "  writ send shop.orders '{\"id\": \"o-1\", \"total\": 12}' --key o-1\n"
     "  writ send shop.orders --file orders.ndjson\n"
     "  writ send shop.orders --sign shop.key < order.json\n"
     "  writ read shop.orders --from start --raw -o json |\n"
     "    writ send shop.copy --envelope\n\n"
     "With --csv, each row becomes a record, and its cells are converted by the contract's schema. "
     "All rows are checked first. If a cell is invalid or ambiguous, its row and column are named, "
     "and nothing is sent.\n\n"
     "  writ send shop.orders --csv --file orders.csv --key-field /id\n\n"
     "--generate lets you try a consumer before its producer exists. Edge cases come first, and "
     "then random records. Only those that pass the topic's rules are sent. If none is found, the "
     "command names the rule and stops. Keys are generated if the contract requires them or has a "
     "key schema, and random IDs if it has once. Outside writ dev, the command asks first, and "
     "reads the reply from standard input.\n\n"
     "  writ send shop.orders --generate 100\n\n"
     "Without --raw in writ read, keys and values are converted again, which can change their "
     "bytes. "
     "--envelope keeps partition numbers, but places a record by its key if its topic has "
     "another number of partitions. That number is known only within one cluster, so add "
     "--partition-by-key for such a copy from another.\n\n"
     "If a connection breaks, the command reports how many records may be stored. With "
     "--idempotency-key, it first repeats the request for 30 seconds, at each server of --server "
     "in turn, and you can run it again to send the remaining records without duplicates.\n\n"
     "Valid records are stored even if others are rejected. The exit code is 1 if any record was "
     "rejected or quarantined. -o json prints the outcome of each record on a line of its own.\n"},
    {"read", "TOPIC", 1, 1, read_options, true, true, NULL, "print the records of a topic",
     "Prints the last 10 records and their signers, or with --from all records from that position "
     "on. Values are shown as JSON in every format.\n\n"
     "  writ read shop.orders\n"
     "  writ read shop.orders --from 10m\n"
     "  writ read shop.orders --from 2026-12-21T10:00:00Z --to 2026-12-21T10:05:00Z\n"
     "  writ read shop.orders --partition 2 --from 1200 --limit 1\n"
     "  writ read shop.orders --key o-1\n"
     "  writ read shop.orders --where 'value.total >= 100'\n"
     "  writ read shop.orders --follow\n\n"
     "--where sees value, key, headers, time, partition and offset, and for failed records the "
     "reason. If it fails on a record, the command reports that, and the exit code is 1.\n\n"
     "A time in --from or --to stands for the first record of each partition with that time or a "
     "later one. If timestamps are out of order, the result can therefore omit records of the "
     "period, and include others.\n\n"
     "Avro and Protobuf values that carry no schema ID (framing: none) are decoded with the "
     "schema version that wrote them. If that is in doubt, a warning follows the key or value "
     "(key_warning and value_warning in JSON).\n\n"
     "-o json prints one object per line with topic, partition, offset, time, key, headers and "
     "value. Data that is neither JSON nor text appears as key_base64 or value_base64, and so do "
     "the bytes of a key that would be encoded differently. A record "
     "without a value has \"tombstone\": true. A signed record also has signed_by and signature "
     "(valid, invalid, unknown-key, revoked-key or inactive-key).\n\n"
     "  writ read shop.orders --from today -o json | jq -r .value.id\n"},
    {"explain", "TOPIC FILE", 2, 2, explain_options, true, true, cli_explain,
     "validate a record without writing it",
     "Shows the result of each check that the contract requires. FILE contains the exact bytes of "
     "the value; use - for standard input. The exit code is 1 if the record would be rejected.\n\n"
     "  writ explain shop.orders order.json --record-key o-1 -H traceparent=00-...\n"
     "  writ explain shop.payments payment.json --json    # for an Avro topic\n"},
    {"rejections", "", 0, 0, rejection_options, true, true, cli_rejections,
     "list rejected records (the ledger)",
     "  writ rejections --topic shop.orders --code payload.invalid\n"
     "  writ rejections --since 1h -o json\n"
     "  writ rejections --follow\n"},
    {"trace", "ID", 1, 1, trace_options, true, true, cli_trace,
     "show everything that carries an ID, on one time line",
     "ID is a traceparent or its trace ID, a correlation ID, a CloudEvents ID, or a value that a "
     "contract names in its field index. Shows records in all topics that you may read, "
     "rejections, quarantined records, retries, dead letters, log lines and audit records, and "
     "when each "
     "consumer group committed past each record. What could not be searched is listed on standard "
     "error. The exit code is then 1, unless you only lack permissions.\n\n"
     "  writ trace 4bf92f3577b34da6a3ce929d0e0e4736\n"
     "  writ trace order-1042 --since 2d -o json\n"},
    {"overdue", "[SERVICE]", 0, 1, overdue_options, true, true, cli_overdue,
     "list the records that a service has not answered in time",
     "A Producer declares in its field replies which records it answers, and how soon. This lists "
     "the records without a reply, oldest first, each with its cause: unread, retrying, "
     "dead-letter, reply-rejected or no-reply. What is not known, or is hidden from you, is "
     "reported on standard error. The exit status is 0 whether or not records are overdue.\n\n"
     "  writ overdue billing\n"
     "  writ overdue billing --dismiss shop.orders/0@17 --reason 'refunded by hand'\n"},
    {"redrive", "TOPIC", 1, 1, redrive_options, true, true, NULL,
     "resubmit, correct or discard quarantined records and dead letters",
     "Validates the quarantined records against the current contract and writes those that pass to "
     "the topic. Time rules use the time at which a record first arrived; the signer's key and "
     "grants are checked as they are now. Records that still fail are appended to TOPIC.quarantine "
     "with their new reasons. The exit code is 1 if any record remains, except with --dry-run.\n\n"
     "In a compacted topic, a record whose key has been written or deleted since is left out, "
     "counted and removed from the quarantine. It stays there if a policy "
     "requires an approval for deletions.\n\n"
     "A record with the verdict once.id-reused stays, unless --set gives it a new ID. A dead "
     "letter that is older than the once.window of a topic to which its service writes needs "
     "--accept stores-twice.\n\n"
     "An interrupted redrive resumes where it stopped, and no record is written to the topic "
     "twice. With --group, the dead letters of that group are validated and written to its first "
     "retry topic, so other groups do not receive them again. Those of a share group, an "
     "HTTP queue or a webhook go back to that group at their original offsets.\n\n"
     "  writ redrive shop.orders --dry-run    # count the records that would pass\n"
     "  writ redrive shop.orders\n"
     "  writ redrive shop.orders --group billing\n\n"
     "The expressions of --where and --set see value, key, headers, time, partition, offset and "
     "reason. A record on which one fails stays, and is reported. A corrected record must satisfy "
     "the current contract. With --dry-run, a few records are shown before and after.\n\n"
     "  writ redrive shop.orders --where '!has(value.currency)' --set '/currency=\"EUR\"'\n"
     "  writ redrive shop.orders --where 'key == \"o-17\"' --discard --accept loses-records\n"},
    {"topic cut", "NAME", 1, 1, cut_options, true, false, NULL,
     "delete the records of a topic before an offset or a time",
     "Works with and without a contract. Without --accept loses-records the command shows how many "
     "records would be deleted and changes nothing. The cut is recorded in the audit log. The "
     "records can be brought back only from a backup that still has them.\n\n"
     "  writ topic cut shop.orders --before 3d\n"
     "  writ topic cut shop.orders --partition 0 --before 1200 --accept loses-records\n"},
    {"topic compact", "[NAME]", 0, 1, compact_options, true, true, cli_topic_compact,
     "start compaction on a topic from Writ 0.1.0",
     "A topic that was created before Writ supported compaction keeps every value, regardless of "
     "its cleanup.policy. This command starts compacting it and cannot be undone.\n\n"
     "  writ topic compact connect-offsets\n"},
    {"sign", "", 0, 0, sign_options, false, false, cli_sign, "sign a record and print the header",
     "Reads the exact bytes of the value from standard input and prints a header that can be "
     "passed to the -H option of kcat. kcat removes the newline from a line that it reads from "
     "standard input; --line does the same.\n\n"
     "  sig=$(writ sign --key shop.key -t shop.orders --record-key o-1 < order.json)\n"
     "  kcat -P -b 127.0.0.1 -t shop.orders -k o-1 -H \"$sig\" order.json\n\n"
     "To sign many records, --batch is much faster than one command for each:\n\n"
     "  writ sign --key shop.key --topic shop.orders --batch < lines > signatures\n"},
    {"verify", "", 0, 0, verify_options, false, false, cli_verify,
     "verify the signature of a record",
     "The exit code is 0 if the signature is correct. The command does not contact a node, so it "
     "does not check whether the key was valid at the time.\n\n"
     "  writ verify --public shop.key --topic shop.orders --record-key o-1 \\\n"
     "      --signature \"$sig\" < order.json\n"},
    {"key new", "", 0, 0, key_new_options, false, true, cli_key_new,
     "create a key pair for signing records",
     "Writes the secret key to a file that only you can read, as a JWK (RFC 8037) that any JOSE "
     "library accepts. Prints the public key and a Producer document for it.\n\n"
     "  writ key new --kid shop/k1 --out shop.key\n"},
    {"key add", "PRODUCER ID", 2, 2, key_add_options, true, true, cli_key_add,
     "add a public key to a producer", "  writ key add shop k2 --public shop-2.key\n"},
    {"key list", "PRODUCER", 1, 1, NULL, true, true, cli_key_list, "list the keys of a producer",
     "  writ key list shop\n"},
    {"key signed", "PRODUCER ID", 2, 2, key_records_options, true, true, cli_key_records,
     "list the stored records that a key has signed",
     "Searches all topics that you may read, including quarantine, retry and dead-letter topics, "
     "and reports what it could not search. The key may be revoked, and its Producer deleted.\n\n"
     "  writ key signed shop k1 --since 2026-12-20 --until 2026-12-22\n"},
    {"key revoke", "PRODUCER ID", 2, 2, key_revoke_options, true, true, cli_key_revoke,
     "revoke a key",
     "When the command returns, no node accepts signatures made with the key. Revocation is "
     "permanent, so add a new key first.\n\n"
     "  writ key revoke shop k1 --reason 'laptop stolen'\n"},
};

const struct cli_section cli_records = CLI_SECTION("Records", records, NULL);

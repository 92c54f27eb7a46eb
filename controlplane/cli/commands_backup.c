/* Commands that save and restore a cluster. */
#include "cli/commands.h"

static const struct cli_option backup_options[] = {
    {"topic", 't', "PATTERN", "save the records of matching topics only; may be repeated"},
    {"verify", 0, NULL, "check every file and try the restore in memory; needs no node"},
    {"repair", 0, NULL,
     "verify and repair every file, not only those that were checked longest ago"},
    {"secrets", 0, NULL,
     "also save the secrets of pseudonyms, webhooks and links, and the admin token if used"},
    {"passphrase-file", 0, "FILE", "read the passphrase from this file instead of the terminal"},
    {"forget", 0, "NAME",
     "remove what only the backup has of this topic, or the fallback release-VERSION; may be "
     "repeated"},
    {"forget-deleted", 0, NULL,
     "remove the deleted topics and cut records among the selected topics"},
    {"forget-lost", 0, NULL,
     "remove the earlier histories of the selected topics, which the cluster has lost"},
    {"forget-fallback", 0, NULL, "remove the backups that are kept for earlier releases"},
    {"cut-records", 0, "MODE", "keep or forget records that were cut, in this and later runs"},
    {"erasures", 0, "FILE", "only remove the records that this list erases; needs no node"},
    S3_OPTIONS,
    TIER_OPTIONS,
    END_OF_OPTIONS,
};
static const struct cli_option restore_options[] = {
    {"beside", 0, NULL, "add what a cluster in use lacks, while its clients continue"},
    {"accept", 0, "GUARD",
     "loses-records: also refill the partitions that have no leader; changes-pseudonyms: restore "
     "without the saved secret of pseudonyms; may be repeated"},
    {"dry-run", 0, NULL, "show what would be restored, and change nothing"},
    {"topic", 't', "PATTERN",
     "restore matching topics only, or the deleted topic NAME@ID, and no permissions; may be "
     "repeated"},
    {"no-permissions", 0, NULL, "restore no Grants, users or tokens"},
    {"with-removed", 0, NULL,
     "with --beside: also restore the users, Grants and Producers that were removed, and ignore "
     "revocations that a recovery has lost"},
    {"split-transactions", 0, NULL,
     "with --beside: refill topics even if parts of their transactions cannot return"},
    {"hold-retention", 0, NULL, "give topics with expired records unlimited retention"},
    {"skip-damaged", 0, NULL, "restore the intact records of damaged files, and leave gaps"},
    {"history", 0, "N",
     "which history to restore if a partition reused offsets after a loss: 1 (default), 2, ... or "
     "latest"},
    {"with-cut", 0, NULL, "also restore the records that writ topic cut has removed"},
    {"erasures", 0, "FILE", "leave out the records that this list erases; may be repeated"},
    {"governance", 0, "MODE", "set the cluster's governance to on, optional or off"},
    {"hold", 0, NULL, "keep clients out of what is restored until --open"},
    {"open", 0, NULL, "confirm contracts, Grants and erasures, and open what is held"},
    {"give-up", 0, NULL, "end an interrupted restore as it is, and let clients in"},
    {"secrets", 0, NULL, "also restore the secret of pseudonyms, and those of webhooks and links"},
    {"replace-secret", 0, NULL, "with --secrets: even if the cluster's own pseudonyms then change"},
    {"token-out", 0, "FILE", "only write the saved admin token, or a new one; needs no node"},
    {"passphrase-file", 0, "FILE", "read the passphrase from this file instead of the terminal"},
    S3_OPTIONS,
    END_OF_OPTIONS,
};
static const struct cli_option repair_options[] = {
    {"from", 0, "SOURCE", "a backup (DIR or s3://BUCKET/PREFIX), or a segment file"},
    S3_OPTIONS,
    END_OF_OPTIONS,
};

static const struct cli_command commands[] = {
    {"backup", "DIR|s3://BUCKET/PREFIX", 1, 1, backup_options, true, false, NULL,
     "save the catalogue, records and group offsets of a running cluster",
     "Each run into the same location adds what is new. A run may be killed at any\n"
     "moment; the last finished backup stays intact. Every transaction is saved\n"
     "completely or not at all. If partitions cannot be reached, the rest is saved and\n"
     "the exit code is not 0. Records that the cluster has lost stay in the backup.\n"
     "Each run also verifies and repairs earlier files, and all of them within a week.\n\n"
     "  writ backup /backup/week-51\n"
     "  writ backup s3://backups/writ --topic 'shop.*'\n"
     "  writ backup /backup/week-51 --verify\n\n"
     "s3:// uses AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, for a store\n"
     "other than Amazon S3, AWS_ENDPOINT_URL. Without the keys, it uses\n"
     "AWS_SHARED_CREDENTIALS_FILE, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN.\n"
     "--s3-credentials-command takes precedence over all of these keys.\n"},
    {"restore", "DIR|s3://BUCKET/PREFIX", 0, 1, restore_options, true, false, NULL,
     "restore a backup into an empty cluster, or add what a cluster lacks",
     "Records keep their offsets, timestamps and headers, and groups their positions.\n"
     "An empty cluster keeps clients out until the restore has ended. With --beside,\n"
     "no record is replaced, and only those that the cluster had already deleted are\n"
     "deleted. If a restore is interrupted, run it again.\n\n"
     "A backup lacks later masks, revocations and erasures. With --hold, clients stay\n"
     "out while you repeat those, until you run --open. Under access control, that also\n"
     "applies to topics that the cluster never had. An empty cluster is always held, as\n"
     "is a cluster after writ recover or a failover; these need the admin token.\n"
     "--open --dry-run lists what will expire or has no mask.\n"
     "LOCATION/successor-0 names the first backup of a location.\n\n"
     "  writ restore /backup/week-51 --hold\n"
     "  writ restore --open\n"
     "  writ restore /backup/week-51 --beside --dry-run\n"
     "  writ restore /backup/week-51 --beside --topic shop.orders\n"},
    {"topic repair", "TOPIC PARTITION", 2, 2, repair_options, true, false, NULL,
     "take damaged records from a backup or a copy of a segment file",
     "Only the batches that are damaged in the cluster are taken, and only if they belong\n"
     "to this partition and to its present history. The nodes keep running. The exit\n"
     "code is 1 if damage remains.\n\n"
     "  writ topic repair shop.orders 0 --from /backup/week-51\n"
     "  writ topic repair shop.orders 0 --from /snapshot/topics/ID-0/00000000000000000000.log\n"},
};

const struct cli_section cli_backup = CLI_SECTION("Backup", commands, NULL);

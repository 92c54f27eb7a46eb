/* Commands that save and restore a cluster. */
#include "cli/commands.h"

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

static const struct cli_command commands[] = {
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
};

const struct cli_section cli_backup = CLI_SECTION("Backup", commands, NULL);

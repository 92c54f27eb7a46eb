/* Commands that find, export and erase personal data. */
#include "cli/commands.h"

static const struct cli_option list_options[] = {
    {"team", 0, "TEAM", "only the topics of this team"},
    {"mode", 0, "MODE", "only mask, label, marked (both of these), none or unstated"},
    END_OF_OPTIONS,
};

static const struct cli_option export_options[] = {
    {"subject", 0, "ID", "the person's ID; - reads it from standard input"},
    {"kind", 0, "KIND", "the kind of the ID; required if personal.subjects declares several"},
    {"topic", 0, "TOPIC", "only this topic and its derived topics; may be repeated"},
    {"reference", 0, "TEXT", "names the request in the audit log"},
    END_OF_OPTIONS,
};

static const struct cli_option erase_options[] = {
    {"subject", 0, "ID", "the person's ID; - reads it from standard input"},
    {"subjects", 0, "FILE",
     "many people's IDs, one on each line or in one CSV column; - is standard input"},
    {"kind", 0, "KIND", "the kind of the ID; required if personal.subjects declares several"},
    {"topic", 0, "TOPIC",
     "with --subject: only this topic and its derived topics; may be repeated"},
    {"partition", 0, "N", "with TOPIC: the partition"},
    {"offsets", 0, "LIST", "with TOPIC: the records, such as 17,40-42"},
    {"reference", 0, "TEXT", "names the request in reports; required with --subject"},
    {"accept", 0, "GUARD",
     "loses-records, and also incomplete if the search did not cover everything; may be repeated"},
    {"dry-run", 0, NULL, "only show what would be erased"},
    {"no-wait", 0, NULL, "return as soon as the erasure has begun"},
    {"timeout", 0, "DURATION",
     "wait at most this long, and exit with 1 if the cluster is not clean"},
    END_OF_OPTIONS,
};

static const struct cli_option status_options[] = {
    {"wait", 0, NULL, "wait until the cluster is clean"},
    {"timeout", 0, "DURATION",
     "wait at most this long, and exit with 1 if the cluster is not clean"},
    END_OF_OPTIONS,
};

static const struct cli_option erasures_options[] = {
    {"pending", 0, NULL, "only those that are not done"},
    END_OF_OPTIONS,
};

cli_handler cli_personal_list, cli_personal_export, cli_erase, cli_erase_status, cli_erase_list,
    cli_erase_give_up, cli_erase_export;

static const struct cli_command commands[] = {
    {"personal list", "[TOPIC]", 0, 1, list_options, true, true, cli_personal_list,
     "show where personal data is, and who can read it",
     "For each topic whose contract marks personal data, it shows the fields, how long the records "
     "stay, the derived topics, the readers who see the data, and the webhooks. It also names the "
     "topics that do not say whether they have any. TOPIC may end with *.\n\n"
     "  writ personal list\n"
     "  writ personal list 'shop.*' --mode unstated\n"},
    {"personal export", "", 0, 0, export_options, true, false, cli_personal_export,
     "print all records of one person",
     "It searches the topics whose contract has personal.subjects or personal.subject, with their "
     "quarantine, retry and "
     "dead-letter topics, and prints each record as one line of JSON. The caller must be allowed "
     "to read them and have a Grant with personal: true. What the search did not cover is listed "
     "on standard error, and makes the command exit with 1. The audit log records the export, but "
     "not the ID.\n\n"
     "  writ personal export --subject c-42 > c-42.jsonl\n"},
    {"erase", "[TOPIC]", 0, 1, erase_options, true, true, cli_erase,
     "erase the records of people, or single records",
     "With --subject or --subjects, it searches the topics whose contract has personal.subjects or "
     "personal.subject, with their "
     "quarantine, retry and dead-letter topics. With TOPIC, it erases the records at the given "
     "offsets and their copies in retry and dead-letter topics. In a compacted topic, the earlier "
     "records with the same keys are erased too. The records are removed from every copy that the "
     "cluster controls, and cannot be brought back. The command exits with 0 when the cluster is "
     "clean, and names the backups that are still awaited. If a policy requires approval, the "
     "erasure "
     "waits for writ change accept. The person's ID is not recorded, but the reference is, so do "
     "not put the ID into the reference.\n\n"
     "  writ erase --subject c-42 --dry-run\n"
     "  writ erase --subject - --reference DSR-17 --accept loses-records\n"
     "  writ erase --subjects ids.txt --kind customer --reference DSR-18 --accept loses-records\n"
     "  writ erase shop.orders --partition 0 --offsets 17,40-42 --accept loses-records\n"},
    {"erase status", "[ID]", 0, 1, status_options, true, true, cli_erase_status,
     "show the progress and the report of an erasure",
     "The cluster is clean when every node and the standby have confirmed the erasure, and a last "
     "search has found nothing. The erasure is done when each backup has also run since, or was "
     "given up. The report lists the copies that are out of the cluster's reach. Without "
     "ID, it shows every erasure that is not done.\n\n"
     "  writ erase status 7 --wait\n"},
    {"erase list", "", 0, 0, erasures_options, true, true, cli_erase_list, "list erasures",
     "It shows the reference, state and number of records of each erasure that the caller may "
     "view.\n\n"
     "  writ erase list --pending\n"},
    {"erase give-up", "LOCATION", 1, 1, NULL, true, false, cli_erase_give_up,
     "stop erasures from waiting for a backup that you have deleted",
     "LOCATION is a name that writ erase status shows, or its path alone, and may end with *. The "
     "command deletes nothing, and the next run into that location makes erasures wait for it "
     "again. It needs the role operator or administrator.\n\n"
     "  writ erase give-up /backup/week-51\n"},
    {"erase export", "", 0, 0, NULL, true, false, cli_erase_export,
     "print the list of erasures that a restore needs",
     "With this list, writ restore --erasures leaves erased records out of an older backup. It "
     "needs the role operator or administrator. Protect the list: its digests can confirm a guess "
     "of a person's ID.\n\n"
     "  writ erase export > erasures.json\n"},
};

const struct cli_section cli_personal = CLI_SECTION("Personal data", commands, NULL);

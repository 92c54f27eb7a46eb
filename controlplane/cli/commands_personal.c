/* Commands that find, export and erase personal data. */
#include "cli/commands.h"
#include "cli/erasure.h"
#include "cli/personal.h"

static const struct cli_option list_options[] = {
    {"team", 0, "TEAM", "only the topics of this team"},
    {"mode", 0, "MODE", "only mask, label, marked (both of these), none or unstated"},
    END_OF_OPTIONS,
};

static const struct cli_option status_options[] = {
    {"wait", 0, NULL, "wait until it is done"},
    {"timeout", 0, "DURATION", "wait at most this long, and exit with 1 if it is not done"},
    END_OF_OPTIONS,
};

static const struct cli_option erasures_options[] = {
    {"pending", 0, NULL, "only those that are not done"},
    END_OF_OPTIONS,
};

static const struct cli_command commands[] = {
    {"personal list", "[TOPIC]", 0, 1, list_options, true, true, cli_personal_list,
     "show where personal data is, and who can read it",
     "For each topic whose contract marks personal data, it shows the fields, how long the records "
     "stay, the derived topics, the readers who see the data, and the webhooks. It also names the "
     "topics that do not say whether they have any. TOPIC may end with *.\n\n"
     "  writ personal list\n"
     "  writ personal list 'shop.*' --mode unstated\n"},
    {"erase status", "[ID]", 0, 1, status_options, true, true, cli_erase_status,
     "show the progress and the report of an erasure",
     "An erasure is done when every node and the standby have confirmed it, and a last search has "
     "found nothing. The report also lists the copies that are out of the cluster's reach. Without "
     "ID, it shows every erasure that is not done.\n\n"
     "  writ erase status 7 --wait\n"},
    {"erase list", "", 0, 0, erasures_options, true, true, cli_erase_list, "list erasures", NULL},
    {"erase export", "", 0, 0, NULL, true, false, cli_erase_export,
     "print the list of erasures that a restore needs",
     "With this list, writ restore --erasures leaves erased records out of an older backup. It "
     "needs the role operator or administrator. Protect the list: its digests can confirm a guess "
     "of a person's ID.\n\n"
     "  writ erase export > erasures.json\n"},
};

const struct cli_section cli_personal = CLI_SECTION("Personal data", commands, NULL);

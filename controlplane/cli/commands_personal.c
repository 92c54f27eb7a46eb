/* Commands that find, export and erase personal data. */
#include "cli/commands.h"
#include "cli/personal.h"

static const struct cli_option list_options[] = {
    {"team", 0, "TEAM", "only the topics of this team"},
    {"mode", 0, "MODE", "only mask, label, marked (both of these), none or unstated"},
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
};

const struct cli_section cli_personal = CLI_SECTION("Personal data", commands, NULL);

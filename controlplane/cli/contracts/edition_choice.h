/* The edition that a command gives to new topics. */
#ifndef CLI_EDITION_CHOICE_H
#define CLI_EDITION_CHOICE_H

#include "cli/internal.h"
#include "policy/editions/edition.h"

/* The member "edition" of a response. */
static inline enum edition cli_edition_of(const cJSON *response)
{
    const cJSON *member = cJSON_GetObjectItemCaseSensitive(response, "edition");
    return cJSON_IsNumber(member) ? (enum edition)member->valueint : EDITION_NONE;
}

/* Replaces *edition if --edition is given. Returns 0, or the exit code after a message. */
static inline int cli_choose_edition(const struct cli *c, enum edition *edition)
{
    const char *given = cli_value(c, "edition");
    return !given || edition_parse(slice_str(given), edition)
               ? 0
               : cli_usage(c, "--edition must be " EDITION_CHOICES ", not %s", given);
}

#endif

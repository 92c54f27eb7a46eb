/* Run by test_editions.py, with an editions.def that also lists the edition 9999. */
#include "policy/editions/edition.h"

#include <stdio.h>

static int failures;

static void check(bool holds, const char *what)
{
    if (!holds) {
        (void)fprintf(stderr, "the trial edition lacks %s\n", what);
        failures++;
    }
}

int main(int argc, char **argv)
{
    enum edition trial = EDITION_NONE, other;
    struct policy policy;
    check(argc == 2 && edition_parse(slice_str(argv[1]), &trial), "its year");
    check(trial == EDITION_LAST && edition_exists(trial), "the last place");
    check(!edition_exists(trial - 1) && !edition_parse(SLICE_LIT("9998"), &other), "a gap");
    memset(&policy, -1, sizeof policy);
    edition_complete_policy(trial, &policy);
#define DEFAULT(edition, path, ...) check(edition_default_find(trial, path) != NULL, path);
#define POLICY(edition, path, json, production, member, value, effect)                             \
    check(policy.member == (value), path);
#define RULE(edition, symbol, ...) check(edition_has(trial, EDITION_##symbol), #symbol);
#include "policy/editions/editions.def"
    puts(EDITION_CHOICES);
    return failures != 0;
}

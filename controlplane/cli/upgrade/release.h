/* The version and build that a node must run, as compared by `writ upgrade` and `writ node
 * wait`. */
#ifndef CLI_RELEASE_H
#define CLI_RELEASE_H

#include <stdbool.h>

/* The earliest release from which a running cluster can be upgraded, its cluster level
 * (VIEW_LEVEL_LIVE), and the release after it. */
#define RELEASE_LIVE       "0.7.0"
#define RELEASE_AFTER_LIVE "0.8.0"
enum { RELEASE_LIVE_LEVEL = 6 };

enum { RELEASE_PART_BYTES = 64, RELEASE_NAME_BYTES = 2 * RELEASE_PART_BYTES };

struct release {
    char version[RELEASE_PART_BYTES]; /* "": any version matches */
    char build[RELEASE_PART_BYTES];   /* "": none reported, or any build matches */
    bool or_later;                    /* a build of a later commit also matches */
};

/* VERSION, VERSION~BUILD as in the name of a package, or the words of `writ version` with or
 * without their labels, or its last word alone. False if a part is empty or too long. */
bool release_parse(const char *text, struct release *out);
/* Is this a word of the second line of `writ version`? */
bool release_is_build_word(const char *word);
bool release_satisfies(const struct release *running, const struct release *wanted);
/* Compares the numbers of the versions, so 0.9.0 is before 0.10.0. */
bool release_is_before(const struct release *r, const char *version);
/* Returns out: VERSION~BUILD, or the version alone. */
const char *release_name(const struct release *r, char out[RELEASE_NAME_BYTES]);

#endif

/* Which program a node must run: what `writ upgrade` and `writ node wait` compare. */
#ifndef CLI_RELEASE_H
#define CLI_RELEASE_H

#include <stdbool.h>

enum { RELEASE_PART_BYTES = 64, RELEASE_NAME_BYTES = 2 * RELEASE_PART_BYTES };

struct release {
    char version[RELEASE_PART_BYTES];
    char build[RELEASE_PART_BYTES]; /* "": a node reports none, or any build will do */
    bool or_later;                  /* the build of a later commit will do, too */
};

/* VERSION, or VERSION~BUILD as in the name of a package. False if a part is empty or too long. */
bool release_parse(const char *text, struct release *out);
bool release_satisfies(const struct release *running, const struct release *wanted);
/* Returns out: VERSION~BUILD, or the version alone. */
const char *release_name(const struct release *r, char out[RELEASE_NAME_BYTES]);

#endif

/* The findings of writ doctor that operators have accepted.
 *
 * Each is a row of `meta`, whose name ends in the key "CODE Kind/name". Its number is the time of
 * the acceptance, and its content a JSON object with "reason", "by" and "causes". */
#ifndef CATALOGUE_ACCEPTANCES_H
#define CATALOGUE_ACCEPTANCES_H

#include "catalogue/view.h"

enum { ACCEPTANCES_MAX = 2000, ACCEPTANCE_MAX_BYTES = 32 << 10, ACCEPTANCE_NAME_MAX_BYTES = 1024 };

struct view_acceptance {
    struct slice key;
    struct slice code, kind, name; /* the parts of the key */
    struct slice reason, by;
    int64_t time_ms;
    struct name_list causes; /* empty: all */
};

struct slice acceptance_key(const char *code, const char *kind, struct slice name, struct arena *a);
/* Sets the key and its parts, which borrow from it. Returns false if it is no key. */
bool acceptance_parse_key(struct slice key, struct view_acceptance *out);
bool acceptance_covers(const struct view_acceptance *a, struct slice cause);

/* Sorted by key. They are valid as long as the view. */
const struct view_acceptance *view_acceptances(const struct view *v, size_t *n);
const struct view_acceptance *view_acceptance_of(const struct view *v, struct slice key);

/* For the catalogue and its decisions. */
struct row;

void acceptance_write_row(const struct view_acceptance *a, struct arena *arena, struct row *out);

#endif

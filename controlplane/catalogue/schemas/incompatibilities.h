/* The schemas behind the violations of a compatibility level. A decision only lists them, because
 * it must not pause. The API worker then searches for records that show the violations. */
#ifndef CATALOGUE_INCOMPATIBILITIES_H
#define CATALOGUE_INCOMPATIBILITIES_H

#include "schema/compatible.h"

/* The failed comparison of a new schema with one older version. */
struct incompatibility {
    struct incompatibility *next;
    const struct schema *newer, *older;
    const struct schema *previous; /* the version that `newer` replaces */
    char older_name[40];           /* "version 3" */
    char readers_of[256];          /* the topic, if the guard is extends-schema; otherwise "" */
    enum schema_level level;
    enum schema_level policy_level; /* the minimum that Policies require */
    bool by_position;               /* the conflicts are those of schema_takes */
    bool is_unframed;
    bool accepts_only_latest; /* value.accept, which also applies to keys */
    /* Each conflict has one violation. Without conflicts, a single one reports the work limit. */
    size_t first_violation;
    struct schema_conflict *conflict;
    size_t conflicts_n;
    bool has_more; /* one further violation counts the conflicts that are not listed */
};

/* Appends a copy, which has its own conflicts and references to the schemas. */
void incompatibilities_add(struct incompatibility **list, const struct incompatibility *item);
void incompatibilities_free(struct incompatibility *list);

#endif

/* Legacy state: schema versions and contracts that were stored under the rules of release 0.2.0.
 * Later releases compare schemas more strictly and tell more of them apart, but must not revise
 * what that release decided. State is legacy if its time lies before one point, which is derived
 * when the cluster leaves the levels of the older releases. */
#ifndef CATALOGUE_LEGACY_H
#define CATALOGUE_LEGACY_H

#include "catalogue/schemas/subjects.h"

struct catalogue;

struct legacy {
    int64_t end_ms; /* 0: there is no legacy state */
    bool direct;    /* the cluster has never run at the level of release 0.3.0 */
};

/* The content of the meta row if `direct` is true. */
#define LEGACY_DIRECT "direct"

/* Below VIEW_LEVEL_FOURTH, this scans the versions and the history of contracts. */
struct legacy legacy_of_rows(struct catalogue *c);

struct legacy view_legacy(const struct view *v);
bool view_version_is_legacy(const struct view *v, const struct view_version *version);
/* Is the GUID derived from the schema's custom options? Release 0.2.0 made no such GUIDs. */
bool view_schema_guid_has_options(const struct view *v, const struct view_schema *s);
/* Did release 0.2.0 give the topic a contract that has a schema? */
bool view_topic_has_legacy_schema(const struct view *v, const struct view_topic *t);

/* A new schema that conflicts with a stored version. */
struct legacy_comparison {
    const struct view_version *version;
    const struct schema *older; /* that version, compiled */
    const struct schema *newer;
    bool forward;  /* `older` is the reader */
    bool registry; /* compared by schema_registry_reads, not schema_reads */
};

/* Does the subject's last legacy version already have each of these conflicts? The new schema then
 * only inherits a step that release 0.2.0 has taken. */
bool legacy_inherits(const struct view *v, const struct legacy_comparison *c);
/* The same, but only for conflicts that release 0.2.0 did not detect. A break that someone
 * accepted knowingly still violates a transitive level. */
bool legacy_excuses(const struct view *v, const struct legacy_comparison *c);

#endif

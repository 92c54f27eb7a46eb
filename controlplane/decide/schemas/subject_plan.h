/* Helpers shared by the decisions about subjects. Internal to the module. */
#ifndef DECIDE_SUBJECT_PLAN_H
#define DECIDE_SUBJECT_PLAN_H

#include "catalogue/schemas/parsed_schemas.h"
#include "catalogue/schemas/subject.h"
#include "decide/plan.h"

/* A subject's current state, and its row after the change. */
struct subject_edit {
    const struct view_subject *is; /* NULL: it is new */
    struct row row;
};
/* Is this a valid key for a subject's row? All external input must be checked with this. */
bool subject_name_ok(struct slice context, struct slice name);
struct subject_edit subject_open(struct plan *p, struct slice context, struct slice name);
/* Writes the row. versions_n is the number of versions that the subject will have. */
void subject_close(struct plan *p, struct subject_edit *s, size_t versions_n);
/* Called when a version of the subject (0: all versions) is removed. If nothing else uses the
 * schema, drops its text, keeps its ID and returns true. */
bool schema_let_go(struct plan *p, const struct view_schema *s, const struct view_subject *of,
                   int32_t version);
/* Builds the current row of one of the subject's versions. */
struct row version_row(const struct subject_edit *s, const struct view_version *v);
void version_set_since(struct row *version, int32_t since);
/* Sets view_version.shares_references. */
void version_share_references(struct row *version);

void subject_register(struct plan *p);
void subjects_reserve(struct plan *p);

/* A contract's schema that is being added to the registry. */
struct contract_schema {
    enum schema_format format;
    int32_t id;
    struct slice digest;          /* key of its text in the table `text` */
    bool is_value;                /* the text is stored there as a JSON value */
    const struct text_part *part; /* the text, unless it is written elsewhere */
    struct slice text;
    struct slice references;      /* packed */
    struct slice metadata, rules; /* inherited (decide_inherit.c) */
    uint8_t identity[DIGEST_BYTES];
};
int32_t contract_schema_id(struct plan *p, enum schema_format format, struct slice text);
/* The latest version, unless it is deleted. s may be NULL. */
const struct view_version *registered_latest(const struct view_subject *s);
/* Compiles the version as strictly as the contract requires. The view owns the result. Returns
 * NULL if it does not compile. */
const struct schema *version_compiled(struct plan *p, const struct view_version *v,
                                      const struct contract *k);
/* Is `text` the version's schema, together with those that it refers to? */
bool version_is_whole_text(struct plan *p, const struct view_version *v, struct slice text);
/* The newest version before `before`, among those that are accepted with it, that a new schema
 * cannot read or that is too far back to be compared. NULL: there is none. */
const struct view_version *version_unreadable(struct plan *p, const struct view_version *before,
                                              const struct schema *now, const struct contract *k);
enum { TAKEN_OVER_MAX = 16 }; /* max versions a first contract adopts and compiles */
/* The ID of the contract's key schema. s is the key subject and `now` the compiled schema;
 * either may be NULL. */
int32_t contract_key_id(struct plan *p, const struct view_subject *s, const struct contract *k,
                        const struct schema *now);
static inline bool contract_key_changes(const struct contract *was, const struct contract *now)
{
    return was->key.format != now->key.format ||
           !schema_same_text(contract_key_schema(now), was->key.schema_text, now->key.schema_text);
}
/* May a topic's first contract, whose schema is `now`, accept this registered version? */
bool version_is_adoptable(struct plan *p, const struct view_version *v, const struct schema *now,
                          const struct contract *k);
/* Adds the next version of the subject and returns its number. `since` is stored as given. */
int32_t contract_version_put(struct plan *p, struct subject_edit *s,
                             const struct contract_schema *of, int32_t since, int64_t time_ms);
/* decide_inherit.c. The ID of a new version of the subject, which may be NULL, with the rule set of
 * the version before. 0: there is none to inherit. */
int32_t inherited_schema_id(struct plan *p, const struct view_subject *s, enum schema_format format,
                            struct slice text);
/* If of->id is such an ID, sets the rule set, the metadata and the identity. */
void inherit_rule_set(struct plan *p, const struct view_subject *s, struct slice topic,
                      struct contract_schema *of);
/* decide_files.c: the files embedded in a contract's schema, as separate subjects. NULL: none. */
struct contract_files;
struct contract_files *contract_files_open(struct plan *p, const struct subject_edit *s,
                                           const struct contract_schema *of);
int32_t contract_files_last(const struct contract_files *f); /* highest version of any file */
/* Does any other schema refer to this version of a contract's subject, or to one of its files? */
bool contract_version_needed(const struct view *v, const struct view_version *version);
void contract_files_add(struct plan *p, struct contract_files *f, int32_t version, int64_t time_ms);

/* Does the plan write to the registry? False until every node supports it. */
bool registry_is_on(struct plan *p);
void subjects_adopt(struct plan *p);
void subjects_import(struct plan *p);
void subject_propose(struct plan *p);
/* Proposes the schema of the plan's registration for the values of these topics, as far as the
 * limits allow. */
void proposals_add_for_values(struct plan *p, const struct view_topic *const *topic, size_t n);
void proposal_remove(struct plan *p, const struct view_proposal *v); /* may be repeated */
void subject_refuse(struct plan *p);
/* `since` of the subject's next version: as given, unless the request keeps the accepted ones. */
int32_t proposal_keeps_since(struct plan *p, const struct view_subject *s, int32_t since);
/* Removes the proposals that the contract now matches (identity), or all of a deleted topic
 * (NULL). */
void proposals_settle(struct plan *p, struct slice topic, bool is_key, const uint8_t *identity);

#endif

/* What the decisions about subjects share. Internal to the room. */
#ifndef DECIDE_SUBJECT_PLAN_H
#define DECIDE_SUBJECT_PLAN_H

#include "catalogue/subject.h"
#include "decide/plan.h"

/* A subject as it is, and its row as it will be. */
struct subject_edit {
    const struct view_subject *is; /* NULL: it is new */
    struct row row;
};
/* Can a row have this for its key? Whatever comes from outside is asked. */
bool subject_name_ok(struct slice context, struct slice name);
struct subject_edit subject_open(struct plan *p, struct slice context, struct slice name);
/* Writes the row, when the subject will have so many versions. */
void subject_close(struct plan *p, struct subject_edit *s, size_t versions_n);
/* The schema keeps its number, but not its text, when nothing else has it than this version of the
 * subject (0: any), which goes: true. */
bool schema_let_go(struct plan *p, const struct view_schema *s, const struct view_subject *of,
                   int32_t version);
/* The row of one of its versions as it is. */
struct row version_row(const struct subject_edit *s, const struct view_version *v);

void subject_register(struct plan *p);
void subjects_reserve(struct plan *p);

/* A schema of a contract on its way into the registry. */
struct contract_schema {
    enum schema_format format;
    int32_t id;
    struct slice digest;          /* of its text, in table text */
    bool is_value;                /* which stands there as a JSON value */
    const struct text_part *part; /* the text, when nobody else writes it */
    struct slice text;
    struct slice references; /* packed */
    uint8_t identity[DIGEST_BYTES];
};
int32_t contract_schema_id(struct plan *p, enum schema_format format, struct slice text);
/* The latest version, unless it is deleted. s may be NULL. */
const struct view_version *registered_latest(const struct view_subject *s);
/* As strictly as the contract asks; the view's. NULL: it does not compile. */
const struct schema *version_compiled(struct plan *p, const struct view_version *v,
                                      const struct contract *k);
/* The newest version before `before`, among those that are accepted with it, that a new schema
 * cannot read or that is too far back to be compared. NULL: there is none. */
const struct view_version *version_unreadable(struct plan *p, const struct view_version *before,
                                              const struct schema *now, const struct contract *k);
enum { TAKEN_OVER_MAX = 16 }; /* versions that a first contract accepts: each is compiled */
struct schema *contract_key_compile(const struct contract *k); /* the caller's; NULL as above */
/* The number of the schema of its keys. s: their subject, may be NULL; now: compiled, may be NULL.
 */
int32_t contract_key_id(struct plan *p, const struct view_subject *s, const struct contract *k,
                        const struct schema *now);
static inline bool contract_key_changes(const struct contract *was, const struct contract *now)
{
    return was->key.format != now->key.format ||
           !schema_same_text(contract_key_schema(now), was->key.schema_text, now->key.schema_text);
}
/* The next version of the subject; returns its number. since: as it is written. */
int32_t contract_version_put(struct plan *p, struct subject_edit *s,
                             const struct contract_schema *of, int32_t since, int64_t time_ms);
/* decide_files.c: the files that a contract's schema brings, as subjects of their own. NULL: none.
 */
struct contract_files;
struct contract_files *contract_files_open(struct plan *p, const struct subject_edit *s,
                                           const struct contract_schema *of);
int32_t contract_files_last(const struct contract_files *f); /* version given to any of them */
/* Does anybody else refer to this version of a contract's subject, or to a file of it? */
bool contract_version_needed(const struct view *v, const struct view_version *version);
void contract_files_add(struct plan *p, struct contract_files *f, int32_t version, int64_t time_ms);

/* Does the plan write into the registry? Not before every node can take it. */
bool registry_is_on(struct plan *p);
void subjects_adopt(struct plan *p);
void subjects_import(struct plan *p);
void subject_propose(struct plan *p);
void subject_refuse(struct plan *p);
/* `since` of the subject's next version: as given, unless the request keeps the accepted ones. */
int32_t proposal_keeps_since(struct plan *p, const struct view_subject *s, int32_t since);
/* What was proposed is the contract's now (identity), or its topic is gone (NULL). */
void proposals_settle(struct plan *p, struct slice topic, bool is_key, const uint8_t *identity);

#endif

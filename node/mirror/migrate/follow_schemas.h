/* The state that the files follow_schemas*.c share. A round of the job has these steps:
 *
 *   1. It looks up the IDs that records need. The supervisor also lists the subjects.
 *   2. It visits some subjects: it lists their versions and reads their settings,
 *   3. reads the versions that it does not know,
 *   4. and sends each subject that may differ to the catalogue. */
#ifndef MIRROR_FOLLOW_SCHEMAS_H
#define MIRROR_FOLLOW_SCHEMAS_H

#include "catalogue/limits.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/links/source_schema.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/registry_client.h"

enum {
    SCHEMAS_LIST_MS = 2000,  /* between the supervisor's listings of the subjects */
    SCHEMAS_SWEEP_MS = 1000, /* between its rounds of routine visits */
    SCHEMAS_RETRY_MS = 1000,
    SCHEMAS_LOOKUP_LEAST_MS = 200, /* between two lookups of an ID that is not a schema */
    SCHEMAS_ROUTINE_VISITS = 8,
    SCHEMAS_VISITS_MAX = 32, /* in one round */
    SCHEMAS_LOOKUPS_MAX = 32,
    SCHEMAS_READS_PER_VISIT = 64,
    SCHEMAS_REQUEST_BYTES = 512 << 10, /* further versions wait for the next visit */
    SCHEMAS_DEFERRALS_MAX = 100,       /* visits in a row that add nothing, and do not finish */
    SCHEMAS_SUBJECTS_MAX = 200000,
    SCHEMAS_NEEDS_MAX = 100000, /* then all are forgotten */
    /* After this many IDs that were no schemas, IDs far above all known ones are not looked up. */
    SCHEMAS_MISSES_MAX = 64,
    SCHEMAS_PLAUSIBLE_IDS = 1000000,
    SCHEMAS_ANY_VERSION = -1, /* as a needed version: a record waits for the subject */
};

struct source_version {
    int32_t version, id; /* id 0: it has not been read */
    uint8_t identity[32];
};

/* What this node knows about a subject of the source. */
struct source_subject {
    struct slice qualified, context, name; /* in `text` */
    struct source_version *version;        /* owned; ascending */
    size_t versions_n;
    uint64_t listed_in; /* the number of the last listing that had it, or that a visit followed */
    bool is_due;        /* it is visited before the routine */
    bool is_gone;
    /* A version that a record or a reference needs, and the one that the last visit was for. */
    int32_t needed_version, served_version;
    int32_t deferrals;
    int64_t visited_ms;   /* when the last finished visit began; -1: there has been none */
    uint64_t stored_hash; /* of the last request that the catalogue has accepted */
    bool has_failed;      /* in its last visit */
    struct mirror_problem *problem; /* owned: of that visit; NULL: none */
    uint8_t text[];
};

struct subject_visit {
    struct source_subject *subject;
    struct registry_reply *all, *living, *config;
    struct registry_reply **read; /* for each version; NULL: it is known */
    struct task_reply *stored;    /* NULL: nothing was sent */
    uint64_t hash;
    int32_t served_version; /* the subject's needed_version when the visit began */
    bool is_deferred, adds;
    bool has_failed;
    struct mirror_problem problem;
};

struct schema_need;

struct follow_schemas {
    struct job job;
    struct registry_client client;
    uint64_t awaited_version; /* of the catalogue, after the last change */
    int64_t retry_ms;         /* no round begins earlier */

    struct map subjects;           /* by qualified name */
    struct source_subject **order; /* owns them */
    size_t subjects_n, subjects_cap;
    bool has_due;
    struct subject_visit visit[SCHEMAS_VISITS_MAX];
    size_t visits_n;

    /* The supervisor's sweep, which visits every subject. */
    struct registry_reply *listing, *defaults;
    uint64_t listings_n;
    size_t listed_n;
    int32_t default_level; /* of the source; -1: unknown */
    int64_t list_ms, sweep_ms;
    struct task_reply **pruned; /* requests for local subjects that the source does not list */
    size_t pruned_n;
    bool has_pruned;
    struct {
        bool is_running, has_failed;
        size_t next;
        uint64_t version; /* of the view when it began */
        int64_t began_ms;
    } sweep;
    uint64_t swept_version, wanted_version;
    int64_t swept_ms;              /* when the last complete sweep began; -1: there has been none */
    struct mirror_problem problem; /* of the last listing */

    struct map needs; /* struct schema_need, owned */
    struct schema_need *lookup[SCHEMAS_LOOKUPS_MAX];
    size_t lookups_n;
    bool has_wanted;
    size_t misses_n;
    int32_t highest_id;
};

/* ---- follow_schemas_visit.c ---- */

/* Creates it if necessary. NULL: there are too many. */
struct source_subject *schemas_subject(struct follow_schemas *f, struct slice qualified);
/* Has it visited soon. `version` is added here even if the subject is not followed; 0: none. */
void schemas_make_due(struct follow_schemas *f, struct source_subject *s, int32_t version);
void schemas_forget_subjects(struct follow_schemas *f);
bool schemas_follows(const struct follow_schemas *f, const struct source_subject *s);
/* Are the schema's references here? If not, their subjects become due. */
enum rules_verdict schemas_judge_references(struct follow_schemas *f, struct slice context,
                                            const struct source_schema *schema,
                                            struct mirror_problem *why);
void schemas_explain_collision(struct mirror_problem *p, int32_t id);
int32_t schemas_read_level(const struct registry_reply *config); /* -1: none */
/* Begins the text of a request (decide/links/link_subjects.c), up to its array of versions. */
void schemas_begin_request(const struct follow_schemas *f, struct slice qualified,
                           struct json_writer *w);
struct task_reply *schemas_send(struct follow_schemas *f, struct slice text);
/* Returns whether it succeeded. */
bool schemas_note_stored(struct follow_schemas *f, const struct task_reply *reply);

/* Steps 2 to 4 for each of f->visit, and the end of the round. */
void schemas_visit_list(struct follow_schemas *f, struct subject_visit *v);
void schemas_visit_read(struct follow_schemas *f, struct subject_visit *v);
void schemas_visit_store(struct follow_schemas *f, struct subject_visit *v);
void schemas_visit_end(struct follow_schemas *f, struct subject_visit *v);

/* ---- follow_schemas_needs.c: step 1, its results, step 4 and the end of the round ---- */
void schemas_needs_ask(struct follow_schemas *f);
void schemas_needs_read(struct follow_schemas *f);
void schemas_needs_store(struct follow_schemas *f);
void schemas_needs_end(struct follow_schemas *f);
void schemas_forget_needs(struct follow_schemas *f);

#endif

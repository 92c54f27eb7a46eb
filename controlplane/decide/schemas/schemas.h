/* Decisions about the versions of schemas. */
#ifndef DECIDE_SCHEMAS_SCHEMAS_H
#define DECIDE_SCHEMAS_SCHEMAS_H

#include "catalogue/schemas/record_subjects.h"
#include "catalogue/schemas/subjects.h"
#include "decide/plan.h"
#include "decide/schemas/subject_plan.h"
#include "schema/compatible.h"

/* ---- broken_clients.c: A compatibility level protects running clients, also from changes that the
 * format's own rules allow, such as int32 to int64 in Protobuf. */
/* The value schema or key schema of a document of the request. */
struct schema_place {
    int index; /* of the document */
    const struct contract *contract;
    bool is_key;
    size_t first_violation; /* the number of violations before its schemas were compared */
};

/* Combines the levels that the contract and the Policies require. */
enum schema_level plan_schema_level(const struct plan *p, const struct contract *k);
bool plan_has_violation_since(const struct plan *p, size_t first_violation, enum plan_code code);
/* Reports the impact schema.producers, schema.senders, schema.backward or schema.forward. If the
 * level protects the affected clients, it also raises the guard breaks-schema. */
void plan_tell_broken_clients(struct plan *p, const struct schema_place *at, enum plan_code impact,
                              const char *format, ...) __attribute__((format(printf, 4, 5)));

/* ---- Decisions for contracts with value.subjects: record
 * (catalogue/schemas/record_subjects.h). */
/* record_types_plan.c: validates a contract, reports the producers that it will reject, and lets
 * the topic keep the registered schemas of its types. `old` is NULL unless it has a contract. */
void record_types_plan(struct plan *p, const struct schema_place *at, const struct schema *schema,
                       const struct view_topic *old);

/* record_types_keep.c */
/* How many versions of a type's subject precede the listed one. All, if the subject lacks that. */
size_t record_types_older_n(const struct type_list *l, const struct view_subject *s,
                            struct slice name);
/* `was` is NULL if the topic has listed no types so far. */
void record_types_keep_registered(struct plan *p, const struct type_list *now,
                                  const struct type_list *was);
/* The plan's request registers the schema `id`. Each topic that lists its type keeps it, or gets a
 * proposal if `is_new` and the contract lacks this version. */
void record_types_register(struct plan *p, int32_t id, bool is_new);

/* ---- past_versions.c: Guards against changes that every compatibility
 * level allows, because their harm follows from a subject's history. Internal to the module. */
struct change; /* schema_change.h; both schemas have one format */
void past_versions_check_schema(const struct change *of, bool is_compatibility_required);
void past_versions_check_accept(struct plan *p, int index, const struct contract *k,
                                const struct view_topic *old);

/* ---- schema_starts.c: Records the offsets at which a new schema version begins
 * (catalogue/schemas/schema_history.h). */
/* The plan gives an existing topic the contract k, possibly with new versions of values and keys.
 */
void schema_starts_put(struct plan *p, const struct view_topic *t, const struct contract *k,
                       bool of_value, bool of_key);

#endif

/* Decisions for contracts with value.subjects: record (catalogue/schemas/record_subjects.h). */
#ifndef DECIDE_RECORD_TYPES_H
#define DECIDE_RECORD_TYPES_H

#include "catalogue/schemas/record_subjects.h"
#include "decide/schemas/subject_plan.h"

/* record_types_plan.c: validates a contract, reports the producers that it will reject, and lets
 * the topic keep the registered schemas of its types. `old` is NULL unless it has a contract. */
void record_types_plan(struct plan *p, int index, const struct contract *k,
                       const struct schema *schema, const struct view_topic *old);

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

#endif

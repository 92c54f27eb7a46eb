/* Topics whose producers register each record type under a subject of its own, TYPE or TOPIC-TYPE
 * (value.subjects: record; docs/internals/catalogue.md).
 *
 * These subjects stay ordinary ones, which several topics can share and their owners can delete. A
 * topic therefore keeps every schema that its records may name as a version of its own subject
 * `<topic>-value/writers`, and accepts no other. */
#ifndef CATALOGUE_RECORD_SUBJECTS_H
#define CATALOGUE_RECORD_SUBJECTS_H

#include "catalogue/schemas/subjects.h"
#include "schema/record_types.h"

static inline bool contract_lists_types(const struct contract *c)
{
    return c != NULL && c->value.subjects == SUBJECTS_RECORD;
}

/* False for a name that would make a subject of a topic, of a file or of another context. */
bool record_type_name_is_valid(struct slice name);

/* A contract that lists types. All members are borrowed. */
struct type_list {
    const struct view *view;
    const struct contract *contract;
    struct schema *schema;
    const struct view_subject *history; /* `<topic>-value`; may be NULL */
    bool is_planned;                    /* the view does not have this contract yet */
};
/* False: the topic does not list types, or its schema does not compile here. */
bool type_list_open(struct type_list *out, const struct view *v, const struct view_topic *t);
/* Compiles a registered schema as the contract requires. The view owns the result. NULL: it has
 * another format, or does not compile. */
struct schema *type_list_compile(const struct type_list *l, const struct view_schema *s);

enum type_status {
    TYPE_UNKNOWN, /* the contract has never had this version of the type */
    TYPE_RETIRED, /* it had, and does not accept it now */
    TYPE_ACCEPTED,
};
/* For a listed type. `is_adopted`: the writer's schema precedes the contract's in its subject. */
enum type_status type_list_judge(const struct type_list *l, struct slice name,
                                 const struct schema *writer, bool is_adopted);

/* The version of the topic's own subject that keeps this schema, or NULL. */
const struct view_version *view_kept_type(const struct view *v, struct slice topic, int32_t id);

/* Iterates over the topics that list the type of a subject in the default context. Initialize
 * `view` and `subject`, and zero the rest. */
struct type_users {
    const struct view *view;
    struct slice subject;
    size_t at;
    /* The current result: */
    const struct view_topic *topic;
    struct type_list list;
    struct slice name;
};
bool type_users_next(struct type_users *u);

/* For the validation of a value that names the schema `s`, which messages call `label`. `index` is
 * that of the frame. False: the rules for the topic's own subject decide. */
bool view_judge_record_type(const struct view_judging *j, const struct view_schema *s,
                            const char *label, struct slice index, struct judge_named *out);
/* As view_judging_payload, for an accepted Protobuf value of any listed type, which it also names.
 */
bool view_judging_listed_value(struct view_judging *j, const struct judge_record *rec,
                               struct slice *payload, struct schema **schema, struct slice *type);

#endif

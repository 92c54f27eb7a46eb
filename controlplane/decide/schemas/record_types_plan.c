/* Validates a contract that lists record types, and reports how a change affects producers. */
#include "base/field_path.h"
#include "decide/plan_steps.h"
#include "decide/schemas/schemas.h"
#include "policy/name_list.h"

static const char *how_types_are_listed(enum schema_format format)
{
    return format == SCHEMA_AVRO
               ? "it must be a record, or a union of records only"
               : "it must have a title, or consist of a oneOf whose branches all have a title";
}

static void check_type_names(struct plan *p, int index, const struct type_list *l)
{
    struct map seen = {0};
    struct slice name;
    for (size_t i = 0; (name = schema_listed_type(l->schema, i)).p != NULL; i++) {
        if (!record_type_name_is_valid(name))
            plan_violation(p, index, VIOLATION_VALUE_INVALID, "/value/schema",
                           "the type %.*s cannot name a subject: its name must not contain / or :, "
                           "or end in -key or -value",
                           SLICE_FMT(name));
        else if (map_put(&seen, name, p) != NULL)
            plan_violation(p, index, VIOLATION_VALUE_INVALID, "/value/schema",
                           "lists the type %.*s twice", SLICE_FMT(name));
    }
    if (schema_listed_type(l->schema, 0).p == NULL)
        plan_violation(p, index, VIOLATION_VALUE_INVALID, "/value/schema",
                       "lists no types for value.subjects: record; %s",
                       how_types_are_listed(l->contract->value.format));
    map_free(&seen);
}

/* A record of one type does not contain the list, so a pointer through the list would find nothing:
 * a mask would not hide the field, and an erasure would miss the record. */
static void check_type_pointers(struct plan *p, int index, const struct type_list *l,
                                const char *field, const struct name_list *items)
{
    for (size_t i = 0; i < items->n; i++) {
        struct slice item = items->item[i];
        if (!slice_starts(item, SLICE_LIT("/")))
            continue;
        struct slice step = field_path_step(item), rest = slice_from(item, step.n);
        if (schema_step_names_type(l->schema, slice_from(step, 1)) && !name_list_has(*items, rest))
            plan_violation(p, index, VIOLATION_VALUE_INVALID, field,
                           "%.*s begins with a type, but with value.subjects: record a pointer "
                           "begins at the fields of each type: list \"%.*s\"",
                           SLICE_FMT(item), SLICE_FMT(rest));
    }
}

/* ---- Impact ---- */

/* The first kept schema of this type that is accepted now and will not be, or 0. */
static int32_t first_retired_id(const struct type_list *was, const struct type_list *now,
                                const struct view_subject *writers, struct slice name)
{
    for (size_t i = writers != NULL ? writers->versions_n : 0; i-- > 0;) {
        const struct view_version *v = &writers->version[i];
        const struct schema *before = v->deleted ? NULL : type_list_compile(was, v->schema);
        const struct schema *after = before != NULL ? type_list_compile(now, v->schema) : NULL;
        if (after != NULL && schema_writes_type(after, name) &&
            type_list_judge(now, name, after, v->since != 0) != TYPE_ACCEPTED &&
            type_list_judge(was, name, before, v->since != 0) == TYPE_ACCEPTED)
            return v->schema->id;
    }
    return 0;
}

static void tell_retired_types(struct plan *p, const struct schema_place *at,
                               const struct view_topic *old, const struct type_list *was,
                               const struct type_list *now)
{
    const struct view_subject *writers = view_topic_writers(p->v, old, false);
    struct slice name;
    for (size_t i = 0; (name = schema_listed_type(was->schema, i)).p != NULL; i++) {
        bool is_listed = schema_lists_type(now->schema, name);
        int32_t id = is_listed ? first_retired_id(was, now, writers, name) : 0;
        if (!is_listed)
            plan_tell_broken_clients(
                p, at, IMPACT_SCHEMA_PRODUCERS,
                "producers of the type %.*s will be rejected, because the contract no "
                "longer lists it",
                SLICE_FMT(name));
        else if (id != 0)
            plan_tell_broken_clients(
                p, at, IMPACT_SCHEMA_PRODUCERS,
                "producers that still send %.*s with the schema %d will be rejected, %s",
                SLICE_FMT(name), id,
                now->contract->value.accept == ACCEPT_LATEST
                    ? "which value.accept: latest does not accept"
                    : "because the contract cannot read it, or has never had it");
    }
}

/* Reports the latest registered versions of a newly listed type that the contract will not accept.
 */
static void tell_registered_type(struct plan *p, const struct schema_place *at,
                                 const struct type_list *now, struct slice subject,
                                 struct slice name)
{
    const struct view_subject *s = view_subject_by_name(p->v, SLICE_NULL, subject);
    if (s == NULL)
        return;
    size_t older_n = record_types_older_n(now, s, name);
    size_t first = s->versions_n > TAKEN_OVER_MAX ? s->versions_n - TAKEN_OVER_MAX : 0;
    struct bytes rejected = {0};
    for (size_t i = first; i < s->versions_n; i++) {
        const struct view_version *v = &s->version[i];
        const struct schema *writer = v->deleted ? NULL : type_list_compile(now, v->schema);
        if (writer != NULL && type_list_judge(now, name, writer, i < older_n) != TYPE_ACCEPTED)
            bytes_printf(&rejected, "%s%d", rejected.n > 0 ? ", " : "", v->version);
    }
    if (rejected.n > 0)
        plan_tell_broken_clients(
            p, at, IMPACT_SCHEMA_PRODUCERS,
            "producers that send these versions of the subject %.*s will be rejected: %s",
            SLICE_FMT(subject), bytes_cstr(&rejected));
    bytes_free(&rejected);
}

static void tell_registered_types(struct plan *p, const struct schema_place *at,
                                  const struct type_list *was, const struct type_list *now)
{
    struct slice name, topic = now->contract->name;
    for (size_t i = 0; (name = schema_listed_type(now->schema, i)).p != NULL; i++) {
        if (was != NULL && schema_lists_type(was->schema, name))
            continue;
        const char *own = arena_printf(&p->arena, "%.*s-%.*s", SLICE_FMT(topic), SLICE_FMT(name));
        tell_registered_type(p, at, now, slice_str(own), name);
        tell_registered_type(p, at, now, name, name);
    }
}

/* ---- Proposals ---- */

static bool has_proposed_types(struct plan *p, const struct type_list *l,
                               const struct view_proposal *v)
{
    const struct schema_options options = {.check_formats = l->contract->value.check_formats};
    struct slice name, text = view_schema_whole(p->v, v->format, view_proposal_text(v, &p->arena),
                                                v->reference, v->references_n, &p->arena);
    struct schema *writer = NULL;
    size_t same = 0, written = 0;
    if (schema_compile(v->format, text, NULL, 0, &options, &writer, NULL, NULL) != 0)
        return false;
    for (size_t i = 0; (name = schema_listed_type(l->schema, i)).p != NULL; i++) {
        written += schema_writes_type(writer, name);
        same += schema_type_relates(l->schema, writer, name, TYPE_IS_SAME);
    }
    schema_unref(writer);
    return written > 0 && same == written;
}

/* Removes the proposals of types that the new schema has. */
static void settle_type_proposals(struct plan *p, const struct type_list *was,
                                  const struct type_list *now)
{
    for (size_t i = 0; i < view_proposals_n(p->v); i++) {
        const struct view_proposal *v = view_proposal_at(p->v, i);
        if (!v->is_key && slice_eq(v->topic, now->contract->name) && v->id != p->apply->proposal &&
            has_proposed_types(p, now, v) && !has_proposed_types(p, was, v))
            proposal_remove(p, v);
    }
}

void record_types_plan(struct plan *p, const struct schema_place *at, const struct schema *schema,
                       const struct view_topic *old)
{
    const struct contract *k = at->contract;
    const int index = at->index;
    struct type_list before;
    const struct type_list *was =
        old != NULL && type_list_open(&before, p->v, old) ? &before : NULL;
    if (was != NULL && !contract_lists_types(k))
        plan_tell_rejected(p, k->name, k->mode, "value.subjects",
                           "records whose schema is registered under the subject of their type");
    if (!contract_lists_types(k) || schema == NULL)
        return;
    const struct type_list now = {
        .view = p->v,
        .contract = k,
        .schema = (struct schema *)(uintptr_t)schema,
        .history = view_topic_subject(p->v, &(struct view_topic){.name = k->name}, false),
        .is_planned = true};
    check_type_names(p, index, &now);
    check_type_pointers(p, index, &now, "/index", &k->index);
    check_type_pointers(p, index, &now, "/personal/fields", &k->personal.fields);
    check_type_pointers(p, index, &now, "/personal/show", &k->personal.show);
    check_type_pointers(p, index, &now, "/personal/pseudonyms", &k->personal.pseudonym_places);
    check_type_pointers(p, index, &now, "/personal/subjects", &k->personal.subject_places);
    if (was == NULL && old != NULL && k->value.format == SCHEMA_PROTOBUF)
        plan_tell_rejected(p, k->name, k->mode, "value.subjects",
                           "messages that are not among the listed types");
    if (was != NULL && !p->apply->keeps_versions)
        tell_retired_types(p, at, old, was, &now);
    if (was != NULL)
        settle_type_proposals(p, was, &now);
    if (!p->apply->keeps_versions)
        tell_registered_types(p, at, was, &now);
    record_types_keep_registered(p, &now, was);
}

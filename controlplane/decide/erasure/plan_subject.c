/* Checks that personal.subject finds a person's records, also after a change of the contract. */
#include "decide/masks/plan_personal.h"

#include "base/field_path.h"
#include "catalogue/masks/view_mask.h"
#include "policy/personal.h"
#include "schema/field_path.h"

#define SUBJECT_POINTER "/personal/subject"

struct slice personal_pointer_with_step(struct arena *a, struct slice pointer, const char *from,
                                        const char *to)
{
    for (struct slice rest = pointer; rest.n > 0;) {
        struct slice step = field_path_step(rest), head = slice_of(pointer.p, pointer.n - rest.n);
        rest = slice_from(rest, step.n);
        if (slice_eq_str(step, from))
            return slice_str(arena_printf(a, "%.*s%s%.*s", SLICE_FMT(head), to, SLICE_FMT(rest)));
    }
    return SLICE_NULL;
}

struct slice personal_pointer_in_other_row(struct arena *a, struct slice pointer)
{
    struct slice other = personal_pointer_with_step(a, pointer, "/after", "/before");
    return other.p ? other : personal_pointer_with_step(a, pointer, "/before", "/after");
}

/* Unlike an item of `index`, a pointer does not match a member that the schema merely allows. */
static bool declares_field(struct plan *p, const struct contract *k, struct schema *schema,
                           struct slice item)
{
    if (item.n == 0 || item.p[0] != '/')
        return false;
    struct view_mask *alone = view_mask_proposed(p->v, NULL, k, schema);
    bool matches = schema_mask_matches(view_mask_schema(alone), item);
    view_mask_close(alone);
    return matches;
}

/* The first `json_name` that the pointer should have in place of a declared name, or SLICE_NULL. A
 * mask accepts both names, but the index has only the former. */
static struct slice missed_json_name(const struct schema *schema, struct slice pointer)
{
    struct schema_place place = schema_place_root(schema);
    while (pointer.n > 0 && pointer.p[0] == '/') {
        struct slice step = field_path_step(pointer), name = slice_from(step, 1), shown;
        if (schema_place_step(&place, name, &shown) && !field_names_alike(name, shown))
            return shown;
        pointer = field_path_in_array(slice_from(pointer, step.n));
    }
    return SLICE_NULL;
}

/* Returns false after a violation. */
static bool check_subject_field(struct plan *p, int index, const struct contract *k,
                                struct schema *schema)
{
    struct slice subject = k->personal.subject;
    struct slice other =
        subject.p[0] == '/' ? personal_pointer_in_other_row(&p->arena, subject) : SLICE_NULL;
    struct subject_items subjects = personal_subjects(&k->personal);
    struct document only = {.kind = DOCUMENT_TOPIC, .name = k->name, .topic = *k};
    only.topic.index = (struct name_list){&subject, 1};
    bool is_unmatched = index_items_unmatched(&only, schema) != 0;
    struct slice json_name = is_unmatched ? missed_json_name(schema, subject) : SLICE_NULL;
    if (json_name.p)
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, SUBJECT_POINTER,
                       "%.*s finds no records: name the field by its json_name, %.*s",
                       SLICE_FMT(subject), SLICE_FMT(json_name));
    /* A frame may select another Protobuf message than the first, which alone is examined here. */
    else if (is_unmatched &&
             !(k->value.format == SCHEMA_PROTOBUF && declares_field(p, k, schema, subject)))
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, SUBJECT_POINTER,
                       "the schema allows no string or number at %.*s: if the field was renamed, "
                       "name the new one, and list this one in personal.former_subjects",
                       SLICE_FMT(subject));
    else if (!subject_items_have(&subjects, other) && declares_field(p, k, schema, other))
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, SUBJECT_POINTER,
                       "some change events name the person only in %.*s: add it to index and to "
                       "personal.former_subjects",
                       SLICE_FMT(other));
    else
        return true;
    return false;
}

/* An open schema still allows the field, but its producers may now use another name. */
static void guard_dropped_field(struct plan *p, int index, const struct contract *k,
                                struct schema *schema, const struct view_topic *old)
{
    struct slice subject = k->personal.subject;
    struct schema *before;
    if (view_topic_schema(old, &before) && declares_field(p, old->contract, before, subject) &&
        !declares_field(p, k, schema, subject))
        plan_guard(
            p, index, GUARD_LOSES_SUBJECT, SUBJECT_POINTER,
            "the new schema lacks %.*s, by which writ erase finds a person: if the field was "
            "renamed, name the new one, and list this one in personal.former_subjects",
            SLICE_FMT(subject));
}

/* The index is rebuilt from the new contract, so records are found only by its items. */
static void guard_subjects(struct plan *p, int index, const struct contract *was,
                           const struct contract *now)
{
    struct subject_items before = personal_subjects(&was->personal);
    struct subject_items after = personal_subjects(&now->personal);
    for (size_t i = 0; i < before.n; i++)
        if (!subject_items_have(&after, before.item[i])) {
            plan_guard(
                p, index, GUARD_LOSES_SUBJECT, SUBJECT_POINTER,
                "writ erase would no longer find the records that name a person only in "
                "%.*s: keep it in index, and in personal.subject or personal.former_subjects",
                SLICE_FMT(before.item[i]));
            return;
        }
}

void subject_check_contract(struct plan *p, int index, const struct contract *k,
                            struct schema *schema, const struct view_topic *old)
{
    bool had_contract = old && old->contract;
    if (schema && k->personal.subject.n > 0 && check_subject_field(p, index, k, schema) &&
        had_contract)
        guard_dropped_field(p, index, k, schema, old);
    if (had_contract)
        guard_subjects(p, index, old->contract, k);
}

/* Checks that personal.subject finds a person's records, also after a change of the contract. */
#include "decide/masks/plan_personal.h"

#include "base/field_path.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/schemas/subjects.h"
#include "policy/masks/personal.h"
#include "schema/field_path.h"

static bool has_kinds(const struct contract *k)
{
    return k->personal.subject_places.n > 0;
}

static const char *subject_pointer(const struct contract *k)
{
    return has_kinds(k) ? "/personal/subjects" : "/personal/subject";
}

/* Where a place is listed that only some records have. */
static const char *other_places(const struct contract *k)
{
    return has_kinds(k) ? "personal.subjects" : "personal.former_subjects";
}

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
    if (!schema || item.n == 0 || item.p[0] != '/')
        return false;
    struct view_mask *alone = view_mask_proposed(p->v, NULL, k, schema);
    bool matches = schema_mask_matches(view_mask_schema(alone), item);
    view_mask_close(alone);
    return matches;
}

/* The first `json_name` that the pointer should have in place of a declared name, or SLICE_NULL. A
 * mask accepts both names, but the index has only the former. */
static struct slice missed_json_name(const struct schema *schema, struct slice pointer,
                                     bool enters_maps)
{
    struct schema_place place = schema_place_root(schema);
    while (pointer.n > 0 && pointer.p[0] == '/') {
        struct slice step = field_path_step(pointer), name = slice_from(step, 1), shown;
        if (schema_place_step(&place, name, &shown) && !field_names_alike(name, shown))
            return shown;
        pointer = slice_from(pointer, step.n);
        struct schema_place value = place;
        (void)schema_place_step(&value, SLICE_LIT("*"), &shown);
        if (!enters_maps || !value.message)
            pointer = field_path_in_array(pointer);
    }
    return SLICE_NULL;
}

static bool allows_id(const struct contract *k, const struct schema *schema, struct slice subject)
{
    struct document only = {.kind = DOCUMENT_TOPIC, .name = k->name, .topic = *k};
    only.topic.index = (struct name_list){&subject, 1};
    return index_items_unmatched(&only, schema) == 0;
}

/* Can the schema have an ID at this place? *json_name receives the name that it should have used.
 */
static bool can_match(struct plan *p, const struct contract *k, struct schema *schema,
                      struct slice subject, struct slice *json_name)
{
    bool is_unmatched = !allows_id(k, schema, subject);
    *json_name = is_unmatched ? missed_json_name(schema, subject, has_kinds(k)) : SLICE_NULL;
    /* A frame may select another Protobuf message than the first, which alone is examined here. */
    return !is_unmatched || (!json_name->p && k->value.format == SCHEMA_PROTOBUF &&
                             declares_field(p, k, schema, subject));
}

/* Returns false after a violation. `is_former`: older records may have the place. */
static bool check_subject_field(struct plan *p, int index, const struct contract *k,
                                struct schema *schema, struct slice subject, bool is_former)
{
    struct slice other =
        subject.p[0] == '/' ? personal_pointer_in_other_row(&p->arena, subject) : SLICE_NULL;
    struct subject_items subjects = personal_subjects(&k->personal);
    struct slice json_name;
    bool matches = can_match(p, k, schema, subject, &json_name);
    if (json_name.p)
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, subject_pointer(k),
                       "%.*s finds no records: name the field by its json_name, %.*s",
                       SLICE_FMT(subject), SLICE_FMT(json_name));
    else if (!matches && !is_former && has_kinds(k))
        plan_violation(
            p, index, VIOLATION_PERSONAL_SUBJECT, subject_pointer(k),
            "the schema allows no string or number at %.*s, nor does an earlier version: "
            "correct the place, or leave it out",
            SLICE_FMT(subject));
    else if (!matches && !is_former)
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, subject_pointer(k),
                       "the schema allows no string or number at %.*s: if the field was renamed, "
                       "name the new one, and list this one in %s",
                       SLICE_FMT(subject), other_places(k));
    else if (!subject_items_have(&subjects, other) && declares_field(p, k, schema, other))
        plan_violation(p, index, VIOLATION_PERSONAL_SUBJECT, subject_pointer(k),
                       "some change events name the person only in %.*s: add it to %s%s",
                       SLICE_FMT(other), has_kinds(k) ? "" : "index and to ", other_places(k));
    else
        return true;
    return false;
}

/* An open schema still allows the field, but its producers may now use another name. */
static void guard_dropped_field(struct plan *p, int index, const struct contract *k,
                                struct schema *schema, const struct view_topic *old,
                                struct slice subject)
{
    struct schema *before;
    if (!view_topic_schema(old, &before))
        return;
    if (declares_field(p, old->contract, before, subject) && !declares_field(p, k, schema, subject))
        plan_guard(
            p, index, GUARD_LOSES_SUBJECT, subject_pointer(k),
            "the new schema lacks %.*s, by which writ erase finds a person: if the field was "
            "renamed, name the new one, and list this one in %s",
            SLICE_FMT(subject), other_places(k));
    else if (has_kinds(k) && allows_id(old->contract, before, subject) &&
             !allows_id(k, schema, subject))
        plan_guard(p, index, GUARD_LOSES_SUBJECT, subject_pointer(k),
                   "the new schema has no string or number at %.*s, by which writ erase finds a "
                   "person: add the ID's new place to personal.subjects%s",
                   SLICE_FMT(subject),
                   k->personal.pseudonym_places.n > 0
                       ? ", and to personal.pseudonyms if the old one is there"
                       : "");
}

/* The index is rebuilt from the new contract, so records are found only by its items. */
static void guard_subjects(struct plan *p, int index, const struct contract *was,
                           const struct contract *now)
{
    struct subject_items before = personal_subjects(&was->personal);
    struct subject_items after = personal_subjects(&now->personal);
    for (size_t i = 0; i < before.n; i++) {
        const struct subject_items alike = subject_items_of_kind(&after, before.kind[i]);
        if (subject_items_have(&alike, before.item[i]))
            continue;
        if (subject_items_have(&after, before.item[i]))
            plan_guard(p, index, GUARD_LOSES_SUBJECT, subject_pointer(now),
                       "writ erase --kind %.*s would no longer find the records that name a person "
                       "in %.*s",
                       SLICE_FMT(before.kind[i]), SLICE_FMT(before.item[i]));
        else
            plan_guard(p, index, GUARD_LOSES_SUBJECT, subject_pointer(has_kinds(was) ? was : now),
                       "writ erase would no longer find the records that name a person only in "
                       "%.*s: keep it in %s",
                       SLICE_FMT(before.item[i]),
                       has_kinds(was) || has_kinds(now)
                           ? "personal.subjects"
                           : "index, and in personal.subject or personal.former_subjects");
        return;
    }
}

/* Does the contract have another place of the i-th one's kind, which the schema can have? */
static bool has_successor(struct plan *p, const struct contract *k, struct schema *schema,
                          const struct subject_items *now, size_t i,
                          const struct subject_items *except)
{
    struct slice unused;
    for (size_t j = 0; j < now->n; j++)
        if (j != i && slice_eq(now->kind[j], now->kind[i]) &&
            !subject_items_have(except, now->item[j]) &&
            can_match(p, k, schema, now->item[j], &unused))
            return true;
    return false;
}

/* Can a registered version of the topic's key or value have an ID at this place? */
static bool is_in_earlier_version(struct plan *p, const struct contract *k, struct slice place)
{
    const struct view_topic named = {.name = k->name};
    struct slice pointer;
    bool is_key = index_item_parse(place, &pointer) == INDEX_KEY, matches = false;
    const struct view_subject *s = view_topic_subject(p->v, &named, is_key);
    for (size_t i = s ? s->versions_n : 0; i > 0 && !matches; i--) {
        const struct view_schema *version = s->version[i - 1].schema;
        struct schema *compiled = view_schema_compile(p->v, version);
        matches = compiled && schema_path_may_match(compiled, view_schema_text(version, &p->arena),
                                                    pointer, FIELD_PATH_AS_SUBJECTS);
        schema_unref(compiled);
    }
    return matches;
}

/* A place that the schema cannot have must be one that older records may have. Where the topic's
 * past is unknown, it is enough that the schema has another place of its kind. */
static void check_places(struct plan *p, int index, const struct contract *k, struct schema *schema,
                         const struct view_topic *old)
{
    const struct subject_items now = personal_subjects(&k->personal), none = {0};
    const struct subject_items was = old ? personal_subjects(&old->contract->personal) : none;
    for (size_t i = 0; i < now.n; i++) {
        struct slice unused;
        bool is_former =
            subject_items_have(&was, now.item[i]) ||
            (!can_match(p, k, schema, now.item[i], &unused) &&
             ((!old && p->c->topics_may_exist && has_successor(p, k, schema, &now, i, &none)) ||
              is_in_earlier_version(p, k, now.item[i])));
        if (!check_subject_field(p, index, k, schema, now.item[i], is_former))
            return;
        if (old && !has_successor(p, k, schema, &now, i, &was))
            guard_dropped_field(p, index, k, schema, old, now.item[i]);
    }
}

void subject_check_contract(struct plan *p, int index, const struct contract *k,
                            struct schema *schema, const struct view_topic *old)
{
    const struct view_topic *governed = old && old->contract ? old : NULL;
    struct slice subject = k->personal.subject;
    if ((schema || k->value.format == SCHEMA_BYTES) && has_kinds(k))
        check_places(p, index, k, schema, governed);
    else if (schema && subject.n > 0 && check_subject_field(p, index, k, schema, subject, false) &&
             governed)
        guard_dropped_field(p, index, k, schema, governed, subject);
    if (governed)
        guard_subjects(p, index, governed->contract, k);
}

/* Finds the holes of a mask: marks that hide less than they seem to. A change that opens one stops
 * at the guard reveals-data. */
#include "decide/masks/plan_personal.h"

#include "base/ascii_space.h"
#include "base/field_path.h"
#include "base/map.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "policy/parse.h"

#include <stdarg.h>
#include <stdio.h>

enum { HOLES_LISTED_MAX = 5, HOLE_TEXT_SIZE = 1024 };

struct hole_search {
    struct plan *p;
    const struct view_mask *mask;
    const struct view_proposal *proposal; /* that the change accepts, or NULL */
    const struct schema_mask *key; /* of the key's schema, without marks; NULL: it has none */
    struct slice reported_object;  /* the last one that can also be a scalar */
    bool has_visible_update, is_closed;
    void (*on_hole)(void *arg, enum plan_code code, const char *text);
    void *arg;
};

/* The text identifies the hole. */
static __attribute__((format(printf, 3, 4))) void
add_hole(struct hole_search *w, enum plan_code code, const char *format, ...)
{
    char text[HOLE_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    w->on_hole(w->arg, code, arena_strdup(&w->p->arena, slice_str(text)));
}

/* ---- finding ---- */

/* The key of a change event has the columns of a row, without `before` or `after`. */
static bool is_also_in_key(const struct hole_search *w, struct slice pointer, bool is_in_row)
{
    while (is_in_row && field_path_step(pointer).n < pointer.n)
        pointer = slice_from(pointer, field_path_step(pointer).n);
    return w->key && pointer.n && schema_mask_matches(w->key, pointer) &&
           !schema_mask_matches(w->key, SLICE_LIT(MASK_ANY_KEY));
}

/* `copy` may be SLICE_NULL. */
static void find_copy(struct hole_search *w, struct slice pointer, struct slice copy)
{
    const struct schema_mask *mask = view_mask_schema(w->mask);
    if (copy.p && schema_mask_matches(mask, copy) && !schema_mask_hides(mask, copy))
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "%.*s is masked, but %.*s is not: add it to personal.fields", SLICE_FMT(pointer),
                 SLICE_FMT(copy));
}

/* The rows of change events that are not Debezium's. Names such as "data" have other uses, so they
 * do not count where the schema allows any name. */
static void find_in_other_rows(struct hole_search *w, struct slice pointer)
{
    static const char *const rows[][2] = {{"/data", "/old"},
                                          {"/new", "/old"},
                                          {"/NewImage", "/OldImage"},
                                          {"/fullDocument", "/fullDocumentBeforeChange"}};
    struct arena *a = &w->p->arena;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        for (int side = 0; side < 2; side++) {
            const char *from = rows[i][side], *to = rows[i][1 - side];
            struct slice any = personal_pointer_with_step(a, pointer, from, MASK_ANY_KEY);
            if (any.p && !schema_mask_matches(view_mask_schema(w->mask), any))
                find_copy(w, pointer, personal_pointer_with_step(a, pointer, from, to));
        }
    }
}

/* MongoDB's change events repeat the new values of an update beside the document. They are in a
 * string or under dotted names, so only the whole member can be masked. */
static void find_in_update(struct hole_search *w, struct slice pointer)
{
    static const char *const updates[] = {"/updateDescription/updatedFields", "/patch"};
    const struct schema_mask *mask = view_mask_schema(w->mask);
    struct slice rest = pointer;
    while (rest.n > 0 && !slice_eq_str(field_path_step(rest), "/after") &&
           !slice_eq_str(field_path_step(rest), "/fullDocument"))
        rest = slice_from(rest, field_path_step(rest).n);
    if (rest.n == 0 || w->has_visible_update)
        return;
    struct arena *a = &w->p->arena;
    struct slice event = slice_of(pointer.p, pointer.n - rest.n);
    if (schema_mask_matches(mask,
                            slice_str(arena_printf(a, "%.*s" MASK_ANY_KEY, SLICE_FMT(event)))))
        return;
    for (size_t i = 0; i < sizeof updates / sizeof *updates; i++) {
        struct slice copy = slice_str(arena_printf(a, "%.*s%s", SLICE_FMT(event), updates[i]));
        if (!schema_mask_matches(mask, copy) || schema_mask_covers(mask, copy))
            continue;
        w->has_visible_update = true;
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "%.*s is masked, but an update repeats it in %.*s: add that to personal.fields",
                 SLICE_FMT(pointer), SLICE_FMT(copy));
    }
}

/* Fields are listed depth first, so those of one object follow each other. */
static void find_scalar_alternative(struct hole_search *w, struct slice object)
{
    if (object.n == 0 || w->is_closed || slice_eq(object, w->reported_object))
        return;
    w->reported_object = arena_copy(&w->p->arena, object);
    add_hole(w, WARNING_PERSONAL_VISIBLE,
             "a part of %.*s is masked, but it can also be a string or another scalar, which is "
             "not: add it to personal.fields",
             SLICE_FMT(object));
}

static void find_in_field(void *arg, const struct schema_mask_field *f)
{
    struct hole_search *w = arg;
    struct slice name = personal_field_name(f->pointer);
    struct slice other = personal_pointer_in_other_row(&w->p->arena, f->pointer);
    if (f->edge->is_unlisted || (w->is_closed && f->edge->kind.p))
        return;
    find_copy(w, f->pointer, other);
    find_in_other_rows(w, f->pointer);
    find_in_update(w, f->pointer);
    find_scalar_alternative(w, f->scalar_pointer);
    struct slice link = schema_mask_recursion(f);
    if (link.p)
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "%.*s is masked, but its type appears again in \"%.*s\", where it is not: tag "
                 "the field, or mark that member",
                 SLICE_FMT(name), SLICE_FMT(link));
    if (is_also_in_key(w, f->pointer, other.p != NULL))
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "%.*s is masked, but the key has a field of that name, which is not: give it "
                 "a pseudonym, or use personal.show",
                 SLICE_FMT(name));
}

/* Does `rest` lead to a declared and visible part of each value of a map at `map`? */
static bool is_visible_in_map(const struct hole_search *w, struct slice map, struct slice rest)
{
    const struct schema_mask *mask = view_mask_schema(w->mask);
    const char *value = arena_printf(&w->p->arena, "%.*s" MASK_ANY_KEY, SLICE_FMT(map));
    struct slice part = slice_str(arena_printf(&w->p->arena, "%s%.*s", value, SLICE_FMT(rest)));
    return schema_mask_matches(mask, part) && !schema_mask_covers(mask, part) &&
           !schema_mask_matches(mask,
                                slice_str(arena_printf(&w->p->arena, "%s" MASK_ANY_KEY, value)));
}

/* A pointer passes through an array, but its step at a map is a key. That includes "value", which
 * is the name of a field in Protobuf's encoding of an entry. */
static void find_map_keys(struct hole_search *w, struct slice pointer, bool is_protobuf)
{
    for (struct slice rest = pointer; rest.n; rest = slice_from(rest, field_path_step(rest).n)) {
        struct slice map = slice_of(pointer.p, pointer.n - rest.n), step = field_path_step(rest);
        struct slice inside =
            is_protobuf && slice_eq_str(step, "/value") ? slice_from(rest, step.n) : rest;
        if (!slice_eq_str(step, "/*") && is_visible_in_map(w, map, inside))
            add_hole(w, WARNING_PERSONAL_VISIBLE,
                     "%.*s hides only one entry of a map: for all entries, mark %.*s/*%.*s",
                     SLICE_FMT(pointer), SLICE_FMT(map), SLICE_FMT(inside));
    }
}

/* The notations of other path languages, such as JSON Patch's "-", and lists that are written as
 * one item. */
static bool resembles_pattern(struct slice name)
{
    for (const char *c = "*[{`\","; *c && name.n > 1; c++)
        if (slice_find(name, *c))
            return true;
    return name.n == 0 || slice_eq_str(name, "-") || ascii_trim(name).n < name.n;
}

/* Where any name is allowed, a pattern or a trailing slash is taken for a name. */
static void find_patterns(struct hole_search *w, struct slice pointer)
{
    for (struct slice rest = pointer; rest.n; rest = slice_from(rest, field_path_step(rest).n)) {
        struct slice parent = slice_of(pointer.p, pointer.n - rest.n);
        struct slice name = slice_from(field_path_step(rest), 1);
        if (!resembles_pattern(name))
            continue;
        const char *any = arena_printf(&w->p->arena, "%.*s" MASK_ANY_KEY, SLICE_FMT(parent));
        if (schema_mask_matches(view_mask_schema(w->mask), slice_str(any)) &&
            !schema_mask_covers(view_mask_schema(w->mask), slice_str(any)))
            add_hole(w, WARNING_PERSONAL_VISIBLE,
                     "%.*s applies only to a member whose name is exactly \"%.*s\": for all "
                     "members, the step is a single *",
                     SLICE_FMT(pointer), SLICE_FMT(name));
    }
}

static void find_in_item(struct hole_search *w, struct slice item, bool is_protobuf)
{
    struct slice detail;
    enum personal_place place = personal_item_parse(item, &detail);
    if (place == PERSONAL_IN_VALUE) {
        find_map_keys(w, detail, is_protobuf);
        find_patterns(w, detail);
    } else if (place == PERSONAL_IN_HEADER &&
               (resembles_pattern(detail) || slice_find(detail, '*') || slice_find(detail, ' '))) {
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "%.*s hides only a header named \"%.*s\": list each name, without *, quotes, "
                 "commas or spaces",
                 SLICE_FMT(item), SLICE_FMT(detail));
    }
}

static void count_field(void *arg, const struct schema_mask_field *f)
{
    (void)f;
    ++*(size_t *)arg;
}

/* Would these tags alone hide a field of the schema? True if it is too complex to tell. */
static bool tags_select_field(struct plan *p, const struct contract *k, struct name_list tags,
                              struct schema *schema)
{
    struct contract only = *k;
    size_t n = 0;
    only.personal = (struct personal){.tags = tags};
    struct view_mask *mask = view_mask_proposed(p->v, NULL, &only, schema);
    bool is_listed = schema_mask_fields(view_mask_schema(mask), count_field, &n);
    view_mask_close(mask);
    return n > 0 || !is_listed;
}

struct schema *personal_compile_key(const struct contract *k)
{
    struct document d = {.kind = DOCUMENT_TOPIC, .name = k->name, .topic = *k};
    struct document_errors reported = {0};
    struct schema *key = NULL;
    (void)document_compile_key(&d, &key, &reported);
    document_errors_free(&reported);
    return key;
}

static void find_idle_tags(struct hole_search *w, const struct contract *k, struct schema *schema)
{
    const struct name_list *tags = &k->personal.tags;
    for (size_t i = 0; i < tags->n; i++)
        if (!tags_select_field(w->p, k, (struct name_list){&tags->item[i], 1}, schema))
            add_hole(w, WARNING_PERSONAL_UNTAGGED,
                     "the tag %.*s selects no field of the schema: check its spelling",
                     SLICE_FMT(tags->item[i]));
}

static void find_open_items(struct hole_search *w, const struct name_list *shown)
{
    for (size_t i = 0; i < shown->n; i++) {
        struct slice pointer;
        if (personal_item_parse(shown->item[i], &pointer) != PERSONAL_IN_VALUE)
            continue;
        if (pointer.n == 0)
            pointer = SLICE_LIT("/**");
        if (schema_mask_follow_listed(view_mask_schema(w->mask), pointer, SLICE_NULL) &
            LISTED_UNDECLARED)
            add_hole(w, WARNING_PERSONAL_OPEN,
                     "%.*s shows whatever producers put there: declare the members in the schema, "
                     "or list them one by one",
                     SLICE_FMT(shown->item[i]));
    }
}

static void find_in_marks(struct hole_search *w, const struct contract *k)
{
    const struct name_list *tags = &k->personal.tags;
    const struct schema_mask *mask = view_mask_schema(w->mask);
    const struct contract of_key = {0};
    bool masks_key = personal_masks_key(&k->personal);
    struct schema *key = masks_key ? NULL : personal_compile_key(k);
    struct view_mask *key_mask = key ? view_mask_proposed(w->p->v, NULL, &of_key, key) : NULL;
    w->key = key ? view_mask_schema(key_mask) : NULL;
    for (size_t i = 0; i < k->personal.fields.n; i++)
        find_in_item(w, k->personal.fields.item[i], k->value.format == SCHEMA_PROTOBUF);
    (void)schema_mask_fields(mask, find_in_field, w);
    if (!w->is_closed && schema_mask_ignores_root_tag(mask) &&
        !schema_mask_covers(mask, SLICE_LIT("")))
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "the tag on the whole value hides nothing: tag its fields, or add \"value\" to "
                 "personal.fields");
    if (key && tags->n > 0 && tags_select_field(w->p, &of_key, *tags, key))
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "the key's schema has a tagged field, but the key is not masked: give it a "
                 "pseudonym, or use personal.show");
    if (!masks_key && personal_marks_header(&k->personal, SLICE_LIT("ce_partitionkey")))
        add_hole(w, WARNING_PERSONAL_VISIBLE,
                 "a CloudEvent's partitionkey is also its key, which is not masked: give it a "
                 "pseudonym, or use personal.show");
    w->key = NULL;
    view_mask_close(key_mask);
    schema_unref(key);
}

static struct slice path_in_subject_metadata(struct plan *p, const struct contract *k,
                                             const struct view_subject *s)
{
    struct slice path = SLICE_NULL;
    for (size_t i = s ? s->versions_n : 0; i-- > 0 && !path.p;)
        if (!s->version[i].deleted)
            path =
                personal_path_in_metadata(&k->personal, s->version[i].schema->metadata, &p->arena);
    return path;
}

/* The registry rejects such tags once the topic masks, but older versions and proposals have them.
 */
static void find_metadata_tags(struct hole_search *w, const struct contract *k)
{
    struct plan *p = w->p;
    if (k->personal.tags.n == 0)
        return;
    const struct view_topic named = {.name = k->name};
    const struct view_proposal *accepted = w->proposal;
    struct slice path = accepted && !accepted->is_key
                            ? personal_path_in_metadata(&k->personal, accepted->metadata, &p->arena)
                            : SLICE_NULL;
    if (!path.p)
        path = path_in_subject_metadata(p, k, view_topic_subject(p->v, &named, false));
    if (!path.p)
        path = path_in_subject_metadata(p, k, view_topic_writers(p->v, &named, false));
    if (path.p)
        add_hole(
            w, WARNING_PERSONAL_VISIBLE,
            "tags in the registry's metadata, such as that of %.*s, hide nothing: make sure that "
            "those fields are tagged in the schema's text or listed in personal.fields",
            SLICE_FMT(path));
}

static void find_holes(struct hole_search w, struct schema *schema)
{
    const struct contract *k = view_mask_contract(w.mask);
    w.is_closed = personal_is_closed(&k->personal);
    find_idle_tags(&w, k, schema);
    if (!contract_masks(k))
        return;
    find_open_items(&w, &k->personal.show);
    find_in_marks(&w, k);
    find_metadata_tags(&w, k);
}

/* ---- reporting ---- */

struct hole_report {
    struct plan *p;
    int index;
    const struct contract *k;
    struct map known; /* the texts of the holes that the topic has already */
    size_t warnings_n;
};

static void note_known_hole(void *arg, enum plan_code code, const char *text)
{
    struct hole_report *r = arg;
    (void)code;
    map_put(&r->known, slice_str(text), r);
}

/* A hole that the topic has already, or whose guard is overridden, must not stop later changes. It
 * remains a warning. No administrator is needed, because the topic's team need not mask at all. */
static void report_hole(void *arg, enum plan_code code, const char *text)
{
    struct hole_report *r = arg;
    bool is_new = contract_masks(r->k) && !map_get(&r->known, slice_str(text));
    if (is_new && !plan_guard(r->p, r->index, GUARD_REVEALS_DATA, "/personal", "%s", text))
        return;
    if (plan_lists(r->p, code, r->k->name, &r->warnings_n, HOLES_LISTED_MAX))
        plan_impact(r->p, code, DOCUMENT_TOPIC, r->k->name, -1, "%s", text);
}

void holes_check_contract(struct plan *p, int index, struct schema *schema,
                          const struct view_topic *old, const struct view_mask *mask)
{
    struct hole_report r = {.p = p, .index = index, .k = view_mask_contract(mask)};
    struct schema *old_schema;
    if (old && contract_masks(old->contract) && view_topic_schema(old, &old_schema)) {
        struct view_mask *was = view_mask_open(p->v, old);
        find_holes((struct hole_search){.p = p, .mask = was, .on_hole = note_known_hole, .arg = &r},
                   old_schema);
        view_mask_close(was);
    }
    find_holes((struct hole_search){.p = p,
                                    .mask = mask,
                                    .proposal = view_proposal_by_id(p->v, p->apply->proposal),
                                    .on_hole = report_hole,
                                    .arg = &r},
               schema);
    map_free(&r.known);
}

/* Warns of marks that hide less, or more, than they seem to. */
#include "decide/masks/plan_personal.h"

#include "base/ascii_space.h"
#include "base/field_path.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "policy/parse.h"

enum { WARNINGS_MAX = 5 }; /* of each code */

struct field_warnings {
    struct plan *p;
    struct slice topic;
    const struct view_mask *mask;
    const struct schema_mask *key; /* of the key's schema, without marks; NULL: it has none */
    size_t withholding_n, visible_n, open_n, unions_n;
    bool has_visible_update, is_closed;
};

static bool lists_visible(struct field_warnings *w)
{
    return plan_lists(w->p, WARNING_PERSONAL_VISIBLE, w->topic, &w->visible_n, WARNINGS_MAX);
}

/* The key of a change event has the columns of a row, without `before` or `after`. */
static bool is_also_in_key(const struct field_warnings *w, struct slice pointer, bool is_in_row)
{
    while (is_in_row && field_path_step(pointer).n < pointer.n)
        pointer = slice_from(pointer, field_path_step(pointer).n);
    return w->key && pointer.n && schema_mask_matches(w->key, pointer) &&
           !schema_mask_matches(w->key, SLICE_LIT(MASK_ANY_KEY));
}

/* `copy` may be SLICE_NULL. */
static void warn_of_copy(struct field_warnings *w, struct slice pointer, struct slice copy)
{
    const struct schema_mask *mask = view_mask_schema(w->mask);
    if (copy.p && schema_mask_matches(mask, copy) && !schema_mask_hides(mask, copy) &&
        lists_visible(w))
        plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                    "%.*s is masked, but %.*s is not: add it to personal.fields",
                    SLICE_FMT(pointer), SLICE_FMT(copy));
}

/* The rows of change events that are not Debezium's. Names such as "data" have other uses, so they
 * do not count where the schema allows any name. */
static void warn_of_other_rows(struct field_warnings *w, struct slice pointer)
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
                warn_of_copy(w, pointer, personal_pointer_with_step(a, pointer, from, to));
        }
    }
}

/* MongoDB's change events repeat the new values of an update beside the document. They are in a
 * string or under dotted names, so only the whole member can be masked. */
static void warn_of_update(struct field_warnings *w, struct slice pointer)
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
        plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                    "%.*s is masked, but an update repeats it in %.*s: add that to personal.fields",
                    SLICE_FMT(pointer), SLICE_FMT(copy));
    }
}

static void warn_of_open_object(struct field_warnings *w, const struct schema_mask_field *f)
{
    if (!f->has_open_ancestor || f->version != view_mask_newest(w->mask) ||
        !plan_lists(w->p, WARNING_PERSONAL_OPEN, w->topic, &w->open_n, 1))
        return;
    plan_impact(w->p, WARNING_PERSONAL_OPEN, DOCUMENT_TOPIC, w->topic, -1,
                "an object around %.*s accepts members that the schema does not declare, and they "
                "are not masked: set additionalProperties to false",
                SLICE_FMT(f->pointer));
}

/* A union is replaced whole, so its other records arrive as null or as its first branch. */
static void warn_of_tagged_branch(struct field_warnings *w, const struct schema_mask_field *f)
{
    const struct outline *t = f->edge->type;
    const struct outline *tagged = NULL, *untagged = NULL;
    if (!t || t->kind != OUTLINE_UNION || f->version != view_mask_newest(w->mask))
        return;
    for (uint32_t i = 0; i < t->n; i++) {
        const struct outline *branch = t->member[i].type;
        if (branch->kind != OUTLINE_RECORD)
            continue;
        if (branch->is_tagged)
            tagged = branch;
        else
            untagged = branch;
    }
    if (tagged && untagged && plan_lists(w->p, WARNING_PERSONAL_UNION, w->topic, &w->unions_n, 1))
        plan_impact(w->p, WARNING_PERSONAL_UNION, DOCUMENT_TOPIC, w->topic, -1,
                    "the tag on the record %.*s hides the whole union at %.*s, so %.*s is replaced "
                    "too: tag the record's fields instead",
                    SLICE_FMT(tagged->name), SLICE_FMT(personal_field_name(f->pointer)),
                    SLICE_FMT(untagged->name));
}

static void warn_of_field(void *arg, const struct schema_mask_field *f)
{
    struct field_warnings *w = arg;
    struct slice name = personal_field_name(f->pointer);
    struct slice other = personal_pointer_in_other_row(&w->p->arena, f->pointer);
    if (f->edge->is_unlisted || (w->is_closed && f->edge->kind.p))
        return;
    if (f->is_compared &&
        plan_lists(w->p, WARNING_PERSONAL_WITHHOLDS, w->topic, &w->withholding_n, WARNINGS_MAX))
        plan_impact(
            w->p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, w->topic, -1,
            "valid records may be withheld if hiding %.*s violates uniqueItems, contains, anyOf, "
            "oneOf, not, if, enum, const or a tuple's types around it: mark what has that "
            "keyword, or remove the keyword",
            SLICE_FMT(name));
    warn_of_copy(w, f->pointer, other);
    warn_of_other_rows(w, f->pointer);
    warn_of_update(w, f->pointer);
    warn_of_open_object(w, f);
    warn_of_tagged_branch(w, f);
    struct slice link = schema_mask_recursion(f);
    if (link.p && lists_visible(w))
        plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                    "%.*s is masked, but its type appears again in \"%.*s\", where it is not: tag "
                    "the field, or mark that member",
                    SLICE_FMT(name), SLICE_FMT(link));
    if (is_also_in_key(w, f->pointer, other.p != NULL) && lists_visible(w))
        plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                    "%.*s is masked, but the key has a field of that name, which is not: give it "
                    "a pseudonym, or use personal.show",
                    SLICE_FMT(name));
}

/* Does `rest` lead to a declared and visible part of each value of a map at `map`? */
static bool is_visible_in_map(const struct field_warnings *w, struct slice map, struct slice rest)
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
static void warn_of_map_keys(struct field_warnings *w, struct slice pointer, bool is_protobuf)
{
    for (struct slice rest = pointer; rest.n; rest = slice_from(rest, field_path_step(rest).n)) {
        struct slice map = slice_of(pointer.p, pointer.n - rest.n), step = field_path_step(rest);
        struct slice inside =
            is_protobuf && slice_eq_str(step, "/value") ? slice_from(rest, step.n) : rest;
        if (!slice_eq_str(step, "/*") && is_visible_in_map(w, map, inside) && lists_visible(w))
            plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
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
static void warn_of_patterns(struct field_warnings *w, struct slice pointer)
{
    for (struct slice rest = pointer; rest.n; rest = slice_from(rest, field_path_step(rest).n)) {
        struct slice parent = slice_of(pointer.p, pointer.n - rest.n);
        struct slice name = slice_from(field_path_step(rest), 1);
        if (!resembles_pattern(name))
            continue;
        const char *any = arena_printf(&w->p->arena, "%.*s" MASK_ANY_KEY, SLICE_FMT(parent));
        if (schema_mask_matches(view_mask_schema(w->mask), slice_str(any)) && lists_visible(w))
            plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                        "%.*s applies only to a member whose name is exactly \"%.*s\": for all "
                        "members, the step is a single *",
                        SLICE_FMT(pointer), SLICE_FMT(name));
    }
}

static void warn_of_item(struct field_warnings *w, struct slice item, bool is_protobuf)
{
    struct slice detail;
    enum personal_place place = personal_item_parse(item, &detail);
    if (place == PERSONAL_IN_VALUE) {
        warn_of_map_keys(w, detail, is_protobuf);
        warn_of_patterns(w, detail);
    } else if (place == PERSONAL_IN_HEADER &&
               (resembles_pattern(detail) || slice_find(detail, '*') || slice_find(detail, ' ')) &&
               lists_visible(w)) {
        plan_impact(w->p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, w->topic, -1,
                    "%.*s hides only a header named \"%.*s\": list each name, without *, quotes, "
                    "commas or spaces",
                    SLICE_FMT(item), SLICE_FMT(detail));
    }
}

/* In the newest version, it is a violation. */
static void warn_of_older_version(void *arg, const struct schema_mask_field *f)
{
    struct field_warnings *w = arg;
    struct slice name = personal_field_name(f->pointer);
    if (f->version != view_mask_newest(w->mask) && !f->edge->kind.p &&
        plan_lists(w->p, WARNING_PERSONAL_WITHHOLDS, w->topic, &w->withholding_n, WARNINGS_MAX))
        plan_impact(w->p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, w->topic, -1,
                    "records that only an older version accepts are withheld, because it allows no "
                    "neutral value for %.*s: give one in personal.replace",
                    SLICE_FMT(name));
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

/* Returns a reference, or NULL if the contract has no valid schema for keys. */
static struct schema *compile_key_schema(const struct contract *k)
{
    struct document d = {.kind = DOCUMENT_TOPIC, .name = k->name, .topic = *k};
    struct document_errors reported = {0};
    struct schema *key = NULL;
    (void)document_compile_key(&d, &key, &reported);
    document_errors_free(&reported);
    return key;
}

static void warn_of_marks(struct plan *p, const struct contract *k, struct schema *schema,
                          const struct view_mask *mask)
{
    const struct name_list *tags = &k->personal.tags;
    for (size_t i = 0; i < tags->n; i++)
        if (!tags_select_field(p, k, (struct name_list){&tags->item[i], 1}, schema))
            plan_impact(p, WARNING_PERSONAL_UNTAGGED, DOCUMENT_TOPIC, k->name, -1,
                        "the tag %.*s selects no field of the schema yet: check its spelling",
                        SLICE_FMT(tags->item[i]));
    if (!contract_masks(k))
        return;
    const struct contract of_key = {0};
    bool masks_key = personal_masks_key(&k->personal);
    struct schema *key = masks_key ? NULL : compile_key_schema(k);
    struct view_mask *key_mask = key ? view_mask_proposed(p->v, NULL, &of_key, key) : NULL;
    struct field_warnings w = {.p = p,
                               .topic = k->name,
                               .mask = mask,
                               .key = key ? view_mask_schema(key_mask) : NULL,
                               .is_closed = personal_is_closed(&k->personal)};
    for (size_t i = 0; i < k->personal.fields.n; i++)
        warn_of_item(&w, k->personal.fields.item[i], k->value.format == SCHEMA_PROTOBUF);
    schema_mask_impossible_fields(view_mask_schema(mask), warn_of_older_version, &w);
    (void)schema_mask_fields(view_mask_schema(mask), warn_of_field, &w);
    if (!w.is_closed && schema_mask_ignores_root_tag(view_mask_schema(mask)) &&
        !schema_mask_covers(view_mask_schema(mask), SLICE_LIT("")))
        plan_impact(p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, k->name, -1,
                    "the tag on the whole value hides nothing: tag its fields, or add \"value\" to "
                    "personal.fields");
    if (key && tags->n > 0 && tags_select_field(p, &of_key, *tags, key))
        plan_impact(p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, k->name, -1,
                    "the key's schema has a tagged field, but the key is not masked: give it a "
                    "pseudonym, or use personal.show");
    if (!masks_key && personal_marks_header(&k->personal, SLICE_LIT("ce_partitionkey")))
        plan_impact(p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, k->name, -1,
                    "a CloudEvent's partitionkey is also its key, which is not masked: give it a "
                    "pseudonym, or use personal.show");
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
static void warn_of_metadata_tags(struct plan *p, const struct contract *k)
{
    if (!contract_masks(k) || k->personal.tags.n == 0)
        return;
    const struct view_topic named = {.name = k->name};
    const struct view_proposal *accepted = view_proposal_by_id(p->v, p->apply->proposal);
    struct slice path = accepted && !accepted->is_key
                            ? personal_path_in_metadata(&k->personal, accepted->metadata, &p->arena)
                            : SLICE_NULL;
    if (!path.p)
        path = path_in_subject_metadata(p, k, view_topic_subject(p->v, &named, false));
    if (!path.p)
        path = path_in_subject_metadata(p, k, view_topic_writers(p->v, &named, false));
    if (path.p)
        plan_impact(
            p, WARNING_PERSONAL_VISIBLE, DOCUMENT_TOPIC, k->name, -1,
            "tags in the registry's metadata, such as that of %.*s, hide nothing: make sure that "
            "those fields are tagged in the schema's text or listed in personal.fields",
            SLICE_FMT(path));
}

static bool stores_invalid_records(const struct contract *k)
{
    return !k || (k->mode != MODE_ENFORCE && k->mode != MODE_QUARANTINE);
}

static void warn_of_invalid_records(struct plan *p, const struct contract *k,
                                    const struct view_topic *old, const struct view_mask *mask)
{
    bool masked = old && contract_masks(old->contract);
    if (contract_masks(k) && k->value.format != SCHEMA_BYTES &&
        schema_mask_has_marks(view_mask_schema(mask)) &&
        (stores_invalid_records(k) || (old && !masked && stores_invalid_records(old->contract))))
        plan_impact(p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, k->name, -1,
                    "records that are stored without enforcement and violate the schema are "
                    "withheld from readers without clearance: find them with writ plan --sample");
}

void personal_warn(struct plan *p, const struct contract *k, struct schema *schema,
                   const struct view_topic *old, const struct view_mask *mask)
{
    warn_of_marks(p, k, schema, mask);
    warn_of_metadata_tags(p, k);
    warn_of_invalid_records(p, k, old, mask);
}

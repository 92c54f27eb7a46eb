#include "policy/replies/reply_fields.h"

#include "base/mem.h"
#include "cel/paths.h"
#include "policy/name_list.h"
#include "policy/rules/rule_programs.h"
#include "policy/trace/index.h"
#include "schema/cursor.h"
#include "schema/field_change.h"
#include "schema/field_path.h"

/* ---- Places ---- */

struct path_list {
    struct cel_path *item; /* owned */
    size_t n, cap;
};

static void keep_path(void *list, const struct cel_path *path)
{
    struct path_list *l = list;
    MEM_ROOM(l->item, l->n, l->cap, 8);
    l->item[l->n++] = *path;
}

/* In `has(value.a) && value.a.b > 0`, the test tells no more than the read does. */
static bool is_implied(const struct path_list *all, const struct cel_path *test)
{
    for (const struct cel_path *p = all->item; test->is_test && p < all->item + all->n; p++)
        if (slice_eq(p->variable, test->variable) && p->pointer.n > test->pointer.n &&
            slice_starts(p->pointer, test->pointer) && p->pointer.p[test->pointer.n] == '/')
            return true;
    return false;
}

/* Empty if the path is not part of a record's content. */
static struct slice place_of(const struct cel_path *path, struct arena *a)
{
    struct slice pointer = path->pointer;
    while (pointer.n >= 2 && slice_eq_str(slice_from(pointer, pointer.n - 2), "/*"))
        pointer.n -= 2;
    if (slice_eq_str(path->variable, "value"))
        return pointer.n > 0 ? pointer : SLICE_LIT("value");
    if (slice_eq_str(path->variable, "key"))
        return slice_str(arena_printf(a, "key%.*s", SLICE_FMT(pointer)));
    if (!slice_eq_str(path->variable, "headers"))
        return SLICE_NULL;
    if (pointer.n == 0)
        return SLICE_LIT(REPLY_ALL_HEADERS);
    const struct field_step step = field_path_read(pointer, FIELD_PATH_AS_FILTER);
    struct slice name = field_step_name(&step, a);
    return slice_str(arena_printf(a, "header:%.*s", SLICE_FMT(name)));
}

struct name_list reply_places(const struct reply *r, size_t i, struct arena *a)
{
    struct path_list paths = {0};
    if (i == 0 && r->when.n > 0) /* one that cannot be parsed is never evaluated */
        (void)cel_list_paths(r->when, a, keep_path, &paths);
    struct name_list places = {arena_zalloc(a, paths.n + 1, sizeof *places.item), 1};
    places.item[0] = reply_topic_at(r, i).id;
    for (size_t k = 0; k < paths.n; k++) {
        struct slice place =
            is_implied(&paths, &paths.item[k]) ? SLICE_NULL : place_of(&paths.item[k], a);
        if (place.n > 0 && !name_list_has(places, place))
            places.item[places.n++] = place;
    }
    mem_free(paths.item);
    return places;
}

static void add_read(struct producer_reads *all, struct slice topic, struct name_list places,
                     struct arena *a)
{
    struct producer_read *read = all->item;
    while (read < all->item + all->n && !slice_eq(read->topic, topic))
        read++;
    all->n += read == all->item + all->n;
    struct name_list fields = {arena_zalloc(a, read->fields.n + places.n, sizeof *fields.item), 0};
    for (; fields.n < read->fields.n; fields.n++)
        fields.item[fields.n] = read->fields.item[fields.n];
    for (size_t i = 0; i < places.n; i++) {
        struct slice field =
            slice_eq_str(places.item[i], "value") ? SLICE_LIT("/*") : places.item[i];
        if (field.p[0] == '/' && !name_list_has(fields, field))
            fields.item[fields.n++] = field;
    }
    *read = (struct producer_read){topic, fields};
}

struct producer_reads producer_all_reads(const struct producer *service, struct arena *a)
{
    const struct producer_replies *replies = &service->replies;
    size_t most = service->reads.n;
    if (replies->n == 0)
        return service->reads;
    for (size_t i = 0; i < replies->n; i++)
        most += 1 + replies->item[i].with.n;
    struct producer_reads all = {arena_zalloc(a, most, sizeof *all.item), 0};
    for (; all.n < service->reads.n; all.n++)
        all.item[all.n] = service->reads.item[all.n];
    for (const struct reply *r = replies->item; r < replies->item + replies->n; r++)
        for (size_t i = 0; i <= r->with.n; i++)
            add_read(&all, reply_topic_at(r, i).topic, reply_places(r, i, a), a);
    return all;
}

/* ---- Schemas ---- */

/* Names the first step that is missing among declared fields, or returns NULL. As in a rule, that
 * is a mistake even if the schema allows further members. */
static const char *missing_field(const struct cel_type *t, struct slice pointer, struct arena *a)
{
    while (pointer.n > 0) {
        struct field_step step = field_path_read(pointer, FIELD_PATH_AS_INDEX);
        struct slice name = field_step_name(&step, a);
        const char *hidden = NULL;
        if (t->kind == CEL_LIST || t->kind == CEL_MAP) {
            pointer = t->kind == CEL_LIST ? field_path_in_array(pointer) : step.rest;
            t = t->element;
            continue;
        }
        if (t->kind != CEL_MESSAGE || t->n_fields == 0)
            return NULL;
        const struct cel_field *f = cel_type_visible_field(t, name, &hidden);
        if (!f) {
            struct slice similar = cel_similar_field(t, name);
            return arena_printf(
                a, "the schema has no field \"%.*s\"%s", SLICE_FMT(name),
                similar.n > 0 ? arena_printf(a, "; did you mean \"%.*s\"?", SLICE_FMT(similar))
                              : "");
        }
        t = f->type;
        pointer = step.rest;
    }
    return NULL;
}

enum reply_id_fit reply_id_check(struct slice id, const struct reply_schemas *of, struct arena *a,
                                 const char **why)
{
    struct field_change field = {0};
    enum index_source source = index_item_parse(id, &field.pointer);
    struct schema *schema = source == INDEX_KEY ? of->key : of->value;
    if (source == INDEX_HEADER || field.pointer.n == 0)
        return REPLY_ID_FITS;
    *why = "there is no schema to check it against";
    if (!schema)
        return REPLY_ID_UNDECLARED;
    struct slice text =
        source == INDEX_KEY ? of->contract->key.schema_text : of->contract->value.schema_text;
    bool may_match = schema_path_may_match(schema, text, field.pointer, FIELD_PATH_AS_INDEX);
    schema_compare_fields(schema, schema, &field, 1);
    if (may_match && field.exists)
        return REPLY_ID_FITS;
    struct schema_types *types = schema_types_new(schema, false);
    *why = field.exists ? NULL : missing_field(schema_types_root(types), field.pointer, a);
    schema_types_free(types);
    if (*why)
        return REPLY_ID_WRONG;
    *why = may_match ? "the schema does not declare it"
                     : "the schema allows no string or number there";
    return may_match ? REPLY_ID_UNDECLARED : REPLY_ID_WRONG;
}

const char *reply_when_problem(struct slice when, const struct reply_schemas *of, struct arena *a,
                               struct document_errors *warnings)
{
    struct contract_rule rule = {
        .name = SLICE_LIT("when"), .expression = when, .mode = RULE_ENFORCE};
    struct contract only =
        of->contract ? *of->contract : (struct contract){.key.format = KEY_BYTES};
    only.rules = (struct rule_list){&rule, 1};
    only.value.protovalidate = RULE_IGNORE;
    only.value.examples.n = 0;
    struct rule_set *set = rule_set_new(&only, NULL, 0);
    const struct rule_program *program = rule_set_programs(set, of->value, of->key)->item;
    const char *problem = program->problem ? arena_strdup(a, slice_str(program->problem)) : NULL;
    struct document_errors none = {0};
    if (program->variables & (1U << RULE_WRITER | 1U << RULE_NOW))
        problem = "a stored record has no writer and no now; use value, key, headers or time";
    if (!problem && warnings)
        (void)rule_set_check(set, of->value, of->key, &none, warnings);
    document_errors_free(&none);
    rule_set_unref(set);
    return problem;
}

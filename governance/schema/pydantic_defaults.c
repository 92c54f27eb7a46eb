#include "schema/pydantic_internal.h"

#include "base/json_read.h"
#include "base/mem.h"
#include "schema/bundle.h"

enum { INVALID_DEFAULTS_MAX = 256 };

struct default_list {
    uint32_t *field; /* the subschemas of the properties that have a default */
    size_t n, cap;
};

static void list_defaults(const struct json_doc *d, struct default_list *list)
{
    for (uint32_t node = 0; node < d->n; node++) {
        uint32_t fields = json_find(d, node, "properties");
        if (json_type(d, fields) != JSON_OBJECT ||
            !json_string_is(d, json_find(d, node, "type"), SLICE_LIT("object")))
            continue;
        for (uint32_t i = json_first(d, fields); i != JSON_NONE;
             i = json_sibling(d, fields, i + 1)) {
            if (json_find(d, i + 1, "default") == JSON_NONE)
                continue;
            MEM_ROOM(list->field, list->n, list->cap, 16);
            list->field[list->n++] = i + 1;
        }
    }
}

/* A schema for an array of the defaults. It has the same definitions, so references resolve. */
static struct schema *compile_for_defaults(const struct json_doc *d,
                                           const struct default_list *list)
{
    static const char *const containers[] = {"$defs", "definitions"};
    const struct schema_options options = {.check_formats = true, .bounded = true};
    struct schema *compiled = NULL;
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    for (size_t i = 0; i < sizeof containers / sizeof *containers; i++) {
        uint32_t definitions = json_find(d, 0, containers[i]);
        if (definitions == JSON_NONE)
            continue;
        json_name(&w, containers[i]);
        json_put_raw(&w, json_verbatim(d, definitions));
    }
    json_name(&w, "prefixItems");
    json_begin_array(&w);
    for (size_t i = 0; i < list->n; i++)
        json_put_raw(&w, json_verbatim(d, list->field[i]));
    json_end_array(&w);
    json_end_object(&w);
    (void)schema_compile(SCHEMA_JSON, bytes_slice(&text), NULL, 0, &options, &compiled, NULL, NULL);
    bytes_free(&text);
    return compiled;
}

static void find_invalid_defaults(const struct json_doc *d, const struct default_list *list,
                                  bool *is_invalid)
{
    struct schema *compiled = compile_for_defaults(d, list);
    if (compiled == NULL)
        return;
    struct schema_problem *problem = mem_zalloc(INVALID_DEFAULTS_MAX, sizeof *problem);
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes values = {0};
    size_t found = 0;
    for (size_t i = 0; i < list->n; i++) {
        bytes_add_u8(&values, i == 0 ? '[' : ',');
        bytes_add_slice(&values, json_verbatim(d, json_find(d, list->field[i], "default")));
    }
    bytes_add_u8(&values, ']');
    (void)schema_validate_all(compiled, bytes_slice(&values), scratch, problem,
                              INVALID_DEFAULTS_MAX, &found);
    for (size_t i = 0; i < found; i++) {
        struct slice path = slice_str(problem[i].path);
        int64_t index = slice_take(&path, "/") ? slice_take_int(&path, INT32_MAX) : -1;
        if (index >= 0 && (size_t)index < list->n)
            is_invalid[index] = true;
    }
    bytes_free(&values);
    schema_scratch_free(scratch);
    mem_free(problem);
    schema_unref(compiled);
}

/* Two insertions, so that a field may be inside another one. */
static void wrap_field(const struct json_doc *d, uint32_t field, struct arena *a,
                       struct splice edit[2])
{
    uint32_t node = json_find(d, field, "default");
    struct slice value = json_verbatim(d, node);
    const char *before =
        arena_printf(a, "{\"$comment\":\"" PYDANTIC_MARK "default\",\"default\":%.*s,\"anyOf\":[",
                     SLICE_FMT(value));
    const char *after = json_type(d, node) == JSON_NULL
                            ? ",{\"type\":\"null\"}]}"
                            : arena_printf(a, ",{\"const\":%.*s}]}", SLICE_FMT(value));
    edit[0] = (struct splice){d->node[field].start, 0, slice_str(before)};
    edit[1] = (struct splice){d->node[field].start + d->node[field].length, 0, slice_str(after)};
}

bool pydantic_allow_defaults(struct slice text, struct bytes *out)
{
    struct json_doc d = {0};
    struct default_list list = {0};
    struct arena a;
    size_t edits_n = 0;
    arena_init(&a, 0);
    if (json_parse(&d, text, PYDANTIC_LIMITS, NULL) == 0)
        list_defaults(&d, &list);
    bool *is_invalid = arena_zalloc(&a, list.n + 1, sizeof *is_invalid);
    struct splice *edit = arena_zalloc(&a, 2 * list.n + 1, sizeof *edit);
    if (list.n > 0)
        find_invalid_defaults(&d, &list, is_invalid);
    for (size_t i = 0; i < list.n; i++) {
        if (!is_invalid[i])
            continue;
        wrap_field(&d, list.field[i], &a, &edit[edits_n]);
        edits_n += 2;
    }
    if (edits_n > 0)
        splice_apply(text, edit, edits_n, out);
    arena_free(&a);
    mem_free(list.field);
    json_free(&d);
    return edits_n > 0;
}

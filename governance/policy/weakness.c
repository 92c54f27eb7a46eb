#include "policy/weakness.h"

#include "base/check.h"
#include "base/minmax.h"
#include "protovalidate/protovalidate.h"
#include "schema/gaps.h"

#include <stdarg.h>
#include <stdio.h>

enum { WEAKNESS_PATH_MAX_BYTES = 160 };

struct weakness_list {
    struct weakness *item;
    size_t n;
    bool is_key;
};

__attribute__((format(printf, 5, 6))) static void add_weakness(struct weakness_list *l,
                                                               enum plan_code code, size_t places,
                                                               const char *remedy, const char *fmt,
                                                               ...)
{
    ASSERT(l->n < WEAKNESSES_MAX);
    struct weakness *w = &l->item[l->n++];
    char text[WEAKNESS_DETAIL_SIZE - 60], more[40] = "";
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (places > 1)
        (void)snprintf(more, sizeof more, " (and %zu more)", places - 1);
    *w = (struct weakness){.code = code, .is_key = l->is_key, .places = places};
    (void)snprintf(w->detail, sizeof w->detail, "%s.schema%s%s", l->is_key ? "key" : "value", text,
                   more);
    (void)snprintf(w->remedy, sizeof w->remedy, "%s", remedy);
}

/* The end of a long path says more than its beginning. */
static struct slice path_end(struct slice path)
{
    path = slice_from(path, path.n - min_u64(path.n, WEAKNESS_PATH_MAX_BYTES));
    while (path.n > 0 && (path.p[0] & 0xc0) == 0x80)
        path = slice_from(path, 1);
    return path;
}

static void add_gap(struct weakness_list *l, enum json_gap_kind kind, const struct json_gap *gap)
{
    struct slice path = path_end(gap->path);
    switch (kind) {
    case JSON_GAP_ANY_VALUE:
        add_weakness(l, WEAKNESS_ANY_VALUE, 1,
                     "describe the value at the root of the schema, or add a \"$ref\" to its "
                     "definition there",
                     " accepts any value");
        break;
    case JSON_GAP_UNTYPED:
        add_weakness(l, WEAKNESS_UNTYPED, 1, "add \"type\" to the root of the schema",
                     " describes an %.*s, but accepts any value of another type, such as 1 or null",
                     SLICE_FMT(gap->what));
        break;
    case JSON_GAP_FORMAT_UNASSERTED:
        add_weakness(l, WEAKNESS_FORMATS, gap->places, "set value.formats: assert",
                     " at %.*s: formats are not asserted, so any string passes as \"%.*s\"",
                     SLICE_FMT(path), SLICE_FMT(gap->what));
        break;
    case JSON_GAP_FORMAT_UNCHECKED:
        add_weakness(l, WEAKNESS_FORMAT_UNCHECKED, gap->places, "add a \"pattern\"",
                     " at %.*s: there is no check for the format \"%.*s\"", SLICE_FMT(path),
                     SLICE_FMT(gap->what));
        break;
    default:
        add_weakness(l, WEAKNESS_IGNORED, gap->places, "move, replace or remove the keyword",
                     " at %.*s has no effect: %.*s", SLICE_FMT(path), SLICE_FMT(gap->what));
        break;
    }
}

static void add_schema(struct weakness_list *l, const struct schema *s)
{
    struct slice path, message;
    bool is_exact = true;
    size_t n = 0;
    for (enum json_gap_kind kind = 0; kind < JSON_GAP_KINDS; kind++) {
        const struct json_gap *gap = schema_gap(s, kind);
        if (gap != NULL)
            add_gap(l, kind, gap);
    }
    while (schema_warning(s, n, &path, &message))
        n++;
    if (!schema_warning(s, 0, &path, &message))
        return;
    path = path_end(path);
    add_weakness(l, WARNING_SCHEMA_WARNING, n + schema_warnings_omitted(s, &is_exact),
                 "correct the schema", " at %.*s: %.*s", SLICE_FMT(path), SLICE_FMT(message));
}

size_t contract_weaknesses(const struct contract *c, const struct schema *value,
                           const struct schema *key, struct weakness out[WEAKNESSES_MAX])
{
    struct weakness_list l = {.item = out};
    if (value != NULL)
        add_schema(&l, value);
    /* Against no older schema, options can only be added. REMOVED means that the search gave up. */
    if (value != NULL && schema_format_of(value) == SCHEMA_PROTOBUF &&
        c->value.protovalidate == RULE_IGNORE &&
        protovalidate_compare(value, NULL, SLICE_NULL) == PROTOVALIDATE_ADDED)
        add_weakness(&l, WEAKNESS_OPTIONS, 1, "set value.protovalidate: enforce",
                     " has buf.validate options, which are not checked");
    l.is_key = true;
    if (key != NULL)
        add_schema(&l, key);
    return l.n;
}

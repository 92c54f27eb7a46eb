#include "json/named_schemas.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "base/mem.h"

#include <stdlib.h>

/* An empty fragment is not part of a name. */
static struct slice last_segment(struct slice name)
{
    while (name.n > 0 && name.p[name.n - 1] == '#')
        name.n--;
    size_t from = name.n;
    while (from > 0 && name.p[from - 1] != '/')
        from--;
    return slice_from(name, from);
}

static int compare_named(const void *a, const void *b)
{
    const struct named_schema *x = a, *y = b;
    const int order = slice_cmp(x->key, y->key);
    return order != 0 ? order : (x->node > y->node) - (x->node < y->node);
}

struct named_schemas named_schemas_collect(const struct json_doc *doc, struct arena *a)
{
    static const char *const keywords[] = {"$id", "id", "$anchor"};
    struct named_schema *found = NULL;
    size_t n = 0, cap = 0, kept = 0;
    for (uint32_t node = 0; node < doc->n; node++) {
        if (json_type(doc, node) != JSON_OBJECT)
            continue;
        for (size_t k = 0; k < sizeof keywords / sizeof *keywords; k++) {
            struct slice name = json_string_or_null(doc, json_find(doc, node, keywords[k]), a);
            if (!name.p)
                continue;
            if (strcmp(keywords[k], "$anchor") == 0)
                name = slice_str(arena_printf(a, "#%.*s", SLICE_FMT(name)));
            MEM_ROOM(found, n, cap, 16);
            found[n++] = (struct named_schema){last_segment(name), node};
        }
    }
    if (n > 0)
        qsort(found, n, sizeof *found, compare_named);
    struct named_schema *item = arena_zalloc(a, n + 1, sizeof *item);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || compare_named(&found[i - 1], &found[i]) != 0)
            item[kept++] = found[i];
    mem_free(found);
    return (struct named_schemas){item, kept};
}

struct named_schemas named_schemas_find(struct named_schemas all, struct slice name)
{
    const struct slice key = last_segment(name);
    size_t from = 0, to = all.n;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (slice_cmp(all.item[middle].key, key) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    while (to < all.n && slice_eq(all.item[to].key, key))
        to++;
    return (struct named_schemas){all.item + from, to - from};
}

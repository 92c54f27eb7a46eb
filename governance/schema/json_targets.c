#include "schema/json_targets.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "base/uri.h"

#include <stdlib.h>

/* A reference target, identified by `uri` and, unless it is empty, `anchor`. */
struct json_target {
    struct slice uri, anchor;
    uint32_t node;
};

static void add_target(struct json_targets *t, struct slice uri, struct slice anchor, uint32_t node)
{
    MEM_ROOM(t->target, t->n, t->cap, 16);
    t->target[t->n++] = (struct json_target){uri, anchor, node};
}

/* Returns an object's base URI, and registers its "$id" and anchors as targets. */
static struct slice enter(struct json_targets *t, uint32_t object, bool is_draft_4)
{
    struct slice base = t->base[object], uri, fragment;
    struct slice id = json_get_string(t->doc, object, "$id", t->arena);
    if (id.n == 0 && is_draft_4)
        id = json_get_string(t->doc, object, "id", t->arena);
    if (id.n > 0) {
        uri_split(id, &uri, &fragment);
        if (uri.n > 0) {
            base = uri_resolve(base, uri, t->arena);
            add_target(t, base, SLICE_NULL, object);
        }
        if (fragment.n > 0) /* a draft 7 anchor */
            add_target(t, base, fragment, object);
    }
    static const char *const anchors[] = {"$anchor", "$dynamicAnchor"};
    for (size_t i = 0; i < 2; i++) {
        struct slice anchor = json_get_string(t->doc, object, anchors[i], t->arena);
        if (anchor.n > 0)
            add_target(t, base, anchor, object);
    }
    return base;
}

static int compare_targets(const void *a, const void *b)
{
    const struct json_target *x = a, *y = b;
    int order = slice_cmp(x->uri, y->uri);
    if (order == 0)
        order = slice_cmp(x->anchor, y->anchor);
    return order != 0 ? order : (x->node > y->node) - (x->node < y->node);
}

/* A node has its parent's base URI, unless it has an "$id". Parents precede their children. */
void json_targets_find(struct json_targets *t, const struct json_doc *doc, bool is_draft_4,
                       struct arena *a)
{
    *t = (struct json_targets){
        .doc = doc, .arena = a, .base = arena_zalloc(a, doc->n, sizeof *t->base)};
    t->index = arena_alloc(a, sizeof *t->index);
    *t->index = (struct json_index){.doc = doc, .arena = a};
    add_target(t, SLICE_NULL, SLICE_NULL, 0);
    for (uint32_t i = 0; i < doc->n; i++) {
        enum json_type type = json_type(doc, i);
        if (type == JSON_OBJECT)
            t->base[i] = enter(t, i, is_draft_4);
        if (type != JSON_OBJECT && type != JSON_ARRAY)
            continue;
        for (uint32_t k = json_first(doc, i); k != JSON_NONE; k = json_sibling(doc, i, k))
            t->base[k] = t->base[i];
    }
    qsort(t->target, t->n, sizeof *t->target, compare_targets);
}

/* Of several targets with one name, returns the first in the text. */
static uint32_t find(const struct json_targets *t, struct slice uri, struct slice anchor)
{
    const struct json_target wanted = {uri, anchor, 0};
    size_t from = 0, to = t->n;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (compare_targets(&t->target[middle], &wanted) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    const struct json_target *found = &t->target[from];
    return from < t->n && slice_eq(found->uri, uri) && slice_eq(found->anchor, anchor) ? found->node
                                                                                       : JSON_NONE;
}

uint32_t json_targets_follow(const struct json_targets *t, uint32_t reference)
{
    struct slice text = json_string(t->doc, reference, t->arena), uri, fragment, decoded;
    uri_split(text, &uri, &fragment);
    if (!uri_decode(fragment, t->arena, &decoded))
        return JSON_NONE;
    struct slice base = uri_resolve(t->base[reference], text, t->arena);
    if (decoded.n > 0 && decoded.p[0] != '/')
        return find(t, base, decoded);
    uint32_t resource = find(t, base, SLICE_NULL);
    return resource == JSON_NONE || decoded.n == 0 ? resource
                                                   : json_index_at(t->index, resource, decoded);
}

void json_targets_free(struct json_targets *t)
{
    mem_free(t->target);
}

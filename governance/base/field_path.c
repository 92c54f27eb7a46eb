#include "base/field_path.h"

#include "base/json.h"

static bool is_stray_tilde(struct slice s, size_t i)
{
    return s.p[i] == '~' && (i + 1 == s.n || (s.p[i + 1] != '0' && s.p[i + 1] != '1'));
}

bool field_path_is_valid(struct slice pointer)
{
    for (size_t i = 0; i < pointer.n; i++)
        if (is_stray_tilde(pointer, i))
            return false;
    return pointer.n == 0 || pointer.p[0] == '/';
}

size_t field_path_depth(struct slice pointer)
{
    size_t depth = 0;
    for (size_t i = 0; i < pointer.n; i++)
        depth += pointer.p[i] == '/';
    return depth;
}

struct slice field_path_escape(uint8_t c)
{
    return c == '~' ? SLICE_LIT("~0") : c == '/' ? SLICE_LIT("~1") : SLICE_NULL;
}

struct slice field_path_unescape(struct slice escaped, uint8_t *out)
{
    size_t n = 0;
    for (size_t i = 0; i < escaped.n; i++) {
        if (is_stray_tilde(escaped, i))
            return SLICE_NULL;
        out[n++] = escaped.p[i] != '~' ? escaped.p[i] : escaped.p[++i] == '1' ? '/' : '~';
    }
    return slice_of(out, n);
}

static struct slice escaped_name(struct slice step)
{
    return slice_from(step, step.n > 0);
}

struct field_step field_path_read(struct slice pointer, unsigned options)
{
    struct field_step s = {.raw = field_path_step(pointer)};
    struct slice name = escaped_name(s.raw);
    s.rest = slice_from(pointer, s.raw.n);
    if (slice_eq_str(name, "*")) {
        s.items = options & FIELD_PATH_STAR_ITEMS ? FIELD_ITEMS_ALL : FIELD_ITEMS_NONE;
        s.is_wildcard = (options & FIELD_PATH_STAR_MEMBERS) != 0;
    } else if (name.n > 0 && slice_to_int(name, INT32_MAX) >= 0) {
        s.items = options & FIELD_PATH_NUMBER_ALL ? FIELD_ITEMS_ALL : FIELD_ITEMS_ONE;
    } else {
        s.is_subtree = (options & FIELD_PATH_SUBTREE) && !s.rest.n && slice_eq_str(name, "**");
    }
    return s;
}

struct slice field_step_name(const struct field_step *step, struct arena *a)
{
    struct slice escaped = escaped_name(step->raw);
    struct slice name = field_path_unescape(escaped, arena_alloc(a, escaped.n + 1));
    return name.p ? name : escaped;
}

struct slice field_path_in_array(struct slice pointer)
{
    struct field_step step = field_path_read(pointer, FIELD_PATH_AS_INDEX);
    return step.items == FIELD_ITEMS_NONE ? pointer : step.rest;
}

/* ---- Resolving. Each call descends in the document, whose depth is limited. ---- */

static void resolve_at(const struct field_resolver *r, uint32_t node, struct slice pointer);

static void resolve_in_children(const struct field_resolver *r, uint32_t node, struct slice pointer)
{
    const struct json_doc *doc = r->doc;
    uint32_t is_object = json_type(doc, node) == JSON_OBJECT; /* a name precedes each value */
    for (uint32_t i = json_first(doc, node); i != JSON_NONE;
         i = json_sibling(doc, node, i + is_object))
        resolve_at(r, i + is_object, pointer);
}

static void resolve_in_array(const struct field_resolver *r, uint32_t node, struct slice pointer,
                             const struct field_step *step)
{
    if (step->items == FIELD_ITEMS_ONE)
        resolve_at(r, json_at(r->doc, node, step->raw), step->rest);
    else if (step->items == FIELD_ITEMS_ALL)
        resolve_in_children(r, node, step->rest);
    else if (r->options & FIELD_PATH_THROUGH_ARRAYS)
        resolve_in_children(r, node, pointer);
    else if (!pointer.n)
        r->found(r->user, node);
}

static void resolve_in_object(const struct field_resolver *r, uint32_t node, struct slice pointer,
                              const struct field_step *step)
{
    uint32_t member = !pointer.n || step->is_wildcard ? JSON_NONE
                      : r->find_member                ? r->find_member(r->user, node, step->raw)
                                                      : json_at(r->doc, node, step->raw);
    if (step->is_wildcard)
        resolve_in_children(r, node, step->rest);
    else if (member != JSON_NONE)
        resolve_at(r, member, step->rest);
    else if (r->unwraps_unions && r->doc->node[node].count == 1)
        resolve_in_children(r, node, pointer);
    else if (!pointer.n)
        r->found(r->user, node);
}

static void resolve_at(const struct field_resolver *r, uint32_t node, struct slice pointer)
{
    if (node == JSON_NONE)
        return;
    struct field_step step = field_path_read(pointer, r->options);
    enum json_type type = json_type(r->doc, node);
    if (!step.is_subtree && type == JSON_ARRAY)
        resolve_in_array(r, node, pointer, &step);
    else if (!step.is_subtree && type == JSON_OBJECT)
        resolve_in_object(r, node, pointer, &step);
    else if (step.is_subtree || !pointer.n)
        r->found(r->user, node);
}

void field_path_resolve(const struct field_resolver *r, struct slice pointer)
{
    resolve_at(r, 0, pointer);
}

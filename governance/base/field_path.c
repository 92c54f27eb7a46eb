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

/* ---- Resolving. Each call descends in the document, whose depth is limited, and returns whether
 * it has selected anything. ---- */

static bool resolve_at(const struct field_resolver *r, uint32_t node, struct slice pointer);

static bool select_node(const struct field_resolver *r, uint32_t node)
{
    r->found(r->user, node);
    return true;
}

static bool end_at_node(const struct field_resolver *r, uint32_t node, struct slice rest)
{
    if (rest.n && r->missed)
        r->missed(r->user, node, rest);
    return !rest.n && select_node(r, node);
}

static bool resolve_in_children(const struct field_resolver *r, uint32_t node, struct slice pointer)
{
    const struct json_doc *doc = r->doc;
    uint32_t is_object = json_type(doc, node) == JSON_OBJECT; /* a name precedes each value */
    bool any = false;
    for (uint32_t i = json_first(doc, node); i != JSON_NONE;
         i = json_sibling(doc, node, i + is_object))
        any |= resolve_at(r, i + is_object, pointer);
    return any;
}

static bool resolve_in_array(const struct field_resolver *r, uint32_t node, struct slice pointer,
                             const struct field_step *step)
{
    if (step->items == FIELD_ITEMS_ONE)
        return resolve_at(r, json_at(r->doc, node, step->raw), step->rest);
    if (step->items == FIELD_ITEMS_ALL)
        return resolve_in_children(r, node, step->rest);
    if (r->options & FIELD_PATH_THROUGH_ARRAYS)
        return resolve_in_children(r, node, pointer);
    return !pointer.n && select_node(r, node);
}

/* What looks like the wrapper of a union can also be a map with one entry. */
static bool resolve_wildcard(const struct field_resolver *r, uint32_t node, struct slice rest)
{
    uint32_t name = json_first(r->doc, node);
    if (r->unwraps_unions && r->names_branch && r->doc->node[node].count == 1) {
        enum json_type type = json_type(r->doc, name + 1);
        if ((type == JSON_OBJECT || type == JSON_ARRAY) &&
            r->names_branch(r->user, json_raw(r->doc, name)) &&
            resolve_in_children(r, name + 1, rest))
            return true;
    }
    return resolve_in_children(r, node, rest);
}

static bool resolve_in_object(const struct field_resolver *r, uint32_t node, struct slice pointer,
                              const struct field_step *step)
{
    if (step->is_wildcard)
        return resolve_wildcard(r, node, step->rest);
    uint32_t member = !pointer.n       ? JSON_NONE
                      : r->find_member ? r->find_member(r->user, node, step->raw)
                                       : json_at(r->doc, node, step->raw);
    if (member != JSON_NONE)
        return resolve_at(r, member, step->rest);
    if (r->unwraps_unions && r->doc->node[node].count == 1)
        return resolve_in_children(r, node, pointer);
    return end_at_node(r, node, pointer);
}

static bool resolve_at(const struct field_resolver *r, uint32_t node, struct slice pointer)
{
    if (node == JSON_NONE)
        return false;
    struct field_step step = field_path_read(pointer, r->options);
    enum json_type type = json_type(r->doc, node);
    if (!step.is_subtree && type == JSON_ARRAY)
        return resolve_in_array(r, node, pointer, &step);
    if (!step.is_subtree && type == JSON_OBJECT)
        return resolve_in_object(r, node, pointer, &step);
    return step.is_subtree ? select_node(r, node) : end_at_node(r, node, pointer);
}

void field_path_resolve(const struct field_resolver *r, struct slice pointer)
{
    (void)resolve_at(r, 0, pointer);
}

#include "survey/comparison.h"

#include "base/check.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "draft/infer.h"
#include "survey/dates.h"

enum {
    COMPARED_MAX_BYTES = 8 << 20,
    COMPARED_NODES_MAX = 500000,
    OBSERVATIONS_MAX = 2 * COMPARED_NODES_MAX,
};

/* ---- Places ---- */

/* NOLINTNEXTLINE(misc-no-recursion): the inferred schema has a limited depth */
static struct place *place_new(struct comparison *c, const struct json_doc *schema, uint32_t node,
                               const char *pointer)
{
    struct arena *a = &c->x->arena;
    if (node == JSON_NONE)
        return NULL;
    struct place *p = *c->end = arena_zalloc(a, 1, sizeof *p), **end = &p->first;
    const char *inner = arena_printf(a, "%s/*", pointer);
    uint32_t members = json_find(schema, node, "properties");
    c->end = &p->following;
    p->pointer = pointer[0] ? pointer : "the value";
    p->item = place_new(c, schema, json_find(schema, node, "items"), inner);
    p->map_value = place_new(c, schema, json_find(schema, node, "additionalProperties"), inner);
    if (p->map_value != NULL)
        p->map_value->is_map_value = true;
    for (uint32_t i = members == JSON_NONE ? JSON_NONE : json_first(schema, members);
         i != JSON_NONE; i = json_sibling(schema, members, i + 1)) {
        struct slice name = json_string(schema, i, a);
        struct bytes path = {0};
        bytes_printf(&path, "%s/", pointer);
        json_pointer_escape(name, &path);
        *end = place_new(c, schema, i + 1, arena_strdup(a, bytes_slice(&path)));
        (*end)->name = name;
        map_put(&p->member, name, *end);
        end = &(*end)->next;
        bytes_free(&path);
    }
    return p;
}

static void observe(struct comparison *c, struct place *p, struct observation o)
{
    enum json_type type = json_type(&c->doc, o.node);
    bool is_absent = o.node == JSON_NONE;
    o.types = (uint8_t)(1U << (is_absent ? TYPE_ABSENT : type == JSON_FALSE ? JSON_TRUE : type));
    p->parent = o.parent;
    if (p->seen_n > 0 && p->seen[p->seen_n - 1].value == o.value) {
        p->seen[p->seen_n - 1].types |= o.types;
        return;
    }
    o.date = is_absent ? DATE_NONE : (uint8_t)date_form_of(&c->doc, o.node);
    MEM_ROOM(p->seen, p->seen_n, p->seen_cap, 16);
    p->seen[p->seen_n++] = o;
    p->present_n += !is_absent;
    c->observations_n++;
}

static void note_rare_name(struct comparison *c, struct slice name, uint32_t value)
{
    if (c->rare_names.n == RARE_NAMES_MAX || map_get(&c->rare_names, name) != NULL)
        return;
    c->rare_value[c->rare_names.n] = value;
    map_put(&c->rare_names, name, c);
}

/* NOLINTNEXTLINE(misc-no-recursion): the inferred schema has a limited depth */
static void follow(struct comparison *c, struct place *p, struct observation o)
{
    struct analysis *x = c->x;
    if (p == NULL)
        return;
    observe(c, p, o);
    if (x->types_n == 0 && json_type(&c->doc, o.node) == JSON_STRING &&
        analysis_is_email(x, json_verbatim(&c->doc, o.node)))
        analysis_note_email(x, &x->record[c->record[o.value]], p->pointer);
    o.parent = o.node;
    JSON_EACH (item, &c->doc, o.parent) {
        o.node = item;
        follow(c, p->item, o);
    }
    if (json_type(&c->doc, o.parent) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(&c->doc, o.parent); i != JSON_NONE;
         i = json_sibling(&c->doc, o.parent, i + 1)) {
        struct slice name = json_string(&c->doc, i, &x->arena);
        struct place *member = map_get(&p->member, name);
        if (member == NULL && p->map_value == NULL)
            note_rare_name(c, name, o.value);
        o.node = i + 1;
        follow(c, member ? member : p->map_value, o);
    }
    o.node = JSON_NONE;
    for (struct place *m = p->first; m != NULL; m = m->next)
        if (m->parent != o.parent)
            observe(c, m, o);
}

/* ---- Values ---- */

static bool is_compared(const struct analysis *x, size_t i)
{
    return x->json[i].p != NULL && x->state[i] != RECORD_INVALID && x->state[i] != RECORD_UNUSUAL;
}

/* The share of the values for which there is room. */
static double share_with_room(struct comparison *c)
{
    struct analysis *x = c->x;
    size_t size_bytes = 0, nodes_n = 0;
    for (size_t i = 0; i < x->records_n; i++)
        size_bytes += is_compared(x, i) ? x->json[i].n : 0;
    for (size_t i = 0; i < x->records_n && size_bytes > COMPARED_NODES_MAX; i++)
        if (is_compared(x, i) && json_parse(&c->doc, x->json[i], NULL, NULL) == 0)
            nodes_n += c->doc.n;
    double by_size = (double)size_bytes / COMPARED_MAX_BYTES;
    double by_nodes = (double)nodes_n / COMPARED_NODES_MAX;
    double excess = by_size > by_nodes ? by_size : by_nodes;
    return excess > 1 ? 1 / excess : 1;
}

/* A value that a schema has accepted stays valid. */
static void leave_out(struct analysis *x, size_t i)
{
    if (x->types_n == 0 && !x->follows_subject)
        analysis_skip(x, i, UNCHECKED_SIZE);
}

/* Takes values of every age that have no fault so far, and infers their schema. */
static void collect(struct comparison *c)
{
    static const struct json_limits limits = {.max_depth = JSON_DEPTH_DEFAULT + 1};
    struct analysis *x = c->x;
    double share = share_with_room(c), credit = 0;
    c->n = 0;
    bytes_clear(&c->text);
    bytes_add_u8(&c->text, '[');
    for (size_t k = 0; k < x->records_n; k++) {
        size_t i = x->by_age[k];
        if (!is_compared(x, i))
            continue;
        credit += share;
        if (credit < 1 || c->text.n + x->json[i].n > 2 * (size_t)COMPARED_MAX_BYTES) {
            leave_out(x, i);
            continue;
        }
        credit -= 1;
        bytes_add_str(&c->text, c->n > 0 ? "," : "");
        bytes_add_slice(&c->text, x->json[i]);
        c->record[c->n++] = i;
    }
    bytes_add_u8(&c->text, ']');
    int rc = json_parse(&c->doc, bytes_slice(&c->text), &limits, NULL);
    ASSERT(rc == 0);
    bytes_clear(&x->inferred);
    if (c->n > 0)
        infer_schema_of_topic(&c->doc, &x->inferred);
}

static void compare(struct comparison *c)
{
    struct analysis *x = c->x;
    uint32_t at = 0;
    JSON_EACH (value, &c->doc, 0) {
        if (c->observations_n < OBSERVATIONS_MAX)
            follow(c, c->root, (struct observation){.value = at, .node = value});
        else
            leave_out(x, c->record[at]);
        at++;
    }
    if (x->is_internal)
        return;
    message_types_find(c);
    deviations_find(c);
    if (x->types_n == 0)
        x->finding[FOUND_TYPES].count = message_types_count(c);
}

void comparison_run(struct analysis *x)
{
    static const struct json_limits limits = {.max_depth = 4 * JSON_DEPTH_DEFAULT};
    struct comparison c = {.x = x, .end = &c.root};
    struct json_doc schema = {0};
    c.record = arena_zalloc(&x->arena, x->records_n, sizeof *c.record);
    c.message_type = arena_zalloc(&x->arena, x->records_n, sizeof *c.message_type);
    collect(&c);
    if (c.n > 0 && json_parse(&schema, bytes_slice(&x->inferred), &limits, NULL) == 0) {
        (void)place_new(&c, &schema, 0, "");
        compare(&c);
    }
    for (struct place *p = c.root; p != NULL; p = p->following) {
        map_free(&p->member);
        mem_free(p->seen);
    }
    if (x->finding[FOUND_UNUSUAL_TYPE].count + x->finding[FOUND_UNUSUAL_MISSING].count > 0)
        collect(&c); /* for a draft that rejects them */
    map_free(&c.rare_names);
    json_free(&schema);
    json_free(&c.doc);
    bytes_free(&c.text);
}

#include "commands/backup/save_resolved.h"

#include "base/check.h"
#include "catalogue/kinds.h"
#include "catalogue/redrive/resolved.h"

/* `state` is the node of a string. The key is valid until save_resolved_free. */
typedef void state_visitor(void *arg, struct slice key, uint32_t state);

/* A row of a topic's settings is [TOPIC ID, NAME, VALUE]. */
static void visit_unit(struct earlier_resolved *e, const struct json_doc *d, uint32_t unit,
                       state_visitor *visit, void *arg)
{
    uint32_t rows = json_type(d, unit) == JSON_OBJECT ? json_get(d, unit, "config") : JSON_NONE;
    for (uint32_t row = json_first_item(d, rows); row != JSON_NONE;
         row = json_sibling(d, rows, row)) {
        if (json_type(d, row) != JSON_ARRAY || d->node[row].count != 3)
            continue;
        uint32_t topic = json_first(d, row), name = json_sibling(d, row, topic);
        if (topic_state_of(json_raw(d, name)) != TOPIC_STATE_RESOLVED)
            continue;
        const char *key = arena_printf(&e->arena, "%.*s%.*s", SLICE_FMT(json_raw(d, topic)),
                                       SLICE_FMT(json_raw(d, name)));
        visit(arg, slice_str(key), json_sibling(d, row, name));
    }
}

/* In the order of the text. */
static void visit_states(struct earlier_resolved *e, const struct json_doc *d, state_visitor *visit,
                         void *arg)
{
    static const char *const lists[] = {"state", "later_state"};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        uint32_t units = json_get(d, 0, lists[i]);
        for (uint32_t unit = json_first_item(d, units); unit != JSON_NONE;
             unit = json_sibling(d, units, unit))
            visit_unit(e, d, unit, visit, arg);
    }
}

struct pass {
    struct earlier_resolved *earlier;
    const struct json_doc *doc;
    struct slice text;
    size_t copied_bytes; /* of the text */
    struct bytes *out;
};

static void note_state(void *arg, struct slice key, uint32_t state)
{
    struct pass *p = arg;
    map_put(&p->earlier->states, key,
            (void *)arena_strdup(&p->earlier->arena, json_raw(p->doc, state)));
}

void save_resolved_note(struct earlier_resolved *e, const struct json_doc *catalogue)
{
    visit_states(e, catalogue, note_state, &(struct pass){.earlier = e, .doc = catalogue});
}

static void replace_state(void *arg, struct slice key, uint32_t state)
{
    static const struct partition_resolved none = {0};
    struct pass *p = arg;
    const struct json_node *node = &p->doc->node[state];
    const char *earlier = map_get(&p->earlier->states, key);
    ASSERT(node->start >= p->copied_bytes);
    bytes_add(p->out, p->text.p + p->copied_bytes, node->start - p->copied_bytes);
    if (earlier != NULL)
        bytes_add_str(p->out, earlier);
    else
        resolved_write(&none, p->out);
    p->copied_bytes = (size_t)node->start + node->length;
}

void save_resolved_put_back(struct earlier_resolved *e, const struct json_doc *catalogue,
                            struct slice text, struct bytes *out)
{
    struct pass p = {.earlier = e, .doc = catalogue, .text = text, .out = out};
    visit_states(e, catalogue, replace_state, &p);
    bytes_add_slice(out, slice_from(text, p.copied_bytes));
}

void save_resolved_free(struct earlier_resolved *e)
{
    map_free(&e->states);
    arena_free(&e->arena);
}

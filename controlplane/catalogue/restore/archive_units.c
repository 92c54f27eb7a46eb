#include "catalogue/restore/archive_units.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/kinds.h"
#include "catalogue/masks/mask_summary.h"
#include "catalogue/masks/view_personal.h"

static bool is_named(enum table_id id)
{
    return id == TABLE_META || id == TABLE_TEAM || id == TABLE_TEXT || id == TABLE_TOPIC;
}

static uint32_t cell_at(const struct json_doc *d, uint32_t cells, unsigned at)
{
    uint32_t i = json_first_item(d, cells);
    for (; at > 0 && i != JSON_NONE; at--)
        i = json_sibling(d, cells, i);
    return i;
}

static struct slice text_at(struct archive *a, const struct json_doc *d, uint32_t cells,
                            unsigned at)
{
    uint32_t i = cell_at(d, cells, at);
    return slice_str(json_type(d, i) == JSON_STRING ? json_cstr(d, i, &a->arena) : "");
}

/* Empty unless it is an application's internal topic. */
static struct slice internal_team_of(struct archive *a, const struct unit *u)
{
    uint32_t list = json_get(u->doc, u->node, table_of(TABLE_CONFIG)->name);
    struct row r;
    for (uint32_t i = cell_at(u->doc, list, 0); i != JSON_NONE; i = json_sibling(u->doc, list, i))
        if (saved_row_read(u->doc, i, TABLE_CONFIG, &a->arena, &r) &&
            topic_state_of(r.cell[CONFIG_NAME].b) == TOPIC_STATE_INTERNAL_TEAM)
            return r.cell[CONFIG_VALUE].b;
    return SLICE_LIT("");
}

static void describe_topic(struct archive *a, struct unit *u, uint32_t cells)
{
    uint32_t document = cell_at(u->doc, cells, TOPIC_DOCUMENT);
    uint32_t number = cell_at(u->doc, cells, TOPIC_SCHEMA_ID);
    struct ladder_name l;
    int64_t mark = 0;
    u->team = text_at(a, u->doc, cells, TOPIC_TEAM);
    u->has_contract = document != JSON_NONE && json_raw(u->doc, document).n > 0;
    if (!u->has_contract && u->team.n == 0)
        u->team = internal_team_of(a, u);
    if (number == JSON_NONE || !json_int64(u->doc, number, &mark) || mark >= 0)
        return;
    (void)topic_kind_parse(u->name, mark, &l);
    u->parent = l.topic;
}

static int add_unit(struct archive *a, const struct json_doc *d, uint32_t node,
                    struct slice replacing, struct err *err)
{
    const struct table *table = saved_table_of(d, node);
    if (!table)
        return err_set(err, ERR_UNSUPPORTED,
                       "the saved catalogue has a table that this release does not know");
    struct unit *u = arena_zalloc(&a->arena, 1, sizeof *u);
    uint32_t cells = json_get(d, node, "row");
    *u = (struct unit){.table = table->id,
                       .doc = d,
                       .node = node,
                       .name = text_at(a, d, cells, 0),
                       .position = a->units_n,
                       .from_definition = replacing.n > 0};
    if (u->table == TABLE_TOPIC)
        describe_topic(a, u, cells);
    struct unit *old = archive_unit(a, u->table, u->name);
    if (old && u->table != TABLE_META && !(u->table == TABLE_TOPIC && slice_eq(u->name, replacing)))
        return 0;
    if (old)
        old->replaced = true;
    if (is_named(u->table))
        map_put(&a->by_name[u->table], u->name, u);
    if (a->units_n == a->units_cap) {
        a->units_cap = a->units_cap ? 2 * a->units_cap : 256;
        a->unit = mem_realloc(a->unit, a->units_cap * sizeof(struct unit *));
    }
    a->unit[a->units_n++] = u;
    return 0;
}

/* Of a unit in "later_state", which holds the kinds of state that a reader may lack. */
static bool is_known(struct archive *a, const struct json_doc *d, uint32_t unit)
{
    const struct table *table = saved_table_of(d, unit);
    return table && (table->id != TABLE_META || meta_key_of(text_at(a, d, json_get(d, unit, "row"),
                                                                    META_NAME)) != META_KEY_END);
}

int archive_add_units(struct archive *a, struct slice text, struct slice replacing, struct err *err)
{
    static const struct json_limits limits = {.max_depth = 4 * JSON_DEPTH_DEFAULT};
    struct json_doc *d = arena_zalloc(&a->arena, 1, sizeof *d);
    if (a->docs_n == a->docs_cap) {
        a->docs_cap = a->docs_cap ? 2 * a->docs_cap : 16;
        a->doc = mem_realloc(a->doc, a->docs_cap * sizeof(struct json_doc *));
    }
    a->doc[a->docs_n++] = d;
    if (json_parse(d, arena_copy(&a->arena, text), &limits, NULL) != 0 ||
        json_type(d, 0) != JSON_OBJECT)
        return err_set(err, ERR_CORRUPT, "the saved catalogue is not a JSON object");
    uint32_t list = json_get(d, 0, "state");
    int rc = 0;
    for (uint32_t i = json_first_item(d, list); i != JSON_NONE && rc == 0;
         i = json_sibling(d, list, i))
        rc = add_unit(a, d, i, replacing, err);
    list = json_get(d, 0, "later_state");
    for (uint32_t i = cell_at(d, list, 0); i != JSON_NONE && rc == 0; i = json_sibling(d, list, i))
        rc = is_known(a, d, i) ? add_unit(a, d, i, replacing, err) : 0;
    return rc;
}

static void put_text(struct archive *a, const struct json_doc *d, uint32_t digest,
                     struct bytes *list)
{
    struct unit *text = json_type(d, digest) == JSON_STRING
                            ? archive_unit(a, TABLE_TEXT, json_raw(d, digest))
                            : NULL;
    if (!text || text->piece == a->pieces)
        return;
    text->piece = a->pieces;
    bytes_add_str(list, list->n > 1 ? "," : "");
    bytes_add_slice(list, json_raw(text->doc, text->node));
}

static void put_contract_texts(struct archive *a, const struct unit *u, struct bytes *list)
{
    const struct json_doc *d = u->doc;
    uint32_t cells = json_get(d, u->node, "row");
    uint32_t history = json_get(d, u->node, table_of(TABLE_HISTORY)->name);
    put_text(a, d, cell_at(d, cells, TOPIC_SCHEMA), list);
    put_text(a, d, cell_at(d, cells, TOPIC_EXAMPLES), list);
    for (uint32_t i = cell_at(d, history, 0); i != JSON_NONE; i = json_sibling(d, history, i)) {
        put_text(a, d, cell_at(d, i, HISTORY_SCHEMA), list);
        put_text(a, d, cell_at(d, i, HISTORY_EXAMPLES), list);
    }
}

void archive_put_unit(struct archive *a, const struct unit *u, struct bytes *list)
{
    struct slice raw = json_raw(u->doc, u->node);
    if (u->table == TABLE_TOPIC)
        put_contract_texts(a, u->masked_by ? u->masked_by : u, list);
    bytes_add_str(list, list->n > 1 ? ",{" : "{");
    if (u->from_definition && u->table == TABLE_TOPIC)
        bytes_add_str(list, "\"deleted\":true,");
    if (u->hold)
        bytes_add_str(list, "\"hold\":true,");
    if (u->mask.n > 0) {
        bytes_add_str(list, "\"mask\":\"");
        hex_add(list, u->mask);
        bytes_add_str(list, "\",");
    }
    if (u->masked_by) {
        bytes_add_str(list, "\"masked_by\":");
        bytes_add_slice(list, json_raw(u->masked_by->doc, u->masked_by->node));
        bytes_add_u8(list, ',');
    }
    if (u->at_least > 1)
        bytes_printf(list, "\"at_least\":%d,", u->at_least);
    if (u->ends.n > 0)
        bytes_printf(list, "\"ends\":%.*s,", SLICE_FMT(u->ends));
    if (u->histories.n > 0)
        bytes_add_slice(list, u->histories);
    bytes_add(list, raw.p + 1, raw.n - 1);
}

void archive_set_masks(struct archive *a, const struct view *saved)
{
    struct bytes summary = {0};
    for (size_t i = 0; i < saved->topics_n; i++) {
        const struct view_topic *t = view_topic_at(saved, i), *origin = view_mask_origin(saved, t);
        struct unit *u = origin ? archive_unit(a, TABLE_TOPIC, t->name) : NULL;
        if (!u)
            continue;
        bytes_clear(&summary);
        mask_summary_write(saved, origin, &summary);
        u->mask = arena_copy(&a->arena, bytes_slice(&summary));
        u->masked_by = origin != t ? archive_unit(a, TABLE_TOPIC, origin->name) : NULL;
    }
    bytes_free(&summary);
}

bool archive_omits_parent(struct archive *a)
{
    for (size_t i = 0; i < a->units_n; i++) {
        const struct unit *u = a->unit[i];
        const struct unit *parent = u->parent.n ? archive_unit(a, TABLE_TOPIC, u->parent) : NULL;
        if (u->selected && parent && !parent->selected)
            return true;
    }
    return false;
}

void archive_set_ends(struct archive *a, struct slice topic, const int64_t *end, size_t n)
{
    struct unit *u = archive_unit(a, TABLE_TOPIC, topic);
    struct bytes text = {0};
    if (!u || n == 0)
        return;
    for (size_t i = 0; i < n; i++)
        bytes_printf(&text, "%c%lld", i > 0 ? ',' : '[', (long long)end[i]);
    bytes_add_u8(&text, ']');
    u->ends = arena_copy(&a->arena, bytes_slice(&text));
    bytes_free(&text);
}

void archive_set_histories(struct archive *a, struct slice topic, struct slice member)
{
    struct unit *u = archive_unit(a, TABLE_TOPIC, topic);
    if (u)
        u->histories = arena_copy(&a->arena, member);
}

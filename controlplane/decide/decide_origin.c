#include "decide/decisions.h"

#include "base/codec.h"

static bool stores_marks(const struct plan *p)
{
    return view_allows(p->v, FEATURE_BEHAVIOUR) ||
           p->raised_to >= feature_row(FEATURE_BEHAVIOUR)->level;
}

static void set_mark(struct plan *p, enum origin_kind kind, struct slice key, bool is_wanted)
{
    struct row row = meta_row_named(origin_mark_name(kind, key, &p->arena), 0, SLICE_LIT(""));
    if (!stores_marks(p) || (rows_rev(&p->c->rows, &row) != 0) == is_wanted)
        return;
    if (is_wanted)
        facts_put_any(&p->facts, &row);
    else
        facts_delete_any(&p->facts, &row);
}

static void origin_mark(struct plan *p, enum origin_kind kind, struct slice key)
{
    set_mark(p, kind, key, true);
}

void origin_unmark(struct plan *p, enum origin_kind kind, struct slice key)
{
    set_mark(p, kind, key, false);
}

void origin_mark_all(struct plan *p)
{
    const struct view *v = p->v;
    if (!view_is_earlier(v))
        return;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!t->internal)
            origin_mark(p, ORIGIN_TOPIC, slice_of(t->id.bytes, sizeof t->id.bytes));
    }
    size_t from, n = view_documents_of(v, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++)
        origin_mark(p, ORIGIN_WEBHOOK, view_document_at(v, i)->name);
    const struct view_topic *groups = view_topic_live(v, SLICE_LIT(VIEW_GROUPS_TOPIC));
    uint8_t key[ORIGIN_SHARD_KEY_BYTES];
    for (int32_t i = 0; groups && view_allows(v, FEATURE_QUEUES) && i < groups->partitions_n; i++)
        origin_mark(p, ORIGIN_SHARD, origin_shard_key(i, key));
}

void origin_restore(struct plan *p, const struct json_doc *doc, uint32_t unit,
                    enum origin_kind kind, struct slice key)
{
    set_mark(p, kind, key, json_type(doc, json_get(doc, unit, ORIGIN_SAVED)) == JSON_TRUE);
}

bool origin_restore_group(struct plan *p, const struct json_doc *doc, uint32_t unit)
{
    uint32_t name = json_get(doc, unit, ORIGIN_GROUP_UNIT);
    uint8_t key[ORIGIN_KEY_MAX_BYTES];
    size_t n = 0;
    if (json_type(doc, name) != JSON_STRING || !hex_get(json_raw(doc, name), key, sizeof key, &n))
        return false;
    set_mark(p, ORIGIN_GROUP, slice_of(key, n), true);
    return true;
}

void decide_group_origins(struct plan *p)
{
    const struct request_audit *marks = &p->r->audit;
    p->action = "group.origins";
    for (size_t i = 0; i < marks->values_n; i++) {
        uint8_t key[ORIGIN_KEY_MAX_BYTES];
        size_t n = 0;
        enum origin_kind kind = origin_mark_parse(marks->value[i].name, key, &n);
        bool is_wanted = marks->value[i].value.n > 0;
        if (kind == ORIGIN_GROUP || (kind == ORIGIN_SHARD && !is_wanted))
            set_mark(p, kind, slice_of(key, n), is_wanted);
    }
}

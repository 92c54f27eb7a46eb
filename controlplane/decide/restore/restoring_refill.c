/* The steps of a refill, in which a restore adds records to partitions that clients know. Each is a
 * unit of its own kind:
 *
 *   {"refill": "list"}
 *   {"refill": "hold", "topic": NAME, "partitions": [NUMBER, ...]}
 *   {"refill": "cut", "topic": NAME, "partitions": [NUMBER]}
 *   {"refill": "rewind", "topic": NAME, "partitions": [NUMBER], "from": [OFFSET, SAVED EPOCH]}
 *   {"refill": "release", "topic": NAME, "partitions": [[END, LAST EPOCH], ...], "origin": ID}
 *   {"refill": "skip", "topic": NAME, "partitions": [NUMBER], "first": OFFSET, "last": OFFSET}
 *   {"refill": "skips"}
 *
 * The list has the topics with a held partition, and as "added" those that the restore has created.
 * "cut" changes nothing, and has an item for the partition's last writ topic cut, if there was one.
 * "rewind" has an item if history_rewind agrees.
 * A release has one pair for each partition, as history_release takes them. It has an origin if the
 * topic has never had other records than the saved ones; END is then where offsets are reused,
 * and the unit can have the members of restoring_history.c.
 * "skip" notes a gap that --skip-damaged has left, in any restore. "skips" changes nothing, and has
 * an item for each topic with such gaps, whose note is the text of catalogue/history/skips.h. */
#include "catalogue/history/skips.h"
#include "catalogue/restore/archive.h"
#include "decide/decide_history.h"
#include "decide/placing.h"
#include "decide/recovery/decisions.h"
#include "decide/restore/restore.h"
#include "decide/restore/restoring.h"

static bool is_held(const struct view_topic *t)
{
    for (int32_t k = 0; t->history && k < t->partitions_n; k++)
        if (view_history(t, k).refilling)
            return true;
    return false;
}

void restoring_release_all(struct plan *p)
{
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        for (int32_t k = 0; t->history && k < t->partitions_n; k++)
            history_release(p, t, k, 0, 0);
    }
}

static bool hold(struct restoring *x, const struct view_topic *t, uint32_t list)
{
    int64_t previous = -1, k;
    for (uint32_t i = json_first(x->doc, list); i != JSON_NONE; i = json_sibling(x->doc, list, i)) {
        if (!json_int64(x->doc, i, &k) || k <= previous || k >= t->partitions_n)
            return false;
        history_hold(x->p, t, (int32_t)k);
        previous = k;
    }
    return true;
}

static bool tell_cut(struct restoring *x, const struct view_topic *t, uint32_t list)
{
    int64_t k;
    if (x->doc->node[list].count != 1 || !json_int64(x->doc, json_first(x->doc, list), &k) || k < 0)
        return false;
    if (k < t->cuts_n && t->cut[k].offset > 0)
        bytes_printf(&x->items, "{\"kind\":\"Cut\",\"offset\":%lld,\"leader_epoch\":%d}",
                     (long long)t->cut[k].offset, t->cut[k].leader_epoch);
    return true;
}

static bool read_pair(const struct json_doc *d, uint32_t pair, int64_t *end, int64_t *epoch)
{
    if (json_type(d, pair) != JSON_ARRAY || d->node[pair].count != 2)
        return false;
    uint32_t first = json_first(d, pair);
    return json_int64(d, first, end) && json_int64(d, json_sibling(d, pair, first), epoch) &&
           *end >= 0 && *epoch >= 0 && *epoch <= INT32_MAX;
}

static bool rewind_partition(struct restoring *x, const struct view_topic *t, uint32_t list)
{
    const struct json_doc *d = x->doc;
    int64_t k, offset, epoch;
    if (d->node[list].count != 1 || !json_int64(d, json_first(d, list), &k) || k < 0 ||
        k >= t->partitions_n || !read_pair(d, json_get(d, x->unit, "from"), &offset, &epoch))
        return false;
    if (history_rewind(x->p, t, (int32_t)k, offset, (int32_t)epoch))
        restoring_tell(x, "Rewind", t->name, ARCHIVE_RELATED, NULL);
    return true;
}

static bool release(struct restoring *x, const struct view_topic *t, uint32_t list)
{
    struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
    struct topic_id origin;
    bool adopts = restoring_read_id(x, "origin", &origin) && is_held(t);
    struct saved_histories histories = restoring_histories(x);
    uint32_t i = json_first(x->doc, list);
    for (int32_t k = 0; k < t->partitions_n; k++) {
        int64_t end = 0, epoch = 0;
        if (i != JSON_NONE && !read_pair(x->doc, i, &end, &epoch))
            return false;
        i = i != JSON_NONE ? json_sibling(x->doc, list, i) : JSON_NONE;
        struct slice inherited = restoring_take_history(x, &histories, id);
        if (adopts && !history_changed_since(view_history(t, k), 0))
            history_restored(x->p, id, k, end, end, inherited);
        else
            history_release(x->p, t, k, adopts ? 0 : end, (int32_t)epoch);
    }
    if (is_held(t))
        returns_put_topic(x->p, t);
    if (adopts)
        restoring_put_origin(x->p, id, &origin);
    if (adopts && x->p->history_topic != t)
        placing_touch(x->p, t);
    return true;
}

static void list_topics(struct restoring *x)
{
    const struct view *v = x->p->v;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (is_held(t))
            restoring_tell(x, "Refill", t->name, ARCHIVE_RELATED, NULL);
        if (view_topic_is_restoring(v, t))
            restoring_tell(x, "Refill", t->name, ARCHIVE_ADDED, NULL);
    }
}

static void list_skips(struct restoring *x)
{
    for (size_t i = 0; i < x->p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->p->v, i);
        if (view_skips(t).n > 0)
            restoring_tell(x, "Skips", t->name, ARCHIVE_RELATED,
                           arena_strdup(&x->p->arena, view_skips(t)));
    }
}

static bool add_skip(struct restoring *x, uint32_t name, uint32_t list)
{
    const struct json_doc *d = x->doc;
    int64_t k, first, last;
    if (json_type(d, name) != JSON_STRING || json_type(d, list) != JSON_ARRAY ||
        d->node[list].count != 1 || !json_int64(d, json_first(d, list), &k) ||
        !json_int64(d, json_get(d, x->unit, "first"), &first) ||
        !json_int64(d, json_get(d, x->unit, "last"), &last))
        return false;
    const struct view_topic *t = view_topic_live(x->p->v, json_raw(d, name));
    if (!t || t->internal || k < 0 || k >= t->partitions_n || first < 0 || last < first)
        return false;
    const char *offsets =
        arena_printf(&x->p->arena, "%lld-%lld", (long long)first, (long long)last);
    damage_note_skip(x->p, t, (int32_t)k, slice_str(offsets));
    return true;
}

bool restore_refill_step(struct restoring *x)
{
    const struct json_doc *d = x->doc;
    const struct view *v = x->p->v;
    uint32_t step = json_get(d, x->unit, "refill"), name = json_get(d, x->unit, "topic");
    uint32_t list = json_get(d, x->unit, "partitions");
    if (json_type(d, step) != JSON_STRING || d->node[0].count != 1)
        return false;
    if (slice_eq_str(json_raw(d, step), "list")) {
        list_topics(x);
        return true;
    }
    if (slice_eq_str(json_raw(d, step), "skips")) {
        list_skips(x);
        return true;
    }
    if (slice_eq_str(json_raw(d, step), "skip"))
        return add_skip(x, name, list);
    bool holds = slice_eq_str(json_raw(d, step), "hold");
    bool asks = slice_eq_str(json_raw(d, step), "cut");
    bool rewinds = slice_eq_str(json_raw(d, step), "rewind");
    if (json_type(d, name) != JSON_STRING || json_type(d, list) != JSON_ARRAY ||
        (!holds && !asks && !rewinds && !slice_eq_str(json_raw(d, step), "release")))
        return false;
    const struct view_topic *t = view_topic_live(v, json_raw(d, name));
    if (!t || t->internal || v->restore != RESTORE_BESIDE) {
        restoring_tell(x, "Refill", json_raw(d, name), ARCHIVE_FAILED,
                       "the topic was deleted, or the cluster is not in use");
        return true;
    }
    if (rewinds)
        return rewind_partition(x, t, list);
    if (asks)
        return tell_cut(x, t, list);
    restoring_tell(x, "Refill", t->name, ARCHIVE_RELATED, holds ? "held" : "released");
    return holds ? hold(x, t, list) : release(x, t, list);
}

#include "replies/bookmark.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

enum { BOOKMARK_VERSION = 1, HEAD_BYTES = 9, VARINT_MAX_BYTES = 10 };
#define NUMBER_MAX (INT64_MAX / 4) /* of offsets and times, so that their sums cannot overflow */

struct saved_lane *bookmark_add_lane(struct bookmark *c)
{
    MEM_ROOM(c->lane, c->n, c->cap, 16);
    c->lane[c->n] = (struct saved_lane){0};
    return &c->lane[c->n++];
}

void bookmark_free(struct bookmark *c)
{
    for (size_t i = 0; i < c->n; i++) {
        time_marks_free(&c->lane[i].marks);
        id_entries_free(&c->lane[i].held);
    }
    mem_free(c->lane);
    *c = (struct bookmark){0};
}

/* ---- Writing. Each number is the difference from a related one. ---- */

static void put(struct bytes *out, int64_t value, int64_t base)
{
    bytes_add_varint(out, zigzag_encode(value - base));
}

static void put_lane(struct bytes *out, const struct saved_lane *l, int64_t saved_ms)
{
    put(out, l->partition, 0);
    if (l->partition == 0)
        bytes_add(out, l->topic.bytes, sizeof l->topic.bytes);
    put(out, l->leader_epoch, 0);
    put(out, l->resume, 0);
    put(out, l->seen, l->resume);
    put(out, (int64_t)l->marks.n, 0);
    struct mark last = {.end = l->resume, .reached_ms = saved_ms};
    for (size_t i = 0; i < l->marks.n; last = l->marks.item[i++]) {
        const struct mark *m = &l->marks.item[i];
        put(out, m->end, last.end);
        put(out, m->reached_ms, last.reached_ms);
        put(out, m->stayed_ms, m->reached_ms);
    }
    put(out, (int64_t)l->held.n, 0);
    struct id_entry before = {.offset = l->resume, .time_ms = saved_ms};
    for (size_t i = 0; i < l->held.n; before = l->held.item[i++]) {
        const struct id_entry *e = &l->held.item[i];
        put(out, e->offset, before.offset);
        put(out, e->time_ms, before.time_ms);
        put(out, e->slack_ms, before.slack_ms);
        put(out, e->tag * 2 + e->is_doubtful, 0);
    }
}

void bookmark_encode(const struct bookmark *c, struct bytes *out)
{
    bytes_add_u8(out, BOOKMARK_VERSION);
    bytes_add_be64(out, c->author);
    put(out, c->origin, 0);
    put(out, c->since_ms, 0);
    put(out, c->saved_ms, 0);
    put(out, c->without_id, 0);
    for (size_t i = 0; i < c->n; i++)
        put_lane(out, &c->lane[i], c->saved_ms);
}

/* ---- Reading ---- */

struct decoder {
    struct slice rest;
    int64_t now_ms, saved_ms;
    bool has_failed;
};

/* The result is from 0 to `most`, also after a failure. */
static int64_t get(struct decoder *d, int64_t base, int64_t most)
{
    uint64_t raw = 0;
    int64_t value = 0;
    size_t n = varint_get(d->rest.p, d->rest.p + d->rest.n, VARINT_MAX_BYTES, &raw);
    d->rest = slice_from(d->rest, n);
    d->has_failed |= n == 0 || __builtin_add_overflow(base, zigzag_decode(raw), &value) ||
                     value < 0 || value > most;
    return d->has_failed ? 0 : value;
}

static void get_marks(struct decoder *d, struct saved_lane *l)
{
    struct mark m = {.end = l->resume, .reached_ms = d->saved_ms};
    for (int64_t n = get(d, 0, NUMBER_MAX); n > 0 && !d->has_failed; n--) {
        m.end = get(d, m.end, NUMBER_MAX);
        m.reached_ms = get(d, m.reached_ms, NUMBER_MAX);
        m.stayed_ms = get(d, m.reached_ms, NUMBER_MAX);
        d->has_failed |= m.reached_ms == 0;
        time_marks_add(&l->marks, (struct mark){m.end, min_i64(m.reached_ms, d->now_ms),
                                                min_i64(m.stayed_ms, d->now_ms)});
    }
    d->has_failed |= l->marks.n == 0 || l->marks.item[0].end > l->resume ||
                     l->marks.item[l->marks.n - 1].end < l->seen;
}

static void get_held(struct decoder *d, struct saved_lane *l)
{
    struct id_entry e = {.offset = l->resume,
                         .time_ms = d->saved_ms,
                         .partition = (uint16_t)l->partition,
                         .was_held = true};
    for (int64_t n = get(d, 0, NUMBER_MAX); n > 0 && !d->has_failed; n--) {
        e.offset = get(d, e.offset, l->resume - 1);
        e.time_ms = get(d, e.time_ms, NUMBER_MAX);
        e.slack_ms = (uint32_t)get(d, e.slack_ms, UINT32_MAX);
        int64_t kind = get(d, 0, 2 * ID_ENTRY_TAG_MAX + 1);
        e.tag = (unsigned)(kind / 2) & ID_ENTRY_TAG_MAX;
        e.is_doubtful = kind % 2 == 1;
        d->has_failed |=
            e.time_ms == 0 || (l->held.n > 0 && e.offset < l->held.item[l->held.n - 1].offset);
        id_entries_add(&l->held, e);
        l->held.item[l->held.n - 1].time_ms = min_i64(e.time_ms, d->now_ms);
    }
}

static void get_lane(struct decoder *d, struct bookmark *c)
{
    struct saved_lane *l = bookmark_add_lane(c);
    l->partition = (int32_t)get(d, 0, UINT16_MAX - 1);
    if (l->partition == 0 && d->rest.n >= sizeof l->topic.bytes) {
        memcpy(l->topic.bytes, d->rest.p, sizeof l->topic.bytes);
        d->rest = slice_from(d->rest, sizeof l->topic.bytes);
    } else if (c->n > 1 && l->partition == l[-1].partition + 1) {
        l->topic = l[-1].topic;
    } else {
        d->has_failed = true;
    }
    l->leader_epoch = (int32_t)get(d, 0, INT32_MAX);
    l->resume = get(d, 0, NUMBER_MAX);
    l->seen = get(d, l->resume, NUMBER_MAX);
    d->has_failed |= l->seen < l->resume;
    get_marks(d, l);
    get_held(d, l);
}

uint64_t bookmark_author(struct slice data)
{
    return data.n >= HEAD_BYTES && data.p[0] == BOOKMARK_VERSION ? be64_get(data.p + 1) : 0;
}

bool bookmark_decode(struct slice data, int64_t now_ms, struct bookmark *out)
{
    *out = (struct bookmark){.author = bookmark_author(data)};
    if (out->author == 0)
        return false;
    struct decoder d = {.rest = slice_from(data, HEAD_BYTES), .now_ms = now_ms};
    out->origin = (enum relation_origin)get(&d, 0, RELATION_RESET);
    out->since_ms = min_i64(get(&d, 0, NUMBER_MAX), now_ms);
    d.saved_ms = get(&d, 0, NUMBER_MAX);
    out->saved_ms = min_i64(d.saved_ms, now_ms);
    out->without_id = get(&d, 0, NUMBER_MAX);
    while (d.rest.n > 0 && !d.has_failed)
        get_lane(&d, out);
    return !d.has_failed && out->since_ms > 0 && out->saved_ms > 0;
}

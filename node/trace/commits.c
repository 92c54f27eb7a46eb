#include "trace/commits.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/view.h"
#include "group/kinds.h"
#include "queue/format.h"
#include "trace/batch_reader.h"
#include "wire/message.h"

enum { MAGIC = 0x57524348 /* "WRCH" */, SHARDS_MAX = 1 << 16, OFFSET_VALUE_VERSION_LAST = 4 };

struct point {
    int64_t time_ms, offset;
    bool follows; /* no commit lies between the previous point and this one */
};

/* The commits of one group in one partition that went further than all before them. */
struct series {
    int32_t partition, shard;
    bool is_share;   /* of a share group: its offsets are the first unfinished ones */
    int64_t offset;  /* of the latest commit */
    int64_t seen_at; /* its offset in the shard's log */
    struct point *point;
    uint32_t n, cap;
};

/* One partition of __consumer_offsets. */
struct shard {
    uint32_t replica;         /* its number plus one; 0: none */
    uint32_t rewinds;         /* of its log; not saved, as the log also counts from 0 again */
    int64_t next;             /* the first offset that has not been read */
    int64_t gap_end, doubted; /* records before gap_end were missed; until `doubted`, a group's
                               * first record may repeat a missed one */
    int64_t start;            /* the series before this offset have been dropped */
    int64_t base;             /* with generation and position: where `next` is */
    uint32_t generation, position;
    bool read;
};

/* Maps a topic to a map from a group to a map from a partition to its series. */
struct commits {
    uint64_t seed;
    const struct view *view; /* borrowed; may be NULL */
    struct map topics;
    struct shard *shard;
    size_t shards_n, series_n;
    bool partial, has_dead;
    struct arena arena;
};

struct commits *commits_new(uint64_t seed)
{
    struct commits *c = MEM_NEW(struct commits);
    c->seed = seed;
    map_init(&c->topics, seed);
    arena_init(&c->arena, 0);
    return c;
}

void commits_set_view(struct commits *c, const struct view *view)
{
    c->view = view;
}

static struct partition_history history_in(const struct commits *c, struct slice topic,
                                           int32_t partition)
{
    const struct view_topic *t = c->view ? view_topic_by_name(c->view, topic) : NULL;
    return t ? view_history(t, partition) : (struct partition_history){0};
}

/* How far the commit reaches in the partition's current history. */
static int64_t reach_of(struct partition_history h, const struct point *p)
{
    return history_resume_since(h, p->offset, p->time_ms);
}

static struct map *child(struct map *parent, struct slice key)
{
    struct map *m = map_get(parent, key);
    if (!m) {
        m = MEM_NEW(struct map);
        map_init(m, parent->seed);
        map_put(parent, key, m);
    }
    return m;
}

static struct series *series_find(const struct map *partitions, int32_t partition)
{
    return partitions ? map_get(partitions, slice_of(&partition, sizeof partition)) : NULL;
}

/* Returns NULL if there are too many. */
static struct series *series_of(struct commits *c, struct slice topic, struct slice group,
                                int32_t partition, bool creates)
{
    ASSERT(c->series_n <= COMMITS_SERIES_MAX);
    const struct map *groups = map_get(&c->topics, topic);
    struct series *s = series_find(groups ? map_get(groups, group) : NULL, partition);
    if (s || !creates)
        return s;
    if (c->series_n == COMMITS_SERIES_MAX) {
        c->partial = true;
        return NULL;
    }
    s = MEM_NEW(struct series);
    s->partition = partition;
    c->series_n++;
    map_put(child(child(&c->topics, topic), group), slice_of(&partition, sizeof partition), s);
    return s;
}

/* The coordinator rewrites all live offsets before it raises the log start. */
static bool is_dead(const struct commits *c, const struct series *s)
{
    return (size_t)s->shard >= c->shards_n || !c->shard[s->shard].replica ||
           s->seen_at < c->shard[s->shard].start;
}

/* Removes the entries for which `goes` returns true; it frees their values. */
static void remove_if(struct commits *c, struct map *m, bool (*goes)(struct commits *, void *))
{
    struct slice *key = NULL;
    size_t n = 0, cap = 0;
    for (struct map_iter it = {0}; map_next(m, &it);)
        if (goes(c, it.value)) {
            MEM_ROOM(key, n, cap, 16);
            key[n++] = arena_copy(&c->arena, it.key);
        }
    for (size_t i = 0; i < n; i++)
        map_remove(m, key[i]);
    mem_free(key);
}

static bool series_goes(struct commits *c, void *value)
{
    ASSERT(c->series_n > 0);
    struct series *s = value;
    if (!is_dead(c, s))
        return false;
    c->series_n--;
    mem_free(s->point);
    mem_free(s);
    return true;
}

static bool free_if_empty(struct map *m)
{
    if (m->n)
        return false;
    map_free(m);
    mem_free(m);
    return true;
}

static bool group_goes(struct commits *c, void *partitions)
{
    remove_if(c, partitions, series_goes);
    return free_if_empty(partitions);
}

static bool topic_goes(struct commits *c, void *groups)
{
    remove_if(c, groups, group_goes);
    return free_if_empty(groups);
}

static void remove_dead(struct commits *c)
{
    if (c->has_dead)
        remove_if(c, &c->topics, topic_goes);
    c->has_dead = false;
    arena_reset(&c->arena);
}

void commits_free(struct commits *c)
{
    c->shards_n = 0;
    c->has_dead = true;
    remove_dead(c);
    map_free(&c->topics);
    arena_free(&c->arena);
    mem_free(c->shard);
    mem_free(c);
}

void commits_sweep(struct commits *c)
{
    for (size_t i = 0; i < c->shards_n; i++) {
        if (c->shard[i].replica && !c->shard[i].read) {
            c->shard[i] = (struct shard){0};
            c->has_dead = true;
        }
        c->shard[i].read = false;
    }
    remove_dead(c);
}

bool commits_are_partial(const struct commits *c)
{
    return c->partial;
}

/* ---- reading the log ---- */

/* Drops the point whose loss widens an interval least in relation to its age. */
static void thin(struct series *s)
{
    ASSERT(s->n >= 3); /* the first and the last point stay */
    uint32_t best = 1;
    double least = 0, now = (double)s->point[s->n - 1].time_ms;
    for (uint32_t i = 1; i + 1 < s->n; i++) {
        double from = (double)s->point[i - 1].time_ms, to = (double)s->point[i + 1].time_ms;
        double loss = (to - from) / (now > from ? now - from : 1);
        if (i == 1 || loss < least) {
            least = loss;
            best = i;
        }
    }
    memmove(&s->point[best], &s->point[best + 1], (--s->n - best) * sizeof *s->point);
    s->point[best].follows = false;
}

static void add_point(const struct commits *c, struct series *s, struct point p)
{
    ASSERT(c->series_n > 0);
    size_t most = COMMITS_POINTS_MAX / c->series_n;
    most = most > COMMITS_SERIES_POINTS_MAX ? COMMITS_SERIES_POINTS_MAX : most;
    most = most < COMMITS_SERIES_POINTS_MIN ? COMMITS_SERIES_POINTS_MIN : most;
    while (s->n >= most)
        thin(s);
    MEM_ROOM(s->point, s->n, s->cap, 2);
    s->point[s->n++] = p;
}

/* What one record of the log says about a group's position. */
struct position {
    struct slice group, topic;
    int32_t partition;
    bool is_share, is_gone;
    int64_t time_ms, offset;
};

static bool read_commit(struct commits *c, const struct wire_record *r, struct position *out)
{
    ASSERT(r->key.n >= 2);
    void *key, *value = NULL;
    arena_reset(&c->arena);
    if (wire_decode_data(WIRE_DATA_offset_commit_key, RECORD_OFFSET,
                         slice_of(r->key.p + 2, r->key.n - 2), &c->arena, &key, NULL))
        return false;
    if (r->value.p &&
        (r->value.n < 2 || be16_get(r->value.p) > OFFSET_VALUE_VERSION_LAST ||
         wire_decode_data(WIRE_DATA_offset_commit_value, (int16_t)be16_get(r->value.p),
                          slice_of(r->value.p + 2, r->value.n - 2), &c->arena, &value, NULL)))
        return false;
    const struct wire_offset_commit_key *k = key;
    const struct wire_offset_commit_value *v = value;
    *out = (struct position){.group = k->group,
                             .topic = k->topic,
                             .partition = k->partition,
                             .is_gone = !v,
                             .time_ms = v ? v->commit_timestamp : 0,
                             .offset = v ? v->offset : 0};
    return true;
}

/* Only the head of a queue is read, not the pages that list its unfinished records. */
static bool read_queue(const struct commits *c, const struct wire_record *r, int64_t time_ms,
                       struct position *out)
{
    ASSERT(r->key.n >= 2);
    struct slice key = slice_of(r->key.p + 2, r->key.n - 2), value = r->value;
    struct queue_name name;
    struct queue_head head = {0};
    if (!queue_name_get(&key, &name) || key.n != 8 || (int64_t)be64_get(key.p) != QUEUE_HEAD_PAGE ||
        (value.p && !queue_head_get(&value, &head)))
        return false;
    *out = (struct position){.group = name.group,
                             .topic = name.topic,
                             .partition = name.partition,
                             .is_share = true,
                             .is_gone = !r->value.p,
                             .time_ms = time_ms,
                             .offset = head.start};
    /* A head can be written after a change of history, and still have its earlier position. */
    (void)history_locate(history_in(c, name.topic, name.partition), head.start, head.leader_epoch,
                         &out->offset);
    return true;
}

static void read_record(struct commits *c, int32_t shard, const struct wire_batch *b,
                        const struct wire_record *r)
{
    const struct shard *h = &c->shard[shard];
    int64_t at = wire_record_offset(b, r);
    int kind = r->key.n < 2 ? RECORD_GROUP : be16_get(r->key.p);
    struct position p;
    if (!(kind <= RECORD_OFFSET && read_commit(c, r, &p)) &&
        !(kind == RECORD_QUEUE && read_queue(c, r, b->max_timestamp, &p)))
        return;
    struct series *s = series_of(c, p.topic, p.group, p.partition, !p.is_gone);
    if (s && p.is_gone) { /* the offset has expired, or its group or topic was deleted */
        s->n = 0;
        s->seen_at = -1;
        c->has_dead = true;
    } else if (s) {
        bool follows = !p.is_share && (s->n ? s->seen_at >= h->gap_end : at >= h->doubted);
        if (!s->n || p.offset > reach_of(history_in(c, p.topic, p.partition), &s->point[s->n - 1]))
            add_point(c, s, (struct point){p.time_ms, p.offset, follows});
        s->shard = shard;
        s->is_share = p.is_share;
        s->offset = p.offset;
        s->seen_at = at;
    }
}

static void read_batch(struct commits *c, int32_t shard, struct batch_reader *reader,
                       const struct wire_batch *b, int64_t high_watermark)
{
    ASSERT((size_t)shard < c->shards_n && c->shard[shard].read);
    struct shard *h = &c->shard[shard];
    struct wire_record_iter it;
    struct wire_record record;
    if (wire_batch_last_offset(b) < h->next)
        return;
    if (b->base_offset > h->next) {
        h->gap_end = b->base_offset;
        h->doubted = high_watermark;
    }
    if (batch_reader_records(reader, b, &it))
        while (wire_record_next(&it, &record, NULL) == 1)
            read_record(c, shard, b, &record);
    h->next = wire_batch_last_offset(b) + 1;
}

static struct shard *shard_of(struct commits *c, size_t index)
{
    if (index >= c->shards_n) {
        c->shard = mem_realloc(c->shard, (index + 1) * sizeof *c->shard);
        memset(c->shard + c->shards_n, 0, (index + 1 - c->shards_n) * sizeof *c->shard);
        c->shards_n = index + 1;
    }
    return &c->shard[index];
}

/* Does the log still have what was read from it? It may have regained its length after a cut. */
static bool is_continued(const struct shard *h, const struct plog_segments *log)
{
    if (h->replica != log->number + 1 || h->rewinds != log->rewinds)
        return false;
    return log->n == 0 || h->next <= log->segment[log->n - 1].end;
}

uint64_t commits_read(struct commits *c, struct disk *disk, const struct plog_segments *log,
                      int64_t high_watermark, uint64_t max_bytes)
{
    struct shard *h = shard_of(c, (size_t)log->id.partition);
    struct batch_reader reader = {.disk = disk};
    struct wire_batch b;
    uint64_t done = 0;
    bool goes_on = true;
    if (!is_continued(h, log)) {
        c->has_dead |= h->replica != 0;
        h->replica = 0;
        remove_dead(c);
        *h = (struct shard){.replica = log->number + 1, .rewinds = log->rewinds};
    }
    h->read = true;
    for (size_t i = 0; i < log->n && goes_on; i++) {
        const struct plog_segment *g = &log->segment[i];
        if (g->end <= h->next)
            continue;
        if (h->base != g->base || h->generation != g->generation)
            h->position = 0;
        h->base = g->base;
        h->generation = g->generation;
        batch_reader_open(&reader, &log->id, g);
        while (goes_on && (h->position = batch_reader_skip(g, h->position)) < g->to) {
            goes_on = done < max_bytes && batch_reader_get(&reader, h->position, true, &b) &&
                      wire_batch_last_offset(&b) < high_watermark;
            if (!goes_on)
                break;
            read_batch(c, log->id.partition, &reader, &b, high_watermark);
            h->position += (uint32_t)b.bytes.n;
            done += b.bytes.n;
        }
    }
    if (h->next >= high_watermark && h->start < log->start) {
        h->start = log->start;
        c->has_dead = true;
    }
    batch_reader_free(&reader);
    return done;
}

/* ---- queries ---- */

static void put_time(struct json_writer *w, const char *name, const struct point *p)
{
    json_member_time_if(w, name, p != NULL, p ? p->time_ms : 0);
}

/* Point i is the first one past the record, if the series has so many. */
static void put_group(struct slice group, const struct series *s, uint32_t i, struct json_writer *w)
{
    const struct point *p = s && i < s->n ? &s->point[i] : NULL;
    json_begin_object(w);
    json_member_string(w, "group", group);
    json_member_bool(w, "committed", p != NULL);
    put_time(w, "time", p);
    json_member_bool(w, "exact", !p || p->follows);
    put_time(w, "after", p && !p->follows && i > 0 && !s->is_share ? p - 1 : NULL);
    json_member_known(w, "offset", s && s->n ? s->offset : -1);
    if (s && s->is_share)
        json_member_bool(w, "share", true);
    json_end_object(w);
}

void commits_put_none(struct slice group, struct json_writer *w)
{
    put_group(group, NULL, 0, w);
}

bool commits_put(const struct commits *c, struct slice topic, int32_t partition, int64_t offset,
                 size_t *room, struct json_writer *w)
{
    const struct map *groups = map_get(&c->topics, topic);
    struct partition_history h = history_in(c, topic, partition);
    for (struct map_iter it = {0}; groups && map_next(groups, &it); --*room) {
        const struct series *s = series_find(it.value, partition);
        uint32_t i = 0;
        if (*room == 0)
            return false;
        while (s && i < s->n && reach_of(h, &s->point[i]) <= offset)
            i++;
        put_group(it.key, s, i, w);
    }
    return true;
}

int64_t commits_slowest(const struct commits *c, struct slice topic, int32_t partition)
{
    const struct map *groups = map_get(&c->topics, topic);
    struct partition_history h = history_in(c, topic, partition);
    int64_t slowest = INT64_MAX;
    for (struct map_iter it = {0}; groups && map_next(groups, &it);) {
        const struct series *s = series_find(it.value, partition);
        if (s && s->n > 0 && s->offset >= 0)
            slowest = min_i64(slowest, min_i64(s->offset, reach_of(h, &s->point[s->n - 1])));
    }
    return slowest;
}

/* ---- the file: a magic number, a CRC, and then varints ---- */

enum { POINT_OF_SHARE = 2 }; /* in the place of `follows` */

static void put_number(struct bytes *out, int64_t v)
{
    uint8_t p[10];
    bytes_add(out, p, varint_put(p, (uint64_t)v));
}

static void put_text(struct bytes *out, struct slice s)
{
    put_number(out, (int64_t)s.n);
    bytes_add_slice(out, s);
}

static void put_series(struct bytes *out, const struct series *s)
{
    const int64_t numbers[] = {s->partition, s->shard, s->offset, s->seen_at, s->n};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        put_number(out, numbers[i]);
    for (uint32_t i = 0; i < s->n; i++) {
        put_number(out, s->point[i].time_ms);
        put_number(out, s->point[i].offset);
        put_number(out, s->is_share ? POINT_OF_SHARE : s->point[i].follows);
    }
}

void commits_encode(const struct commits *c, struct bytes *out)
{
    bytes_clear(out);
    bytes_add_be32(out, MAGIC);
    bytes_add_be32(out, 0);
    put_number(out, (int64_t)c->seed);
    put_number(out, (int64_t)c->shards_n);
    for (size_t i = 0; i < c->shards_n; i++) {
        put_number(out, c->shard[i].replica);
        put_number(out, c->shard[i].next);
        put_number(out, c->shard[i].gap_end);
        put_number(out, c->shard[i].doubted);
    }
    for (struct map_iter topic = {0}; map_next(&c->topics, &topic);)
        for (struct map_iter group = {0}; map_next(topic.value, &group);)
            for (struct map_iter it = {0}; map_next(group.value, &it);) {
                put_text(out, topic.key);
                put_text(out, group.key);
                put_series(out, it.value);
            }
    be32_put(out->p + 4, crc32c(0, out->p + 8, out->n - 8));
}

struct input {
    const uint8_t *p, *end;
    bool bad;
};

static int64_t get_number(struct input *in, uint64_t most)
{
    uint64_t v = 0;
    size_t n = in->bad ? 0 : varint_get(in->p, in->end, 10, &v);
    in->p += n;
    in->bad = n == 0 || v > most;
    return in->bad ? 0 : (int64_t)v;
}

static struct slice get_text(struct input *in)
{
    size_t n = (size_t)get_number(in, INT16_MAX);
    in->bad |= n > (size_t)(in->end - in->p);
    struct slice text = slice_of(in->p, in->bad ? 0 : n);
    in->p += text.n;
    return text;
}

static void get_series(struct commits *c, struct input *in)
{
    struct slice topic = get_text(in), group = get_text(in);
    struct series *s = series_of(c, topic, group, (int32_t)get_number(in, INT32_MAX), true);
    in->bad |= !s || s->n;
    if (in->bad)
        return;
    s->shard = (int32_t)get_number(in, SHARDS_MAX);
    s->offset = get_number(in, UINT64_MAX);
    s->seen_at = get_number(in, UINT64_MAX);
    for (int64_t n = get_number(in, COMMITS_SERIES_POINTS_MAX); n > 0 && !in->bad; n--) {
        struct point p = {.time_ms = get_number(in, UINT64_MAX)};
        p.offset = get_number(in, UINT64_MAX);
        int64_t kind = get_number(in, POINT_OF_SHARE);
        p.follows = kind == 1;
        s->is_share = kind == POINT_OF_SHARE;
        MEM_ROOM(s->point, s->n, s->cap, 2);
        s->point[s->n++] = p;
    }
}

struct commits *commits_decode(struct slice bytes, uint64_t seed)
{
    if (bytes.n < 8 || be32_get(bytes.p) != MAGIC ||
        be32_get(bytes.p + 4) != crc32c(0, bytes.p + 8, bytes.n - 8))
        return NULL;
    struct commits *c = commits_new(seed);
    struct input in = {.p = bytes.p + 8, .end = bytes.p + bytes.n};
    bool is_own = (uint64_t)get_number(&in, UINT64_MAX) == seed;
    for (int64_t i = 0, n = get_number(&in, SHARDS_MAX); i < n && !in.bad; i++) {
        struct shard *h = shard_of(c, (size_t)i);
        h->replica = (uint32_t)get_number(&in, UINT32_MAX);
        h->next = get_number(&in, INT64_MAX);
        h->gap_end = get_number(&in, INT64_MAX);
        h->doubted = get_number(&in, INT64_MAX);
    }
    while (!in.bad && in.p < in.end)
        get_series(c, &in);
    if (is_own && !in.bad)
        return c;
    commits_free(c);
    return NULL;
}

#include "attachments/state.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

enum { EXPIRE_STEP = 64 };

static struct slice upload_key(const uint8_t *upload)
{
    return slice_of(upload, OBJECT_ID_BYTES);
}

static struct slice digest_key(const uint8_t *sha256)
{
    return slice_of(sha256, OBJECT_DIGEST_BYTES);
}

struct object_index *object_index_new(uint64_t seed)
{
    struct object_index *ix = MEM_NEW(struct object_index);
    map_init(&ix->by_upload, seed);
    map_init(&ix->by_digest, seed);
    map_init(&ix->sources_by_id, seed);
    for (int state = OBJECT_OPEN; state <= OBJECT_GARBAGE; state++)
        TAILQ_INIT(&ix->list[state]);
    return ix;
}

static void object_free(struct object *o)
{
    mem_free(o->use);
    mem_free(o);
}

void object_index_free(struct object_index *ix)
{
    struct map_iter it = {0};
    if (!ix)
        return;
    while (map_next(&ix->by_upload, &it))
        object_free(it.value);
    for (size_t i = 0; i < ix->sources_n; i++)
        mem_free(ix->source[i]);
    map_free(&ix->by_upload);
    map_free(&ix->by_digest);
    map_free(&ix->sources_by_id);
    mem_free((void *)ix->source);
    mem_free((void *)ix->order);
    mem_free(ix->unknown);
    mem_free(ix);
}

/* ---- digests that were named before their upload ---- */

enum { FILTER_PROBES = 3 };
_Static_assert(OBJECT_FILTER_BYTES * 8 == 1 << 16, "a probe is two bytes of the digest");

void object_unknown_add(struct object_index *ix, const uint8_t *sha256)
{
    if (!ix->unknown)
        ix->unknown = mem_zalloc(OBJECT_FILTER_BYTES, 1);
    for (size_t i = 0; i < FILTER_PROBES; i++) {
        unsigned bit = be16_get(sha256 + 2 * i);
        ix->unknown[bit / 8] |= (uint8_t)(1U << bit % 8);
    }
}

static bool unknown_has(const struct object_index *ix, const uint8_t *sha256)
{
    for (size_t i = 0; ix->unknown && i < FILTER_PROBES; i++) {
        unsigned bit = be16_get(sha256 + 2 * i);
        if (!(ix->unknown[bit / 8] & 1U << bit % 8))
            return false;
    }
    return ix->unknown != NULL;
}

/* ---- applying records ---- */

static void leave_state(struct object_index *ix, struct object *o)
{
    ASSERT(ix->count[o->entry.state] > 0);
    TAILQ_REMOVE(&ix->list[o->entry.state], o, link);
    ix->count[o->entry.state]--;
    if (o->entry.state != OBJECT_STORED)
        return;
    ix->bytes -= (uint64_t)o->entry.size_bytes;
    if (map_get(&ix->by_digest, digest_key(o->entry.sha256)) == o)
        map_remove(&ix->by_digest, digest_key(o->entry.sha256));
}

static void touch(struct object_index *ix, struct object *o)
{
    o->touched_in = ix->sweep;
    o->unused_in = 0;
}

static struct object *apply(struct object_index *ix, const struct object_host *host, int64_t offset,
                            const struct object_entry *e)
{
    struct object *o = map_get(&ix->by_upload, upload_key(e->upload));
    if (o) {
        leave_state(ix, o);
    } else {
        o = MEM_NEW(struct object);
        map_put(&ix->by_upload, upload_key(e->upload), o);
    }
    if (o->entry.state != e->state) {
        o->offset = offset;
        ix->rescan |= e->state == OBJECT_STORED && unknown_has(ix, e->sha256);
    }
    if (o->entry.is_unnamed && !e->is_unnamed)
        o->named_end = offset + 1;
    o->entry = *e;
    o->known_ms = host->now_ms;
    o->age_ms = 0;
    o->claimed = o->named = false;
    touch(ix, o);
    TAILQ_INSERT_TAIL(&ix->list[e->state], o, link);
    ix->count[e->state]++;
    if (e->state == OBJECT_STORED) {
        ix->bytes += (uint64_t)e->size_bytes;
        map_put(&ix->by_digest, digest_key(e->sha256), o);
    }
    return o;
}

static void forget(struct object_index *ix, struct slice key)
{
    struct object *o = map_remove(&ix->by_upload, key);
    if (!o)
        return;
    leave_state(ix, o);
    object_free(o);
}

bool object_index_load(struct object_index *ix, const struct object_host *host, int64_t offset,
                       struct slice key, struct slice value, bool is_unnamed)
{
    struct object_entry e;
    if (!value.p) {
        forget(ix, key);
        return true;
    }
    if (!object_entry_read(value, &e) || !slice_eq(key, upload_key(e.upload)))
        return false;
    e.is_unnamed = is_unnamed;
    struct object *o = apply(ix, host, offset, &e);
    o->may_have_been_named = e.state == OBJECT_STORED && !e.is_unnamed;
    if (!host->time_doubted && host->time_ms > e.time_ms)
        o->age_ms = host->time_ms - e.time_ms;
    return true;
}

static int64_t append_entry(const struct object_host *host, const struct object_entry *e)
{
    uint8_t value[OBJECT_ENTRY_BYTES];
    object_entry_write(e, value);
    return host->append(host->arg, upload_key(e->upload), slice_of(value, sizeof value),
                        e->is_unnamed);
}

void object_save_naming(struct object *o, const struct object_host *host)
{
    if (!o->entry.is_unnamed || !o->may_have_been_named)
        return;
    o->entry.is_unnamed = false;
    o->named_end = append_entry(host, &o->entry) + 1;
}

void object_index_put(struct object_index *ix, const struct object_host *host,
                      const struct object_entry *e)
{
    struct object_entry stamped = *e;
    stamped.time_ms = host->time_ms > 0 ? host->time_ms : 0;
    apply(ix, host, append_entry(host, &stamped), &stamped);
}

/* The wall clock is read only when an entry is loaded, so setting it later has no effect. */
bool object_is_older(const struct object *o, const struct object_host *host, int64_t age_ms)
{
    int64_t known_for_ms = host->now_ms - o->known_ms;
    return known_for_ms >= age_ms ||
           (known_for_ms >= OBJECT_CLOCK_GUARD_MS && o->age_ms >= age_ms - known_for_ms);
}

/* ---- uploads ---- */

static void discard(struct object_index *ix, const struct object_host *host, const struct object *o,
                    uint32_t chunks)
{
    ASSERT(o->entry.state != OBJECT_GARBAGE);
    struct object_entry e = o->entry;
    e.state = OBJECT_GARBAGE;
    e.chunks = chunks;
    object_index_put(ix, host, &e);
}

/* The new entry comes first, so that the content is stored whichever prefix of the log survives. */
static void replace(struct object_index *ix, const struct object_host *host, struct object *old,
                    struct object *upload, const struct object_entry *wanted)
{
    ASSERT(old->entry.state == OBJECT_STORED && upload->entry.state == OBJECT_OPEN);
    struct object_entry e = *wanted;
    e.is_unnamed &= !old->may_have_been_named;
    object_index_put(ix, host, &e);
    mem_free(upload->use);
    upload->may_have_been_named = old->may_have_been_named;
    upload->use = old->use;
    upload->uses_n = old->uses_n;
    upload->uses_cap = old->uses_cap;
    old->use = NULL;
    old->uses_n = old->uses_cap = 0;
    discard(ix, host, old, old->entry.chunks);
}

enum object_written object_index_write(struct object_index *ix, const struct object_host *host,
                                       const struct object_entry *wanted)
{
    struct object *o = map_get(&ix->by_upload, upload_key(wanted->upload));
    bool is_open = o && o->entry.state == OBJECT_OPEN;
    if (wanted->state == OBJECT_OPEN) {
        if (!o && ix->by_upload.n >= OBJECT_ENTRIES_MAX)
            return OBJECT_WRITE_FULL;
        if (!o)
            object_index_put(ix, host, wanted);
        return !o || is_open ? OBJECT_WRITTEN : OBJECT_WRITE_ABANDONED;
    }
    if (wanted->state == OBJECT_GARBAGE) {
        if (is_open)
            discard(ix, host, o, wanted->chunks);
        return OBJECT_WRITTEN;
    }
    struct object *same = map_get(&ix->by_digest, digest_key(wanted->sha256));
    if (!same && !is_open)
        return OBJECT_WRITE_ABANDONED;
    if (same && is_open && host->may_be_lost && host->may_be_lost(host->arg, &same->entry)) {
        replace(ix, host, same, o, wanted);
        return OBJECT_WRITTEN;
    }
    object_index_put(ix, host, same ? &same->entry : wanted);
    if (same && is_open)
        discard(ix, host, o, wanted->chunks);
    return OBJECT_WRITTEN;
}

void object_index_expire(struct object_index *ix, const struct object_host *host)
{
    for (int i = 0; i < EXPIRE_STEP; i++) {
        const struct object *o = TAILQ_FIRST(&ix->list[OBJECT_OPEN]);
        if (!o || !object_is_older(o, host, OBJECT_ABANDONED_MS))
            return;
        discard(ix, host, o, o->entry.chunks);
    }
}

/* ---- lookups ---- */

static enum object_presence presence_of(const struct object *o, const struct object_host *host)
{
    if (!o)
        return OBJECT_ABSENT;
    return o->offset < host->committed ? OBJECT_PRESENT : OBJECT_UNCOMMITTED;
}

enum object_presence object_index_find(const struct object_index *ix,
                                       const struct object_host *host, const uint8_t *sha256,
                                       struct object_entry *out)
{
    const struct object *o = map_get(&ix->by_digest, digest_key(sha256));
    if (o)
        *out = o->entry;
    return presence_of(o, host);
}

enum object_presence object_index_claim(struct object_index *ix, const struct object_host *host,
                                        const uint8_t *sha256)
{
    struct object *o = map_get(&ix->by_digest, digest_key(sha256));
    if (o) {
        touch(ix, o);
        o->claimed = o->may_have_been_named = ix->wanted = true;
    }
    return presence_of(o, host);
}

bool object_index_save_claim(struct object_index *ix, const struct object_host *host,
                             const uint8_t *sha256, bool has_room)
{
    struct object *o = map_get(&ix->by_digest, digest_key(sha256));
    if (has_room)
        object_save_naming(o, host);
    return !o->entry.is_unnamed && o->named_end <= host->committed;
}

/* ---- deleting chunks ---- */

bool object_index_next_drop(struct object_index *ix, const struct object_host *host,
                            struct object_drop *out)
{
    struct object_list *garbage = &ix->list[OBJECT_GARBAGE];
    struct object *o = TAILQ_FIRST(garbage);
    uint32_t chunks = 0;
    out->n = 0;
    for (uint64_t i = 0; i < ix->count[OBJECT_GARBAGE] && i < OBJECT_DROP_UPLOADS_MAX; i++) {
        struct object *next = TAILQ_NEXT(o, link);
        /* An entry that is not committed may be lost, and its object would then exist again. */
        if (o->offset < host->committed && chunks + o->entry.chunks <= OBJECT_DROP_CHUNKS_MAX &&
            (out->n == 0 || o->entry.partition == out->partition)) {
            out->partition = o->entry.partition;
            memcpy(out->upload[out->n].id, o->entry.upload, OBJECT_ID_BYTES);
            out->upload[out->n++].chunks = o->entry.chunks;
            chunks += o->entry.chunks;
            TAILQ_REMOVE(garbage, o, link);
            TAILQ_INSERT_TAIL(garbage, o, link);
        }
        o = next;
    }
    return out->n > 0;
}

void object_index_dropped(struct object_index *ix, const struct object_host *host,
                          const struct object_drop *drop)
{
    for (size_t i = 0; i < drop->n; i++) {
        host->append(host->arg, upload_key(drop->upload[i].id), SLICE_NULL, false);
        forget(ix, upload_key(drop->upload[i].id));
    }
}

struct object_entry *object_index_garbage(const struct object_index *ix, size_t *n)
{
    struct object_entry *entry = mem_zalloc(ix->count[OBJECT_GARBAGE] + 1, sizeof *entry);
    *n = 0;
    for (struct object *o = TAILQ_FIRST(&ix->list[OBJECT_GARBAGE]); o; o = TAILQ_NEXT(o, link))
        entry[(*n)++] = o->entry;
    return entry;
}

bool object_index_has_upload(const struct object_index *ix, const uint8_t *upload)
{
    return map_get(&ix->by_upload, upload_key(upload)) != NULL;
}

struct object_counts object_index_counts(const struct object_index *ix)
{
    return (struct object_counts){.objects = ix->count[OBJECT_STORED],
                                  .bytes = ix->bytes,
                                  .uploads = ix->count[OBJECT_OPEN],
                                  .garbage = ix->count[OBJECT_GARBAGE],
                                  .removed = ix->removed};
}

/* The feed delivers committed entries outside Raft. The controller pushes each entry to all
 * nodes at once, because Raft reports the commit to a voter only with the next heartbeat, which
 * is too slow for a change that waits for every node. Observers, and nodes that missed a push,
 * request the entries after their last one, or the catalogue's image if those are no longer
 * kept. Duplicates are recognized by their index and applied once.
 *
 *   push      u64 previous index, u64 index, u64 term, entry
 *             or empty: there is a new entry to request
 *   request   u8 1, u64 index                               entries
 *             u8 2, u64 image (0: the latest), u64 offset   a chunk of an image
 *   response  u8 1, i32 controller, then per entry u64 index, u64 term, u32 length, bytes
 *             u8 2, u64 image, u64 total size, u64 offset, bytes
 *             u8 3, i32 controller: the entries are gone, request the image
 *
 * Integers are big-endian. Every node that follows Raft keeps the ring of recent entries, so any
 * voter can respond. */
#include "member/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

enum {
    FEED_ENTRIES = 1,
    FEED_IMAGE = 2,
    FEED_BEHIND = 3,
    CALL_MS = 3000,
    PAUSE_MS = 100,
    SOURCE_MS = 1000,
    RING_ENTRIES = 4096, /* recent entries kept for other nodes */
    RING_BYTES = 8 << 20,
    IMAGE_KEPT_MS = 30000,      /* after the last request for it */
    PUSH_MAX_BYTES = 64 * 1024, /* larger entries are pulled over the bulk lane */
    PUSH_HEAD_BYTES = 24,
    ENTRIES_HEAD_BYTES = 5,
    ENTRY_HEAD_BYTES = 20,
    IMAGE_HEAD_BYTES = 25,
};

struct ring_entry {
    uint64_t index, term;
    struct bytes bytes;
};

struct feed {
    struct ring_entry *ring;
    size_t first, n, bytes;
    uint64_t base; /* the ring has every entry after this index */

    struct bytes image; /* served to other nodes in chunks */
    uint64_t image_index;
    int64_t image_used_ms;

    /* State of this node's own requests. */
    uint64_t call; /* ID of the pending call; 0: none */
    bool again;
    int64_t again_ms;
    int32_t source; /* asked instead of the controller, until source_until_ms */
    int64_t source_until_ms;
    uint64_t coming_index;
    struct bytes coming; /* the part of an image received so far */
};

struct feed *feed_new(void)
{
    return MEM_NEW(struct feed);
}

/* ---- The ring ---- */

static struct ring_entry *ring_at(struct feed *f, size_t i)
{
    return &f->ring[(f->first + i) % RING_ENTRIES];
}

static void ring_drop_first(struct feed *f)
{
    struct ring_entry *e = ring_at(f, 0);
    f->base = e->index;
    f->bytes -= e->bytes.n;
    bytes_free(&e->bytes);
    f->first = (f->first + 1) % RING_ENTRIES;
    f->n--;
}

static void push(struct member *m, uint64_t before, uint64_t index, uint64_t term,
                 struct slice entry)
{
    struct member_effect *e = do_put(m, MEMBER_DO_SEND);
    e->message = MEMBER_MOVED;
    if (entry.n > PUSH_MAX_BYTES)
        return;
    bytes_add_be64(&e->body, before);
    bytes_add_be64(&e->body, index);
    bytes_add_be64(&e->body, term);
    bytes_add_slice(&e->body, entry);
}

/* Accepts an entry that arrived through Raft or the feed. */
void feed_take(struct member *m, uint64_t index, uint64_t term, struct slice entry)
{
    struct feed *f = m->feed;
    uint64_t before = m->reached;
    if (!entries_take(m, index, entry) || !m->config.linked)
        return; /* a duplicate, or there are no peers to serve */
    if (m->controller)
        push(m, before, index, term, entry);
    if (!f->ring)
        f->ring = mem_zalloc(RING_ENTRIES, sizeof *f->ring);
    while (f->n && (f->n == RING_ENTRIES || f->bytes + entry.n > RING_BYTES))
        ring_drop_first(f);
    struct ring_entry *e = ring_at(f, f->n++);
    *e = (struct ring_entry){.index = index, .term = term};
    bytes_add_slice(&e->bytes, entry);
    f->bytes += entry.n;
}

/* Empties the ring after a restore, since the entries before the image are unknown. */
void feed_restored(struct member *m)
{
    while (m->feed->n)
        ring_drop_first(m->feed);
    m->feed->base = catalogue_applied_index(m->catalogue);
}

void feed_free(struct feed *f)
{
    while (f->n)
        ring_drop_first(f);
    mem_free(f->ring);
    bytes_free(&f->image);
    bytes_free(&f->coming);
    mem_free(f);
}

/* ---- Serving requests ---- */

static void put_entries(struct member *m, uint64_t after, struct bytes *out)
{
    struct feed *f = m->feed;
    bool kept = after >= f->base;
    bytes_add_u8(out, kept ? FEED_ENTRIES : FEED_BEHIND);
    bytes_add_be32(out, (uint32_t)member_controller(m));
    if (!kept)
        return;
    size_t i = f->n;
    while (i && ring_at(f, i - 1)->index > after)
        i--;
    for (; i < f->n; i++) {
        const struct ring_entry *e = ring_at(f, i);
        if (out->n > ENTRIES_HEAD_BYTES && out->n + e->bytes.n > MEMBER_BLOCK_BYTES)
            return;
        bytes_add_be64(out, e->index);
        bytes_add_be64(out, e->term);
        bytes_add_be32(out, (uint32_t)e->bytes.n);
        bytes_add_slice(out, bytes_slice(&e->bytes));
    }
}

static void put_image(struct member *m, uint64_t image, uint64_t offset, struct bytes *out)
{
    struct feed *f = m->feed;
    if (!f->image.n || (image && image != f->image_index) || !image) {
        bytes_clear(&f->image);
        member_image(m, &f->image);
        f->image_index = catalogue_applied_index(m->catalogue);
        offset = image && image == f->image_index ? offset : 0;
    }
    f->image_used_ms = m->now.boot_ms;
    if (offset > f->image.n)
        offset = 0;
    size_t n = f->image.n - (size_t)offset;
    bytes_add_u8(out, FEED_IMAGE);
    bytes_add_be64(out, f->image_index);
    bytes_add_be64(out, f->image.n);
    bytes_add_be64(out, offset);
    bytes_add(out, f->image.p + offset, n < MEMBER_BLOCK_BYTES ? n : MEMBER_BLOCK_BYTES);
}

void feed_asked(struct member *m, const struct member_event *ev)
{
    struct slice q = ev->body;
    struct member_effect *e = do_put(m, MEMBER_DO_RETURN);
    e->to = ev->to;
    if (q.n == 9 && q.p[0] == FEED_ENTRIES) {
        put_entries(m, be64_get(q.p + 1), &e->body);
    } else if (q.n != 17 || q.p[0] != FEED_IMAGE) {
        e->code = ERR_INVALID;
        bytes_add_str(&e->body, "not a valid feed request");
    } else if (member_is_applying(m)) {
        e->code = ERR_UNAVAILABLE;
        bytes_add_str(&e->body, "a change is being applied");
    } else {
        put_image(m, be64_get(q.p + 1), be64_get(q.p + 9), &e->body);
    }
}

/* ---- Following ---- */

static void ask(struct member *m, struct bytes *body)
{
    struct feed *f = m->feed;
    int32_t to = m->now.boot_ms < f->source_until_ms ? f->source : member_controller(m);
    f->again = to < 0 || to == who_self(m);
    if (f->again) {
        bytes_free(body);
        return;
    }
    struct member_effect *e = do_put(m, MEMBER_DO_CALL);
    f->call = e->id = who_next_id(m);
    e->node = to;
    e->call = MEMBER_FEED;
    e->within_ms = CALL_MS;
    e->body = *body;
}

static void ask_image(struct member *m)
{
    struct feed *f = m->feed;
    struct bytes body = {0};
    bytes_add_u8(&body, FEED_IMAGE);
    bytes_add_be64(&body, f->coming.n ? f->coming_index : 0);
    bytes_add_be64(&body, f->coming.n);
    ask(m, &body);
}

static void ask_entries(struct member *m)
{
    struct bytes body = {0};
    bytes_add_u8(&body, FEED_ENTRIES);
    bytes_add_be64(&body, m->reached);
    ask(m, &body);
}

void feed_pull(struct member *m)
{
    if (!m->config.linked || m->stopping || m->controller)
        return;
    if (m->feed->call)
        m->feed->again = true;
    else
        ask_entries(m);
}

/* The source stays the same during a call, because the chunks of an image must come from one. */
void feed_pull_from(struct member *m, int32_t node)
{
    struct feed *f = m->feed;
    if (!f->call)
        f->source = node;
    if (f->source == node)
        f->source_until_ms = m->now.boot_ms + SOURCE_MS;
    feed_pull(m);
}

void feed_pushed(struct member *m, struct slice body)
{
    bool whole = body.n > PUSH_HEAD_BYTES;
    if (whole && be64_get(body.p) == m->reached && be64_get(body.p + 8) > m->reached)
        feed_take(m, be64_get(body.p + 8), be64_get(body.p + 16),
                  slice_of(body.p + PUSH_HEAD_BYTES, body.n - PUSH_HEAD_BYTES));
    else if (!whole || be64_get(body.p + 8) > m->reached)
        feed_pull(m);
}

/* Returns false if the response is corrupt or has no entries. */
static bool take_entries(struct member *m, struct slice body)
{
    size_t at = ENTRIES_HEAD_BYTES, taken = 0;
    while (body.n - at >= ENTRY_HEAD_BYTES) {
        uint64_t index = be64_get(body.p + at), term = be64_get(body.p + at + 8);
        size_t n = be32_get(body.p + at + 16);
        at += ENTRY_HEAD_BYTES;
        if (n > body.n - at)
            return false;
        feed_take(m, index, term, slice_of(body.p + at, n));
        at += n;
        taken++;
    }
    return taken;
}

/* Accepts a chunk of an image, and restores the image once complete. False: start over later. */
static bool take_image(struct member *m, struct slice body)
{
    struct feed *f = m->feed;
    struct err err;
    if (body.n < IMAGE_HEAD_BYTES)
        return false;
    uint64_t image = be64_get(body.p + 1), total = be64_get(body.p + 9),
             offset = be64_get(body.p + 17);
    if (offset == 0) {
        bytes_clear(&f->coming);
        f->coming_index = image;
    }
    if (image != f->coming_index || offset != f->coming.n || body.n == IMAGE_HEAD_BYTES ||
        total > MEMBER_IMAGE_MAX_BYTES || f->coming.n + body.n - IMAGE_HEAD_BYTES > total)
        return false;
    bytes_add(&f->coming, body.p + IMAGE_HEAD_BYTES, body.n - IMAGE_HEAD_BYTES);
    if (f->coming.n < total)
        return true;
    bool newer;
    int rc = requests_restore(m, bytes_slice(&f->coming), &newer, &err);
    bytes_free(&f->coming);
    f->coming_index = 0;
    if (rc)
        log_event(LOG_ERROR, "main", "the catalogue's image is refused", LOG_T("why", err.msg));
    else if (newer)
        feed_restored(m);
    return rc == 0;
}

bool feed_returned(struct member *m, const struct member_event *ev)
{
    struct feed *f = m->feed;
    struct slice body = ev->body;
    if (!f->call || ev->id != f->call)
        return false;
    f->call = 0;
    f->again_ms = m->now.boot_ms + PAUSE_MS;
    if (ev->code == ERR_DENIED)
        who_end_former(m, true);
    if (ev->code != ERR_OK || body.n < ENTRIES_HEAD_BYTES) {
        f->again = true;
        return true;
    }
    bool image = body.p[0] == FEED_IMAGE;
    bool more = image ? take_image(m, body) : body.p[0] == FEED_ENTRIES && take_entries(m, body);
    if (body.p[0] == FEED_BEHIND || f->coming.n)
        ask_image(m);
    else if (more || f->again)
        ask_entries(m);
    return true;
}

void feed_tick(struct member *m)
{
    struct feed *f = m->feed;
    int64_t now_ms = m->now.boot_ms;
    if (f->image.n && now_ms - f->image_used_ms > IMAGE_KEPT_MS)
        bytes_free(&f->image);
    if (f->again && !f->call && now_ms >= f->again_ms)
        feed_pull(m);
}

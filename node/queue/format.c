#include "queue/format.h"

#include "base/codec.h"
#include "base/map.h"

enum {
    HEAD_VERSION = 0,
    HEAD_VERSION_RESUMED = 1,
    HEAD_VERSION_WORKERS = 2,
    VARINT_MAX_BYTES = 10
};
enum { SPAN_CAUSE = 3, SPAN_GIVEN_UP = 4, SPAN_HAS_NUMBER = 8, SPAN_HAS_KEY = 16 };
enum { SPAN_HAS_LOCK = 32, SPAN_FLAGS = 63 };
enum { LOCK_OF_MEMBER = 1, LOCK_ALONE = 2, LOCK_FLAGS = 3 };

static bool get_bytes(struct slice *in, size_t n, struct slice *out)
{
    if (in->n < n || !in->p)
        return false;
    *out = slice_of(in->p, n);
    *in = slice_of(in->p + n, in->n - n);
    return true;
}

static bool get(struct slice *in, uint64_t most, uint64_t *out)
{
    struct slice taken;
    size_t n = in->n ? varint_get(in->p, slice_end(*in), VARINT_MAX_BYTES, out) : 0;
    return n > 0 && *out <= most && get_bytes(in, n, &taken);
}

static bool get_offset(struct slice *in, int64_t *out)
{
    uint64_t value = 0;
    bool good = get(in, QUEUE_OFFSET_MAX, &value);
    *out = (int64_t)value;
    return good;
}

static void put_text(struct bytes *out, struct slice text)
{
    bytes_add_varint(out, text.n);
    bytes_add_slice(out, text);
}

static bool get_text(struct slice *in, struct slice *out)
{
    uint64_t n;
    return get(in, in->n, &n) && get_bytes(in, (size_t)n, out);
}

/* ---- names and heads ---- */

void queue_name_put(struct bytes *out, const struct queue_name *name)
{
    put_text(out, name->group);
    put_text(out, name->topic);
    bytes_add_varint(out, (uint32_t)name->partition);
}

bool queue_name_get(struct slice *in, struct queue_name *out)
{
    uint64_t partition;
    if (!get_text(in, &out->group) || !get_text(in, &out->topic) || !get(in, INT32_MAX, &partition))
        return false;
    out->partition = (int32_t)partition;
    return true;
}

int queue_name_compare(const struct queue_name *a, const struct queue_name *b)
{
    int order = slice_cmp(a->group, b->group);
    order = order ? order : slice_cmp(a->topic, b->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

void queue_head_put(struct bytes *out, const struct queue_head *head)
{
    uint64_t version = head->resumed_ms ? HEAD_VERSION_RESUMED : HEAD_VERSION;
    if (head->workers_until_ms)
        version = HEAD_VERSION_WORKERS;
    bytes_add_varint(out, version);
    bytes_add(out, head->topic_id, sizeof head->topic_id);
    bytes_add_varint(out, head->token);
    bytes_add_varint(out, head->sequence);
    bytes_add_varint(out, head->redrive);
    bytes_add_varint(out, (uint64_t)head->start);
    bytes_add_varint(out, (uint64_t)head->front);
    bytes_add_varint(out, (uint64_t)head->unfinished);
    bytes_add_varint(out, (uint64_t)head->waiting);
    bytes_add_varint(out, (uint32_t)head->leader_epoch);
    bytes_add_varint(out, (uint32_t)head->partitions_n);
    bytes_add_varint(out, head->ordered);
    if (version >= HEAD_VERSION_RESUMED)
        bytes_add_varint(out, (uint64_t)head->resumed_ms);
    if (version >= HEAD_VERSION_WORKERS)
        bytes_add_varint(out, (uint64_t)head->workers_until_ms);
}

bool queue_head_get(struct slice *in, struct queue_head *out)
{
    uint64_t version, epoch, partitions_n, ordered;
    struct slice id;
    if (!get(in, HEAD_VERSION_WORKERS, &version) || !get_bytes(in, sizeof out->topic_id, &id) ||
        !get(in, UINT64_MAX, &out->token) || !get(in, UINT64_MAX, &out->sequence) ||
        !get(in, UINT64_MAX, &out->redrive) || !get_offset(in, &out->start) ||
        !get_offset(in, &out->front) || !get_offset(in, &out->unfinished) ||
        !get_offset(in, &out->waiting) || !get(in, INT32_MAX, &epoch) ||
        !get(in, INT32_MAX, &partitions_n) || !get(in, 1, &ordered))
        return false;
    memcpy(out->topic_id, id.p, id.n);
    out->leader_epoch = (int32_t)epoch;
    out->partitions_n = (int32_t)partitions_n;
    out->ordered = ordered != 0;
    out->resumed_ms = out->workers_until_ms = 0;
    return (version < HEAD_VERSION_RESUMED || get_offset(in, &out->resumed_ms)) &&
           (version < HEAD_VERSION_WORKERS || get_offset(in, &out->workers_until_ms));
}

void queue_head_put_stored(struct bytes *out, const struct queue_head *head)
{
    struct queue_head plain = *head;
    plain.workers_until_ms = 0;
    queue_head_put(out, &plain);
    if (head->workers_until_ms)
        bytes_add_varint(out, (uint64_t)head->workers_until_ms);
}

bool queue_head_get_stored(struct slice value, struct queue_head *out)
{
    return queue_head_get(&value, out) &&
           (value.n == 0 || get_offset(&value, &out->workers_until_ms));
}

/* ---- pages ---- */

uint64_t queue_holder(struct slice name)
{
    return hash_bytes(name, 0); /* it is stored, so its seed is fixed */
}

static void put_lock(struct bytes *page, const struct queue_stored_lock *lock)
{
    bytes_add_varint(page,
                     (lock->is_member ? LOCK_OF_MEMBER : 0U) | (lock->is_alone ? LOCK_ALONE : 0U));
    bytes_add_varint(page, (uint64_t)lock->until_ms);
    bytes_add_be64(page, lock->holder);
}

static bool get_lock(struct slice *page, struct queue_stored_lock *out)
{
    uint64_t flags;
    struct slice holder;
    if (!get(page, LOCK_FLAGS, &flags) || !get_offset(page, &out->until_ms) ||
        !get_bytes(page, sizeof out->holder, &holder))
        return false;
    out->holder = be64_get(holder.p);
    out->is_member = (flags & LOCK_OF_MEMBER) != 0;
    out->is_alone = (flags & LOCK_ALONE) != 0;
    return true;
}

void queue_span_put(struct bytes *page, uint16_t *next, const struct queue_stored_span *span)
{
    bytes_add_varint(page, (uint64_t)(span->first - *next));
    bytes_add_varint(page, (uint64_t)(span->last - span->first));
    bytes_add_varint(page, span->deliveries);
    bytes_add_varint(page, span->cause | (span->given_up ? SPAN_GIVEN_UP : 0U) |
                               (span->number ? SPAN_HAS_NUMBER : 0U) |
                               (span->key ? SPAN_HAS_KEY : 0U) |
                               (span->lock.until_ms ? SPAN_HAS_LOCK : 0U));
    if (span->number)
        bytes_add_varint(page, (uint64_t)span->number);
    if (span->lock.until_ms)
        put_lock(page, &span->lock);
    if (span->key)
        bytes_add_be64(page, span->key);
    *next = (uint16_t)(span->last + 1);
}

bool queue_span_get(struct slice *page, uint16_t *next, struct queue_stored_span *out)
{
    uint64_t gap, more, deliveries, flags;
    struct slice key;
    if (!get(page, QUEUE_PAGE_OFFSETS, &gap) || !get(page, QUEUE_PAGE_OFFSETS, &more) ||
        *next + gap + more >= QUEUE_PAGE_OFFSETS || !get(page, INT16_MAX, &deliveries) ||
        !get(page, SPAN_FLAGS, &flags))
        return false;
    *out = (struct queue_stored_span){.first = (uint16_t)(*next + gap),
                                      .last = (uint16_t)(*next + gap + more),
                                      .deliveries = (uint16_t)deliveries,
                                      .cause = (uint8_t)(flags & SPAN_CAUSE),
                                      .given_up = (flags & SPAN_GIVEN_UP) != 0};
    *next = (uint16_t)(out->last + 1);
    if (flags & SPAN_HAS_NUMBER && !get_offset(page, &out->number))
        return false;
    if (flags & SPAN_HAS_LOCK && !get_lock(page, &out->lock))
        return false;
    if (!(flags & SPAN_HAS_KEY))
        return true;
    if (more > 0 || !get_bytes(page, sizeof out->key, &key))
        return false;
    out->key = be64_get(key.p);
    return true;
}

bool queue_page_is_valid(struct slice page)
{
    struct queue_stored_span span;
    uint16_t next = 0;
    bool good = page.n <= QUEUE_PAGE_MAX_BYTES;
    while (good && page.n > 0)
        good = queue_span_get(&page, &next, &span);
    return good;
}

void queue_page_put_unlocked(struct bytes *out, struct slice page)
{
    struct queue_stored_span span;
    uint16_t next_in = 0, next_out = 0;
    while (page.n > 0 && queue_span_get(&page, &next_in, &span)) {
        span.lock.until_ms = 0;
        queue_span_put(out, &next_out, &span);
    }
}

void queue_pages_add(struct bytes *out, int64_t number, struct slice page)
{
    bytes_add_varint(out, (uint64_t)number);
    put_text(out, page);
}

bool queue_pages_next(struct slice *pages, int64_t *number, struct slice *page)
{
    return get_offset(pages, number) && *number < QUEUE_OFFSET_MAX / QUEUE_PAGE_OFFSETS &&
           get_text(pages, page);
}

bool queue_state_get(struct slice in, struct queue_state *out)
{
    if (!queue_name_get(&in, &out->name) || !queue_head_get(&in, &out->head))
        return false;
    out->pages = in;
    while (in.n > 0) {
        struct slice page;
        int64_t number;
        if (!queue_pages_next(&in, &number, &page) || !queue_page_is_valid(page))
            return false;
    }
    return true;
}

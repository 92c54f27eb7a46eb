#include "events/cursor.h"

#include "base/base64.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "events/read/limits.h"
#include "policy/limits.h"
#include "wire/cursor_commit.h"

enum { VERSION = 1, VERSION_STAMPED = 2 };
enum { VERSION_BITS = 7, ORDER_BITS = 6, TIME_BITS = 61, CRC_BYTES = 4 };

static uint32_t hash_of(struct slice s)
{
    return crc32c(0, s.p, s.n);
}

static struct cursor_topic *append(struct cursor *c, uint32_t name_hash, uint32_t id_hash)
{
    c->topic = mem_realloc(c->topic, (c->n + 1) * sizeof *c->topic);
    c->topic[c->n] = (struct cursor_topic){.name_hash = name_hash, .id_hash = id_hash};
    return &c->topic[c->n++];
}

struct cursor_topic *cursor_add(struct cursor *c, struct slice name, const uint8_t id[16])
{
    return append(c, hash_of(name), hash_of(slice_of(id, 16)));
}

void cursor_grow(struct cursor_topic *t, int32_t n, int64_t offset)
{
    if (n > t->n)
        t->position = mem_realloc(t->position, (size_t)n * sizeof *t->position);
    while (t->n < n)
        t->position[t->n++] = (struct position){offset, -1};
}

const struct cursor_topic *cursor_find(const struct cursor *c, struct slice name)
{
    uint32_t hash = hash_of(name);
    for (size_t i = 0; i < c->n; i++)
        if (c->topic[i].name_hash == hash)
            return &c->topic[i];
    return NULL;
}

bool cursor_has_id(const struct cursor_topic *t, const uint8_t id[16])
{
    return t->id_hash == hash_of(slice_of(id, 16));
}

static size_t count_in_topic(const struct cursor_topic *t, int64_t offset)
{
    size_t n = 0;
    for (int32_t i = 0; i < t->n; i++)
        n += t->position[i].offset == offset;
    return n;
}

size_t cursor_count(const struct cursor *c, int64_t offset)
{
    size_t n = 0;
    for (size_t i = 0; i < c->n; i++)
        n += count_in_topic(&c->topic[i], offset);
    return n;
}

void cursor_free(struct cursor *c)
{
    for (size_t i = 0; i < c->n; i++)
        mem_free(c->topic[i].position);
    mem_free(c->topic);
    *c = (struct cursor){0};
}

/* ---- writing ---- */

struct bit_writer {
    struct bytes *out;
    uint64_t pending;
    unsigned pending_bits; /* below 8 between calls */
};

static unsigned bit_length(uint64_t v)
{
    return v == 0 ? 0 : 64 - (unsigned)__builtin_clzll(v);
}

static void put_bits(struct bit_writer *w, uint64_t v, unsigned bits)
{
    bytes_reserve(w->out, 9);
    while (bits > 0) {
        unsigned n = bits < 32 ? bits : 32;
        bits -= n;
        w->pending = w->pending << n | (v >> bits & ((UINT64_C(1) << n) - 1));
        for (w->pending_bits += n; w->pending_bits >= 8; w->pending_bits -= 8)
            w->out->p[w->out->n++] = (uint8_t)(w->pending >> (w->pending_bits - 8));
    }
}

static void put_number(struct bit_writer *w, uint64_t v, unsigned order)
{
    v += UINT64_C(1) << order;
    put_bits(w, 0, bit_length(v) - 1 - order);
    put_bits(w, v, bit_length(v));
}

/* The order that gives the shortest code is close to the median length of the differences. */
static unsigned best_order(const struct cursor_topic *t)
{
    int32_t count[65] = {0}, seen = 0;
    unsigned length = 0;
    for (int32_t i = 0; i < t->n; i++)
        count[bit_length(
            zigzag_encode(t->position[i].offset - (i > 0 ? t->position[i - 1].offset : 0)))]++;
    while (2 * (seen += count[length]) < t->n)
        length++;
    return length;
}

static void put_topic(struct bit_writer *w, const struct cursor_topic *t)
{
    struct position last = {0};
    unsigned order = best_order(t);
    put_bits(w, t->name_hash, 32);
    put_bits(w, t->id_hash, 32);
    put_number(w, (uint64_t)t->n, 0);
    put_bits(w, order, ORDER_BITS);
    for (int32_t i = 0; i < t->n; last = t->position[i++]) {
        put_number(w, zigzag_encode(t->position[i].offset - last.offset), order);
        put_number(w, zigzag_encode((int64_t)t->position[i].epoch - last.epoch), 0);
    }
    if (count_in_topic(t, POSITION_DEFERRED) > 0)
        put_bits(w, (uint64_t)t->deferred_ms, TIME_BITS);
}

void cursor_write(const struct cursor *c, struct bytes *scratch, struct bytes *out)
{
    struct bit_writer w = {.out = scratch};
    bytes_clear(scratch);
    put_bits(&w, c->stamp != CURSOR_STAMP_NONE ? VERSION_STAMPED : VERSION, VERSION_BITS);
    if (c->stamp != CURSOR_STAMP_NONE)
        put_bits(&w, (uint64_t)c->stamp, TIME_BITS);
    put_bits(&w, c->backward, 1);
    put_number(&w, c->n, 0);
    for (size_t i = 0; i < c->n; i++)
        put_topic(&w, &c->topic[i]);
    put_bits(&w, 0, (8 - w.pending_bits) % 8);
    bytes_add_be32(scratch, hash_of(bytes_slice(scratch)));
    base64url_add_public(out, bytes_slice(scratch));
}

/* ---- reading ---- */

struct bit_reader {
    struct slice in;
    size_t at; /* in bits */
    bool failed;
};

static uint64_t get_bits(struct bit_reader *r, unsigned bits)
{
    uint64_t v = 0;
    r->failed |= r->at + bits > r->in.n * 8;
    for (; bits > 0 && !r->failed; bits--, r->at++)
        v = v << 1 | (uint64_t)(r->in.p[r->at / 8] >> (7 - r->at % 8) & 1);
    return v;
}

/* The result is below 2^63. */
static uint64_t get_number(struct bit_reader *r, unsigned order)
{
    unsigned bits = order;
    while (!r->failed && get_bits(r, 1) == 0)
        bits++;
    r->failed |= bits > 62;
    if (r->failed)
        return 0;
    return (UINT64_C(1) << bits | get_bits(r, bits)) - (UINT64_C(1) << order);
}

static void get_topic(struct bit_reader *r, struct cursor *c)
{
    uint32_t name_hash = (uint32_t)get_bits(r, 32);
    struct cursor_topic *t = append(c, name_hash, (uint32_t)get_bits(r, 32));
    uint64_t n = get_number(r, 0);
    unsigned order = (unsigned)get_bits(r, ORDER_BITS);
    int64_t offset = 0, epoch = 0;
    r->failed |= n == 0 || n > POLICY_PARTITIONS_MAX;
    cursor_grow(t, r->failed ? 0 : (int32_t)n, 0);
    for (int32_t i = 0; i < t->n && !r->failed; i++) {
        offset += zigzag_decode(get_number(r, order));
        epoch += zigzag_decode(get_number(r, 0));
        r->failed |= (offset < POSITION_START && offset != POSITION_DEFERRED) ||
                     offset > POSITION_MAX || epoch < -1 || epoch > INT32_MAX;
        t->position[i] = (struct position){offset, (int32_t)epoch};
    }
    if (count_in_topic(t, POSITION_DEFERRED) > 0)
        t->deferred_ms = (int64_t)get_bits(r, TIME_BITS);
}

static bool get_cursor(struct slice in, struct cursor *out)
{
    struct bit_reader r = {.in = slice_of(in.p, in.n - CRC_BYTES)};
    uint64_t version = get_bits(&r, VERSION_BITS);
    if (hash_of(r.in) != be32_get(in.p + r.in.n) ||
        (version != VERSION && version != VERSION_STAMPED))
        return false;
    if (version == VERSION_STAMPED) {
        out->stamp = (int64_t)get_bits(&r, TIME_BITS);
        r.failed |= out->stamp < CURSOR_STAMP_FIRST || out->stamp > CURSOR_STAMP_MAX;
    }
    out->backward = get_bits(&r, 1) != 0;
    uint64_t n = get_number(&r, 0);
    r.failed |= n == 0 || n > READ_TOPICS_MAX;
    while (!r.failed && out->n < n)
        get_topic(&r, out);
    return !r.failed && (r.at + 7) / 8 == r.in.n;
}

int cursor_read(struct slice text, struct cursor *out, struct err *err)
{
    uint8_t raw[READ_CURSOR_MAX_BYTES / 4 * 3];
    size_t n = 0;
    *out = (struct cursor){0};
    if (text.n > 0 && text.p[0] == CURSOR_LISTING_MARK)
        text = slice_of(text.p + 1, text.n - 1);
    if (base64url_get_public(text, raw, sizeof raw, &n) && n > CRC_BYTES &&
        get_cursor(slice_of(raw, n), out))
        return 0;
    cursor_free(out);
    return err_set(err, ERR_INVALID,
                   "the cursor is damaged or incomplete: pass it exactly as it was received");
}

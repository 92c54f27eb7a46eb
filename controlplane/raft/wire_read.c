/* Bytes of another node: nothing in them is believed before it is checked. */
#include "raft/wire.h"

#include "base/check.h"
#include "base/codec.h"

#include <string.h>

enum { CONFIGURATION_FORMAT = 1 }; /* of libraft's own encoding, in entries */

static const uint64_t NUMBER_MAX = UINT64_C(1) << 62; /* no sum of two runs over */

/* Reads from the front; where it runs out, or a number is out of its range, `bad` stays set. */
struct reader {
    const uint8_t *p, *end;
    bool bad;
};

static const uint8_t *take(struct reader *r, size_t n)
{
    const uint8_t *p = r->p;

    if (r->bad || (size_t)(r->end - r->p) < n) {
        r->bad = true;
        return NULL;
    }
    r->p += n;
    return p;
}

static uint64_t take_number(struct reader *r, uint64_t min)
{
    const uint8_t *p = take(r, 8);
    uint64_t v = p != NULL ? be64_get(p) : 0;

    r->bad |= v < min || v > NUMBER_MAX;
    return r->bad ? 0 : v;
}

/* Ids are any 64 bits but 0. */
static uint64_t take_id(struct reader *r)
{
    const uint8_t *p = take(r, 8);
    uint64_t v = p != NULL ? be64_get(p) : 0;

    r->bad |= v == 0;
    return v;
}

static uint32_t take_be32(struct reader *r, uint32_t max)
{
    const uint8_t *p = take(r, 4);
    uint32_t v = p != NULL ? be32_get(p) : 0;

    r->bad |= v > max;
    return r->bad ? 0 : v;
}

static uint8_t take_u8(struct reader *r, uint8_t max)
{
    const uint8_t *p = take(r, 1);
    uint8_t v = p != NULL ? *p : 0;

    r->bad |= v > max;
    return r->bad ? 0 : v;
}

static uint64_t le64(const uint8_t *p)
{
    uint64_t v = 0;

    for (int i = 7; i >= 0; i--)
        v = v << 8 | p[i];
    return v;
}

/* A configuration in libraft's own encoding, as entries carry it; libraft reads it back without
 * looking at its end. */
static bool is_configuration(const uint8_t *p, size_t n)
{
    const uint8_t *end = p + n;

    if (n < 9 || p[0] != CONFIGURATION_FORMAT)
        return false;
    uint64_t count = le64(p + 1);

    if (count == 0 || count > RAFT_SNAPSHOT_SERVERS_MAX)
        return false;
    p += 9;
    for (uint64_t i = 0; i < count; i++) {
        if (end - p < 8 || le64(p) == 0)
            return false;
        p += 8;
        const uint8_t *zero = memchr(p, 0, (size_t)(end - p));

        if (zero == NULL || zero - p > RAFT_ADDRESS_MAX || end - zero < 2 || zero[1] > RAFT_SPARE)
            return false;
        p = zero + 2;
    }
    return true;
}

/* Looks over the entries without keeping anything; *bytes: of their data together. */
static void check_entries(struct reader r, uint32_t n, uint64_t term, size_t *bytes,
                          struct reader *after)
{
    uint64_t last = 1;

    *bytes = 0;
    for (uint32_t i = 0; i < n && !r.bad; i++) {
        uint64_t entry_term = take_number(&r, 1);
        uint8_t type = take_u8(&r, RAFT_CHANGE);
        uint32_t length = take_be32(&r, RAFT_ENTRY_BYTES_MAX);
        const uint8_t *p = take(&r, length);

        r.bad |= entry_term < last || entry_term > term || type < RAFT_COMMAND || length == 0 ||
                 length % 8 != 0;
        if (!r.bad && type == RAFT_CHANGE)
            r.bad = !is_configuration(p, length);
        last = entry_term;
        *bytes += length;
    }
    *after = r;
}

static void take_entries(struct reader *r, struct raft_append_entries *a)
{
    uint32_t n = take_be32(r, RAFT_WIRE_ENTRIES_MAX);
    struct reader after;
    size_t bytes;

    a->entries = NULL;
    a->n_entries = n;
    check_entries(*r, n, a->term, &bytes, &after);
    if (after.bad || bytes > RAFT_ENTRY_BYTES_MAX || after.p != after.end)
        r->bad = true;
    if (r->bad || n == 0)
        return;
    uint8_t *batch = raft_malloc(bytes);

    a->entries = raft_calloc(n, sizeof *a->entries);
    ASSERT(batch != NULL && a->entries != NULL);
    for (uint32_t i = 0, at = 0; i < n; i++) {
        struct raft_entry *e = &a->entries[i];

        e->term = take_number(r, 1);
        e->type = take_u8(r, RAFT_CHANGE);
        e->buf.len = take_be32(r, RAFT_ENTRY_BYTES_MAX);
        e->buf.base = batch + at;
        e->batch = batch;
        memcpy(e->buf.base, take(r, e->buf.len), e->buf.len);
        at += (uint32_t)e->buf.len;
    }
}

static void take_append(struct reader *r, struct raft_append_entries *a)
{
    a->term = take_number(r, 1);
    a->prev_log_index = take_number(r, 0);
    a->prev_log_term = take_number(r, 0);
    a->leader_commit = take_number(r, 0);
    r->bad |= a->prev_log_term > a->term || (a->prev_log_index == 0) != (a->prev_log_term == 0);
    if (!r->bad)
        take_entries(r, a);
}

static void take_configuration(struct reader *r, struct raft_configuration *c)
{
    const uint8_t *p = take(r, 2);
    unsigned n = p != NULL ? be16_get(p) : 0;

    r->bad |= n == 0 || n > RAFT_SNAPSHOT_SERVERS_MAX;
    for (unsigned i = 0; i < n && !r->bad; i++) {
        char address[RAFT_ADDRESS_MAX + 1];
        uint64_t id = take_id(r);
        uint8_t role = take_u8(r, RAFT_SPARE);
        uint8_t length = take_u8(r, RAFT_ADDRESS_MAX);

        p = take(r, length);
        if (p == NULL || memchr(p, 0, length) != NULL) {
            r->bad = true;
            break;
        }
        memcpy(address, p, length);
        address[length] = '\0';
        r->bad |= raft_configuration_add(c, id, address, role) != 0;
    }
}

/* What stands before the data; r is at the data then. The configuration is the caller's to close.
 */
static void take_snapshot_head(struct reader *r, struct raft_install_snapshot *s)
{
    raft_configuration_init(&s->conf);
    s->term = take_number(r, 1);
    s->last_index = take_number(r, 1);
    s->last_term = take_number(r, 1);
    take_configuration(r, &s->conf);
    s->conf_index = take_number(r, 0);
    s->data = (struct raft_buffer){.len = take_be32(r, RAFT_WIRE_SNAPSHOT_MAX)};
    r->bad |= s->last_term > s->term || s->conf_index > s->last_index ||
              s->data.len != (size_t)(r->end - r->p);
}

static void take_snapshot(struct reader *r, struct raft_install_snapshot *s)
{
    take_snapshot_head(r, s);
    if (r->bad) {
        raft_configuration_close(&s->conf);
        return;
    }
    s->data.base = raft_malloc(s->data.len > 0 ? s->data.len : 1);
    ASSERT(s->data.base != NULL);
    if (s->data.len > 0)
        memcpy(s->data.base, take(r, s->data.len), s->data.len);
}

static void take_vote(struct reader *r, struct raft_request_vote *v)
{
    v->term = take_number(r, 1);
    v->candidate_id = take_id(r);
    v->last_log_index = take_number(r, 0);
    v->last_log_term = take_number(r, 0);
    v->disrupt_leader = take_u8(r, 1);
    v->pre_vote = take_u8(r, 1);
    r->bad |= v->last_log_term > v->term;
}

static void take_fields(struct reader *r, struct raft_message *m)
{
    switch (m->type) {
    case RAFT_IO_APPEND_ENTRIES:
        take_append(r, &m->append_entries);
        break;
    case RAFT_IO_APPEND_ENTRIES_RESULT:
        m->append_entries_result.term = take_number(r, 0);
        m->append_entries_result.rejected = take_number(r, 0);
        m->append_entries_result.last_log_index = take_number(r, 0);
        break;
    case RAFT_IO_REQUEST_VOTE:
        take_vote(r, &m->request_vote);
        break;
    case RAFT_IO_REQUEST_VOTE_RESULT:
        m->request_vote_result.term = take_number(r, 0);
        m->request_vote_result.vote_granted = take_u8(r, 1);
        m->request_vote_result.pre_vote = (raft_tribool)take_u8(r, raft_tribool_false);
        break;
    case RAFT_IO_INSTALL_SNAPSHOT:
        take_snapshot(r, &m->install_snapshot);
        break;
    case RAFT_IO_TIMEOUT_NOW:
        m->timeout_now.term = take_number(r, 1);
        m->timeout_now.last_log_index = take_number(r, 0);
        m->timeout_now.last_log_term = take_number(r, 0);
        break;
    default:
        r->bad = true;
    }
}

int raft_wire_decode(struct slice in, struct raft_message *out, struct err *e)
{
    struct reader r = {.p = in.p, .end = slice_end(in)};
    uint8_t version = take_u8(&r, UINT8_MAX);

    *out = (struct raft_message){.type = take_u8(&r, UINT8_MAX)};
    if (r.bad || version != RAFT_WIRE_VERSION)
        return err_set(e, ERR_INVALID, "not a Raft message of version %d", RAFT_WIRE_VERSION);
    take_fields(&r, out);
    /* Those that allocate have looked at their own end before. */
    if (r.bad || r.p != r.end) {
        unsigned type = out->type;

        *out = (struct raft_message){0};
        return err_set(e, ERR_INVALID, "a Raft message of type %u is malformed", type);
    }
    return 0;
}

void raft_wire_release(struct raft_message *m)
{
    if (m->type == RAFT_IO_APPEND_ENTRIES && m->append_entries.n_entries > 0) {
        raft_free(m->append_entries.entries[0].batch);
        raft_free(m->append_entries.entries);
    }
    if (m->type == RAFT_IO_INSTALL_SNAPSHOT) {
        raft_configuration_close(&m->install_snapshot.conf);
        raft_free(m->install_snapshot.data.base);
    }
    *m = (struct raft_message){0};
}

/* ---- chunks, at the receiver ---- */

struct chunk {
    uint64_t id;
    uint32_t number, count, chunk_bytes, total_bytes;
    struct slice data;
};

static bool chunk_read(struct slice in, struct chunk *c)
{
    struct reader r = {.p = in.p, .end = slice_end(in)};
    uint8_t version = take_u8(&r, UINT8_MAX);
    uint8_t type = take_u8(&r, UINT8_MAX);

    c->id = take_id(&r);
    c->number = take_be32(&r, RAFT_WIRE_CHUNKS_MAX - 1);
    c->count = take_be32(&r, RAFT_WIRE_CHUNKS_MAX);
    c->chunk_bytes = take_be32(&r, RAFT_WIRE_SNAPSHOT_MAX);
    c->total_bytes = take_be32(&r, RAFT_WIRE_SNAPSHOT_MAX);
    if (r.bad || version != RAFT_WIRE_VERSION || type != RAFT_WIRE_CHUNK || c->chunk_bytes == 0 ||
        c->total_bytes == 0 || c->number >= c->count ||
        (c->total_bytes - 1) / c->chunk_bytes + 1 != c->count)
        return false;
    uint32_t left = c->total_bytes - c->number * c->chunk_bytes;

    c->data = slice_of(r.p, (size_t)(r.end - r.p));
    return c->data.n == (left < c->chunk_bytes ? left : c->chunk_bytes);
}

static void drop_buffers(struct raft_wire_assembly *a)
{
    raft_free(a->p);
    raft_free(a->seen);
    a->p = NULL;
    a->seen = NULL;
}

void raft_wire_assembler_expire(struct raft_wire_assembler *a, uint64_t now_ms)
{
    for (unsigned i = 0; i < RAFT_WIRE_ASSEMBLIES_MAX; i++) {
        struct raft_wire_assembly *s = &a->slot[i];

        if (s->id == 0 || now_ms - s->fed_ms < RAFT_WIRE_ASSEMBLY_MS)
            continue;
        drop_buffers(s);
        s->id = 0;
    }
}

void raft_wire_assembler_free(struct raft_wire_assembler *a)
{
    for (unsigned i = 0; i < RAFT_WIRE_ASSEMBLIES_MAX; i++)
        drop_buffers(&a->slot[i]);
    *a = (struct raft_wire_assembler){0};
}

/* The sender's slot, else an empty one, else the one that was fed longest ago. */
static struct raft_wire_assembly *slot_of(struct raft_wire_assembler *a, uint64_t from)
{
    struct raft_wire_assembly *best = &a->slot[0];

    for (unsigned i = 0; i < RAFT_WIRE_ASSEMBLIES_MAX; i++) {
        struct raft_wire_assembly *s = &a->slot[i];

        if (s->id != 0 && s->from == from)
            return s;
        if (best->id != 0 && (s->id == 0 || s->fed_ms < best->fed_ms))
            best = s;
    }
    return best;
}

static void slot_begin(struct raft_wire_assembly *s, uint64_t from, const struct chunk *c)
{
    drop_buffers(s);
    *s = (struct raft_wire_assembly){.from = from,
                                     .id = c->id,
                                     .total_bytes = c->total_bytes,
                                     .chunk_bytes = c->chunk_bytes,
                                     .count = c->count,
                                     .missing = c->count};
    s->p = raft_malloc(c->total_bytes);
    s->seen = raft_calloc((c->count + 7) / 8, 1);
    ASSERT(s->p != NULL && s->seen != NULL);
}

/* The whole message stands in s->p, which becomes the snapshot's data: nothing is held twice. */
static int finish(struct raft_wire_assembly *s, struct raft_message *out, struct err *e)
{
    struct reader r = {.p = s->p, .end = s->p + s->total_bytes};
    struct raft_install_snapshot *i = &out->install_snapshot;
    uint8_t version = take_u8(&r, UINT8_MAX);

    *out = (struct raft_message){.type = take_u8(&r, UINT8_MAX)};
    r.bad |= version != RAFT_WIRE_VERSION || out->type != RAFT_IO_INSTALL_SNAPSHOT;
    if (!r.bad) {
        take_snapshot_head(&r, i);
        if (r.bad)
            raft_configuration_close(&i->conf);
    }
    if (r.bad) {
        drop_buffers(s);
        *out = (struct raft_message){0};
        return err_set(e, ERR_INVALID, "the chunks of a snapshot do not form a valid message");
    }
    memmove(s->p, r.p, i->data.len);
    i->data.base = s->p;
    s->p = NULL;
    drop_buffers(s);
    return 1;
}

int raft_wire_assemble(struct raft_wire_assembler *a, uint64_t from, struct slice chunk,
                       uint64_t now_ms, struct raft_message *out, struct err *e)
{
    struct chunk c;
    struct raft_wire_assembly *s;

    if (!chunk_read(chunk, &c))
        return err_set(e, ERR_INVALID, "not a chunk of a Raft snapshot");
    raft_wire_assembler_expire(a, now_ms);
    s = slot_of(a, from);
    if (s->id != 0 && s->from == from && c.id < s->id)
        return 0;
    if (s->id != c.id || s->from != from)
        slot_begin(s, from, &c);
    s->fed_ms = now_ms;
    if (s->p == NULL)
        return 0;
    if (c.total_bytes != s->total_bytes || c.chunk_bytes != s->chunk_bytes) {
        drop_buffers(s);
        return err_set(e, ERR_INVALID, "the chunks of a Raft snapshot contradict each other");
    }
    uint8_t bit = (uint8_t)(1u << (c.number % 8));

    if ((s->seen[c.number / 8] & bit) != 0)
        return 0;
    s->seen[c.number / 8] |= bit;
    memcpy(s->p + (size_t)c.number * s->chunk_bytes, c.data.p, c.data.n);
    return --s->missing == 0 ? finish(s, out, e) : 0;
}

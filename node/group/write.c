/* The write cycle: records wait in batches, batches go to the log, and when the high watermark has
 * passed one, what its records say becomes true. Who waits for one stands in a queue: cycle.c. */
#include "base/minmax.h"
#include "base/poison.h"
#include "base/saturate.h"
#include "group/internal.h"
#include "group/pieces.h"

enum {
    SPARES_MAX = GROUP_BATCHES_MAX + 1,
    SPARE_MAX_BYTES = 32 << 10, /* kept by one, and counted in the node's memory */
};

/* ---- batches ---- */

static struct write_batch *batch_new(struct store *st)
{
    struct write_batch *b = st->spare;
    if (b) {
        unpoison_region(b, sizeof *b);
        st->spare = b->next;
        st->spares_n--;
    } else {
        b = MEM_NEW(struct write_batch);
        wire_batch_builder_init(&b->builder, WIRE_CODEC_NONE);
    }
    b->next = NULL;
    b->end_offset = -1;
    *(st->last ? &st->last->next : &st->first) = b;
    st->last = b;
    if (st->waiting == NULL)
        st->waiting = b;
    return b;
}

/* Batches belong to no client, and count only in the node's total. */
static void batch_count(const struct group_shard *s, struct write_batch *b, size_t bytes)
{
    if (s->config.memory)
        share_add(s->config.memory, s->nobody, (int64_t)bytes - b->memory_bytes);
    b->memory_bytes = (int64_t)bytes;
}

static void batch_free(const struct store *st, struct write_batch *b)
{
    batch_count(st->shard, b, 0);
    wire_batch_builder_free(&b->builder);
    mem_free(b->note);
    mem_free(b);
}

/* The notes are gone already. */
static void batch_drop_first(struct store *st)
{
    struct write_batch *b = st->first;
    st->first = b->next;
    if (st->first == NULL)
        st->last = NULL;
    b->notes_n = 0;
    if (st->spares_n == SPARES_MAX || b->memory_bytes > SPARE_MAX_BYTES) {
        batch_free(st, b);
        return;
    }
    b->next = st->spare;
    st->spare = b;
    st->spares_n++;
    poison_region(b, sizeof *b);
}

bool write_has_room(const struct store *st, uint64_t bytes, uint64_t max_bytes)
{
    struct share *total = st->shard->config.memory;
    if (total && st->waiting_bytes > GROUP_PENDING_ASSURED_BYTES && share_refuses_growth(total, 0))
        return false;
    return st->waiting_bytes + bytes <= max_bytes;
}

static size_t batch_max(const struct group_config *config)
{
    size_t asked = config->batch_max_bytes;
    return asked && asked < GROUP_BATCH_MAX_BYTES ? asked : GROUP_BATCH_MAX_BYTES;
}

/* Who holds the state in a record. The name is stored in a header, which Kafka's tools
 * ignore. */
struct naming {
    const struct holder *holder; /* NULL: none is named */
    /* The log starts at a batch, so one record of a group in each batch is enough. This is
     * group.holder_seq, or NULL if the record must name the holder in any case. */
    uint64_t *named_seq;
};

static struct naming naming_of(struct group *g, bool is_tombstone)
{
    if (is_tombstone) /* loading it may free the group */
        g->holder_seq = 0;
    return is_tombstone ? (struct naming){0} : (struct naming){g->holder, &g->holder_seq};
}

static struct note *batch_add(struct group_shard *s, struct slice key, struct slice value,
                              struct naming by, size_t *record_n)
{
    struct store *st = s->store;
    struct write_batch *b = st->waiting ? st->last : NULL;
    struct wire_record_header header = {SLICE_LIT(RECORD_HOLDER_HEADER),
                                        by.holder ? by.holder->name : SLICE_NULL};
    bool names = header.value.n > 0 && header.value.n <= GROUP_HOLDER_MAX_BYTES;
    size_t bytes = record_bytes(key.n, value.n) + (names ? header.key.n + header.value.n + 3 : 0);
    if (b == NULL || WIRE_BATCH_HEADER_BYTES + b->builder.records.n + bytes > batch_max(&s->config))
        b = batch_new(st);
    names = names && (!by.named_seq || *by.named_seq < st->next_seq - b->notes_n);
    if (names && by.named_seq)
        *by.named_seq = st->next_seq;
    size_t before = b->builder.records.n;
    wire_batch_builder_add(&b->builder, group_time_ms(s), key, value, &header, names ? 1 : 0);
    *record_n = b->builder.records.n - before;
    st->waiting_bytes += *record_n;
    st->waiting_n++;
    b->last_seq = st->next_seq++;
    MEM_ROOM(b->note, b->notes_n, b->notes_cap, 16);
    batch_count(s, b, b->builder.records.cap + b->notes_cap * sizeof *b->note);
    struct note *n = &b->note[b->notes_n++];
    *n = (struct note){.kind = NOTE_REPEATED};
    return n;
}

static struct note *batch_add_pieces(struct group_shard *s, struct slice value,
                                     const struct holder *holder, size_t *record_n)
{
    struct bytes key = {0}, piece = {0};
    struct note *last = NULL;
    pieces_encode_key(bytes_slice(&s->store->key), &key);
    *record_n = 0;
    for (size_t at = 0, n; at < value.n; *record_n += n) {
        at = pieces_encode_value(value, at, batch_max(&s->config) / 8 * 7, &piece);
        last = batch_add(s, bytes_slice(&key), bytes_slice(&piece),
                         (struct naming){.holder = holder}, &n);
    }
    s->store->piece_seq = s->store->next_seq - 1;
    bytes_free(&key);
    bytes_free(&piece);
    return last;
}

/* st->key and the value become a record; its note is the caller's to fill. *record_n: its bytes. */
static struct note *write_record(struct group_shard *s, struct slice value, struct naming by,
                                 size_t *record_n)
{
    struct slice key = bytes_slice(&s->store->key);
    return record_bytes(key.n, value.n) > GROUP_RECORD_MAX_BYTES
               ? batch_add_pieces(s, value, by.holder, record_n)
               : batch_add(s, key, value, by, record_n);
}

/* ---- what is written ---- */

size_t write_plain(struct group_shard *s, struct slice value)
{
    size_t n;
    write_record(s, value, (struct naming){0}, &n);
    return n;
}

void write_entry(struct group_shard *s, struct slice value, const struct holder *holder)
{
    size_t n;
    write_record(s, value, (struct naming){.holder = value.p ? holder : NULL}, &n);
}

static void write_row(struct offset_row *row, const struct committed *value)
{
    struct group *g = row->group;
    struct store *st = g->shard->store;
    struct slice bytes = SLICE_NULL;
    size_t n;
    record_offset_key(&st->key, g->id, row->topic->name, row->partition);
    if (value) {
        record_offset_value(&st->value, value);
        bytes = bytes_slice(&st->value);
    }
    struct note *note = write_record(g->shard, bytes, naming_of(g, !value), &n);
    note->kind = value ? NOTE_OFFSET : NOTE_OFFSET_GONE;
    note->row = row;
    if (value) {
        note->value = *value;
        note->value.metadata = value->metadata.n ? slice_own(value->metadata) : SLICE_NULL;
    }
    row->pending_n++;
    g->pending_n++;
    row_set_last(row, st->next_seq - 1, value == NULL, value ? n : 0);
}

void write_offset(struct offset_row *row, const struct committed *value)
{
    write_row(row, value);
}

void write_offset_gone(struct offset_row *row)
{
    if (!row->deleted)
        write_row(row, NULL);
}

void write_hide_topic(struct store *st, struct slice topic)
{
    for (struct write_batch *b = st->first; b; b = b->next) {
        for (struct note *n = b->note; n < b->note + b->notes_n; n++) {
            if (n->kind != NOTE_OFFSET || !slice_eq(n->row->topic->name, topic))
                continue;
            n->kind = NOTE_OFFSET_GONE;
            slice_disown(&n->value.metadata);
        }
    }
}

static size_t write_group_record(struct group *g, struct slice value)
{
    size_t n;
    struct note *note = write_record(g->shard, value, naming_of(g, !value.p), &n);
    note->kind = NOTE_GROUP;
    note->group = g;
    g->pending_n++;
    return n;
}

void write_group_gone(struct group *g)
{
    struct store *st = g->shard->store;
    if (!g->in_log)
        return;
    record_group_key(&st->key, g->id);
    write_group_record(g, SLICE_NULL);
    group_set_record(g, SLICE_NULL, 0, st->next_seq - 1);
}

void write_offset_again(struct offset_row *row)
{
    struct store *st = row->group->shard->store;
    size_t n;
    ASSERT(row->pending_n == 0 && row->has_committed);
    record_offset_key(&st->key, row->group->id, row->topic->name, row->partition);
    record_offset_value(&st->value, &row->committed);
    write_record(row->group->shard, bytes_slice(&st->value), naming_of(row->group, false), &n);
}

void write_group_again(struct group *g)
{
    struct store *st = g->shard->store;
    size_t n;
    record_group_key(&st->key, g->id);
    write_record(g->shard, g->record, naming_of(g, false), &n);
}

/* ---- who waits ---- */

static void wait_push(struct group_shard *s, struct write_wait w)
{
    struct store *st = s->store;
    if (st->waits_n == st->waits_cap) {
        size_t cap = st->waits_cap ? st->waits_cap * 2 : 64;
        struct write_wait *grown = mem_alloc(cap * sizeof *grown);
        for (size_t i = 0; i < st->waits_n; i++)
            grown[i] = st->wait[(st->waits_first + i) % st->waits_cap];
        mem_free(st->wait);
        st->wait = grown;
        st->waits_first = 0;
        st->waits_cap = cap;
    }
    POISON_MOVE(st->wait, st->waits_cap);
    w.seq = st->next_seq - 1;
    w.deadline_ms = s->now_ms + s->config.write_timeout_ms;
    st->wait[(st->waits_first + st->waits_n++) % st->waits_cap] = w;
}

const struct write_wait *write_wait_first(const struct store *st)
{
    return st->waits_n ? &st->wait[st->waits_first] : NULL;
}

struct write_wait write_wait_pop(struct store *st)
{
    struct write_wait w = st->wait[st->waits_first];
    st->waits_first = (st->waits_first + 1) % st->waits_cap;
    st->waits_n--;
    return w;
}

void write_await(struct group_shard *s, const struct group_call *call)
{
    wait_push(s, (struct write_wait){.request = call->request, .part = call->part});
}

void write_await_late(struct group_shard *s, const struct group_call *call,
                      struct late_answer *late)
{
    wait_push(s, (struct write_wait){.request = call->request, .part = call->part, .late = late});
}

/* A record in pieces may exceed the limit on pending records, so the shard's memory bounds it. */
static bool large_record_fits(const struct group *g, size_t record_n)
{
    struct group_shard *s = g->shard;
    size_t value_n = s->store->value.n;
    return record_n <= pieces_limit_bytes(s, GROUP_RECORD_MAX_BYTES) &&
           (value_n <= g->record.n || group_has_room(s, value_n - g->record.n)) &&
           write_has_room(s->store, GROUP_RECORD_MAX_BYTES, GROUP_PENDING_MAX_BYTES);
}

/* Into the store's key and value. */
static bool encode_group(const struct group *g)
{
    struct store *st = g->shard->store;
    struct wire_group_metadata_value v = wire_group_metadata_value_default;
    arena_reset(&st->arena);
    members_encode(g, &st->arena, &v);
    record_group_key(&st->key, g->id);
    return record_group_value(&st->value, &v) == 0;
}

static void write_encoded_group(struct group *g)
{
    struct store *st = g->shard->store;
    size_t n = write_group_record(g, bytes_slice(&st->value));
    group_set_record(g, bytes_slice(&st->value), n, st->next_seq - 1);
}

void write_admitted_group(struct group *g)
{
    bool is_encoded = encode_group(g);
    ASSERT(is_encoded);
    write_encoded_group(g);
}

bool write_group(struct group *g, bool told)
{
    struct group_shard *s = g->shard;
    struct store *st = s->store;
    if (!encode_group(g))
        return false;
    size_t n = record_bytes(st->key.n, st->value.n);
    /* Without members in it, it is small, and goes with a member that comes or goes. */
    bool is_small = g->modern || (g->share.is && g->members_n == 0);
    if (n > GROUP_RECORD_MAX_BYTES ? !large_record_fits(g, n)
                                   : !is_small && !write_has_room(st, n, GROUP_PENDING_MAX_BYTES))
        return false;
    write_encoded_group(g);
    if (told) {
        g->pending_n++;
        wait_push(s, (struct write_wait){.group = g, .generation = g->generation});
    }
    return true;
}

int64_t write_deadline_ms(const struct store *st)
{
    return st->waits_n ? write_wait_first(st)->deadline_ms : INT64_MAX;
}

/* ---- to the log and back ---- */

bool write_take(struct store *st, struct bytes *batch, int32_t *records_n,
                int64_t *max_timestamp_ms)
{
    struct write_batch *b = st->waiting;
    if (b == NULL)
        return false;
    *records_n = b->builder.records_count;
    *max_timestamp_ms = b->builder.max_timestamp;
    st->waiting_bytes -= b->builder.records.n;
    st->waiting_n -= b->notes_n;
    int rv = wire_batch_builder_finish(&b->builder, batch, NULL);
    ASSERT(rv == 0);
    st->waiting = b->next;
    st->taken_seq = b->last_seq;
    st->under_way++;
    if (st->value.cap > GROUP_BATCH_MAX_BYTES)
        bytes_free(&st->value);
    return true;
}

void write_appended(struct store *st, int64_t base_offset)
{
    struct write_batch *b = st->first;
    while (b != NULL && b->end_offset >= 0)
        b = b->next;
    ASSERT(b != NULL && b != st->waiting && base_offset >= st->end_offset);
    b->end_offset = base_offset + (int64_t)b->notes_n;
    st->end_offset = b->end_offset;
}

/* The record no longer holds its row or group. */
static void note_release(const struct note *n)
{
    if (n->kind == NOTE_OFFSET || n->kind == NOTE_OFFSET_GONE) {
        n->row->pending_n--;
        n->row->group->pending_n--;
    } else if (n->kind == NOTE_GROUP) {
        n->group->pending_n--;
    }
}

static void note_apply(struct note *n)
{
    note_release(n);
    if (n->kind == NOTE_OFFSET) {
        if (n->value.is_reset && n->row->has_committed)
            n->row->moved = saturated_sum(n->row->moved, max_i64(n->value.offset, 0) -
                                                             max_i64(n->row->committed.offset, 0));
        row_set_committed(n->row, &n->value);
    } else if (n->kind == NOTE_OFFSET_GONE) {
        struct group *g = n->row->group;
        row_clear_committed(n->row);
        row_drop_if_unused(n->row);
        group_drop_if_unused(g);
    } else if (n->kind == NOTE_GROUP) {
        group_drop_if_unused(n->group);
    }
}

void write_committed(struct store *st, int64_t high_watermark)
{
    while (st->under_way > 0 && st->first->end_offset >= 0 &&
           st->first->end_offset <= high_watermark) {
        struct write_batch *b = st->first;
        for (size_t i = 0; i < b->notes_n; i++)
            note_apply(&b->note[i]);
        st->committed_seq = b->last_seq;
        st->under_way--;
        batch_drop_first(st);
    }
}

void write_free(struct group_shard *s)
{
    struct store *st = s->store;
    for (size_t i = 0; i < st->waits_n; i++) {
        struct group *g = st->wait[(st->waits_first + i) % st->waits_cap].group;
        if (g)
            g->pending_n--;
        mem_free(st->wait[(st->waits_first + i) % st->waits_cap].late);
    }
    mem_free(st->wait);
    for (struct write_batch *b = st->first, *next; b; b = next) {
        next = b->next;
        for (size_t i = 0; i < b->notes_n; i++) {
            note_release(&b->note[i]);
            slice_disown(&b->note[i].value.metadata);
        }
        batch_free(st, b);
    }
    for (struct write_batch *b = st->spare, *next; b; b = next) {
        unpoison_region(b, sizeof *b);
        next = b->next;
        batch_free(st, b);
    }
}

void write_check_invariants(const struct group_shard *s)
{
    const struct store *st = s->store;
    size_t under_way = 0, waiting_n = 0;
    uint64_t seq = st->committed_seq, waiting_bytes = 0;
    bool waits = false;
    for (const struct write_batch *b = st->first; b; b = b->next) {
        waits = waits || b == st->waiting;
        ASSERT(b->notes_n > 0);
        seq += b->notes_n;
        ASSERT(b->last_seq == seq);
        if (waits) {
            waiting_n += b->notes_n;
            waiting_bytes += b->builder.records.n;
            ASSERT((size_t)b->builder.records_count == b->notes_n && b->end_offset == -1);
        } else {
            under_way++;
            ASSERT(b->builder.records_count == 0 && seq <= st->taken_seq);
        }
    }
    ASSERT(seq + 1 == st->next_seq && under_way == st->under_way && under_way <= GROUP_BATCHES_MAX);
    ASSERT(waits == (st->waiting != NULL) && waiting_n == st->waiting_n &&
           waiting_bytes == st->waiting_bytes);
    uint64_t last = st->committed_seq;
    for (size_t i = 0; i < st->waits_n; i++) {
        const struct write_wait *w = &st->wait[(st->waits_first + i) % st->waits_cap];
        ASSERT(w->seq >= last && w->seq > st->committed_seq && w->seq < st->next_seq);
        last = w->seq;
    }
}

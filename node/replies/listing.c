#include "replies/listing.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/compare.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "policy/trace/correlation.h"

#include <stdlib.h>

enum {
    TOPIC_COPIES_MAX = 4, /* for each ID */
    COPIES_MAX = 4 * OVERDUE_PAGE_MAX,
    HEADERS_MAX_BYTES = 16 << 20, /* of all copies */
    PARTITION_BYTES = 64 << 10,
    RESPONSE_BYTES = 2 << 20,
    RETRY_MS = 50,
};

enum wanted_state { WANTED_OPEN, WANTED_FOUND, WANTED_GONE, WANTED_UNREADABLE };

struct wanted {
    struct id_entry entry;
    size_t source; /* 0: a request */
    const struct view_topic *topic;
    struct slice place;
    enum wanted_state state;
    struct overdue_record request;
    struct overdue_copy copy;
};

struct listing {
    struct overdue_query query;
    struct overdue_page page;
    int64_t within_ms, deadline_ms;
    uint64_t seed;
    struct listing_owner owner;
    struct wanted *wanted; /* the requests by age, and then the copies by hash */
    size_t requests_n, n;
    struct wanted **by_place;
    struct poll poll;
    struct gateway_timer timer;
    struct id_reader reader, trace_reader;
    struct arena arena;
    bool has_moved; /* in the last poll */
};

/* ---- Selecting ---- */

static bool is_same_record(const struct id_entry *a, const struct id_entry *b)
{
    return a->partition == b->partition && a->offset == b->offset;
}

static bool is_listed(void *arg, const struct id_entry *e)
{
    const struct overdue_query *q = arg;
    return q->is_for_one ? e->partition == q->after.partition && e->offset == q->after.offset
                         : !e->is_doubtful;
}

static struct overdue_place place_of(const struct listing *l, const struct id_entry *e)
{
    return (struct overdue_place){e->time_ms + l->within_ms, e->partition, e->offset};
}

static int select_requests(struct listing *l, struct progress *p, struct id_entries *out,
                           struct err *err)
{
    struct overdue_query *q = &l->query;
    struct join_selection s = {.until_ms =
                                   q->is_for_one ? INT64_MAX : progress_due_ms(p, q->at_once),
                               .test = is_listed,
                               .arg = q,
                               .limit = q->limit + 1};
    if (!q->is_for_one && q->after.due_ms > 0)
        s.after = (struct id_entry){.time_ms = q->after.due_ms - l->within_ms,
                                    .partition = (uint16_t)q->after.partition,
                                    .offset = q->after.offset,
                                    .tag = ID_ENTRY_TAG_MAX};
    if (q->after.partition < 0) /* before all partitions */
        s.after = (struct id_entry){.time_ms = s.after.time_ms, .offset = -1};
    else if (q->after.partition > UINT16_MAX)
        s.after.partition = UINT16_MAX;
    int rc = join_select(&p->join, &s, out, err);
    l->page.more = out->n > q->limit;
    if (l->page.more) { /* a cursor cannot point between the IDs of one record */
        size_t n = q->limit;
        while (n > 0 && is_same_record(&out->item[n - 1], &out->item[q->limit]))
            n--;
        out->n = n > 0 ? n : q->limit;
    }
    if (out->n > 0)
        l->page.last = place_of(l, &out->item[out->n - 1]);
    return rc;
}

static int compare_wanted(const void *left, const void *right)
{
    const struct wanted *a = *(struct wanted *const *)left, *b = *(struct wanted *const *)right;
    if (a->source != b->source)
        return COMPARE_AS(size_t, &a->source, &b->source);
    if (a->entry.partition != b->entry.partition)
        return a->entry.partition - b->entry.partition;
    return COMPARE_AS(int64_t, &a->entry.offset, &b->entry.offset);
}

static void want(struct listing *l, const struct progress *p, size_t source, struct id_entry e)
{
    const struct source *s = &p->source[source];
    l->by_place[l->n] = &l->wanted[l->n];
    l->wanted[l->n++] = (struct wanted){.entry = e,
                                        .source = source,
                                        .topic = s->topic,
                                        .place = s->place,
                                        .state = s->topic ? WANTED_OPEN : WANTED_GONE};
}

int listing_new(struct progress *p, const struct overdue_query *q, int64_t asked_ms,
                struct listing **out, struct err *err)
{
    struct listing *l = *out = MEM_NEW(struct listing);
    struct id_entries requests = {0}, copies = {0};
    ASSERT(q->limit > 0 && q->limit <= OVERDUE_PAGE_MAX);
    *l = (struct listing){.query = *q, .within_ms = p->join.within_ms, .seed = p->seed};
    arena_init(&l->arena, 0);
    l->page.view = view_ref(p->view);
    progress_status(p, q->at_once, &l->page.status);
    int rc = select_requests(l, p, &requests, err);
    rc = rc ? rc : join_find_copies(&p->join, &requests, TOPIC_COPIES_MAX, &copies, err);
    l->page.lacks_copies = copies.n > COPIES_MAX || progress_lacks_copies(p, asked_ms);
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; i < s->lanes_n; i++)
            l->page.unidentified_ms = max_i64(l->page.unidentified_ms, s->lane[i].unidentified_ms);
    copies.n = copies.n > COPIES_MAX ? COPIES_MAX : copies.n;
    l->wanted = arena_zalloc(&l->arena, requests.n + copies.n + 1, sizeof *l->wanted);
    l->by_place = arena_zalloc(&l->arena, requests.n + copies.n + 1, sizeof(struct wanted *));
    for (size_t i = 0; i < requests.n; i++)
        want(l, p, 0, requests.item[i]);
    l->requests_n = l->n;
    for (size_t i = 0; i < copies.n; i++)
        want(l, p, copies.item[i].tag, copies.item[i]);
    qsort(l->by_place, l->n, sizeof(struct wanted *), compare_wanted);
    id_entries_free(&requests);
    id_entries_free(&copies);
    return rc;
}

void listing_free(struct listing *l)
{
    if (!l)
        return;
    id_reader_free(&l->reader);
    id_reader_free(&l->trace_reader);
    view_unref(l->page.view);
    arena_free(&l->arena);
    mem_free(l);
}

/* ---- Reading, in the background ---- */

static struct slice shortened(struct slice text)
{
    return text.n > OVERDUE_TEXT_MAX_BYTES ? slice_of(text.p, OVERDUE_TEXT_MAX_BYTES) : text;
}

/* The trace's ID is the request's own if the trace index has it, and otherwise the first one that
 * it has. `id` has the n IDs of the index. */
static void keep_request(struct listing *l, struct wanted *w, struct slice own,
                         const struct record_id *id, size_t n)
{
    struct overdue_record *r = &w->request;
    *r = (struct overdue_record){.readable_ms = w->entry.time_ms - w->entry.slack_ms,
                                 .id = arena_copy(&l->arena, shortened(own)),
                                 .id_key = correlation_key(own, true)};
    for (size_t i = 0; i < n; i++)
        r->is_trace_id |= slice_eq(id[i].text, own);
    if (r->is_trace_id)
        r->trace_id = r->id;
    for (size_t i = 0; i < n && !r->trace_id.p; i++)
        if (!id[i].is_content) /* another field might be hidden from the caller */
            r->trace_id = arena_copy(&l->arena, shortened(id[i].text));
}

static void add_sized(struct bytes *out, struct slice s)
{
    bytes_add_varint(out, zigzag_encode(s.p ? (int64_t)s.n : -1));
    bytes_add_slice(out, s);
}

/* The other headers of a copy are those of its origin, and may contain a long ID. */
static void keep_copy(struct listing *l, struct wanted *w, const struct wire_batch *b,
                      const struct wire_record *record)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct bytes kept = {0};
    w->copy = (struct overdue_copy){.topic = w->topic,
                                    .partition = w->entry.partition,
                                    .offset = w->entry.offset,
                                    .time_ms = wire_record_visible_time(b, record)};
    for (wire_header_iter_init(&it, record); wire_header_next(&it, &h);) {
        if (!slice_starts(h.key, SLICE_LIT("writ-")))
            continue;
        add_sized(&kept, shortened(h.key));
        add_sized(&kept, shortened(h.value));
        w->copy.record.headers_count++;
    }
    if (l->arena.used_bytes + kept.n > HEADERS_MAX_BYTES)
        w->state = WANTED_UNREADABLE;
    else
        w->copy.record.headers = arena_copy(&l->arena, bytes_slice(&kept));
    bytes_free(&kept);
}

/* The wanted records of one partition that are still open, in the order of their offsets. */
struct wanted_range {
    struct wanted **at, **end;
};

static size_t read_trace_ids(struct listing *l, const struct wanted *w, const struct wire_batch *b,
                             const struct wire_record *record, const struct record_id **out)
{
    if (!l->trace_reader.ids) {
        l->trace_reader.ids = record_ids_new();
        record_ids_select(l->trace_reader.ids, l->page.view, w->topic);
    }
    return id_reader_read(&l->trace_reader, w->entry.partition, b, record, out);
}

/* Takes all wanted IDs of the record at r->at, which is decoded once for them. */
static void read_record(struct listing *l, struct wanted_range *r, const struct wire_batch *b,
                        const struct wire_record *record)
{
    const struct wanted *first = *r->at;
    const struct record_id *id, *trace_id = NULL;
    size_t n = id_reader_read(&l->reader, first->entry.partition, b, record, &id);
    size_t trace_ids_n = first->source == 0 ? read_trace_ids(l, first, b, record, &trace_id) : 0;
    uint64_t *hash = mem_zalloc(n + 1, sizeof *hash);
    for (size_t i = 0; i < n; i++)
        hash[i] = hash_bytes(id[i].text, l->seed);
    for (; r->at < r->end && (*r->at)->entry.offset == first->entry.offset; r->at++) {
        struct wanted *w = *r->at;
        size_t i = 0;
        while (i < n && hash[i] != w->entry.hash)
            i++;
        w->state = i < n ? WANTED_FOUND : WANTED_GONE;
        if (i < n && w->source == 0)
            keep_request(l, w, id[i].text, trace_id, trace_ids_n);
        else if (i < n)
            keep_copy(l, w, b, record);
    }
    mem_free(hash);
    l->has_moved = true;
}

static void settle_below(struct listing *l, struct wanted_range *r, int64_t offset,
                         enum wanted_state state)
{
    for (; r->at < r->end && (*r->at)->entry.offset < offset; r->at++) {
        (*r->at)->state = state;
        l->has_moved = true;
    }
}

static void read_batch(struct listing *l, struct wanted_range *r, const struct wire_batch *b)
{
    struct wire_record_iter it;
    struct wire_record record;
    int64_t end = wire_batch_last_offset(b) + 1;
    int rc = 0;
    if (b->records_count > 0 && (*r->at)->entry.offset < end) {
        id_reader_open(&l->reader, b, &it);
        while (r->at < r->end && (rc = wire_record_next(&it, &record, NULL)) == 1) {
            int64_t offset = wire_record_offset(b, &record);
            settle_below(l, r, offset, WANTED_GONE);
            if (r->at < r->end && (*r->at)->entry.offset == offset)
                read_record(l, r, b, &record);
        }
    }
    settle_below(l, r, end, rc < 0 ? WANTED_UNREADABLE : WANTED_GONE);
}

/* Finds the next partition, from r->end on. False: there is none. */
static bool next_range(const struct listing *l, struct wanted_range *r)
{
    struct wanted **last = l->by_place + l->n;
    for (r->at = r->end; r->at < last && (*r->at)->state != WANTED_OPEN;)
        r->at++;
    for (r->end = r->at; r->end < last && (*r->end)->source == (*r->at)->source &&
                         (*r->end)->entry.partition == (*r->at)->entry.partition;)
        r->end++;
    return r->at < last;
}

static void read_responses(void *arg)
{
    struct listing *l = arg;
    struct wanted_range r = {.end = l->by_place};
    const struct view_topic *selected = NULL;
    struct wire_batch batch;
    l->has_moved = false;
    for (const struct poll_item *item = l->poll.item; next_range(l, &r); item++) {
        if (item->fault) {
            settle_below(l, &r, INT64_MAX, WANTED_UNREADABLE);
            continue;
        }
        if (selected != item->topic)
            id_reader_select(&l->reader, l->page.view, item->topic, (*r.at)->place);
        selected = item->topic;
        settle_below(l, &r, item->got.log_start_offset, WANTED_GONE);
        for (struct slice rest = item->got.records; r.at < r.end && poll_take_batch(&rest, &batch);)
            read_batch(l, &r, &batch);
    }
}

/* ---- Responding ---- */

static void add_copies(struct listing *l, struct overdue_record *to, const struct wanted *request,
                       const struct overdue_copy *copy, const uint64_t *hash, size_t n)
{
    size_t first = 0;
    while (first < n && hash[first] != request->entry.hash)
        first++;
    to->copy = copy + first;
    while (first + to->copies_n < n && hash[first + to->copies_n] == request->entry.hash)
        to->copies_n++;
    to->place = place_of(l, &request->entry);
}

static void respond(struct listing *l)
{
    struct overdue_record *record = arena_zalloc(&l->arena, l->n + 1, sizeof *record);
    struct overdue_copy *copy = arena_zalloc(&l->arena, l->n + 1, sizeof *copy);
    uint64_t *hash = arena_zalloc(&l->arena, l->n + 1, sizeof *hash);
    struct id_entries gone = {0};
    size_t copies_n = 0;
    for (const struct wanted *w = l->wanted + l->requests_n; w < l->wanted + l->n; w++) {
        l->page.lacks_copies |= w->state == WANTED_OPEN || w->state == WANTED_UNREADABLE;
        hash[copies_n] = w->entry.hash;
        copy[copies_n] = w->copy;
        copies_n += w->state == WANTED_FOUND;
    }
    for (const struct wanted *w = l->wanted; w < l->wanted + l->requests_n; w++) {
        if (w->state == WANTED_FOUND) {
            record[l->page.n] = w->request;
            add_copies(l, &record[l->page.n++], w, copy, hash, copies_n);
        } else if (w->state == WANTED_GONE) {
            id_entries_add(&gone, w->entry);
            l->page.status.overdue -= !l->query.is_for_one;
        } else {
            l->page.lacks_records = true;
        }
    }
    l->page.record = record;
    l->owner.finished(l->owner.arg, &gone);
    l->query.done(l->query.arg, &l->page, NULL);
    id_entries_free(&gone);
    listing_free(l);
}

static void send_poll(void *arg)
{
    struct listing *l = arg;
    struct wanted_range r = {.end = l->by_place};
    while (gateway_now_ms(l->owner.gateway) < l->deadline_ms && next_range(l, &r))
        poll_add(&l->poll, (struct poll_item){.topic = (*r.at)->topic,
                                              .partition = (*r.at)->entry.partition,
                                              .offset = (*r.at)->entry.offset,
                                              .max_bytes = PARTITION_BYTES});
    if (l->poll.n > 0) {
        poll_send(&l->poll, RESPONSE_BYTES);
        return;
    }
    poll_clear(&l->poll);
    respond(l);
}

static void on_read(void *arg)
{
    struct listing *l = arg;
    poll_clear(&l->poll);
    if (l->has_moved)
        send_poll(l);
    else /* the leader is downloading the records from the tier */
        gateway_timer_start(l->owner.gateway, &l->timer, RETRY_MS, send_poll, l);
}

static void on_polled(void *arg)
{
    struct listing *l = arg;
    gateway_work(l->owner.gateway, read_responses, on_read, l);
}

void listing_send(struct listing *l, struct listing_owner owner, int64_t deadline_ms,
                  const struct relation_status *status)
{
    if (status->state != RELATION_CHECKING) {
        l->page.status.state = status->state;
        memcpy(l->page.status.why, status->why, sizeof status->why);
    }
    l->owner = owner;
    l->deadline_ms = deadline_ms;
    l->poll =
        (struct poll){.gateway = owner.gateway, .view = l->page.view, .done = on_polled, .arg = l};
    send_poll(l);
}

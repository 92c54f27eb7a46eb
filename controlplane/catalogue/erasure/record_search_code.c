/* Searches and reports as bytes. A search that waits for approval is stored in this form. */
#include "catalogue/erasure/erasure_step.h"
#include "catalogue/erasure/record_search.h"

#include "base/mem.h"

enum { SEARCH_FORM = 1 };

static size_t unpack_length(struct unpack *u)
{
    return unpack_count(u, SIZE_MAX);
}

static size_t unpack_at_most(struct unpack *u, size_t most)
{
    uint64_t v = unpack_u64(u);
    u->failed |= v > most;
    return u->failed ? 0 : (size_t)v;
}

static void pack_search_ranges(struct bytes *out, const struct search_ranges *ranges)
{
    struct erased_range before = {0};
    pack_u64(out, ranges->n);
    for (size_t i = 0; i < ranges->n; i++) {
        const struct erased_range *r = &ranges->item[i];
        pack_difference(out, r->first, before.last);
        pack_difference(out, r->last, r->first);
        pack_i64(out, r->leader_epoch);
        pack_difference(out, r->min_timestamp, before.max_timestamp);
        pack_difference(out, r->max_timestamp, r->min_timestamp);
        before = *r;
    }
}

static void unpack_search_ranges(struct unpack *u, struct search_ranges *out)
{
    struct erased_range r = {0};
    for (size_t n = unpack_length(u); n > 0 && !u->failed; n--) {
        r.first = unpack_difference(u, r.last);
        r.last = unpack_difference(u, r.first);
        r.leader_epoch = unpack_i32(u);
        r.min_timestamp = unpack_difference(u, r.max_timestamp);
        r.max_timestamp = unpack_difference(u, r.min_timestamp);
        u->failed |= r.first < 0 || r.last < r.first;
        MEM_ROOM(out->item, out->n, out->cap, 4);
        out->item[out->n++] = r;
    }
}

static void pack_finding(struct bytes *out, const struct search_finding *f)
{
    pack_u64(out, f->coverage);
    erasure_start_pack(out, f->start);
    pack_i64(out, f->end);
    pack_search_ranges(out, &f->ranges);
    pack_i64(out, f->more_records);
    pack_search_ranges(out, &f->unreadable);
    pack_i64(out, f->unreadable_records);
    pack_u64(out, f->contents_n);
    for (size_t i = 0; i < f->contents_n; i++)
        pack_u64(out, f->content[i]);
    pack_u64(out, f->texts_n);
    for (size_t i = 0; i < f->texts_n; i++) {
        pack_i64(out, f->text[i].offset);
        pack_slice(out, bytes_slice(&f->text[i].json));
    }
}

static void unpack_finding(struct unpack *u, struct search_finding *f)
{
    f->coverage = (enum search_coverage)unpack_at_most(u, SEARCH_COVERAGES - 1);
    f->start = erasure_start_unpack(u);
    f->end = unpack_i64(u);
    unpack_search_ranges(u, &f->ranges);
    f->more_records = unpack_i64(u);
    unpack_search_ranges(u, &f->unreadable);
    f->unreadable_records = unpack_i64(u);
    for (size_t n = unpack_length(u); n > 0 && !u->failed; n--)
        search_finding_add_content(f, unpack_u64(u));
    for (size_t n = unpack_length(u); n > 0 && !u->failed; n--) {
        struct search_text text = {.offset = unpack_i64(u)};
        bytes_add_slice(&text.json, unpack_slice(u));
        MEM_ROOM(f->text, f->texts_n, f->texts_cap, 16);
        f->text[f->texts_n++] = text;
    }
}

void record_search_encode(const struct record_search *s, struct bytes *out)
{
    pack_u64(out, SEARCH_FORM);
    pack_slice(out, slice_of(s->key, sizeof s->key));
    pack_i64(out, s->sequence);
    pack_u64(out, s->queries_n);
    for (size_t i = 0; i < s->queries_n; i++) {
        const struct search_query *q = &s->query[i];
        pack_u64(out, q->has_digest);
        pack_slice(out, slice_of(q->salt, sizeof q->salt));
        pack_slice(out, slice_of(q->digest, sizeof q->digest));
        pack_i64(out, q->erasure);
        pack_i64(out, q->sequence);
    }
    pack_u64(out, s->places_n);
    for (size_t i = 0; i < s->places_n; i++) {
        const struct search_place *p = &s->place[i];
        bool is_new = i == 0 || memcmp(&p->topic, &p[-1].topic, sizeof p->topic) != 0;
        pack_u64(out, is_new);
        if (is_new)
            pack_slice(out, slice_of(p->topic.bytes, sizeof p->topic.bytes));
        pack_u64(out, p->query);
        pack_i64(out, p->partition);
        pack_u64(out, p->wants);
        pack_i64(out, p->from);
        pack_i64(out, p->below == INT64_MAX ? -1 : p->below);
        pack_search_ranges(out, &p->asked);
        pack_finding(out, &p->found);
    }
}

void record_search_decode(struct unpack *u, struct record_search *out)
{
    struct topic_id topic = {0};
    *out = (struct record_search){0};
    u->failed |= unpack_u64(u) != SEARCH_FORM;
    unpack_exactly(u, out->key, sizeof out->key);
    out->sequence = unpack_i64(u);
    for (size_t n = unpack_length(u); n > 0 && !u->failed; n--) {
        struct search_query q = {.has_digest = unpack_bool(u)};
        unpack_exactly(u, q.salt, sizeof q.salt);
        unpack_exactly(u, q.digest, sizeof q.digest);
        q.erasure = unpack_i64(u);
        q.sequence = unpack_i64(u);
        record_search_add_query(out, &q);
    }
    u->failed |= !out->queries_n;
    for (size_t n = unpack_length(u); n > 0 && !u->failed; n--) {
        if (unpack_bool(u))
            unpack_exactly(u, topic.bytes, sizeof topic.bytes);
        uint32_t query = (uint32_t)unpack_at_most(u, out->queries_n - 1);
        struct search_place *p = record_search_add_place(out, query, &topic, unpack_i32(u));
        p->wants = (unsigned)unpack_at_most(u, 2 * SEARCH_TEXTS - 1);
        p->from = unpack_i64(u);
        p->below = unpack_i64(u);
        p->below = p->below < 0 ? INT64_MAX : p->below;
        u->failed |= p->partition < 0;
        unpack_search_ranges(u, &p->asked);
        unpack_finding(u, &p->found);
    }
}

void search_report_encode(const struct search_report *r, struct bytes *out)
{
    pack_u64(out, SEARCH_FORM);
    pack_u64(out, r->is_finished);
    pack_i64(out, r->done);
    pack_i64(out, r->total);
    pack_u64(out, r->stop.place + 1);
    pack_i64(out, r->stop.offset);
    pack_u64(out, r->n);
    for (size_t i = 0; i < r->n; i++) {
        pack_u64(out, r->item[i].place);
        pack_finding(out, &r->item[i].found);
    }
}

void search_report_decode(struct unpack *u, size_t places_n, struct search_report *out)
{
    u->failed |= unpack_u64(u) != SEARCH_FORM;
    *out = (struct search_report){.is_finished = unpack_bool(u)};
    out->done = unpack_i64(u);
    out->total = unpack_i64(u);
    out->stop.place = unpack_at_most(u, places_n) - 1;
    out->stop.offset = unpack_i64(u);
    for (size_t n = unpack_count(u, places_n); n > 0 && !u->failed; n--) {
        MEM_ROOM(out->item, out->n, out->cap, 16);
        struct search_reported *item = &out->item[out->n++];
        *item = (struct search_reported){.place = unpack_at_most(u, places_n - 1)};
        u->failed |= out->n > 1 && item->place <= item[-1].place;
        unpack_finding(u, &item->found);
    }
}

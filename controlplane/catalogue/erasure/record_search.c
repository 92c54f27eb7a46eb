#include "catalogue/erasure/record_search.h"

#include "base/check.h"
#include "base/compare.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/values.h"

#include <stdlib.h>

/* ---- ranges ---- */

static bool join_range(struct erased_range *to, const struct erased_range *next)
{
    if (next->leader_epoch != to->leader_epoch || next->first < to->first ||
        next->first - 1 > to->last)
        return false;
    to->last = max_i64(to->last, next->last);
    to->min_timestamp = min_i64(to->min_timestamp, next->min_timestamp);
    to->max_timestamp = max_i64(to->max_timestamp, next->max_timestamp);
    return true;
}

void search_ranges_add(struct search_ranges *r, struct erased_range range)
{
    ASSERT(0 <= range.first && range.first <= range.last);
    if (r->n && join_range(&r->item[r->n - 1], &range))
        return;
    MEM_ROOM(r->item, r->n, r->cap, 4);
    r->item[r->n++] = range;
}

static int order_of(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static int by_offset_and_epoch(const void *left, const void *right)
{
    const struct erased_range *a = left, *b = right;
    return a->first != b->first ? order_of(a->first, b->first)
                                : order_of(a->leader_epoch, b->leader_epoch);
}

static int by_epoch_and_offset(const void *left, const void *right)
{
    const struct erased_range *a = left, *b = right;
    return a->leader_epoch != b->leader_epoch ? order_of(a->leader_epoch, b->leader_epoch)
                                              : order_of(a->first, b->first);
}

void search_ranges_sort(struct search_ranges *r)
{
    size_t kept = 1;
    if (r->n < 2)
        return;
    qsort(r->item, r->n, sizeof *r->item, by_epoch_and_offset);
    for (size_t i = 1; i < r->n; i++)
        if (!join_range(&r->item[kept - 1], &r->item[i]))
            r->item[kept++] = r->item[i];
    r->n = kept;
    qsort(r->item, r->n, sizeof *r->item, by_offset_and_epoch);
}

int64_t search_ranges_count(const struct search_ranges *r)
{
    int64_t n = 0;
    for (size_t i = 0; i < r->n; i++)
        n += r->item[i].last - r->item[i].first + 1;
    return n;
}

bool search_ranges_overlap(const struct search_ranges *r, int64_t first, int64_t last)
{
    size_t low = 0, high = r->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (r->item[middle].last < first)
            low = middle + 1;
        else
            high = middle;
    }
    return low < r->n && r->item[low].first <= last;
}

void search_ranges_print(const struct search_ranges *r, struct bytes *out)
{
    for (size_t i = 0; i < r->n; i++) {
        bytes_printf(out, "%s%lld", i ? "," : "", (long long)r->item[i].first);
        if (r->item[i].last > r->item[i].first)
            bytes_printf(out, "-%lld", (long long)r->item[i].last);
    }
}

void search_ranges_free(struct search_ranges *r)
{
    mem_free(r->item);
    *r = (struct search_ranges){0};
}

/* ---- findings ---- */

void search_finding_add_content(struct search_finding *f, uint64_t content)
{
    MEM_ROOM(f->content, f->contents_n, f->contents_cap, 4);
    f->content[f->contents_n++] = content;
}

bool search_finding_has_content(const struct search_finding *f, uint64_t content)
{
    return f->contents_n &&
           bsearch(&content, f->content, f->contents_n, sizeof content, compare_as_u64);
}

static int by_text_offset(const void *a, const void *b)
{
    return order_of(((const struct search_text *)a)->offset,
                    ((const struct search_text *)b)->offset);
}

void search_finding_sort(struct search_finding *f)
{
    size_t kept = 0;
    search_ranges_sort(&f->ranges);
    search_ranges_sort(&f->unreadable);
    if (f->contents_n)
        qsort(f->content, f->contents_n, sizeof *f->content, compare_as_u64);
    for (size_t i = 0; i < f->contents_n; i++)
        if (!kept || f->content[i] != f->content[kept - 1])
            f->content[kept++] = f->content[i];
    f->contents_n = kept;
    if (f->texts_n)
        qsort(f->text, f->texts_n, sizeof *f->text, by_text_offset);
    kept = 0;
    for (size_t i = 0; i < f->texts_n; i++)
        if (!kept || f->text[i].offset != f->text[kept - 1].offset)
            f->text[kept++] = f->text[i];
        else
            bytes_free(&f->text[i].json);
    f->texts_n = kept;
}

void search_finding_limit(struct search_finding *f, size_t *room)
{
    int64_t records = search_finding_records(f);
    f->ranges.n = f->ranges.n < *room ? f->ranges.n : *room;
    *room -= f->ranges.n;
    f->more_records = records - search_ranges_count(&f->ranges);
}

int64_t search_finding_records(const struct search_finding *f)
{
    return search_ranges_count(&f->ranges) + f->more_records;
}

void search_finding_free(struct search_finding *f)
{
    search_ranges_free(&f->ranges);
    search_digests_free(&f->digests);
    search_ranges_free(&f->unreadable);
    for (size_t i = 0; i < f->texts_n; i++)
        bytes_free(&f->text[i].json);
    mem_free(f->text);
    mem_free(f->content);
    *f = (struct search_finding){0};
}

/* ---- searches and reports ---- */

void record_search_add_query(struct record_search *s, const struct search_query *q)
{
    MEM_ROOM(s->query, s->queries_n, s->queries_cap, 1);
    s->query[s->queries_n++] = *q;
}

struct search_place *record_search_add_place(struct record_search *s, uint32_t query,
                                             const struct topic_id *topic, int32_t partition)
{
    MEM_ROOM(s->place, s->places_n, s->places_cap, 16);
    s->place[s->places_n] = (struct search_place){
        .query = query, .topic = *topic, .partition = partition, .below = INT64_MAX};
    return &s->place[s->places_n++];
}

void record_search_free(struct record_search *s)
{
    for (size_t i = 0; i < s->places_n; i++) {
        search_ranges_free(&s->place[i].asked);
        search_finding_free(&s->place[i].found);
    }
    for (size_t i = 0; i < s->queries_n; i++)
        bytes_free(&s->query[i].more_digests);
    mem_free(s->place);
    mem_free(s->query);
    *s = (struct record_search){0};
}

bool record_search_checks_readers(const struct record_search *s, const struct search_place *p)
{
    const struct search_query *q = &s->query[p->query];
    return q->erasure == 0 && q->kind[0] != '\0' && (p->wants & SEARCH_KEYS);
}

void search_report_free(struct search_report *r)
{
    for (size_t i = 0; i < r->n; i++)
        search_finding_free(&r->item[i].found);
    mem_free(r->item);
    mem_free(r->reader);
    bytes_free(&r->people);
    *r = (struct search_report){0};
}

/* Nodes make digests only from the level FIFTH on, and without them the bytes are those of FOURTH.
 */
void record_search_encode(const struct record_search *s, struct bytes *out)
{
    pack_record_search(out, s, VIEW_LEVEL_FIFTH);
}

void record_search_decode(struct unpack *u, struct record_search *out)
{
    *out = (struct record_search){0};
    (void)unpack_record_search(u, NULL, out);
}

void search_report_encode(const struct search_report *r, struct bytes *out)
{
    pack_search_report(out, r, VIEW_LEVEL_FIFTH);
}

void search_report_decode(struct unpack *u, size_t places_n, struct search_report *out)
{
    *out = (struct search_report){0};
    if (unpack_search_report(u, NULL, out))
        u->failed = out->stop.place + 1 > places_n ||
                    (out->n > 0 && out->item[out->n - 1].place >= places_n);
    for (size_t i = 0; !u->failed && i < out->readers_n; i++)
        u->failed = out->reader[i].place >= places_n;
}

/* Gathers and merges the pages of relations. */
#include "api/overdue/internal.h"

#include <stdlib.h>

enum { PAGE_TIMEOUT_MS = 7000 }; /* more than a query can take (replies/query.h) */

static int compare_positions(const struct body_overdue_position *a,
                             const struct body_overdue_position *b)
{
    const int64_t left[] = {a->due_ms, a->relation, a->partition, a->offset};
    const int64_t right[] = {b->due_ms, b->relation, b->partition, b->offset};
    for (size_t i = 0; i < sizeof left / sizeof *left; i++)
        if (left[i] != right[i])
            return left[i] < right[i] ? -1 : 1;
    return 0;
}

static int compare_records(const void *a, const void *b)
{
    return compare_positions(&((const struct body_overdue_record *)a)->at,
                             &((const struct body_overdue_record *)b)->at);
}

void overdue_page_end_at(struct body_overdue_page *page, struct body_overdue_position end)
{
    if (end.is_present && (!page->end.is_present || compare_positions(&end, &page->end) < 0))
        page->end = end;
}

void overdue_page_cut(struct body_overdue_page *page, size_t limit)
{
    struct body_overdue_record *record = page->records.item;
    size_t *n = &page->records.n;
    if (*n > 0)
        qsort(record, *n, sizeof *record, compare_records);
    if (*n > limit && limit > 0) {
        size_t kept = limit; /* a cursor cannot point between the IDs of one record */
        while (kept > 0 && compare_records(&record[kept - 1], &record[limit]) == 0)
            kept--;
        overdue_page_end_at(page, record[kept > 0 ? kept - 1 : 0].at);
    }
    while (*n > 0 && page->end.is_present && compare_positions(&record[*n - 1].at, &page->end) > 0)
        --*n;
}

struct slice overdue_encode(struct body_value body, struct arena *a)
{
    struct bytes text = {0};
    body_append(&text, body);
    struct slice copy = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

void overdue_gather_pages(struct api_ctx *x, struct api_pending *p,
                          struct body_overdue_node_request request)
{
    int32_t *node = arena_zalloc(x->arena, request.queries.n + 1, sizeof *node);
    size_t kept = 0;
    for (size_t i = 0; i < request.queries.n; i++) {
        uint64_t key = (uint64_t)request.queries.item[i].after.relation;
        node[i] = view_relation_node(x->view, view_relation_by_key(x->view, key));
    }
    api_gather_all(x, p, SLICE_LIT(OVERDUE_PATH), SLICE_NULL);
    for (size_t k = 0; k < p->parts_n; k++) {
        struct api_part part = p->part[k];
        struct body_overdue_node_request own = request;
        own.queries = (struct body_overdue_query_array){0};
        for (size_t i = 0; i < request.queries.n; i++)
            if (node[i] == part.node)
                *BODY_ADD(&own.queries, x->arena) = request.queries.item[i];
        if (own.queries.n == 0)
            continue;
        part.request = overdue_encode(BODY_VALUE(overdue_node_request, &own), &p->arena);
        if (part.timeout_ms == API_PART_TIMEOUT_MS) /* it is not fenced */
            part.timeout_ms = PAGE_TIMEOUT_MS;
        p->part[kept++] = part;
    }
    x->outcome->parts_n = p->parts_n = kept;
}

struct body_overdue_page overdue_merge_pages(struct api_ctx *x, const struct api_part *part,
                                             size_t n)
{
    struct body_overdue_page all = {0};
    for (size_t i = 0; i < n; i++) {
        if (part[i].status != 200)
            continue;
        const struct body_overdue_page *page =
            BODY_READ(overdue_page, bytes_slice(&part[i].body), x->arena);
        BODY_EACH (status, page->statuses)
            *BODY_ADD(&all.statuses, x->arena) = *status;
        BODY_EACH (record, page->records)
            *BODY_ADD(&all.records, x->arena) = *record;
        overdue_page_end_at(&all, page->end);
    }
    return all;
}

const struct body_overdue_status *overdue_find_status(const struct body_overdue_page *page,
                                                      uint64_t key)
{
    BODY_EACH (status, page->statuses)
        if ((uint64_t)status->relation == key)
            return status;
    return NULL;
}

#include "txn/aborted.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "txn/limits.h"

#include <stdlib.h>
#include <string.h>

enum { ITEM_BYTES = 32, REVOKED = -1 /* in place of an item's stable offset */ };

void txn_aborted_free(struct txn_aborted *a)
{
    mem_free(a->item);
    mem_free(a->index);
    mem_free(a->left_out);
    mem_free(a->revocation);
    *a = (struct txn_aborted){0};
}

/* Returns the index of the first abort whose marker is at or after the offset. */
static size_t first_from(const struct txn_aborted *a, int64_t offset)
{
    size_t low = 0, high = a->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (a->item[middle].marker_offset < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void leave_out(struct txn_aborted *a, int64_t marker_offset)
{
    MEM_ROOM(a->left_out, a->left_out_n, a->left_out_cap, 4);
    a->left_out[a->left_out_n++] = marker_offset;
}

/* Adds an abort anywhere, and keeps the stable offsets true. Returns false if it is known. */
static bool insert_abort(struct txn_aborted *a, struct txn_abort abort)
{
    size_t at = first_from(a, abort.marker_offset);
    if (at < a->n && a->item[at].marker_offset == abort.marker_offset)
        return false;
    if (at < a->n && a->item[at].stable_offset < abort.stable_offset)
        abort.stable_offset = a->item[at].stable_offset;
    MEM_ROOM(a->item, a->n, a->cap, 8);
    memmove(a->item + at + 1, a->item + at, (a->n++ - at) * sizeof *a->item);
    a->item[at] = abort;
    while (at-- > 0 && a->item[at].stable_offset > abort.stable_offset)
        a->item[at].stable_offset = abort.stable_offset;
    return true;
}

/* Its transaction can have begun before those that were revoked while it was open. */
void txn_aborted_add(struct txn_aborted *a, const struct txn_abort *abort)
{
    if (a->n == 0 || a->item[a->n - 1].marker_offset < abort->marker_offset)
        (void)insert_abort(a, *abort);
}

static struct txn_abort listed_item(struct slice list, size_t at)
{
    return (struct txn_abort){(int64_t)be64_get(list.p + at), (int64_t)be64_get(list.p + at + 8),
                              (int64_t)be64_get(list.p + at + 16),
                              (int64_t)be64_get(list.p + at + 24)};
}

void txn_aborted_add_list(struct txn_aborted *a, struct slice list)
{
    for (size_t at = 0; at + ITEM_BYTES <= list.n; at += ITEM_BYTES) {
        struct txn_abort abort = listed_item(list, at);
        if (abort.stable_offset == REVOKED)
            continue;
        if (a->index_n == 0 || abort.marker_offset >= a->index[a->index_n - 1])
            txn_aborted_add(a, &abort);
        else if (insert_abort(a, abort)) /* it precedes the last list, which has omitted it */
            leave_out(a, abort.marker_offset);
    }
}

/* ---- revoked commits ---- */

void txn_aborted_put_revoked(struct bytes *list, int64_t producer_id, int64_t first_offset,
                             int64_t marker_offset)
{
    bytes_add_be64(list, (uint64_t)producer_id);
    bytes_add_be64(list, (uint64_t)first_offset);
    bytes_add_be64(list, (uint64_t)marker_offset);
    bytes_add_be64(list, (uint64_t)REVOKED);
}

int64_t txn_aborted_first_revoked(struct slice list)
{
    int64_t first = INT64_MAX;
    for (size_t at = 0; at + ITEM_BYTES <= list.n; at += ITEM_BYTES) {
        struct txn_abort abort = listed_item(list, at);
        if (abort.stable_offset == REVOKED && abort.first_offset < first)
            first = abort.first_offset;
    }
    return first;
}

/* A producer's transactions are listed in the order of their offsets. */
static void add_revoked(struct txn_aborted *a, int64_t listed_offset, struct slice list)
{
    struct map producers;
    map_init(&producers, 0);
    for (size_t at = 0; at + ITEM_BYTES <= list.n; at += ITEM_BYTES) {
        struct txn_abort abort = listed_item(list, at);
        if (abort.stable_offset != REVOKED || abort.marker_offset >= listed_offset)
            continue;
        abort.stable_offset = abort.first_offset;
        (void)insert_abort(a, abort);
        if (map_put(&producers, slice_of(list.p + at, sizeof abort.producer_id), a))
            continue;
        MEM_ROOM(a->revocation, a->revocations_n, a->revocations_cap, 4);
        a->revocation[a->revocations_n++] =
            (struct txn_revocation){abort.producer_id, abort.first_offset, listed_offset};
    }
    map_free(&producers);
}

/* ---- lists ---- */

/* A marker does not list its own transaction. */
static size_t first_unlisted(const struct txn_aborted *a)
{
    return a->index_n ? first_from(a, a->index[a->index_n - 1]) : 0;
}

static void put_items(const struct txn_aborted *a, size_t from, size_t to, struct bytes *list)
{
    for (size_t i = from; i < to; i++) {
        bytes_add_be64(list, (uint64_t)a->item[i].producer_id);
        bytes_add_be64(list, (uint64_t)a->item[i].first_offset);
        bytes_add_be64(list, (uint64_t)a->item[i].marker_offset);
        bytes_add_be64(list, (uint64_t)a->item[i].stable_offset);
    }
}

void txn_aborted_unlisted(const struct txn_aborted *a, struct bytes *list)
{
    size_t first = first_unlisted(a);
    for (size_t i = 0; i < a->left_out_n; i++) {
        size_t at = first_from(a, a->left_out[i]);
        if (at < first && a->item[at].marker_offset == a->left_out[i])
            put_items(a, at, at + 1, list);
    }
    put_items(a, first, a->n, list);
}

void txn_aborted_due(const struct txn_aborted *a, struct bytes *list)
{
    if (a->n - first_unlisted(a) >= TXN_INDEX_EVERY)
        put_items(a, first_unlisted(a), a->n, list);
}

void txn_aborted_listed(struct txn_aborted *a, int64_t marker_offset, struct slice list)
{
    size_t at = 0;
    for (size_t i = first_unlisted(a); i < a->n; i++) {
        int64_t listed = -1;
        while (at + ITEM_BYTES <= list.n &&
               (listed = (int64_t)be64_get(list.p + at + 16)) < a->item[i].marker_offset)
            at += ITEM_BYTES;
        if (listed != a->item[i].marker_offset)
            leave_out(a, a->item[i].marker_offset);
    }
    MEM_ROOM(a->index, a->index_n, a->index_cap, 4);
    a->index[a->index_n++] = marker_offset;
    add_revoked(a, marker_offset, list);
}

void txn_aborted_truncate(struct txn_aborted *a, int64_t end_offset)
{
    a->n = first_from(a, end_offset);
    while (a->index_n && a->index[a->index_n - 1] >= end_offset)
        a->index_n--;
    /* Entries that no longer precede a list count as unlisted anyway, so drop them. */
    size_t kept = 0;
    for (size_t i = 0; i < a->left_out_n; i++)
        if (a->index_n && a->left_out[i] < a->index[a->index_n - 1])
            a->left_out[kept++] = a->left_out[i];
    a->left_out_n = kept;
}

void txn_aborted_trim(struct txn_aborted *a, int64_t start_offset, int64_t cleaned_offset)
{
    /* Keep unlisted aborts: other replicas may be less compacted, and need the next list to be
     * complete. */
    int64_t listed = a->index_n ? a->index[a->index_n - 1] : 0;
    int64_t needless = cleaned_offset < listed ? cleaned_offset : listed;
    start_offset = needless > start_offset ? needless : start_offset;
    if (a->n && a->item[0].marker_offset < start_offset) {
        size_t gone = first_from(a, start_offset);
        a->n -= gone;
        memmove(a->item, a->item + gone, a->n * sizeof *a->item);
    }
    size_t kept = 0, gone = 0;
    for (size_t i = 0; i < a->left_out_n; i++)
        if (a->left_out[i] >= start_offset)
            a->left_out[kept++] = a->left_out[i];
    a->left_out_n = kept;
    kept = 0;
    for (size_t i = 0; i < a->revocations_n; i++)
        if (a->revocation[i].listed_offset >= start_offset)
            a->revocation[kept++] = a->revocation[i];
    a->revocations_n = kept;
    while (gone < a->index_n && a->index[gone] < start_offset)
        gone++;
    a->index_n -= gone;
    if (gone)
        memmove(a->index, a->index + gone, a->index_n * sizeof *a->index);
}

static int by_first_offset(const void *x, const void *y)
{
    int64_t a = ((const struct txn_abort *)x)->first_offset;
    int64_t b = ((const struct txn_abort *)y)->first_offset;
    return (a > b) - (a < b);
}

void txn_aborted_each(const struct txn_aborted *a, int64_t from, int64_t to,
                      void (*visit)(void *arg, int64_t producer_id, int64_t first_offset,
                                    int64_t marker_offset),
                      void *arg)
{
    struct txn_abort *found = NULL;
    size_t n = 0, cap = 0;
    for (size_t i = first_from(a, from); i < a->n && a->item[i].stable_offset < to; i++) {
        if (a->item[i].first_offset >= to)
            continue;
        MEM_ROOM(found, n, cap, 16);
        found[n++] = a->item[i];
    }
    if (n > 1)
        qsort(found, n, sizeof *found, by_first_offset);
    for (size_t i = 0; i < n; i++)
        visit(arg, found[i].producer_id, found[i].first_offset, found[i].marker_offset);
    mem_free(found);
}

bool txn_aborted_has(const struct txn_aborted *a, int64_t producer_id, int64_t offset)
{
    for (size_t i = first_from(a, offset); i < a->n && a->item[i].stable_offset <= offset; i++)
        if (a->item[i].producer_id == producer_id)
            return a->item[i].first_offset <= offset;
    return false;
}

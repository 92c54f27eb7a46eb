#include "catalogue/erasure/search_people.h"

#include <stdlib.h>

static void widen_people(struct bytes *set, size_t n)
{
    while (set->n < n)
        bytes_add_u8(set, 0);
}

static int compare_people(const void *a, const void *b)
{
    return memcmp(a, b, ERASURE_DIGEST_BYTES);
}

void search_people_add(struct bytes *set, const struct search_query *q, struct slice id)
{
    const struct bytes *more = &q->more_digests;
    uint8_t digest[ERASURE_DIGEST_BYTES];
    struct bytes room = {0};
    size_t at = 0;
    erasure_digest(q->salt, subject_canonical(slice_str(q->kind), id, &room), digest);
    bytes_free(&room);
    if (compare_people(digest, q->digest) != 0) {
        const uint8_t *found = more->n ? bsearch(digest, more->p, more->n / sizeof digest,
                                                 sizeof digest, compare_people)
                                       : NULL;
        if (!found)
            return;
        at = 1 + (size_t)(found - more->p) / sizeof digest;
    }
    widen_people(set, at / 8 + 1);
    set->p[at / 8] |= (uint8_t)(1U << at % 8);
}

void search_people_unite(struct bytes *to, const struct bytes *from)
{
    widen_people(to, from->n);
    for (size_t i = 0; i < from->n; i++)
        to->p[i] |= from->p[i];
}

int64_t search_people_count(const struct bytes *set)
{
    int64_t n = 0;
    for (size_t i = 0; i < set->n; i++)
        n += __builtin_popcount(set->p[i]);
    return n;
}

#include "commands/client/cut_transactions.h"

#include "base/codec.h"
#include "base/mem.h"
#include "commands/client/records.h"
#include "commands/client/split_transactions.h"
#include "group/kinds.h"
#include "wire/site.h"

#include <stdlib.h>

#define GROUPS_TOPIC SLICE_LIT("__consumer_offsets")

struct cuts {
    struct arena *arena;
    struct cut_transaction *item;
    size_t n, cap;
    struct splits splits;
    const struct wire_metadata_response *metadata;
    bool is_exact;
};

static void add_cuts(struct cuts *all, const struct wire_site_response *r)
{
    all->is_exact &= r->error_code != 0 || slice_eq_str(r->page, WIRE_SITE_CUTS_ARE_EXACT);
    for (int32_t i = 0; i < r->markers_n; i++)
        splits_add_marker(&all->splits, &r->markers[i]);
    for (int32_t i = 0; i < r->cuts_n; i++) {
        MEM_ROOM(all->item, all->n, all->cap, 16);
        all->item[all->n++] =
            (struct cut_transaction){.producer_id = r->cuts[i].producer_id,
                                     .topic = arena_copy(all->arena, r->cuts[i].topic),
                                     .partition = r->cuts[i].partition,
                                     .first_offset = r->cuts[i].first_offset};
    }
}

static int ask_leaders(struct kafka *k, struct cuts *all, struct err *err)
{
    struct wire_site_request request = wire_site_request_default;
    int64_t led = 0, wanted = -1;
    int rc = kafka_metadata(k, false, err);
    request.subject = WIRE_SITE_CUTS;
    all->n = 0;
    all->is_exact = true;
    for (int32_t i = 0; rc == 0 && i < k->metadata->brokers_n; i++) {
        void *response;
        if (kafka_call(k, k->metadata->brokers[i].node_id, WIRE_SITE, 0, &request, &response, err))
            continue; /* it matters only if it leads a partition */
        const struct wire_site_response *r = response;
        if (r->error_code == WIRE_E_CLUSTER_AUTHORIZATION_FAILED)
            return err_set(err, ERR_DENIED, "only administrators may list the cut transactions");
        add_cuts(all, r);
        led += r->ends_n;
        wanted = r->error_code ? wanted : r->partition_count;
    }
    if (rc == 0 && led != wanted)
        return err_set(err, ERR_UNAVAILABLE, "not all partitions have a leader that responds");
    return rc;
}

/* The key and the value (txn_state_value) each begin with an int16. */
static void name_by_batch(struct cuts *all, const struct wire_batch *b)
{
    struct wire_record_iter it;
    struct wire_record r;
    wire_record_iter_init(&it, b->records, b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        if (r.key.n < 2 || be16_get(r.key.p) != RECORD_TRANSACTION ||
            r.value.n < 2 + sizeof(int64_t))
            continue;
        int64_t producer_id = (int64_t)be64_get(r.value.p + 2);
        splits_add_state(&all->splits, slice_from(r.key, 2), producer_id, slice_from(r.value, 2));
        for (size_t i = 0; i < all->n; i++)
            if (all->item[i].producer_id == producer_id && !all->item[i].transactional_id.p)
                all->item[i].transactional_id = arena_copy(all->arena, slice_from(r.key, 2));
    }
}

/* No coordinator knows these IDs, so its log is read. Returns false if it is incomplete. */
static bool name_by_log(struct kafka *k, struct cuts *all, int32_t partition)
{
    struct wire_batch b;
    struct slice rest;
    struct err err;
    int64_t at, end, before = -1;
    if (kafka_offsets(k, GROUPS_TOPIC, partition, &at, &end, &err))
        return false;
    while (at > before && at < end && !records_fetch(k, GROUPS_TOPIC, partition, at, &rest, &err)) {
        for (before = at; !wire_batch_parse(rest, &b, NULL); rest = slice_from(rest, b.bytes.n)) {
            name_by_batch(all, &b);
            at = wire_batch_last_offset(&b) + 1;
        }
    }
    return at >= end;
}

static void add_split(void *arg, struct slice transactional_id, int64_t producer_id,
                      const struct wire_txn_state_value_place *place)
{
    struct cuts *all = arg;
    struct slice topic = SLICE_NULL;
    for (int32_t i = 0; i < all->metadata->topics_n; i++)
        if (memcmp(all->metadata->topics[i].topic_id, place->topic_id, sizeof place->topic_id) == 0)
            topic = all->metadata->topics[i].name;
    if (topic.n == 0)
        return;
    for (size_t i = 0; i < all->n; i++)
        if (all->item[i].producer_id == producer_id && all->item[i].partition == place->partition &&
            slice_eq(all->item[i].topic, topic))
            return;
    MEM_ROOM(all->item, all->n, all->cap, 16);
    all->item[all->n++] =
        (struct cut_transaction){.transactional_id = arena_copy(all->arena, transactional_id),
                                 .producer_id = producer_id,
                                 .topic = arena_copy(all->arena, topic),
                                 .partition = place->partition,
                                 .first_offset = -1};
}

/* A failure only leaves names and split transactions unknown. */
static void read_coordinators(struct kafka *k, struct cuts *all)
{
    struct err err;
    if (!kafka_read_as_backup(k) || kafka_metadata(k, true, &err))
        return;
    const struct wire_metadata_response_topic *t = kafka_topic(k, GROUPS_TOPIC);
    bool is_complete = true;
    for (int32_t i = 0, n = t ? t->partitions_n : 0; i < n; i++)
        is_complete &= name_by_log(k, all, i);
    all->metadata = k->metadata;
    if (is_complete && all->metadata)
        splits_each(&all->splits, add_split, all);
}

static int compare_cuts(const void *left, const void *right)
{
    const struct cut_transaction *a = left, *b = right;
    if (a->producer_id != b->producer_id)
        return a->producer_id < b->producer_id ? -1 : 1;
    int order = slice_cmp(a->topic, b->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

int cut_transactions_list(struct kafka *k, struct arena *a, struct cut_transactions *out,
                          struct err *err)
{
    struct cuts all = {.arena = a};
    int64_t since_ms = 0;
    int rc;
    splits_init(&all.splits);
    do
        rc = ask_leaders(k, &all, err);
    while (kafka_again(k, rc, &since_ms));
    if (rc == 0 && (all.n > 0 || map_next(&all.splits.producers, &(struct map_iter){0})))
        read_coordinators(k, &all);
    splits_free(&all.splits);
    out->n = rc == 0 ? all.n : 0;
    out->item = arena_zalloc(a, out->n + 1, sizeof *out->item);
    out->is_exact = rc == 0 && all.is_exact;
    if (out->n > 0) {
        qsort(all.item, all.n, sizeof *all.item, compare_cuts);
        memcpy(out->item, all.item, all.n * sizeof *all.item);
    }
    mem_free(all.item);
    return rc;
}

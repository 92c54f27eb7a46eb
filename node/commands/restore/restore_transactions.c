/* An outdated replica can end within transactions. A backup has no markers, so a refill would leave
 * them open, and their producers' next markers would decide them. The saved records show how each
 * has ended: those of an aborted transaction are not saved. */
#include "commands/restore/restore.h"

#include "base/check.h"
#include "base/mem.h"
#include "txn/marker.h"

struct open_transaction {
    struct txn_marker marker;
    int64_t first;
    bool is_decided; /* marker.commit is known */
};

struct ending {
    struct load *l;
    const struct manifest_partition *p;
    const struct bound *at;
    struct open_transaction *open;
    size_t n, cap;
};

static int list_open(struct ending *e, struct err *err)
{
    int32_t node, partition = e->at->partition;
    struct wire_describe_producers_request_topic asked = {
        .name = e->at->topic, .partition_indexes = &partition, .partition_indexes_n = 1};
    struct wire_describe_producers_request req = {.topics = &asked, .topics_n = 1};
    void *response = NULL;
    int rc = kafka_leader(&e->l->k, e->at->topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_call(&e->l->k, node, WIRE_DESCRIBE_PRODUCERS, 0, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_describe_producers_response *got = response;
    if (got->topics_n != 1 || got->topics[0].partitions_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent an incomplete response", node);
    const struct wire_describe_producers_response_partition *p = got->topics[0].partitions;
    e->n = 0;
    for (int32_t i = 0; i < p->active_producers_n; i++) {
        const struct wire_describe_producers_response_producer *x = &p->active_producers[i];
        if (x->current_txn_start_offset < 0 || x->current_txn_start_offset >= e->p->end)
            continue;
        MEM_ROOM(e->open, e->n, e->cap, 4);
        e->open[e->n++] =
            (struct open_transaction){.marker = {.producer_id = x->producer_id,
                                                 .epoch = (int16_t)x->producer_epoch,
                                                 .coordinator_epoch = x->coordinator_epoch,
                                                 .number = -1,
                                                 .had = true},
                                      .first = x->current_txn_start_offset};
    }
    return kafka_error(p->error_code, "topic", e->at->topic, partition, err);
}

/* The offset of the producer's first saved records from the transaction's start on, or -1.
 * ERR_CORRUPT: the backup lacks offsets before them. */
static int find_saved(struct ending *e, const struct open_transaction *x, int64_t *offset,
                      struct err *err)
{
    struct wire_batch b;
    int rc = 0;
    *offset = -1;
    for (size_t i = 0; i < e->p->chunks_n && rc == 0 && *offset < 0; i++) {
        const struct manifest_chunk *c = &e->p->chunk[i];
        if (c->end <= x->first || c->first >= e->at->offset[BOUND_END])
            continue;
        bytes_clear(&e->l->data);
        rc = c->lost || c->file.name[0] == '\0'
                 ? ERR_CORRUPT
                 : manifest_get(e->l->location, &c->file, &e->l->data, err);
        for (struct slice left = bytes_slice(&e->l->data);
             rc == 0 && *offset < 0 && left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
             left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n))
            if (b.producer_id == x->marker.producer_id && b.records_count > 0 &&
                b.base_offset >= x->first)
                *offset = b.base_offset;
    }
    return rc;
}

/* The saved records belong to the open transaction if the log has them with their producer. A
 * refill has added those of later transactions without one. */
static int decide(struct ending *e, struct open_transaction *x, struct err *err)
{
    ASSERT(!x->is_decided && x->first < e->p->end);
    struct slice found = SLICE_NULL;
    struct wire_batch b;
    int64_t offset, since_ms = 0;
    int rc = find_saved(e, x, &offset, err);
    if (rc == 0 && offset >= 0)
        do
            rc = records_fetch(&e->l->k, e->at->topic, e->at->partition, offset, &found, err);
        while (kafka_again(&e->l->k, rc, &since_ms));
    bool fetched = rc == 0 && found.n > 0 && wire_batch_parse(found, &b, NULL) == 0;
    x->marker.commit = fetched && b.producer_id == x->marker.producer_id;
    x->is_decided =
        x->marker.commit || (rc == 0 && (fetched || offset < 0) && x->first >= e->p->start);
    return rc == ERR_CORRUPT || rc == ERR_LIMIT ? 0 : rc;
}

/* One append has all markers, so a run that is repeated finds all of them or none. */
static int append_markers(struct ending *e, struct err *err)
{
    ASSERT(e->at->offset[BOUND_END] <= e->p->end);
    const struct wire_append_response *response;
    struct bytes all = {0}, one = {0};
    int64_t next = e->p->end, since_ms = 0;
    int rc = 0;
    for (size_t i = 0; i < e->n; i++) {
        if (!e->open[i].is_decided)
            continue;
        bytes_clear(&one);
        txn_marker_build(&e->open[i].marker, clock_now_ms(), &one);
        wire_batch_set_base_offset(one.p, next++);
        bytes_add_slice(&all, bytes_slice(&one));
    }
    if (all.n > 0)
        do
            rc = records_append(&e->l->k, WIRE_PURPOSE_RESTORE, e->at->topic, e->at->partition,
                                bytes_slice(&all), &response, err);
        while (kafka_again(&e->l->k, rc, &since_ms));
    bytes_free(&all);
    bytes_free(&one);
    return rc;
}

static void tell_open(struct restore *r, const struct bound *at, const struct open_transaction *x)
{
    struct err why;
    const char *outcome = x->marker.commit ? "was committed" : "was aborted";
    (void)err_set(&why, ERR_CONFLICT,
                  "in partition %d, the one at offset %lld %s, and is open again; see writ "
                  "transaction list --topic",
                  at->partition, (long long)x->first, x->is_decided ? outcome : "had ended");
    restore_failed(r, "the end of a transaction in", at->topic, &why);
}

int restore_end_transactions(struct restore *r, const struct manifest_partition *p,
                             const struct bound *before, struct err *err)
{
    struct ending e = {.l = &r->l, .p = p, .at = before};
    int64_t since_ms = 0;
    int rc;
    if (before->offset[BOUND_END] == 0 || before->offset[BOUND_END] > p->end)
        return 0;
    do
        rc = list_open(&e, err);
    while (kafka_again(&r->l.k, rc, &since_ms));
    for (size_t i = 0; i < e.n && rc == 0; i++)
        rc = decide(&e, &e.open[i], err);
    if (rc == 0)
        rc = append_markers(&e, err);
    bool rejected = rc == ERR_CONFLICT && e.n > 0;
    for (size_t i = 0; i < e.n; i++)
        if (rejected || (rc == 0 && !e.open[i].is_decided))
            tell_open(r, before, &e.open[i]);
    mem_free(e.open);
    return rejected ? 0 : rc;
}

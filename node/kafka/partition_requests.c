/* Requests that name partitions to be changed by the catalogue (ElectLeaders,
 * AlterPartitionReassignments): what can be refused here is; the rest goes up as one request, whose
 * result has an outcome for each. */
#include "kafka/partition_requests.h"

#include "kafka/access/access.h"

struct partitions_work *partitions_begin(struct request_row *row, uint32_t n,
                                         enum request_kind kind, int16_t unavailable,
                                         void (*finish)(struct broker *b, struct request_row *row))
{
    struct partitions_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    size_t cap = n ? n : 1;
    work->item = arena_zalloc(&row->arena, cap, sizeof *work->item);
    work->asked = arena_alloc(&row->arena, cap * sizeof *work->asked);
    work->n = n;
    work->elects = kind == REQUEST_ELECT;
    work->unavailable = unavailable;
    work->finish = finish;
    work->request = request_new(kind);
    work->wanted = arena_zalloc(&work->request->arena, cap, sizeof *work->wanted);
    row->work = work;
    return work;
}

void partitions_refuse(struct partitions_work *work, int16_t error)
{
    work->refused = error;
    for (uint32_t i = 0; i < work->n; i++)
        work->item[i] = (struct partition_item){error, ACCESS_REFUSED};
}

struct request_partition *partitions_want(struct partitions_work *work, uint32_t i,
                                          const struct view_topic *t, int32_t index)
{
    struct request_partition *p = &work->wanted[work->asked_n];
    work->asked[work->asked_n++] = i;
    p->topic = t->id;
    p->partition = index;
    return p;
}

/* What the catalogue says of one partition, in a sentence; error 0: as the kind of refusal says. */
static const struct reason {
    const char *reason;
    int16_t error;
    const char *sentence;
} reasons[] = {
    {"no-reassignment", WIRE_E_NO_REASSIGNMENT_IN_PROGRESS,
     "the partition is not being moved: there is nothing to cancel"},
    {"replicas.invalid", WIRE_E_INVALID_REPLICA_ASSIGNMENT,
     "the new replicas must be nodes of this cluster, each named once, and no fewer than "
     "min.insync.replicas"},
    {"draining", 0,
     "a node that is being drained gets no replicas and no leadership; cancel the drain with writ "
     "node undrain ID"},
    {"would-be-unclean", 0,
     "none of the replicas that would stay is in sync: acknowledged records would be lost; try "
     "again "
     "when the new ones have caught up"},
    {"partition.unknown", 0, "no such partition"},
    {"not-needed", 0, "the partition already has the requested leader"},
    {"preferred-unavailable", 0,
     "the preferred replica (the first one) is not in sync, or its node is not in service"},
    {"unfit", 0, "the node of the preferred replica is slow, full or otherwise on probation"},
    {"no-eligible", 0,
     "no replica that has every acknowledged record is in service; bring its node back"},
    {"prevents-refill", WIRE_E_POLICY_VIOLATION,
     "a backup may have records that the elected replica lacks, and they cannot be restored once "
     "producers have reused their offsets; run writ restore LOCATION --beside --topic TOPIC "
     "--accept loses-records instead. To go on without the backup, run writ topic elect TOPIC "
     "PARTITION --unclean --accept loses-records --accept prevents-refill"},
};

static const struct reason *reason_of(const struct result_partition *r)
{
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        if (slice_eq_str(slice_str(r->reason), reasons[i].reason))
            return &reasons[i];
    return NULL;
}

static int16_t partitions_error(const struct partitions_work *work,
                                const struct result_partition *r)
{
    /* Nothing to do is an error of its own for an election, and none for a reassignment. */
    if (r->code == ERR_OK)
        return work->elects && slice_eq_str(slice_str(r->reason), "not-needed")
                   ? WIRE_E_ELECTION_NOT_NEEDED
                   : 0;
    const struct reason *known = reason_of(r);
    if (known && known->error)
        return known->error;
    switch (r->code) {
    case ERR_NOT_FOUND:
        return WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    case ERR_UNAVAILABLE:
        return work->unavailable;
    case ERR_CONFLICT:
        return WIRE_E_REASSIGNMENT_IN_PROGRESS;
    default:
        return WIRE_E_INVALID_REQUEST;
    }
}

static void partitions_answered(struct broker *b, struct request_row *row, uint32_t part,
                                const struct result *r)
{
    struct partitions_work *work = row->work;
    (void)part;
    for (uint32_t k = 0; k < work->asked_n; k++) {
        struct partition_item *item = &work->item[work->asked[k]];
        if (k < r->partitions.n) {
            item->error = partitions_error(work, &r->partitions.item[k]);
            const struct reason *known = reason_of(&r->partitions.item[k]);
            if (item->error)
                item->message =
                    known ? known->sentence
                          : arena_strdup(&row->arena, slice_str(r->partitions.item[k].reason));
        } else {
            item->error = catalogue_error(r);
            if (item->error)
                item->message = catalogue_message(r, &row->arena);
        }
    }
    work->finish(b, row);
}

void partitions_ask(struct broker *b, struct request_row *row, int32_t timeout_ms)
{
    struct partitions_work *work = row->work;
    struct request *r = work->request;
    work->request = NULL;
    if (work->asked_n == 0) {
        request_free(r);
        work->finish(b, row);
        return;
    }
    r->partitions.item = work->wanted;
    r->partitions.n = work->asked_n;
    if (!catalogue_ask(b, r, row, 0, partitions_answered)) {
        partitions_expire(b, row);
        return;
    }
    row_set_deadline(b, row,
                     timeout_ms > 0 && timeout_ms < BROKER_CATALOGUE_WAIT_MAX_MS
                         ? timeout_ms
                         : BROKER_CATALOGUE_WAIT_MAX_MS);
}

void partitions_expire(struct broker *b, struct request_row *row)
{
    struct partitions_work *work = row->work;
    catalogue_row_gone(b, row);
    for (uint32_t k = 0; k < work->asked_n; k++) {
        work->item[work->asked[k]].error = WIRE_E_REQUEST_TIMED_OUT;
        work->item[work->asked[k]].message =
            "the catalogue has not responded yet; the change may still happen";
    }
    work->finish(b, row);
}

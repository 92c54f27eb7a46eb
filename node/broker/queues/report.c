/* The metrics and alarms of queues. */
#include "base/minmax.h"
#include "broker/health.h"
#include "broker/partitions/tier/read.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/queues.h"
#include "policy/dead_letters.h"

#include <stdio.h>
#include <stdlib.h>

enum { LETTERS_LATE_MS = 60000, SERVED_MS = 300000 };

enum gauge { HELD, WAITING, BEHIND, GIVEN_UP, OLDEST, FULL, AT_RISK, SERVED, GAUGES };

/* Returns 0 if there is none. */
static int64_t record_age_ms(const struct broker *b, const struct led_queue *q, int64_t offset)
{
    int64_t time_ms = -1;
    if (offset >= q->partition->high_watermark ||
        !partition_time_near(b, q->partition, offset, &time_ms))
        return 0;
    return time_ms >= 0 && time_ms < b->time_ms ? b->time_ms - time_ms : 0;
}

/* Has the oldest unfinished or unreached record used most of its retention, by time or by size? */
static bool is_at_risk(const struct led_queue *q, const struct queue_stats *s, int64_t age_ms)
{
    const struct contract *k = q->partition->topic->view->contract;
    const struct plog *log = q->partition->log;
    if (!k || s->start >= q->partition->high_watermark || k->retention.cleanup == CLEANUP_COMPACT)
        return false;
    if (k->retention.time_ms > 0 &&
        age_ms / BROKER_QUEUE_RISK_PERCENT >= k->retention.time_ms / 100)
        return true;
    int64_t end = plog_end_offset(log), offsets = end - partition_start(q->partition);
    if (k->retention.size_bytes <= 0 || offsets <= 0)
        return false;
    double behind_bytes =
        (double)partition_size_bytes(q->partition) * (double)(end - s->start) / (double)offsets;
    return behind_bytes * 100 >= (double)k->retention.size_bytes * BROKER_QUEUE_RISK_PERCENT;
}

static void gauges_of(const struct broker *b, const struct led_queue *q, uint64_t *value)
{
    struct queue_stats s = queue_stats(q->core);
    int64_t age_ms = record_age_ms(b, q, s.start);
    value[HELD] = (uint64_t)s.held;
    value[WAITING] = (uint64_t)s.waiting;
    value[BEHIND] = (uint64_t)s.behind;
    value[GIVEN_UP] = (uint64_t)s.given_up;
    value[OLDEST] = s.unfinished ? (uint64_t)age_ms / 1000 : 0;
    value[FULL] = s.unfinished >= QUEUE_UNFINISHED_MAX;
    value[AT_RISK] = is_at_risk(q, &s, age_ms) && !led_queue_is_abandoned(b, q);
    value[SERVED] = s.held > 0 || !TAILQ_EMPTY(&q->takes) ||
                    (!q->is_unrequested && b->now_ms - q->used_ms < SERVED_MS);
}

/* ---- metrics ---- */

struct row {
    struct queue_name name;
    uint64_t value[GAUGES];
};

static int row_compare(const void *a, const void *b)
{
    return queue_name_compare(&((const struct row *)a)->name, &((const struct row *)b)->name);
}

/* Returns one row for each group and topic. */
static size_t rows_of(const struct broker *b, struct row *row)
{
    size_t n = 0, kept = 0;
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        if (!q->core)
            continue;
        row[n].name = (struct queue_name){q->name.group, q->name.topic, 0};
        gauges_of(b, q, row[n++].value);
    }
    qsort(row, n, sizeof *row, row_compare);
    for (size_t i = 0; i < n; i++) {
        if (kept == 0 || row_compare(&row[kept - 1], &row[i]) != 0) {
            row[kept++] = row[i];
            continue;
        }
        uint64_t *sum = row[kept - 1].value;
        for (int g = 0; g < GAUGES; g++)
            sum[g] = g != OLDEST                ? sum[g] + row[i].value[g]
                     : sum[g] > row[i].value[g] ? sum[g]
                                                : row[i].value[g];
    }
    return kept;
}

static void add_rows(const struct row *row, size_t n, enum gauge gauge, struct metric_set *out)
{
    for (size_t i = 0; i < n; i++)
        METRIC_ADD(out, row[i].value[gauge], row[i].name.topic, row[i].name.group);
}

/* While records wait for a retry, the age of the oldest does not show whether a group keeps up. */
static void add_overdue(const struct broker *b, struct metric_set *out)
{
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        if (!q->core || q->writer.failing_ms || queue_stats(q->core).waiting == 0)
            continue;
        char partition[12];
        int64_t seconds = max_i64(record_age_ms(b, q, queue_front(q->core)),
                                  q->ready_ms ? b->now_ms - q->ready_ms : 0) /
                          1000;
        (void)snprintf(partition, sizeof partition, "%d", q->name.partition);
        METRIC_ADD(out, seconds, q->name.topic, q->name.group, slice_str(partition));
    }
}

void queues_metrics(const struct broker *b, struct metric_set *out)
{
    const struct queues *all = &b->queues;
    uint64_t memory_bytes = 0;
    for (const struct led_queue *q = LIST_FIRST(&all->led); q; q = LIST_NEXT(q, link))
        memory_bytes += sizeof *q + (q->core ? queue_stats(q->core).memory_bytes : 0);
    struct row *row = mem_zalloc(all->n + 1, sizeof *row);
    size_t n = rows_of(b, row);
#include "broker/queues/metrics.def"
    mem_free(row);
}

/* ---- alarms ---- */

static const char at_risk_problem[] = "has an unfinished record that retention will soon remove: "
                                      "process it or lengthen the retention";
static const char lost_problem[] = "has lost unfinished records to retention or a deletion: "
                                   "lengthen the retention or shorten the retry delays";

static bool names_collide(struct slice a, struct slice b)
{
    for (size_t i = 0; a.n == b.n && i < a.n; i++)
        if ((a.p[i] == '.' ? '_' : a.p[i]) != (b.p[i] == '.' ? '_' : b.p[i]))
            return false;
    return a.n == b.n;
}

/* Why the group's dead-letter topic cannot have its name, or NULL. This is known before the first
 * record is given up. */
static const char *name_problem_of(const struct broker *b, const struct led_queue *q)
{
    char room[LADDER_NAME_SIZE];
    struct slice name = ladder_dead_name(q->name.topic, q->name.group, room);
    if (!name.p)
        return "cannot write its dead letters, because the name of their topic would be too long: "
               "use a shorter name for the group";
    char fallback[LADDER_NAME_SIZE];
    struct ladder_name l;
    if (queue_letters_topic(b, q->name.topic, q->name.group) ||
        (ladder_name_parse(name, &l) && dead_letters_fallback_name(&l, fallback).p))
        return NULL;
    struct slice prefix = slice_of(name.p, q->name.topic.n + strlen(LADDER_DEAD_MARK));
    for (size_t i = view_topic_find(b->view, prefix); i < b->view->topics_n; i++) {
        struct slice other = view_topic_at(b->view, i)->name;
        if (!slice_starts(other, prefix))
            break;
        if (names_collide(name, other) && !slice_eq(name, other))
            return "cannot write its dead letters, because another group's name differs only in "
                   "'.' and '_', and its own is too long to be escaped: use a shorter name";
    }
    return NULL;
}

/* Returns NULL if there is none. */
static const char *problem_of(const struct broker *b, const struct led_queue *q, int rank)
{
    uint64_t value[GAUGES];
    if (rank == 0)
        return q->lost_ms && b->now_ms - q->lost_ms < BROKER_QUEUE_LOSS_ALARM_MS ? lost_problem
                                                                                 : NULL;
    const char *of_name =
        q->policy.dead_letters || q->writer.failing_ms ? name_problem_of(b, q) : NULL;
    if (of_name)
        return of_name;
    if (q->writer.failing_ms && b->now_ms - q->writer.failing_ms >= LETTERS_LATE_MS)
        return "cannot write its dead letters: check the dead-letter topic and the node's log";
    gauges_of(b, q, value);
    if (value[FULL])
        return "has so many unfinished records that it gets no new ones: fix the consumers that "
               "release or hold them";
    return value[AT_RISK] ? at_risk_problem : NULL;
}

static void describe_problem(const struct queue_name *name, const char *problem, char *text,
                             size_t size_bytes)
{
    char room[LADDER_NAME_SIZE];
    struct slice group = name->group;
    group.n = group.n < LADDER_NAME_SIZE / 4 ? group.n : LADDER_NAME_SIZE / 4;
    group = ladder_group_spell(group, room); /* a name may contain any bytes */
    (void)snprintf(text, size_bytes, "the group %.*s on partition %d of %.*s %s", SLICE_FMT(group),
                   name->partition, SLICE_FMT(name->topic), problem);
}

void broker_describe_queue_risk(struct slice group, struct slice topic, int32_t partition,
                                char text[BROKER_HEALTH_ALARM_BYTES])
{
    describe_problem(&(struct queue_name){group, topic, partition}, at_risk_problem, text,
                     BROKER_HEALTH_ALARM_BYTES);
}

void broker_describe_queue_loss(struct slice group, struct slice topic, int32_t partition,
                                char text[BROKER_HEALTH_ALARM_BYTES])
{
    describe_problem(&(struct queue_name){group, topic, partition}, lost_problem, text,
                     BROKER_HEALTH_ALARM_BYTES);
}

bool queues_alarm(const struct broker *b, char *text, size_t size_bytes)
{
    for (int rank = 0; rank < 2; rank++) {
        for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
            const char *problem = q->core ? problem_of(b, q, rank) : NULL;
            if (!problem)
                continue;
            describe_problem(&q->name, problem, text, size_bytes);
            return true;
        }
    }
    return false;
}

/* The metrics and alarms of queues. */
#include "alarm/table.h"
#include "base/minmax.h"
#include "broker/health.h"
#include "broker/partitions/tier/read.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/queues.h"
#include "log/arrival.h"
#include "policy/delivery/dead_letters.h"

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
    time_ms = plog_retention_time(q->partition->log, offset, time_ms);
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
    double behind_bytes = (double)partition_size_bytes(q->partition) *
                          (double)min_i64(end - s->start, offsets) / (double)offsets;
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

/* All formats of queues take the same arguments. */
struct queue_problem {
    enum alarm_cause cause;
    const char *format; /* NULL: there is none */
};
#define PROBLEM(cause) ((struct queue_problem){ALARM_##cause, ALARM_FORMAT(cause)})
static const struct queue_problem no_problem = {0};

static bool names_collide(struct slice a, struct slice b)
{
    for (size_t i = 0; a.n == b.n && i < a.n; i++)
        if ((a.p[i] == '.' ? '_' : a.p[i]) != (b.p[i] == '.' ? '_' : b.p[i]))
            return false;
    return a.n == b.n;
}

/* Why the group's dead-letter topic cannot have its name. This is known before the first
 * record is given up. */
static struct queue_problem name_problem_of(const struct broker *b, const struct led_queue *q)
{
    char room[LADDER_NAME_SIZE];
    struct slice name = ladder_dead_name(q->name.topic, q->name.group, room);
    if (!name.p)
        return PROBLEM(QUEUE_NAME_TOO_LONG);
    char fallback[LADDER_NAME_SIZE];
    struct ladder_name l;
    if (queue_letters_topic(b, q->name.topic, q->name.group) ||
        (ladder_name_parse(name, &l) && dead_letters_fallback_name(&l, fallback).p))
        return no_problem;
    struct slice prefix = slice_of(name.p, q->name.topic.n + strlen(LADDER_DEAD_MARK));
    for (size_t i = view_topic_find(b->view, prefix); i < b->view->topics_n; i++) {
        struct slice other = view_topic_at(b->view, i)->name;
        if (!slice_starts(other, prefix))
            break;
        if (names_collide(name, other) && !slice_eq(name, other))
            return PROBLEM(QUEUE_NAME_COLLIDES);
    }
    return no_problem;
}

static struct queue_problem problem_of(const struct broker *b, const struct led_queue *q)
{
    uint64_t value[GAUGES];
    if (q->lost_ms && b->now_ms - q->lost_ms < BROKER_QUEUE_LOSS_ALARM_MS)
        return PROBLEM(QUEUE_LOST);
    if (q->writer.lacks_room)
        return PROBLEM(QUEUE_LETTERS_LACK_ROOM);
    struct queue_problem of_name =
        q->policy.dead_letters || q->writer.failing_ms ? name_problem_of(b, q) : no_problem;
    if (of_name.format)
        return of_name;
    if (q->writer.failing_ms && b->now_ms - q->writer.failing_ms >= LETTERS_LATE_MS)
        return PROBLEM(QUEUE_LETTERS_FAIL);
    gauges_of(b, q, value);
    return value[FULL] ? PROBLEM(QUEUE_FULL) : value[AT_RISK] ? PROBLEM(QUEUE_AT_RISK) : no_problem;
}

static void raise_problem(const struct queue_name *name, struct queue_problem p, struct alarms *out)
{
    char room[LADDER_NAME_SIZE];
    struct slice group = name->group;
    group.n = group.n < LADDER_NAME_SIZE / 4 ? group.n : LADDER_NAME_SIZE / 4;
    group = ladder_group_spell(group, room); /* a name may contain any bytes */
    alarm_raise(p.cause, p.format, out, SLICE_FMT(group), name->partition, SLICE_FMT(name->topic));
}

void broker_alarm_backlog(struct slice group, struct slice topic, int32_t partition, bool is_lost,
                          struct alarms *out)
{
    raise_problem(&(struct queue_name){group, topic, partition},
                  is_lost ? PROBLEM(QUEUE_LOST) : PROBLEM(QUEUE_AT_RISK), out);
}

void queues_alarm(const struct broker *b, struct alarms *out)
{
    const struct led_queue *first = NULL;
    struct queue_problem urgent = no_problem;
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        struct queue_problem p = q->core ? problem_of(b, q) : no_problem;
        if (!p.format)
            continue;
        omissions_add(&out->omitted, OMITTED_EXACTLY, "queue-alarms", SLICE_NULL, first != NULL);
        if (!first || (p.cause == ALARM_QUEUE_LOST && urgent.cause != ALARM_QUEUE_LOST)) {
            first = q;
            urgent = p;
        }
    }
    if (first)
        raise_problem(&first->name, urgent, out);
}

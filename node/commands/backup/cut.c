#include "commands/backup/cut.h"

#include "base/check.h"
#include "base/mem.h"
#include "commands/client/records.h"

#define SHARDS_TOPIC "__consumer_offsets"

/* Reads with one fetch, ignoring batches at or after `end`. */
static int read_some(struct cut *c, struct bound *s, int64_t end, struct err *err)
{
    ASSERT(s->unreachable == NULL && !c->overtaken);
    struct slice records = SLICE_NULL;
    int64_t *next = &s->offset[BOUND_START], before = *next;
    int rc = records_fetch(c->reach->k, s->topic, s->partition, *next, &records, err);
    c->overtaken |= rc == ERR_LIMIT;
    while (rc == 0 && records.n > 0 && *next < end) {
        struct wire_batch b;
        rc = wire_batch_parse(records, &b, err);
        if (rc != 0 || (rc = wire_batch_check(&b, err)) != 0)
            break;
        cut_log_take(&c->log, s->partition, &b);
        *next = wire_batch_last_offset(&b) + 1;
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
    }
    return rc == 0 && *next == before ? err_set(err, ERR_UNAVAILABLE, "no records arrive") : rc;
}

/* A transaction that was open at a failover never gets its marker in this log. */
static bool waits_in_vain(struct cut *c, const struct bound *s)
{
    struct history_list changes;
    if (!c->histories.was_asked)
        histories_read(&c->histories, c->cli, false);
    histories_changes(&c->histories, s->topic, s->partition, &changes);
    for (int32_t i = 0; i < changes.n; i++)
        if (changes.change[i].cause == HISTORY_BY_FAILOVER)
            cut_log_forget_before(&c->log, s->partition, changes.change[i].leader_epoch);
    return !cut_log_waits(&c->log, s->partition);
}

static int read_shard(struct cut *c, struct bound *s, struct err *err)
{
    int64_t since_ms = 0;
    while (s->unreachable == NULL && !c->overtaken) {
        bool behind = s->offset[BOUND_START] < s->offset[BOUND_END];
        if (!behind &&
            (c->log.phase != CUT_REST || c->is_final || !cut_log_waits(&c->log, s->partition)))
            break;
        int rc = read_some(c, s, behind ? s->offset[BOUND_END] : INT64_MAX, err);
        if (rc == ERR_DENIED)
            return rc;
        /* While waiting for a marker, other records do not count as progress. */
        if (rc == 0 && behind)
            since_ms = 0;
        else if ((rc == 0 && !cut_log_waits(&c->log, s->partition)) ||
                 (!behind && since_ms != 0 && waits_in_vain(c, s)))
            break;
        else if (!c->overtaken && !kafka_again(c->reach->k, rc ? rc : ERR_UNAVAILABLE, &since_ms)) {
            s->unreachable = behind ? "its log cannot be read"
                                    : "a committed transaction has not reached it yet";
            reach_suspect(c->reach, s->topic, s->partition);
        }
    }
    return 0;
}

static int read_phase(struct cut *c, enum cut_phase phase, struct err *err)
{
    c->log.phase = phase;
    int rc = c->overtaken ? 0 : bounds_ask(c->reach, c->shard, c->shards_n, BOUND_END, err);
    for (size_t i = 0; i < c->shards_n && rc == 0; i++)
        rc = read_shard(c, &c->shard[i], err);
    return rc;
}

/* The topic is created when a group or a transaction is first used. */
static int find_shards(struct cut *c, struct err *err)
{
    const struct wire_metadata_response_topic *t =
        kafka_topic(c->reach->k, SLICE_LIT(SHARDS_TOPIC));
    if (t == NULL || c->shards_n > 0)
        return 0;
    c->shards_n = (size_t)t->partitions_n;
    c->shard = mem_zalloc(c->shards_n + 1, sizeof *c->shard);
    for (size_t i = 0; i < c->shards_n; i++)
        c->shard[i] = (struct bound){.topic = SLICE_LIT(SHARDS_TOPIC), .partition = (int32_t)i};
    return bounds_ask(c->reach, c->shard, c->shards_n, BOUND_START, err);
}

static int refresh(struct kafka *k, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_metadata(k, true, err);
    while (kafka_again(k, rc, &since_ms));
    return rc;
}

int cut_begin(struct cut *c, struct reach *reach, const struct cli *cli, struct err *err)
{
    *c = (struct cut){.reach = reach, .cli = cli, .is_copy = kafka_has_other_primary(reach->k)};
    cut_log_init(&c->log);
    int rc = refresh(reach->k, err);
    if (rc == 0)
        rc = find_shards(c, err);
    if (rc == 0)
        rc = read_phase(c, CUT_OFFSETS, err);
    return rc != 0 ? rc : read_phase(c, CUT_DECISIONS, err);
}

int cut_finish(struct cut *c, struct err *err)
{
    ASSERT(c->reach != NULL && c->log.phase == CUT_DECISIONS);
    int rc = c->shards_n == 0 ? refresh(c->reach->k, err) : 0;
    if (rc == 0)
        rc = find_shards(c, err);
    if (rc == 0)
        rc = read_phase(c, CUT_REST, err);
    cut_log_finish(&c->log);
    return rc;
}

void cut_free(struct cut *c)
{
    if (c->reach != NULL)
        cut_log_free(&c->log);
    histories_free(&c->histories);
    mem_free(c->shard);
    *c = (struct cut){0};
}

#include "commands/records/cut.h"

#include "base/codec.h"
#include "base/mem.h"
#include "commands/client/records.h"

#include <stdlib.h>

enum {
    TROUBLE_MS = 20000, /* wait for a leader, or for the log start to move */
    PAUSE_MS = 100,
    OFFSETS_MAX_BYTES = 4000, /* per request; a larger topic needs several */
};

struct cut {
    struct cli *c;
    struct kafka k;
    struct slice topic;
    int32_t partitions_n, only; /* only: -1 for all */
    int64_t offset, time_ms;    /* -1: not given; both -1: cut at the end */
    int64_t *before;            /* owned; 0 where nothing is to be deleted */
    int64_t records;
};

static int take_options(struct cut *u)
{
    const char *before = cli_value(u->c, "before"), *partition = cli_value(u->c, "partition");
    u->only = -1;
    u->offset = u->time_ms = -1;
    if (partition != NULL &&
        (!cli_is_number(partition) || (u->only = (int32_t)strtol(partition, NULL, 10)) < 0))
        return cli_usage(u->c, "--partition must be a number, not %s", partition);
    if (before == NULL || before[0] == '\0')
        return cli_usage(u->c, "--before is required");
    if (strspn(before, "0123456789") == strlen(before) && strlen(before) < 19)
        u->offset = strtoll(before, NULL, 10);
    else if (strcmp(before, "end") != 0 &&
             (!time_read(before, clock_now_ms(), false, &u->time_ms) || u->time_ms < 0))
        return cli_usage(
            u->c,
            "--before takes an offset, an age (2h, 3d), a time (2026-12-21T10:00:00Z), "
            "a day (2026-12-21; UTC) or end, not \"%s\"",
            before);
    return 0;
}

static int fail(const struct err *err)
{
    return cli_fail(err->code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

static int find_offset(struct cut *u, int32_t partition)
{
    struct err err = {0};
    int64_t start = 0, end = 0, before = 0, since_ms = 0;
    int rc;
    do {
        rc = kafka_offsets(&u->k, u->topic, partition, &start, &end, &err);
        before = u->offset >= 0 ? u->offset : end;
        if (rc == 0 && u->time_ms >= 0)
            rc = records_offset_at(&u->k, u->topic, partition, u->time_ms, &before, &err);
    } while (kafka_again(&u->k, rc, &since_ms));
    if (rc != 0)
        return fail(&err);
    if (u->offset > end)
        return cli_fail(CLI_REFUSED, "partition %d ends at offset %lld", partition, (long long)end);
    before = before < end ? before : end;
    u->before[partition] = before > start ? before : 0;
    u->records += before > start ? before - start : 0;
    return 0;
}

static int find_offsets(struct cut *u)
{
    struct err err = {0};
    if (kafka_metadata(&u->k, false, &err) != 0)
        return fail(&err);
    const struct wire_metadata_response_topic *t = kafka_topic(&u->k, u->topic);
    int rc = t != NULL ? 0 : answer_known(u->c, "topics", u->c->argument[0]);
    if (t == NULL)
        return rc != 0 ? rc : cli_fail(CLI_REFUSED, "there is no topic %s", u->c->argument[0]);
    u->partitions_n = t->partitions_n;
    if (u->only >= u->partitions_n)
        return cli_usage(u->c, "the topic has partitions 0 to %d", u->partitions_n - 1);
    if (u->offset >= 0 && u->only < 0 && u->partitions_n > 1)
        return cli_usage(u->c, "the topic has %d partitions: an offset needs --partition",
                         u->partitions_n);
    u->before = mem_zalloc((size_t)u->partitions_n + 1, sizeof *u->before);
    for (int32_t i = 0; i < u->partitions_n && rc == 0; i++)
        rc = u->only < 0 || u->only == i ? find_offset(u, i) : 0;
    return rc;
}

/* Requests the cut for as many partitions, from *next on, as fit into one request. */
static int request_cut(const struct cut *u, int32_t *next)
{
    struct bytes path = {0}, accept = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, u->c->argument[0]);
    bytes_add_str(&path, "/cut?starts=");
    for (int32_t i = 0; i < *next; i++)
        bytes_add_u8(&path, ',');
    for (size_t from = path.n; *next < u->partitions_n && path.n - from < OFFSETS_MAX_BYTES;
         ++*next)
        bytes_printf(&path, "%lld,", (long long)u->before[*next]);
    path.n--;
    cli_join_values(u->c, "accept", &accept);
    query_add(&path, "accept", accept.n > 0 ? bytes_cstr(&accept) : NULL);
    int rc = answer_get(u->c, "POST", bytes_cstr(&path), NULL, &a);
    answer_free(&a);
    bytes_free(&accept);
    bytes_free(&path);
    return rc;
}

static int await_cut(struct cut *u)
{
    int64_t until_ms = clock_monotonic_ms() + TROUBLE_MS, start = 0, end;
    struct err err;
    for (int32_t i = 0; i < u->partitions_n; i++) {
        while (u->before[i] > 0 && (kafka_offsets(&u->k, u->topic, i, &start, &end, &err) != 0 ||
                                    start < u->before[i])) {
            if (clock_monotonic_ms() > until_ms)
                return cli_fail(CLI_UNREACHABLE,
                                "the cut is recorded, but has not taken effect in partition %d "
                                "yet. That needs enough replicas in sync",
                                i);
            clock_pause_ms(PAUSE_MS);
            (void)kafka_metadata(&u->k, true, &err);
        }
    }
    return 0;
}

int cut_run(struct cli *c)
{
    struct cut u = {.c = c, .topic = slice_str(c->argument[0])};
    int rc = take_options(&u);
    if (rc != 0)
        return rc;
    rc = kafka_open(&u.k, cli_nodes(c));
    u.k.trouble_max_ms = TROUBLE_MS;
    rc = rc != 0 ? rc : find_offsets(&u);
    for (int32_t next = 0; rc == 0 && u.records > 0 && next < u.partitions_n;)
        rc = request_cut(&u, &next);
    rc = rc != 0 ? rc : await_cut(&u);
    if (rc == 0 && u.records == 0)
        (void)printf("%s has no records before that point.\n", c->argument[0]);
    for (int32_t i = 0; rc == 0 && i < u.partitions_n; i++)
        if (u.before[i] > 0)
            (void)printf("%s/%d now starts at offset %lld.\n", c->argument[0], i,
                         (long long)u.before[i]);
    kafka_close(&u.k);
    mem_free(u.before);
    return rc;
}

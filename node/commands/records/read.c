#include "commands/records/read.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "cli/terminal.h"
#include "commands/records/internal.h"
#include "commands/records/read_where.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/masks/personal.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>

enum {
    LAST_N = 10,             /* records shown without --from */
    OPEN_TROUBLE_MS = 30000, /* wait for a failed node's leaders to be replaced */
    TOLD_AFTER_MS = 3000,    /* report failures that last longer */
    TROUBLE_MAX_MS = 120000, /* give up after this long */
    FOLLOW_WAIT_MS = 500,
};

struct look {
    struct cli *c;
    struct kafka k;
    struct reader r;
    struct printer p;
    struct read_where where;
    struct slice key;  /* filter by this key; p == NULL: no filter */
    int32_t partition; /* -1: all */
    uint64_t limit;    /* 0: none */
    int64_t now_ms;    /* from which durations are counted */
    bool last, follow;
    bool has_masked; /* some record that was shown is */
    bool told_withheld;
};

static volatile sig_atomic_t stopped; /* the signal received, or 0 */

static void on_signal(int number)
{
    stopped = number;
}

/* The first signal ends the command after a complete record; a second one ends it immediately. */
static void watch_signals(void)
{
    struct sigaction act = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    (void)sigaction(SIGINT, &act, NULL);
    (void)sigaction(SIGTERM, &act, NULL);
}

/* ---- options and start position ---- */

static int take_options(struct look *l)
{
    const char *partition = cli_value(l->c, "partition"), *limit = cli_value(l->c, "limit");
    const char *from = cli_value(l->c, "from"), *key = cli_value(l->c, "key");
    l->partition = -1;
    if (partition != NULL &&
        (!cli_is_number(partition) || (l->partition = (int32_t)strtol(partition, NULL, 10)) < 0))
        return cli_usage(l->c, "--partition must be a number, not %s", partition);
    if (limit != NULL && (!cli_is_number(limit) || (l->limit = strtoul(limit, NULL, 10)) == 0))
        return cli_usage(l->c, "--limit must be a positive number, not %s", limit);
    l->last = from == NULL;
    if (l->last && limit == NULL)
        l->limit = LAST_N;
    l->follow = cli_flag(l->c, "follow") || (from != NULL && strcmp(from, "end") == 0);
    if (l->follow && cli_value(l->c, "to") != NULL)
        return cli_usage(l->c, "--to cannot be combined with --follow");
    l->p.raw = cli_flag(l->c, "raw");
    if (l->p.raw && cli_flag(l->c, "readable"))
        return cli_usage(l->c, "give only one of --raw and --readable");
    if (key != NULL)
        l->key = slice_str(key);
    if (cli_value_at(l->c, "key", 1) != NULL || cli_value_at(l->c, "partition", 1) != NULL)
        (void)fprintf(stderr, "writ: only the last --key and the last --partition apply\n");
    return 0;
}

static bool is_offset(const char *text)
{
    return text[0] != '\0' && strspn(text, "0123456789") == strlen(text) && strlen(text) < 19;
}

/* Converts an offset, a time, "start" or "end" to an offset in one partition. Only a time sets
 * *time_ms. */
static int find_place(struct look *l, const char *option, const char *text,
                      const struct reader_partition *p, int64_t *out, int64_t *time_ms)
{
    struct err err = {0};
    int64_t since_ms = 0;
    int rc;
    if (strcmp(text, "start") == 0 || strcmp(text, "end") == 0) {
        *out = text[0] == 's' ? p->next : p->end;
        return 0;
    }
    if (is_offset(text)) {
        *out = strtoll(text, NULL, 10);
        return l->partition < 0 && l->r.partitions_n > 1
                   ? cli_usage(
                         l->c,
                         "offset %s requires --partition, because the topic has %d partitions",
                         text, l->r.partitions_n)
                   : 0;
    }
    if (!time_read(text, l->now_ms, strcmp(option, "to") == 0, time_ms))
        return cli_usage(
            l->c,
            "--%s must be a duration before now (10m, 2h), a time (2026-12-21T10:00:00Z), a date "
            "(today, yesterday, 2026-12-21; UTC), an offset, start or end, not \"%s\"",
            option, text);
    do
        rc = records_offset_at(&l->k, l->p.topic, p->index, *time_ms, out, &err);
    while (kafka_again(&l->k, rc, &since_ms));
    return rc == 0 ? 0 : cli_fail(CLI_UNREACHABLE, "%s", err.msg);
}

/* Narrows the range of each partition by the option "from" or "to". */
static int apply_bound(struct look *l, const char *option)
{
    const char *text = cli_value(l->c, option);
    if (text == NULL)
        return 0;
    int64_t *offset = mem_zalloc((size_t)l->r.partitions_n + 1, sizeof *offset), time_ms = -1;
    struct err err = {0};
    int rc = 0;
    for (int32_t i = 0; i < l->r.partitions_n && rc == 0; i++) {
        const struct reader_partition *p = &l->r.partition[i];
        if (!p->unreachable && (l->partition < 0 || l->partition == i))
            rc = find_place(l, option, text, p, &offset[i], &time_ms);
        offset[i] = max_i64(offset[i], p->next);
    }
    /* A record at the bound may be unreadable although the range is intact. */
    if (rc == 0 && time_ms >= 0 && time_bound_raise(&l->r, time_ms, offset, &err) != 0 &&
        stopped == 0)
        (void)fprintf(stderr, "writ: --%s may apply too early: %s\n", option, err.msg);
    for (int32_t i = 0; i < l->r.partitions_n && rc == 0; i++) {
        struct reader_partition *p = &l->r.partition[i];
        if (strcmp(option, "from") == 0)
            reader_seek(p, offset[i], max_i64(offset[i], p->end));
        else
            reader_seek(p, p->next, min_i64(offset[i], p->end));
    }
    mem_free(offset);
    return rc;
}

static bool is_wanted(void *arg, const struct reader_record *rec)
{
    struct look *l = arg;
    return (l->key.p == NULL || printer_has_key(&l->p, rec, l->key)) &&
           read_where_test(&l->where, rec);
}

/* Asked only after a refusal, so that a permitted read costs no further request. */
static bool may_request_access(const struct cli *c)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/access/action?action=topic.read");
    query_add(&path, "name", c->argument[0]);
    bool may = answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
               cJSON_IsTrue(output_member(a.json, "may_request"));
    answer_free(&a);
    bytes_free(&path);
    return may;
}

static int find_start(struct look *l)
{
    struct err err = {0};
    int rc = reader_open_some(&l->r, &l->k, l->p.topic, l->partition, &err);
    if (rc == ERR_NOT_FOUND && may_request_access(l->c)) /* Kafka's metadata hides the topic */
        return cli_fail(CLI_REFUSED, "you lack the permission \"read\" on topic %s",
                        l->c->argument[0]);
    if (rc != 0)
        return cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
    if (l->partition >= l->r.partitions_n)
        return cli_usage(l->c, "%s has only partitions 0 to %d", l->c->argument[0],
                         l->r.partitions_n - 1);
    l->r.reads_uncommitted = cli_flag(l->c, "discarded"); /* the markers may be elsewhere */
    l->now_ms = clock_now_ms();
    rc = apply_bound(l, "from");
    if (rc == 0)
        rc = apply_bound(l, "to");
    if (rc == 0 && l->last) {
        bool has_filter = l->key.p != NULL || l->where.selection != NULL;
        l->where.is_searching = true;
        rc = last_find(&l->r, l->limit, has_filter ? is_wanted : NULL, l, &err);
        l->where.is_searching = false;
        if (rc != 0 && stopped == 0)
            return cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
    }
    return stopped == 0 ? rc : 0;
}

/* ---- reading ---- */

/* Removes the end offsets, so that the reader follows new records. */
static void go_on(struct look *l)
{
    for (int32_t i = 0; i < l->r.partitions_n; i++)
        if ((l->partition < 0 || l->partition == i) && !l->r.partition[i].unreachable)
            l->r.partition[i].end = READER_ENDLESS;
    l->r.adds_partitions = l->partition < 0;
}

static void tell_withheld(struct look *l)
{
    for (int32_t i = 0; i < l->r.partitions_n && !l->told_withheld; i++) {
        l->told_withheld = l->r.partition[i].has_withheld;
        if (l->told_withheld)
            (void)fprintf(stderr,
                          "writ: some records are withheld, because their personal data cannot be "
                          "masked; reading them needs a Grant with personal: true\n");
    }
}

/* Decides whether to retry after a node failure, since another node may take over. Returns false
 * on timeout or for other errors. */
static bool wait_out(const struct err *err, int64_t *since_ms)
{
    int64_t now_ms = clock_monotonic_ms();
    if (err->code != ERR_UNAVAILABLE)
        return false;
    if (*since_ms == 0) {
        *since_ms = now_ms - TOLD_AFTER_MS;
        (void)fprintf(stderr, "writ: %s; trying again\n", err->msg);
    }
    return now_ms - *since_ms < TROUBLE_MAX_MS;
}

/* True if the process reading our output has exited. A write would detect this, but there may be
 * nothing to write. */
static bool reader_has_gone(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO};
    return ferror(stdout) || (poll(&out, 1, 0) > 0 && (out.revents & POLLERR) != 0);
}

static int show_records(struct look *l, uint64_t *shown)
{
    struct err err = {0};
    int64_t since_ms = 0;
    bool live = false;
    uint64_t fetches = 0;
    while (stopped == 0 && !ferror(stdout) && (l->limit == 0 || l->last || *shown < l->limit)) {
        const struct reader_record *rec;
        int rc = reader_next(&l->r, FOLLOW_WAIT_MS, &rec, &err);
        if (rc == 1 && live && fetches != l->r.fetches) { /* the schema may have changed */
            fetches = l->r.fetches;
            sources_refresh(&l->p.sources, &l->p.values);
        }
        if (rc == 1 && is_wanted(l, rec)) {
            printer_record(&l->p, rec);
            l->has_masked |= wire_record_header_find(&rec->wire, HEADER_MASKED, &(struct slice){0});
            ++*shown;
        }
        if (live || rc != 1)
            (void)fflush(stdout);
        if (live)
            tell_withheld(l);
        if (rc == 0 && (!l->follow || reader_has_gone()))
            break;
        if (rc == 0 && !live)
            go_on(l);
        live |= rc == 0;
        if (rc >= 0)
            since_ms = 0;
        else if (stopped == 0 && !wait_out(&err, &since_ms))
            return cli_fail(err.code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s",
                            err.msg);
    }
    return 0;
}

static const char *why_unreachable(struct look *l, const struct reader_partition *p)
{
    const char *no_route = kafka_no_route(&l->k, p->leader);
    if (l->c->audit_end)
        return "this data directory has no replica of it";
    return no_route != NULL ? no_route : "it has no leader that responds";
}

/* Returns the exit code with which the command ends if nothing else fails. */
static int tell_unreachable(struct look *l)
{
    int rc = 0;
    for (int32_t i = 0; i < l->r.partitions_n; i++)
        if (l->r.partition[i].unreachable)
            rc = cli_fail(CLI_UNREACHABLE, "%.*s/%d is left out: %s", SLICE_FMT(l->p.topic), i,
                          why_unreachable(l, &l->r.partition[i]));
    if (rc != 0 && !l->c->audit_end && l->k.no_controller_since_ms != 0)
        (void)fprintf(stderr, "The cluster has no controller. On a surviving node, --data DIR "
                              "reads all replicas of that node.\n");
    return rc;
}

static void tell_none(const struct look *l)
{
    bool any = false;
    for (int32_t i = 0; i < l->r.partitions_n; i++)
        any |= l->r.partition[i].next > 0;
    if (l->where.selection != NULL)
        (void)fprintf(stderr, "No records match.\n");
    else if (l->key.p != NULL)
        (void)fprintf(stderr, "No records with this key.\n");
    else if (l->last)
        (void)fprintf(stderr, any ? "No records; any earlier ones have been deleted.\n"
                                  : "No records yet.\n");
    else
        (void)fprintf(stderr, "No records in this range.\n");
}

static void tell_undecided(const struct look *l)
{
    for (int32_t i = 0; i < l->r.partitions_n; i++)
        if (l->r.partition[i].undecided)
            (void)fprintf(stderr,
                          "writ: partition %d has an open transaction; records from its start "
                          "onwards are not shown yet\n",
                          i);
}

/* Returns the topic whose contract and signatures apply to the records. If the name looks like
 * that of a retry topic, asks the cluster whether it really is one. */
static struct slice origin_of(const struct cli *c, const char *topic)
{
    struct slice name = slice_str(topic), of = name;
    struct ladder_name ladder;
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    if (derived_name_parse(name, &ladder) &&
        answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
        (a.status == 403 || cJSON_HasObjectItem(a.json, "ladder")))
        of = ladder.topic;
    else if (!quarantine_name(name, &of))
        of = name;
    answer_free(&a);
    bytes_free(&path);
    return of;
}

int read_run(struct cli *c)
{
    struct look l = {.c = c, .p = {.c = c, .topic = slice_str(c->argument[0])}};
    uint64_t shown = 0;
    int rc = take_options(&l);
    if (rc != 0)
        return rc;
    l.p.origin = origin_of(c, c->argument[0]);
    rc = sources_open(&l.p.sources, &l.p.values, c, l.p.origin, l.p.origin.n < l.p.topic.n);
    l.p.values.readable =
        cli_flag(c, "readable") || (c->format == CLI_TABLE && terminal_columns() > 0);
    if (rc == 0)
        rc = read_where_open(&l.where, &l.p);
    if (rc == 0)
        rc = kafka_open(&l.k, cli_nodes(c));
    if (rc == 0) {
        l.k.trouble_max_ms = c->audit_end ? 0 : OPEN_TROUBLE_MS;
        l.k.stop = &stopped;
        l.k.accepts_masked = true;
        l.k.explains_refusal = !c->audit_end;
        watch_signals();
        rc = find_start(&l);
        l.k.trouble_max_ms = TOLD_AFTER_MS;
        int partly = rc == 0 && stopped == 0 ? tell_unreachable(&l) : 0;
        if (rc == 0 && !(partly && l.follow))
            rc = show_records(&l, &shown);
        if (rc == 0 && !l.follow)
            tell_undecided(&l);
        tell_withheld(&l);
        if (l.has_masked)
            (void)fprintf(stderr,
                          "writ: personal data in these records is masked; reading it needs "
                          "a Grant with personal: true\n");
        if (l.p.skipped_doubtful)
            (void)fprintf(stderr, "writ: some keys cannot be decoded or are ambiguous, so records "
                                  "with this key may be missing\n");
        rc = rc == 0 ? partly : rc;
        if (rc == 0 && shown == 0 && !l.told_withheld && stopped == 0 && c->format == CLI_TABLE)
            tell_none(&l);
        reader_close(&l.r);
    }
    if (rc == CLI_REFUSED && stopped == 0 && may_request_access(c))
        (void)fprintf(stderr, "To ask its team for access: writ access request %s --reason TEXT\n",
                      c->argument[0]);
    rc = read_where_close(&l.where, l.last && shown < l.limit, rc);
    kafka_close(&l.k);
    printer_free(&l.p);
    if (stopped != 0) { /* die by the signal, as the shell expects */
        (void)fflush(stdout);
        (void)raise(stopped);
    }
    return rc;
}

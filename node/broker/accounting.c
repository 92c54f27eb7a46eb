#include "broker/accounting.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "base/log.h"
#include "broker/partitions/team_storage.h"
#include "catalogue/access/team_quotas.h"
#include "usage/report.h"

#include <stdlib.h>

enum { USAGE_PRINCIPALS_MAX = 1000, FULL_LOG_MS = 60000, NS_PER_MS = 1000000 };

/* The kinds of usage, and then what a team's topics hold. */
enum { SUM_STORED_BYTES = USAGE_KINDS, SUM_DISK_BYTES, SUM_TIERED_BYTES, SUM_PARTITIONS, SUMS };

struct usage_sum {
    struct slice name;
    int64_t of[SUMS];
};

struct usage_sums {
    struct arena arena;
    struct map by_name;
    struct usage_sum **item;
    size_t n, cap;
};

struct account *broker_account(const struct broker *b)
{
    return b->account;
}

void broker_count_http_read(struct broker *b, struct slice principal, uint64_t bytes)
{
    struct holder *h = account_client(b->account, principal, SLICE_NULL);
    holder_count(h, USAGE_BYTES_OUT, (int64_t)bytes);
    holder_unref(h);
}

/* ---- sums ---- */

static struct slice team_label(struct slice team)
{
    return team.n ? team : SLICE_LIT(TEAM_NONE);
}

static struct slice holder_label(struct slice holder)
{
    return holder.n ? holder : SLICE_LIT("(unknown)");
}

static void sums_init(const struct broker *b, struct usage_sums *s)
{
    *s = (struct usage_sums){0};
    arena_init(&s->arena, 0);
    map_init(&s->by_name, b->teams.by_principal.seed);
}

static void sums_free(struct usage_sums *s)
{
    arena_free(&s->arena);
    map_free(&s->by_name);
    mem_free((void *)s->item);
}

static struct usage_sum *sum_of(struct usage_sums *s, struct slice name)
{
    struct usage_sum *sum = map_get(&s->by_name, name);
    if (!sum) {
        sum = arena_zalloc(&s->arena, 1, sizeof *sum);
        sum->name = arena_copy(&s->arena, name);
        map_put(&s->by_name, name, sum);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        MEM_ROOM(s->item, s->n, s->cap, 16);
        s->item[s->n++] = sum;
    }
    return sum;
}

static void sum_line(struct usage_sum *sum, const struct account_line *line)
{
    for (int k = 0; k < USAGE_KINDS; k++)
        sum->of[k] += line->used[k];
}

static void sum_holders(struct usage_sums *teams, const struct account_report *r)
{
    for (size_t i = 0; i < r->lines_n; i++)
        sum_line(sum_of(teams, team_label(r->line[i].team)), &r->line[i]);
}

static void sum_topics(const struct broker *b, struct usage_sums *teams)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        struct usage_sum *owner = sum_of(teams, team_label(view_charged_team(b->view, t->view)));
        struct usage_sum *sum = sum_of(teams, team_label(view_storing_team(b->view, t->view)));
        for (int32_t i = 0; i < t->partitions_n; i++) {
            const struct partition *p = t->partition[i];
            int64_t bytes = p ? (int64_t)plog_size_bytes(p->log) : 0;
            sum->of[SUM_DISK_BYTES] += bytes;
            if (!p || !partition_is_counted_here(b, p))
                continue;
            sum->of[SUM_STORED_BYTES] += bytes;
            sum->of[SUM_TIERED_BYTES] += partition_tier_row(p).size_bytes;
            owner->of[SUM_PARTITIONS]++;
        }
    }
}

/* The team with the most bytes on this node's disk, in `teams`; NULL: the disk has no records. */
static const struct usage_sum *largest_on_disk(const struct broker *b, struct usage_sums *teams)
{
    const struct usage_sum *largest = NULL;
    sum_topics(b, teams);
    for (size_t i = 0; i < teams->n; i++)
        if (teams->item[i]->of[SUM_DISK_BYTES] > (largest ? largest->of[SUM_DISK_BYTES] : 0))
            largest = teams->item[i];
    return largest;
}

/* ---- the admin API ---- */

static void put_usage_kinds(struct json_writer *w, const struct usage_sum *sum)
{
    json_member_int(w, "connections", sum->of[USAGE_CONNECTIONS]);
    json_member_int(w, "producers", sum->of[USAGE_PRODUCERS]);
    json_member_int(w, "groups", sum->of[USAGE_GROUPS]);
    json_member_int(w, "transactional_ids", sum->of[USAGE_TRANSACTIONAL_IDS]);
    json_member_int(w, "validation_ms", sum->of[USAGE_VALIDATION_NS] / NS_PER_MS);
    json_member_int(w, "in_bytes", sum->of[USAGE_BYTES_IN]);
    json_member_int(w, "out_bytes", sum->of[USAGE_BYTES_OUT]);
}

/* Those that hold most come first, and then those with the most traffic. */
static int compare_principals(const void *left, const void *right)
{
    const struct usage_sum *both[] = {*(struct usage_sum *const *)left,
                                      *(struct usage_sum *const *)right};
    int64_t held[2] = {0}, traffic[2] = {0};
    for (int i = 0; i < 2; i++) {
        for (int k = USAGE_CONNECTIONS; k <= USAGE_TRANSACTIONAL_IDS; k++)
            held[i] += both[i]->of[k];
        traffic[i] = both[i]->of[USAGE_BYTES_IN] + both[i]->of[USAGE_BYTES_OUT];
    }
    if (held[0] != held[1])
        return held[0] > held[1] ? -1 : 1;
    if (traffic[0] != traffic[1])
        return traffic[0] > traffic[1] ? -1 : 1;
    return slice_cmp(both[0]->name, both[1]->name);
}

static void put_principals(const struct broker *b, struct json_writer *w,
                           const struct account_report *r, struct slice team)
{
    struct usage_sums all;
    sums_init(b, &all);
    for (size_t i = 0; i < r->lines_n; i++)
        if (r->line[i].holder.n && slice_eq(team_label(r->line[i].team), team))
            sum_line(sum_of(&all, r->line[i].holder), &r->line[i]);
    if (all.n > 0)
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        qsort((void *)all.item, all.n, sizeof *all.item, compare_principals);
    json_name(w, "principals");
    json_begin_array(w);
    for (size_t i = 0; i < all.n && i < USAGE_PRINCIPALS_MAX; i++) {
        json_begin_object(w);
        json_member_string(w, "principal", all.item[i]->name);
        put_usage_kinds(w, all.item[i]);
        json_end_object(w);
    }
    json_end_array(w);
    sums_free(&all);
}

void accounting_write_usage(const struct broker *b, struct slice team, struct bytes *out)
{
    struct account_report *r = account_report_new(b->account, ACCOUNT_WITH_LINES);
    struct usage_sums teams;
    struct json_writer w;
    sums_init(b, &teams);
    sum_holders(&teams, r);
    sum_topics(b, &teams);
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    for (size_t i = 0; i < teams.n; i++) {
        const struct usage_sum *sum = teams.item[i];
        if (team.n && !slice_eq(sum->name, team))
            continue;
        json_begin_object(&w);
        json_member_string(&w, "team", sum->name);
        put_usage_kinds(&w, sum);
        json_member_int(&w, "stored_bytes", sum->of[SUM_STORED_BYTES]);
        json_member_int(&w, "disk_bytes", sum->of[SUM_DISK_BYTES]);
        if (team.n)
            put_principals(b, &w, r, team);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    sums_free(&teams);
    account_report_free(r);
}

void accounting_write_findings(const struct broker *b, struct json_writer *w)
{
    struct account_report *r = account_report_new(b->account, ACCOUNT_FULL_ONLY);
    struct usage_sums teams;
    json_name(w, "full_limits");
    json_begin_array(w);
    for (size_t i = 0; i < r->full_n; i++) {
        json_begin_object(w);
        json_member_string(w, "name", r->full[i].name);
        json_member_int(w, "most", r->full[i].limit);
        json_member_string(w, "holder", holder_label(r->full[i].holder));
        json_member_string(w, "team", team_label(r->full[i].team));
        json_member_int(w, "held", r->full[i].held);
        json_end_object(w);
    }
    json_end_array(w);
    sums_init(b, &teams);
    const struct usage_sum *largest = largest_on_disk(b, &teams);
    if (largest)
        json_member_string(w, "largest_team", largest->name);
    sums_free(&teams);
    account_report_free(r);
}

/* ---- metrics ---- */

static void add_team_sums(const struct usage_sums *teams, int kind, struct metric_set *out)
{
    double unit = kind == USAGE_VALIDATION_NS ? 1e9 : 1;
    for (size_t i = 0; i < teams->n; i++)
        METRIC_ADD(out, (double)teams->item[i]->of[kind] / unit, teams->item[i]->name);
}

static void add_storage_limits(const struct broker *b, struct metric_set *out)
{
    const struct team_storage *t;
    for (struct map_iter it = {0}; (t = team_storage_next(b, &it));)
        if (t->limit_bytes >= 0)
            METRIC_ADD(out, t->limit_bytes, t->team);
}

static void add_full_teams(const struct broker *b, struct metric_set *out)
{
    const struct team_storage *t;
    for (struct map_iter it = {0}; (t = team_storage_next(b, &it));)
        if (t->limit_bytes >= 0)
            METRIC_ADD(out, t->is_full, t->team);
}

static void add_kept_bytes(const struct broker *b, struct metric_set *out)
{
    const struct team_storage *t;
    for (struct map_iter it = {0}; (t = team_storage_next(b, &it));)
        METRIC_ADD(out, t->kept_bytes, t->team);
}

static void add_kept_rooms(const struct broker *b, struct metric_set *out)
{
    const struct team_storage *t;
    for (struct map_iter it = {0}; (t = team_storage_next(b, &it));)
        if (t->kept_room_bytes > 0)
            METRIC_ADD(out, t->kept_room_bytes, t->team);
}

static void add_full_limits(const struct account_report *r, struct metric_set *out)
{
    for (size_t i = 0; i < r->full_n; i++)
        METRIC_ADD(out, 1, r->full[i].name, team_label(r->full[i].team),
                   holder_label(r->full[i].holder));
}

void accounting_metrics(const struct broker *b, struct metric_set *out)
{
    struct account_report *r = account_report_new(b->account, ACCOUNT_WITH_LINES);
    struct usage_sums teams;
    sums_init(b, &teams);
    sum_holders(&teams, r);
    sum_topics(b, &teams);
#include "broker/accounting_metrics.def"
    sums_free(&teams);
    account_report_free(r);
}

/* ---- alarms ---- */

static void alarm_full_disk(const struct broker *b, bool logs, struct alarms *out)
{
    struct usage_sums teams;
    sums_init(b, &teams);
    const struct usage_sum *largest = largest_on_disk(b, &teams);
    if (largest)
        ALARM_RAISE(DISK_LARGEST_TEAM, out, SLICE_FMT(largest->name),
                    (long long)largest->of[SUM_DISK_BYTES] >> 20);
    if (largest && logs)
        log_event(LOG_WARN, "broker", "a limit is full", LOG_T("limit", "disk"),
                  LOG_S("team", largest->name), LOG_I("held", largest->of[SUM_DISK_BYTES]));
    sums_free(&teams);
}

static void alarm_full_limit(const struct account_full *f, bool logs, struct alarms *out)
{
    struct slice team = team_label(f->team), holder = holder_label(f->holder);
    ALARM_RAISE(LIMIT_FULL, out, SLICE_FMT(f->name), SLICE_FMT(team), SLICE_FMT(holder),
                (long long)f->held, (long long)f->limit);
    if (logs)
        log_event(LOG_WARN, "broker", "a limit is full", LOG_S("limit", f->name),
                  LOG_S("team", team), LOG_S("principal", holder), LOG_I("held", f->held),
                  LOG_I("used", f->used), LOG_I("most", f->limit));
}

static void alarm_expired_groups(const struct broker *b, struct alarms *out)
{
    const struct group_evictions *e = &b->coordinators.evictions;
    struct slice team = team_label(slice_str(e->team));
    if (e->total > 0 && b->now_ms - e->last_ms < ALARM_GROUPS_EXPIRED_MINUTES * INT64_C(60000))
        ALARM_RAISE(GROUPS_EXPIRED_EARLY, out, SLICE_FMT(team), e->holder);
}

static void alarm_team_storage(const struct team_storage *t, struct alarms *out)
{
    char limit[TIME_TEXT_SIZE];
    if (t->is_full) {
        size_text(t->limit_bytes, limit);
        ALARM_RAISE(TEAM_STORAGE_FULL, out, SLICE_FMT(t->team), limit);
    }
    enum kept_room room = team_storage_kept_room(t);
    if (room == KEPT_ROOM_NEARLY_FULL)
        ALARM_RAISE(KEPT_ROOM_NEARLY_FULL, out, SLICE_FMT(t->team));
    if (room == KEPT_ROOM_FULL)
        ALARM_RAISE(KEPT_ROOM_FULL, out, SLICE_FMT(t->team));
}

void accounting_alarms(const struct broker *b, struct accounting_log *log, struct alarms *out)
{
    struct account_report *r = account_report_new(b->account, ACCOUNT_FULL_ONLY);
    bool is_disk_full = broker_is_full(b);
    uint64_t digest = is_disk_full;
    for (size_t i = 0; i < r->full_n; i++)
        digest ^= hash_bytes(r->full[i].name, 0);
    bool logs = digest && (digest != log->digest || b->now_ms >= log->again_ms);
    if (logs)
        *log = (struct accounting_log){digest, b->now_ms + FULL_LOG_MS};
    for (size_t i = 0; i < r->full_n; i++)
        alarm_full_limit(&r->full[i], logs, out);
    if (is_disk_full)
        alarm_full_disk(b, logs, out);
    alarm_expired_groups(b, out);
    const struct team_storage *t;
    for (struct map_iter it = {0}; (t = team_storage_next(b, &it));)
        alarm_team_storage(t, out);
    account_report_free(r);
}

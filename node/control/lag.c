/* How far consumer groups are behind: tables and forms. */
#include "control/lag.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/saturate.h"

#include <stdio.h>

enum {
    FORM = 1,
    ASK_BYTES = 16 + 4 + 8 + 8,
    TOLD_BYTES = 1 + 8 * 4,
    LOOK_AHEAD = 16, /* rows of the look before that may have gone between two that stayed */
};

struct lag *lag_new(void)
{
    struct lag *l = MEM_NEW(struct lag);
    arena_init(&l->arena, 0);
    map_init(&l->groups, 0);
    map_init(&l->topics, 0);
    map_init(&l->holders, 0);
    return l;
}

void lag_free(struct lag *l)
{
    if (!l)
        return;
    arena_free(&l->arena);
    map_free(&l->groups);
    map_free(&l->topics);
    map_free(&l->holders);
    mem_free(l->holder);
    mem_free(l->group);
    mem_free(l->topic);
    mem_free(l->row);
    mem_free(l);
}

/* ---- rows ---- */

void lag_set_holder(struct lag *l, struct slice name)
{
    uintptr_t at = (uintptr_t)map_get(&l->holders, name);
    if (!at) {
        MEM_ROOM(l->holder, l->holders_n, l->holders_cap, 8);
        l->holder[l->holders_n] = (struct lag_holder){0};
        at = ++l->holders_n;
        map_put(&l->holders, name, (void *)at);
    }
    l->adding = (uint32_t)(at - 1);
}

/* Counts a group or a row for its holder. Returns false if it must be left out. */
static bool take_room(struct lag *l, enum lag_room kind, bool has_room)
{
    if (l->holders_n == 0)
        lag_set_holder(l, SLICE_LIT(""));
    struct lag_holder *h = &l->holder[l->adding];
    has_room = has_room && (!l->is_divided || h->has[kind] < l->holder_max[kind]);
    h->needs[kind]++;
    h->has[kind] += has_room;
    return has_room;
}

bool lag_add_group(struct lag *l, struct slice id, struct slice protocol_type, const char *state,
                   size_t members)
{
    l->skips = !take_room(l, LAG_GROUPS, l->groups_n < LAG_GROUPS_MAX);
    if (l->skips) {
        l->groups_left_out++;
        return false;
    }
    MEM_ROOM(l->group, l->groups_n, l->groups_cap, 64);
    l->group[l->groups_n++] =
        (struct lag_group){.holder = l->adding,
                           .id = arena_copy(&l->arena, id),
                           .protocol_type = arena_copy(&l->arena, protocol_type),
                           .state = state,
                           .members = (uint32_t)members,
                           .first_row = (uint32_t)l->rows_n};
    map_put(&l->groups, id, (void *)(uintptr_t)l->groups_n);
    return true;
}

void lag_set_dormant(struct lag *l)
{
    l->dormant_n++;
    if (!l->skips)
        l->group[l->groups_n - 1].is_dormant = true;
}

const struct lag_group *lag_find_group(const struct lag *l, struct slice id)
{
    uintptr_t at = (uintptr_t)map_get(&l->groups, id);
    return at ? &l->group[at - 1] : NULL;
}

uint32_t lag_add_topic(struct lag *l, struct slice name, const uint8_t id[16])
{
    uintptr_t at = (uintptr_t)map_get(&l->topics, name);
    if (at)
        return (uint32_t)(at - 1);
    MEM_ROOM(l->topic, l->topics_n, l->topics_cap, 64);
    struct lag_topic *t = &l->topic[l->topics_n++];
    *t = (struct lag_topic){.name = arena_copy(&l->arena, name)};
    memcpy(t->id, id, sizeof t->id);
    map_put(&l->topics, t->name, (void *)(uintptr_t)l->topics_n);
    return (uint32_t)(l->topics_n - 1);
}

bool lag_add_row(struct lag *l, uint32_t topic, int32_t partition, int32_t leader, int64_t offset,
                 int64_t committed_ms)
{
    ASSERT(l->groups_n > 0 && topic < l->topics_n);
    if (!take_room(l, LAG_ROWS, !l->skips && l->rows_n < LAG_ROWS_MAX)) {
        l->rows_left_out++;
        return false;
    }
    MEM_ROOM(l->row, l->rows_n, l->rows_cap, 64);
    l->row[l->rows_n++] = (struct lag_row){.group = (uint32_t)(l->groups_n - 1),
                                           .topic = topic,
                                           .partition = partition,
                                           .leader = leader,
                                           .offset = offset,
                                           .committed_ms = committed_ms,
                                           .first = -1,
                                           .time_ms = -1};
    l->group[l->groups_n - 1].rows_n++;
    return true;
}

static void remember_group(struct lag *l, const struct lag_group *g, const struct lag *before)
{
    const struct lag_group *old = lag_find_group(before, g->id);
    size_t at = old ? old->first_row : 0, last = old ? at + old->rows_n : 0;
    for (size_t i = 0; i < g->rows_n && at < last; i++) {
        struct lag_row *r = &l->row[g->first_row + i];
        size_t end = last - at > LOOK_AHEAD ? at + LOOK_AHEAD : last;
        for (size_t k = at; k < end; k++) {
            const struct lag_row *b = &before->row[k];
            if (b->partition != r->partition ||
                memcmp(before->topic[b->topic].id, l->topic[r->topic].id, 16) != 0)
                continue;
            if (b->time_ms >= 0) {
                r->first = b->first;
                r->time_ms = b->time_ms;
            }
            r->was_intact = b->was_intact;
            r->lost_ms = b->lost_ms;
            at = k + 1;
            break;
        }
    }
}

void lag_remember(struct lag *l, const struct lag *before)
{
    for (size_t i = 0; i < l->groups_n; i++)
        remember_group(l, &l->group[i], before);
}

int64_t lag_consumed(const struct lag_row *r)
{
    return saturated_sum(r->offset + r->finished, -r->moved);
}

void lag_note_progress(struct lag *l, const struct lag *before, int64_t now_ms)
{
    for (const struct lag_group *g = l->group; g && g < l->group + l->groups_n; g++) {
        bool is_share = g->rows_n > 0 && l->row[g->first_row].is_queue;
        const struct lag_group *old = is_share ? lag_find_group(before, g->id) : NULL;
        for (size_t i = 0; old && i < g->rows_n && i < old->rows_n; i++) {
            struct lag_row *r = &l->row[g->first_row + i];
            const struct lag_row *b = &before->row[old->first_row + i];
            r->advanced_ms = lag_consumed(r) != lag_consumed(b) ? now_ms : b->advanced_ms;
        }
    }
}

int64_t lag_records(const struct lag_row *r)
{
    if (!r->known || lag_uncommitted(r) > 0)
        return -1;
    return r->offset >= 0 && r->end - r->finished > r->offset ? r->end - r->finished - r->offset
                                                              : 0;
}

int64_t lag_uncommitted(const struct lag_row *r)
{
    return r->known && r->offset < 0 && r->end > r->start ? r->end - r->start : 0;
}

int64_t lag_ms(const struct lag_row *r, int64_t now_ms)
{
    if (!r->known || lag_uncommitted(r) > 0)
        return -1;
    if (r->end <= r->offset || r->start >= r->end)
        return 0; /* all is read, or what was not has been deleted */
    if (r->time_ms < 0)
        return -1;
    return now_ms > r->time_ms ? now_ms - r->time_ms : 0;
}

/* ---- between nodes ---- */

void lag_encode_asks(const struct lag *l, int32_t leader, struct bytes *out, size_t *n)
{
    *n = 0;
    bytes_add_u8(out, FORM);
    for (size_t i = 0; i < l->rows_n; i++) {
        const struct lag_row *r = &l->row[i];
        if (r->leader != leader)
            continue;
        bytes_add(out, l->topic[r->topic].id, 16);
        bytes_add_be32(out, (uint32_t)r->partition);
        bytes_add_be64(out, (uint64_t)r->offset);
        bytes_add_be64(out, (uint64_t)(r->time_ms >= 0 ? r->first : -1));
        ++*n;
    }
}

bool lag_asks_ok(struct slice in, size_t *n)
{
    *n = in.n ? (in.n - 1) / ASK_BYTES : 0;
    return in.n > 0 && in.p[0] == FORM && (in.n - 1) % ASK_BYTES == 0 && *n <= LAG_ROWS_MAX;
}

struct lag_ask lag_ask_at(struct slice in, size_t i)
{
    const uint8_t *p = in.p + 1 + i * ASK_BYTES;
    struct lag_ask a = {.partition = (int32_t)be32_get(p + 16),
                        .offset = (int64_t)be64_get(p + 20),
                        .time_of = (int64_t)be64_get(p + 28)};
    memcpy(a.topic, p, sizeof a.topic);
    return a;
}

void lag_begin_told(struct bytes *out)
{
    bytes_add_u8(out, FORM);
}

void lag_add_told(struct bytes *out, const struct lag_told *t)
{
    bytes_add_u8(out, t->known);
    bytes_add_be64(out, (uint64_t)t->start);
    bytes_add_be64(out, (uint64_t)t->end);
    bytes_add_be64(out, (uint64_t)t->first);
    bytes_add_be64(out, (uint64_t)t->time_ms);
}

static void take_one(struct lag_row *r, const uint8_t *p)
{
    int64_t first = (int64_t)be64_get(p + 17), time_ms = (int64_t)be64_get(p + 25);
    r->start = (int64_t)be64_get(p + 1);
    r->end = (int64_t)be64_get(p + 9);
    r->known = p[0] == 1 && r->start >= 0 && r->end >= 0;
    if (first != r->first || time_ms >= 0)
        r->time_ms = time_ms;
    r->first = first;
}

bool lag_take_told(struct lag *l, int32_t leader, struct slice in)
{
    size_t n = 0;
    for (size_t i = 0; i < l->rows_n; i++)
        n += l->row[i].leader == leader;
    if (in.n != 1 + n * TOLD_BYTES || in.p[0] != FORM)
        return false;
    const uint8_t *p = in.p + 1;
    for (size_t i = 0; i < l->rows_n; i++) {
        if (l->row[i].leader != leader)
            continue;
        take_one(&l->row[i], p);
        p += TOLD_BYTES;
    }
    return true;
}

/* ---- what is told ---- */

size_t lag_unknown(const struct lag *l)
{
    size_t n = 0;
    for (size_t i = 0; i < l->rows_n; i++)
        n += !l->row[i].known;
    return n;
}

struct lag_sums lag_sum(const struct lag *l, const struct lag_group *g, int64_t now_ms)
{
    struct lag_sums s = {.is_dormant = g->is_dormant};
    bool has_untimed = false;
    for (size_t i = 0; i < g->rows_n; i++) {
        const struct lag_row *r = &l->row[g->first_row + i];
        int64_t n = lag_records(r), ms = lag_ms(r, now_ms);
        s.unknown += !r->known;
        s.has_webhook |= r->has_webhook;
        s.is_out_of_range |= r->known && !r->is_queue && r->offset >= 0 &&
                             (r->offset < r->start || r->offset > r->end);
        int64_t active_ms = r->is_queue ? r->advanced_ms : r->committed_ms;
        bool is_recent = active_ms > 0 && now_ms - active_ms < HEALTH_RECENT_COMMIT_MS;
        s.has_recent_commit |= is_recent && !r->is_reset;
        s.has_recent_reset |= is_recent && r->is_reset;
        s.uncommitted += lag_uncommitted(r) > 0;
        s.uncommitted_records = saturated_sum(s.uncommitted_records, lag_uncommitted(r));
        s.records = saturated_sum(s.records, max_i64(n, 0));
        s.ms = ms > s.ms ? ms : s.ms;
        has_untimed |= n > 0 && ms < 0;
    }
    if (has_untimed && s.ms == 0)
        s.ms = -1;
    if (s.unknown + s.uncommitted > 0) { /* a 0 would say that all is read */
        s.records = s.records ? s.records : -1;
        s.ms = s.ms ? s.ms : -1;
    }
    return s;
}

struct health lag_health(const struct lag_sums *s, const char *state, size_t members,
                         bool has_controller)
{
    struct lag_sums sums = s ? *s : (struct lag_sums){.ms = -1};
    return health_of_group(&(struct health_group){.state = state,
                                                  .members = members,
                                                  .has_controller = has_controller,
                                                  .is_measured = s != NULL,
                                                  .has_webhook = sums.has_webhook,
                                                  .has_recent_commit = sums.has_recent_commit,
                                                  .has_recent_reset = sums.has_recent_reset,
                                                  .is_out_of_range = sums.is_out_of_range,
                                                  .is_dormant = sums.is_dormant,
                                                  .unknown = sums.unknown,
                                                  .uncommitted = sums.uncommitted,
                                                  .lag_ms = sums.ms});
}

void lag_put_sums(struct json_writer *w, const struct lag_sums *s)
{
    json_name(w, "lag");
    if (s && s->records >= 0)
        json_put_int(w, s->records);
    else
        json_put_null(w);
    json_name(w, "lag_seconds");
    if (s && s->ms >= 0)
        json_put_double(w, (double)s->ms / 1000.0);
    else
        json_put_null(w);
    json_name(w, "uncommitted");
    if (s)
        json_put_int(w, (int64_t)s->uncommitted);
    else
        json_put_null(w);
    json_member_known(w, "uncommitted_records", s ? s->uncommitted_records : -1);
    json_member_bool(w, "behind", s && !s->is_dormant && health_is_behind(s->ms));
}

enum measure { RECORDS, MS, UNCOMMITTED };

/* Below 0: no series. */
static int64_t value_of(const struct lag_row *r, enum measure what, int64_t now_ms)
{
    if (what == UNCOMMITTED)
        return r->known && r->offset < 0 ? lag_uncommitted(r) : -1;
    return what == MS ? lag_ms(r, now_ms) : lag_records(r);
}

static int64_t sum_of(const struct lag_sums *s, enum measure what)
{
    if (what == UNCOMMITTED)
        return s->uncommitted_records > 0 ? s->uncommitted_records : -1;
    return what == MS ? s->ms : s->records;
}

/* Returns the number of groups that have one series for all their partitions. */
static uint64_t add_lag(const struct lag *l, enum measure what, int64_t now_ms,
                        struct metric_set *out)
{
    const double unit = what == MS ? 1e3 : 1;
    uint64_t series = 0, folded = 0;
    for (size_t k = 0; k < l->groups_n; k++) {
        const struct lag_group *g = &l->group[k];
        if (g->is_dormant)
            continue;
        if (g->is_folded || series + g->rows_n > LAG_SERIES_MAX) {
            struct lag_sums sums = lag_sum(l, g, now_ms);
            if (sum_of(&sums, what) >= 0)
                METRIC_ADD(out, (double)sum_of(&sums, what) / unit, g->id);
            folded++;
            continue;
        }
        series += g->rows_n;
        for (size_t i = 0; i < g->rows_n; i++) {
            const struct lag_row *r = &l->row[g->first_row + i];
            int64_t value = value_of(r, what, now_ms);
            char partition[12];
            (void)snprintf(partition, sizeof partition, "%d", r->partition);
            if (value >= 0)
                METRIC_ADD(out, (double)value / unit, g->id, l->topic[r->topic].name,
                           slice_str(partition));
        }
    }
    return folded;
}

static void add_members(const struct lag *l, struct metric_set *out)
{
    for (size_t i = 0; i < l->groups_n; i++)
        if (!l->group[i].is_dormant)
            METRIC_ADD(out, l->group[i].members, l->group[i].id, slice_str(l->group[i].state));
}

/* The queues of a group are ordered by topic. */
static void add_webhooks(const struct lag *l, struct metric_set *out)
{
    for (size_t i = 0; i < l->rows_n; i++) {
        const struct lag_row *r = &l->row[i];
        bool is_first = i == 0 || r[-1].group != r->group || r[-1].topic != r->topic;
        if (is_first && (r->has_webhook || r->had_webhook))
            METRIC_ADD(out, r->has_webhook ? 1 : 0, l->group[r->group].id, l->topic[r->topic].name);
    }
}

static bool is_measured_queue(const struct lag_row *r)
{
    return r->is_queue && r->known && r->offset >= 0 && !r->had_webhook;
}

void lag_note_losses(struct lag *l, int64_t now_ms)
{
    for (size_t i = 0; i < l->rows_n; i++) {
        struct lag_row *r = &l->row[i];
        if (!is_measured_queue(r))
            continue;
        bool is_intact = r->start <= r->offset;
        if (is_intact)
            r->lost_ms = 0;
        else if (r->was_intact)
            r->lost_ms = now_ms;
        r->was_intact = is_intact;
    }
}

static bool has_lost_since(const struct lag_row *r, int64_t after_ms)
{
    return r->lost_ms && r->lost_ms > after_ms && !r->had_webhook;
}

const struct lag_row *lag_find_loss(const struct lag *l, int64_t after_ms)
{
    for (size_t i = 0; i < l->rows_n; i++)
        if (has_lost_since(&l->row[i], after_ms))
            return &l->row[i];
    return NULL;
}

/* Is 100 only if a record has been removed, and not positive if it is unknown. */
static int64_t retention_used_percent(const struct lag *l, const struct lag_row *r, int64_t now_ms)
{
    int64_t retention_ms = l->topic[r->topic].retention_ms;
    if (!is_measured_queue(r))
        return 0;
    if (r->start > r->offset)
        return 100;
    if (retention_ms <= 0)
        return 0;
    double used_ms = (double)min_i64(lag_ms(r, now_ms), retention_ms);
    return min_i64((int64_t)(100.0 * used_ms / (double)retention_ms), 99);
}

const struct lag_row *lag_find_at_risk(const struct lag *l, int64_t percent, int64_t now_ms)
{
    for (size_t i = 0; i < l->rows_n; i++) {
        int64_t used = retention_used_percent(l, &l->row[i], now_ms);
        if (used >= percent && used < 100)
            return &l->row[i];
    }
    return NULL;
}

size_t lag_count_backlogs(const struct lag *l, int64_t after_ms, int64_t percent, int64_t now_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < l->rows_n; i++) {
        int64_t used = retention_used_percent(l, &l->row[i], now_ms);
        n += has_lost_since(&l->row[i], after_ms) || (used >= percent && used < 100);
    }
    return n;
}

/* A leader reports only the queues that a worker has opened there. This covers the others too. */
static void add_retention_used(const struct lag *l, int64_t now_ms, struct metric_set *out)
{
    for (size_t i = 0, series = 0; i < l->rows_n && series < LAG_SERIES_MAX; i++) {
        const struct lag_row *r = &l->row[i];
        const struct lag_topic *t = &l->topic[r->topic];
        int64_t percent = retention_used_percent(l, r, now_ms);
        if (percent <= 0)
            continue;
        char partition[12];
        (void)snprintf(partition, sizeof partition, "%d", r->partition);
        METRIC_ADD(out, percent, l->group[r->group].id, t->name, slice_str(partition));
        series++;
    }
}

void lag_metrics(const struct lag *l, int64_t now_ms, int64_t round_ms, uint64_t unknown_total,
                 struct metric_set *out)
{
    uint64_t folded;
#include "control/lag_metrics.def"
}

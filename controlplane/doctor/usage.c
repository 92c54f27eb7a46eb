#include "doctor/usage.h"

#include "base/minmax.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"
#include "catalogue/changes.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/findings/acceptances.h"
#include "catalogue/groups/group_settings.h"
#include "catalogue/limits.h"
#include "catalogue/links/links.h"
#include "catalogue/schemas/subjects.h"
#include "catalogue/webhooks/webhooks.h"

#define TREND_DAY_MS      INT64_C(86400000)
#define TREND_LEFT_MAX_MS (3650 * TREND_DAY_MS) /* slower growth counts as none */

const struct usage_row *usage_row(enum usage_limit limit)
{
    static const struct usage_row rows[USAGE_LIMITS] = {
#define LIMIT(key, name, scope, unit, what, command)                                               \
    {name, USAGE_OF_##scope, USAGE_IN_##unit, what, command},
#include "doctor/limits.def"
#undef LIMIT
    };
    return &rows[limit];
}

bool usage_is_near(struct usage u)
{
    return u.most > 0 && u.most - u.used <= (u.margin > 0 ? u.margin : u.most / 5);
}

static struct usage usage_counted(size_t used, size_t most)
{
    return (struct usage){.used = (int64_t)used, .most = (int64_t)most};
}

static struct usage usage_of_documents(const struct view *v, enum document_kind kind, size_t most)
{
    size_t from = 0;
    return usage_counted(view_documents_of(v, kind, &from), most);
}

void usage_of_catalogue(const struct view *v, uint64_t state_bytes, int64_t now_ms,
                        struct usage out[USAGE_LIMITS])
{
    size_t nodes = 0, tokens = 0, acceptances = 0, erasures_bytes = view_erasures_bytes(v);
    for (size_t i = 0; i < v->nodes_n; i++)
        nodes += !view_node_is_gone(&v->node[i]);
    for (size_t i = 0; i < v->tokens_n; i++)
        tokens += view_token_is_good(&v->token[i], now_ms);
    (void)view_acceptances(v, &acceptances);
    out[USAGE_CATALOGUE] = usage_counted(state_bytes, CATALOGUE_STATE_MAX_BYTES);
    out[USAGE_REGISTRY] =
        usage_counted(state_bytes > erasures_bytes ? state_bytes - erasures_bytes : 0,
                      CATALOGUE_REGISTRY_MAX_BYTES);
    out[USAGE_NODES] = usage_counted(nodes, CATALOGUE_NODES_MAX);
    out[USAGE_TOPICS] = usage_counted(v->topics_all_n, CATALOGUE_TOPICS_MAX);
    out[USAGE_PARTITIONS] = usage_counted((size_t)v->partitions_n, CATALOGUE_PARTITIONS_MAX);
    out[USAGE_SUBJECTS] = usage_counted(view_subjects_n(v), CATALOGUE_SUBJECTS_MAX + v->topics_n);
    out[USAGE_TEAMS] = usage_of_documents(v, DOCUMENT_TEAM, CATALOGUE_TEAMS_MAX);
    out[USAGE_PRODUCER_DOCUMENTS] =
        usage_of_documents(v, DOCUMENT_PRODUCER, CATALOGUE_PRODUCERS_MAX);
    out[USAGE_POLICIES] = usage_of_documents(v, DOCUMENT_POLICY, CATALOGUE_POLICIES_MAX);
    out[USAGE_GRANTS] = usage_of_documents(v, DOCUMENT_GRANT, CATALOGUE_GRANTS_MAX);
    out[USAGE_QUOTAS] = usage_of_documents(v, DOCUMENT_QUOTA, CATALOGUE_GRANTS_MAX);
    out[USAGE_WEBHOOKS] = usage_of_documents(v, DOCUMENT_WEBHOOK, WEBHOOKS_MAX);
    out[USAGE_LINKS] = usage_of_documents(v, DOCUMENT_LINK, LINKS_MAX);
    out[USAGE_CREDENTIALS] = usage_counted(view_credentials_n(v), CATALOGUE_CREDENTIALS_MAX);
    out[USAGE_TOKENS] = usage_counted(tokens, CATALOGUE_ACCESS_TOKENS_MAX);
    out[USAGE_GROUP_SETTINGS] = usage_counted(v->groups_n, GROUPS_MAX);
    out[USAGE_PROPOSALS] = usage_counted(view_proposals_n(v), CATALOGUE_PROPOSALS_MAX);
    out[USAGE_CHANGES] =
        usage_counted(view_changes_n(v) - view_access_requests_n(v), CATALOGUE_CHANGES_MAX);
    out[USAGE_ACCEPTANCES] = usage_counted(acceptances, ACCEPTANCES_MAX);
}

struct usage usage_of_disk(int64_t size_bytes, int64_t free_bytes, int64_t free_min_bytes)
{
    int64_t most = max_i64(size_bytes - free_min_bytes, 1);
    return (struct usage){.used = size_bytes - free_bytes,
                          .most = most,
                          .margin = max_i64(free_min_bytes, most / 20)};
}

void trend_add(struct trend *t, int64_t used, int64_t now_ms)
{
    int64_t step_ms = TREND_STEP_MS;
    for (struct trend_level *l = t->level; l < t->level + TREND_LEVELS; l++) {
        /* The timer may fire slightly early. */
        if (l->n == 0 || now_ms - l->sample[l->n - 1].time_ms >= step_ms - TREND_STEP_MS / 2) {
            if (l->n == TREND_SAMPLES)
                memmove(l->sample, l->sample + 1, --l->n * sizeof *l->sample);
            l->sample[l->n++] = (struct trend_sample){now_ms, used};
        }
        step_ms *= TREND_FACTOR;
    }
}

static double rate_between(struct trend_sample a, struct trend_sample b)
{
    return b.time_ms > a.time_ms ? (double)(b.used - a.used) / (double)(b.time_ms - a.time_ms) : 0;
}

/* Growth counts as steady if each third of the time has at least a quarter of the mean rate. A
 * single step, such as a new set of topics, therefore gives no estimate. */
static struct trend_estimate estimate_since(const struct trend_sample *s, size_t n, struct usage u,
                                            int64_t now_ms)
{
    const struct trend_sample now = {now_ms, u.used}, at[] = {s[0], s[n / 3], s[2 * n / 3], now};
    struct trend_estimate e = {.left_ms = -1, .observed_ms = now_ms - s[0].time_ms};
    double rate = rate_between(s[0], now);
    if (e.observed_ms < TREND_SPAN_MIN_MS || rate <= 0)
        return e;
    for (size_t i = 0; i < 3; i++)
        if (rate_between(at[i], at[i + 1]) < rate / 4)
            return e;
    double left_ms = (double)max_i64(u.most - u.used, 0) / rate;
    if (left_ms > (double)TREND_LEFT_MAX_MS)
        return e;
    e.left_ms = (int64_t)left_ms;
    e.is_soon =
        e.left_ms <= min_i64(e.observed_ms * TREND_REACH, TREND_HORIZON_DAYS * TREND_DAY_MS);
    return e;
}

/* The earliest of those that are soon; otherwise the one that is based on the longest time. */
static bool is_better_estimate(struct trend_estimate e, struct trend_estimate best)
{
    if (e.is_soon || best.is_soon)
        return e.is_soon && (!best.is_soon || e.left_ms < best.left_ms);
    if ((e.left_ms < 0) != (best.left_ms < 0))
        return e.left_ms >= 0;
    return e.observed_ms > best.observed_ms;
}

struct trend_estimate trend_estimate(const struct trend *t, struct usage u, int64_t now_ms)
{
    enum { WINDOW_SAMPLES_MIN = 6 };
    struct trend_estimate best = {.left_ms = -1};
    for (const struct trend_level *l = t->level; l < t->level + TREND_LEVELS; l++)
        for (size_t i = 0; i + WINDOW_SAMPLES_MIN <= l->n; i++) {
            struct trend_estimate e = estimate_since(l->sample + i, l->n - i, u, now_ms);
            if (is_better_estimate(e, best))
                best = e;
        }
    return best;
}

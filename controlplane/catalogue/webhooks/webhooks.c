#include "catalogue/webhooks/webhooks.h"

#include "access/rules.h"
#include "base/codec.h"
#include "base/map.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/development.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/internal.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "policy/limits.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/undeclared.h"
#include "policy/webhooks/destination.h"
#include "policy/webhooks/webhook_condition.h"

#include <stdio.h>

/* A stamp is the time of the document, which a standby copies. Releases before 0.4.0 stored its
 * version, which is far below any time. */
static bool has_stamp(const struct view_document *d, uint64_t stamp)
{
    return stamp != 0 && (stamp == d->version || stamp == (uint64_t)d->updated_ms);
}

bool view_webhook_is_disabled(const struct view *v, const struct view_document *d)
{
    const struct view_webhook *w = view_webhook_by_name(v, d->name);
    return w && has_stamp(d, w->disabled_version);
}

int64_t view_webhook_held_until_ms(const struct view *v, const struct view_document *d)
{
    const struct view_webhook *w = view_webhook_by_name(v, d->name);
    return w && has_stamp(d, w->held_version) ? w->held_until_ms : 0;
}

int64_t webhook_start_offset(const struct webhook_start *s, const struct view_topic *t,
                             int32_t partition)
{
    size_t at = (size_t)partition * sizeof(int64_t);
    if (!s->is_topic_new && memcmp(&s->topic, &t->id, sizeof t->id) != 0)
        return -1;
    int64_t offset = at < s->offsets.n ? (int64_t)be64_get(s->offsets.p + at) : 0;
    struct partition_history h = view_history(t, partition);
    for (const struct history_change *c = h.change; h.n > 0 && c < h.change + h.n; c++)
        if (c->time_ms >= s->time_ms && c->offset != HISTORY_OFFSET_PENDING && c->offset < offset)
            offset = c->offset; /* the offsets from there on were used again */
    return offset;
}

int64_t view_group_start(const struct view *v, struct slice group, const struct view_topic *t,
                         int32_t partition, int64_t *time_ms)
{
    const struct view_document *d = view_group_webhook(v, group, t->name);
    const struct view_webhook *w = d ? view_webhook_by_name(v, d->name) : NULL;
    if (!w || !w->start.time_ms)
        return -1;
    *time_ms = w->start.time_ms;
    return webhook_start_offset(&w->start, t, partition);
}

struct name_list view_group_retry(const struct view *v, struct slice group,
                                  const struct contract *k)
{
    const struct view_document *d = k ? view_group_webhook(v, group, k->name) : NULL;
    if (d && webhook_has_retry(&d->document->webhook, k))
        return d->document->webhook.retry;
    return k ? k->retry : (struct name_list){0};
}

bool view_group_limits_attempts(const struct view *v, struct slice group, const struct contract *k)
{
    const struct view_document *d = k ? view_group_webhook(v, group, k->name) : NULL;
    return webhook_attempts_are_limited(d ? &d->document->webhook : NULL, k);
}

int64_t view_group_resumed_ms(const struct view *v, struct slice group)
{
    const struct view_webhook *w = view_webhook_by_name(v, webhook_name_of_group(group));
    return w ? w->resumed_ms : 0;
}

/* Rendezvous hashing. */
int32_t view_webhook_node(const struct view *v, struct slice name)
{
    int32_t best = -1;
    uint64_t highest = 0;
    for (size_t i = 0; i < v->nodes_n; i++) {
        uint64_t weight = hash_bytes(name, (uint64_t)v->node[i].id);
        if (!v->node[i].fenced && weight >= highest) {
            highest = weight;
            best = v->node[i].id;
        }
    }
    return best;
}

bool view_team_would_read(const struct view *v, const struct access_rules *rules,
                          struct slice owner, struct slice team, struct slice topic)
{
    char principal[sizeof "team:" + POLICY_NAME_MAX];
    (void)snprintf(principal, sizeof principal, "team:%.*s", SLICE_FMT(team));
    const struct access_question q = {.principal = slice_str(principal),
                                      .need = {ACCESS_READ, ACCESS_TOPIC},
                                      .name = topic,
                                      .rules = rules,
                                      .view = v};
    return view_permits_api(&q) || (slice_eq(owner, team) && !access_denies(&q));
}

bool view_team_may_read(const struct view *v, struct slice team, struct slice topic)
{
    const struct view_topic *t = view_topic_live(v, topic);
    return view_team_would_read(v, v->access, t ? view_topic_team(v, t) : SLICE_NULL, team, topic);
}

/* A condition is NAME, NAME=TEXT or NAME:TEXT, and a name may contain a colon. A header that
 * explains a failure loses only its value. */
static bool tests_masked_header(const struct contract *k, struct slice condition)
{
    bool is_closed = personal_is_closed(&k->personal), is_listed = false;
    for (size_t n = 1; n <= condition.n; n++) {
        struct slice name = slice_of(condition.p, n);
        bool has_text = n < condition.n;
        if (has_text && condition.p[n] != '=' && condition.p[n] != ':')
            continue;
        if (is_closed ? !personal_lists_header(&k->personal, name)
                      : contract_hides_undeclared_header(k, name))
            continue;
        is_listed = true;
        if (personal_marks_header(&k->personal, name) || header_confirms_guess(k, name) ||
            (has_text && header_may_quote_record(name)))
            return true;
    }
    return (is_closed || contract_hides_undeclared(k)) && !is_listed;
}

bool webhook_filter_is_masked(const struct webhook *w, const struct contract *k,
                              const struct view_mask *mask)
{
    bool is_masked = w->filter.keys.n > 0 && view_mask_hides_item(mask, SLICE_LIT("key"));
    for (size_t i = 0; i < w->filter.headers.n; i++)
        is_masked |= tests_masked_header(k, w->filter.headers.item[i]);
    for (size_t i = 0; i < w->filter.values.n; i++) {
        struct webhook_condition c;
        is_masked |= webhook_condition_split(w->filter.values.item[i], &c) &&
                     view_mask_hides_from_filter(mask, c.pointer);
    }
    return is_masked;
}

static enum disclosure disclose_to_webhook(const struct view *v, const struct webhook *w,
                                           const struct view_topic *t,
                                           enum disclosure_purpose purpose)
{
    return view_disclose(v, &(struct recipient){.team = w->team}, t, purpose, VIEW_LEASE_VALID);
}

/* Such a filter would skip records that it selects, and a queue does not return to them. */
static bool filter_needs_clearance(const struct view *v, const struct webhook *w,
                                   const struct view_topic *t)
{
    const struct view_topic *origin = view_mask_origin(v, t);
    if (!origin || w->filter.keys.n + w->filter.headers.n + w->filter.values.n == 0 ||
        disclose_to_webhook(v, w, t, PURPOSE_COMPARE) == DISCLOSURE_REAL)
        return false;
    struct view_mask *mask = view_mask_open(v, origin);
    bool is_masked = webhook_filter_is_masked(w, origin->contract, mask);
    view_mask_close(mask);
    return is_masked;
}

int view_webhook_check(const struct view *v, const struct webhook *w, struct err *err)
{
    const struct view_topic *t = view_topic_live(v, w->topic);
    struct destination_rules rules = policy_resolve(v->policy, v->policies_n, w->topic).webhooks;
    enum destination_verdict verdict = destination_check_url(&rules, w->url);
    if (verdict != DESTINATION_ALLOWED)
        return err_set(err, ERR_DENIED, "the destination %s", destination_explain(verdict));
    if (!development_runs_webhook(v->development, w))
        return err_set(err, ERR_DENIED, "writ dev connects to other hosts only with --outbound");
    if (!view_team_may_read(v, w->team, w->topic))
        return err_set(err, ERR_DENIED,
                       "the team %.*s lacks the permission to read %.*s; it needs a Grant to "
                       "team:%.*s",
                       SLICE_FMT(w->team), SLICE_FMT(w->topic), SLICE_FMT(w->team));
    if (!t || t->internal || view_is_object_store(t))
        return err_set(err, ERR_NOT_FOUND, "there is no topic %.*s with records to deliver",
                       SLICE_FMT(w->topic));
    if (filter_needs_clearance(v, w, t))
        return err_set(err, ERR_DENIED,
                       "the filter tests masked data; change it, or give team:%.*s a Grant with "
                       "personal: true",
                       SLICE_FMT(w->team));
    if (v->restore == RESTORE_ALONE || view_topic_is_restoring(v, t))
        return err_set(err, ERR_UNAVAILABLE, "the topic is being restored");
    if (disclose_to_webhook(v, w, t, PURPOSE_READ) == DISCLOSURE_UNCONFIRMED &&
        hold_exists(&v->hold))
        return err_set(err, ERR_UNAVAILABLE, "the topic is held until writ restore --open");
    if (!webhook_has_secret(view_webhook_by_name(v, w->name)))
        return err_set(err, ERR_NOT_FOUND, WEBHOOK_NO_SECRET);
    return 0;
}

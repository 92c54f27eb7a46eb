#include "alarm/table.h"
#include "broker/lease.h"
#include "broker/partitions/tier/steps.h"

#include "base/backoff.h"
#include "base/log.h"

enum { HOLD_WARN_FIRST_MS = 10000, HOLD_WARN_AGAIN_MS = 60000 };

bool tier_unaccounted_can_decide(const struct broker *b)
{
    return b->partitions.registered && b->broker_epoch && lease_confirmed(b);
}

/* The first upload waits for a row, and the row or a purge stays until the objects are gone. Each
 * use of a finding tests this again, so that no operator is sent to a directory that is in use. */
static bool is_unaccounted(const struct view *v, const struct tier_directory *d)
{
    const struct view_topic *t = view_topic_by_id(v, &d->topic);
    if (t && !t->deleted)
        return view_tier(t, d->index).version == 0 &&
               !(t->tiering.on && d->index < t->partitions_n);
    for (size_t i = 0; i < v->tier_purges_n; i++)
        if (memcmp(&v->tier_purge[i].topic, &d->topic, sizeof d->topic) == 0)
            return false;
    return true;
}

void tier_unaccounted_note(struct broker *b, struct tier_directory directory)
{
    struct tier_unaccounted *u = &b->partitions.tiering->strays.finding;
    if (!is_unaccounted(b->view, &directory))
        return;
    if (u->n < TIER_UNACCOUNTED_MAX)
        u->directory[u->n++] = directory;
    else
        u->omitted_n++;
}

void tier_unaccounted_publish(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_strays *s = &all->strays;
    char prefix[TIER_PREFIX_MAX];
    s->found = s->finding;
    s->is_listed = true;
    s->rounds = s->found.n > 0 ? s->rounds + 1 : 0;
    if (s->rounds == 0)
        return;
    s->next_ms =
        min_i64(s->next_ms, b->now_ms + backoff_after_ms(s->rounds, TIER_RECHECK_MS, INT32_MAX));
    for (size_t i = 0; s->rounds >= TIER_UNACCOUNTED_ROUNDS && i < s->found.n; i++) {
        const struct tier_directory *d = &s->found.directory[i];
        tier_prefix(b->view->cluster_id, &d->topic, d->index, prefix);
        if (is_unaccounted(b->view, d))
            log_event(LOG_WARN, "tier",
                      "the store has records that no topic uses; they may be erased records or "
                      "the last copy, and erasures can wait for them; run writ scrub --tier before "
                      "you move any",
                      LOG_T("directory", prefix));
    }
}

size_t tier_unaccounted_count(const struct broker *b, char *first)
{
    const struct tier_strays *s = &b->partitions.tiering->strays;
    size_t n = 0;
    if (!tier_unaccounted_can_decide(b))
        return 0;
    for (size_t i = 0; s->rounds >= TIER_UNACCOUNTED_ROUNDS && i < s->found.n; i++) {
        const struct tier_directory *d = &s->found.directory[i];
        if (is_unaccounted(b->view, d) && n++ == 0 && first)
            tier_prefix(b->view->cluster_id, &d->topic, d->index, first);
    }
    return n > 0 ? n + s->found.omitted_n : 0;
}

void tier_unaccounted_alarm(const struct broker *b, struct alarms *out)
{
    char first[TIER_PREFIX_MAX];
    size_t n = tier_unaccounted_count(b, first);
    if (n > 0)
        ALARM_RAISE(TIER_UNACCOUNTED, out, n, first);
}

/* ---- erasures ---- */

/* No search can look into a topic that is gone, so any of them may have the person's records. */
static bool covers_unknown_topics(const struct view_erasure *e)
{
    return e->has_digest;
}

/* Other erasures do not depend on the store, or on this node's access to it. */
static bool needs_whole_listing(const struct view *v, const struct view_erasure *e)
{
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(v, &e->topic[i].id);
        if (!t || t->deleted || (!t->tiering.on && tier_was_used(t)))
            return true;
    }
    return covers_unknown_topics(e);
}

static const char *why_held(const struct broker *b, const struct view_erasure *e)
{
    const struct tier_strays *s = &b->partitions.tiering->strays;
    if ((!s->is_listed || s->found.omitted_n > 0) && needs_whole_listing(b->view, e))
        return s->is_listed ? "it has too many unused directories to check them all"
                            : "this node has not been able to list it yet";
    for (size_t i = 0; i < s->found.n; i++) {
        const struct tier_directory *d = &s->found.directory[i];
        const struct view_topic *t = view_topic_by_id(b->view, &d->topic);
        bool is_covered =
            erasure_topic_by_id(e, &d->topic) || ((!t || t->deleted) && covers_unknown_topics(e));
        if (is_covered && is_unaccounted(b->view, d))
            return "it has unused files that the erasure covers";
    }
    return NULL;
}

bool tier_unaccounted_hold(struct broker *b, const struct view_erasure *e)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_strays *s = &all->strays;
    if (!all->config.has_store || !b->view->tier_store_id)
        return false;
    const char *why = why_held(b, e);
    if (!why)
        return false;
    s->is_wanted |= !s->is_listed && !s->listing.prefix[0];
    if (s->held_sequence != e->sequence) {
        s->held_sequence = e->sequence;
        s->warn_ms = b->now_ms + HOLD_WARN_FIRST_MS;
    } else if (b->now_ms >= s->warn_ms) {
        s->warn_ms = b->now_ms + HOLD_WARN_AGAIN_MS;
        log_event(LOG_WARN, "tier", "an erasure waits for the tier store", LOG_T("why", why));
    }
    return true;
}

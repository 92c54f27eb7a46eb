#include "broker/site.h"
#include "broker/catalogue_wait.h"
#include "broker/coordinators/coordinators.h"
#include "broker/lease.h"
#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/queues/queues.h"
#include "broker/sessions/off_primary.h"

#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/links/links.h"

enum {
    SITE_HOLD_MS = 5000,
    TERM_STEP_MAX = 1000, /* so that one wrong request cannot use up the terms */
};

static void hold_expired(struct broker *b, struct broker_timer *timer)
{
    (void)timer;
    b->site.holds_writes = false;
    log_event(LOG_WARN, "site", "writes are accepted although the other site has not responded",
              LOG_I("term", b->view->site.status.term));
}

void broker_site_hold(struct broker *b, int64_t hold_ms)
{
    b->site.holds_writes = hold_ms > 0;
    b->site.hold_timer.fire = hold_expired;
    if (hold_ms > 0)
        broker_timer_set(b, &b->site.hold_timer, hold_ms);
    else
        broker_timer_stop(b, &b->site.hold_timer);
}

/* The hold after a start is counted from the moment at which the node can ask. */
void broker_site_step(struct broker *b)
{
    if (b->site.holds_writes && !broker_timer_is_set(&b->site.hold_timer) && lease_confirmed(b))
        broker_site_hold(b, SITE_HOLD_MS);
}

static void deposed(struct broker *b, struct request_row *row, uint32_t part,
                    const struct result *r)
{
    (void)b;
    (void)row;
    (void)part;
    (void)r; /* the view shows it, or the term is heard again */
}

void broker_site_hear_term(struct broker *b, int64_t term)
{
    const struct view_site *s = &b->view->site;
    term = min_i64(term, s->status.term + TERM_STEP_MAX);
    if (term <= s->status.term || term > INT32_MAX || site_role_has_other_primary(s->status.role))
        return;
    struct request *r = request_new(REQUEST_SITE);
    r->site = (struct request_site){
        .action = SITE_SET,
        .version = s->version,
        .status = {.role = SITE_DEPOSED, .term = term, .resynced_ms = s->status.resynced_ms}};
    (void)catalogue_ask(b, r, NULL, 0, deposed);
    broker_site_hold(b, SITE_HOLD_MS);
}

static bool can_ask_partner(const struct broker *b)
{
    const struct view_document *link = b->view->documents_n ? view_site_link(b->view) : NULL;
    struct view_link state = link ? view_link_of(b->view, link->name) : (struct view_link){0};
    return state.cluster_id.n > 0 && state.secret.n > 0 && !b->config.borrowed;
}

void broker_site_view_moved(struct broker *b, const struct view_site *before)
{
    const struct view_site *s = &b->view->site;
    bool has_left = before && site_role_has_other_primary(s->status.role) &&
                    !site_role_has_other_primary(before->status.role);
    off_primary_view_moved(b, has_left);
    if (!before)
        b->site.holds_writes = !site_role_has_other_primary(s->status.role) && can_ask_partner(b);
    if (!before || before->status.role == s->status.role)
        return;
    log_event(s->status.role == SITE_DEPOSED ? LOG_WARN : LOG_INFO, "site", "the role has changed",
              LOG_T("role", site_role_name(s->status.role)), LOG_I("term", s->status.term));
    if (has_left)
        broker_site_hold(b, 0);
    if (site_originates(s))
        cuts_abort_soon(b);
    else
        queues_close_all(b);
    coordinators_follow_site(b);
}

/* The cluster itself: its id and authority, and the ids that it gives to producers. */
#include "base/codec.h"
#include "catalogue/standby/site_rows.h"
#include "decide/decide_production.h"
#include "decide/decisions.h"
#include "decide/plan.h"

static struct slice number(struct plan *p, int64_t v)
{
    return slice_str(arena_printf(&p->arena, "%lld", (long long)v));
}

enum { CLUSTER_ID_BYTES = 22, PEM_MAX_BYTES = 8192 };

void decide_bootstrap(struct plan *p)
{
    const struct request *r = p->r;
    plan_set_action(p, "bootstrap");
    struct row id;
    if (meta_get(p->c, "cluster_id", &id))
        return; /* it has been: nothing to change */
    if ((r->bootstrap.cluster_id.n && r->bootstrap.cluster_id.n != CLUSTER_ID_BYTES) ||
        r->bootstrap.ca_cert_pem.n > PEM_MAX_BYTES || r->bootstrap.ca_key_pem.n > PEM_MAX_BYTES) {
        outcome_set(p->out, ERR_INVALID, "bootstrap.invalid",
                    "a cluster id has %d characters, and a certificate at most %d bytes",
                    CLUSTER_ID_BYTES, PEM_MAX_BYTES);
        return;
    }
    struct bytes text = {0};
    base64url_add(&text, slice_of(r->random, 16));
    struct slice name = r->bootstrap.cluster_id.n ? r->bootstrap.cluster_id
                                                  : arena_copy(&p->arena, bytes_slice(&text));
    bytes_free(&text);
    struct row rows[] = {
        /* Releases before 0.5.0 stored 0 as the number, and do not read it. */
        meta_row(META_KEY_CLUSTER_ID, VIEW_LEVEL_LAST, name),
        meta_row(META_KEY_LEVEL, VIEW_LEVEL_LAST, SLICE_LIT("")),
        meta_row(META_KEY_GOVERNANCE,
                 r->bootstrap.governance_off +
                     (r->bootstrap.governance_off && r->bootstrap.governance_optional),
                 SLICE_LIT("")),
        meta_row(META_KEY_NEXT_PRODUCER_ID, 1, SLICE_LIT("")),
        meta_row(META_KEY_CA_CERT, 0, r->bootstrap.ca_cert_pem),
        meta_row(META_KEY_CA_KEY, 0, r->bootstrap.ca_key_pem),
    };
    size_t n = sizeof rows / sizeof rows[0] - (r->bootstrap.ca_cert_pem.n ? 0 : 2);
    for (size_t i = 0; i < r->bootstrap.voters_n; i++)
        if (!node_ok(p, &r->bootstrap.voter[i]))
            return;
    plan_raise_level(p, VIEW_LEVEL_LAST);
    for (size_t i = 0; i < n; i++)
        facts_put(&p->facts, &rows[i], 0);
    if (r->bootstrap.is_standby) {
        struct row site =
            site_row(&(struct view_site){.status.role = SITE_STANDBY, .changed_ms = r->now_ms},
                     plan_level(p), &p->arena);
        facts_put(&p->facts, &site, 0);
    }
    if (r->bootstrap.await_restore) { /* whichever backup comes first */
        struct row restoring = meta_row(META_KEY_RESTORING, RESTORE_ALONE, SLICE_LIT(""));
        facts_put(&p->facts, &restoring, 0);
    }
    for (size_t i = 0; i < r->bootstrap.voters_n; i++)
        node_awaited(p, &r->bootstrap.voter[i]);
    plan_put_upgraded(p, 0);
    if (r->bootstrap.is_production)
        production_begin(p);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(name))));
}

void decide_producer_ids(struct plan *p)
{
    plan_set_action(p, "producer-ids.allocate");
    int32_t n = p->r->producer_ids.count;
    if (n < 1 || n > CATALOGUE_PRODUCER_IDS_MAX) {
        outcome_set(p->out, ERR_INVALID, "count.invalid", "1 to %d producer ids at once, not %d",
                    CATALOGUE_PRODUCER_IDS_MAX, n);
        return;
    }
    struct row next;
    bool found = meta_get(p->c, "next_producer_id", &next);
    int64_t first = found ? next.cell[META_NUMBER].i : 1;
    if (first > INT64_MAX - n) {
        outcome_set(p->out, ERR_LIMIT, "producer-ids.exhausted", "no producer ids are left");
        return;
    }
    struct row after = meta_row(META_KEY_NEXT_PRODUCER_ID, first + n, SLICE_LIT(""));
    facts_put(&p->facts, &after, found ? next.rev : 0);
    p->first_producer_id = first;
    plan_set_target(
        p, slice_str(arena_printf(&p->arena, "ProducerIds/%.*s", SLICE_FMT(number(p, first)))));
}

/* A lease names the catalogue version at which it was granted, and is valid only for a copy of at
 * least that version. A change therefore waits only for the leases that were granted before it. */
#include "member/standby_leases.h"

#include "base/json.h"
#include "base/minmax.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/site_lease.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/values.h"
#include "member/internal.h"

#include <stdio.h>

/* The previous controller may have granted leases for this long after it was replaced. */
enum { PREDECESSOR_MS = 1000 };

void standby_leases_begin(struct member *m)
{
    m->standby.began_ms = m->now.boot_ms;
    m->standby.holders_n = 0;
}

static int64_t holder_until_ms(const struct standby_holder *h)
{
    return h->heard_ms + SITE_LEASE_MS;
}

/* Until then, nodes that this controller does not know may hold leases. */
static int64_t inherited_until_ms(const struct member *m)
{
    return m->standby.began_ms + PREDECESSOR_MS + SITE_LEASE_MS;
}

/* ---- Granting ---- */

/* The node's entry, or a free or expired one. NULL: the table is full. */
static struct standby_holder *find_holder(struct member *m, const struct site_lease_request *asked)
{
    struct standby_leases *s = &m->standby;
    for (size_t i = 0; i < s->holders_n; i++)
        if (s->holder[i].cluster == asked->cluster && s->holder[i].node == asked->node)
            return &s->holder[i];
    if (s->holders_n < STANDBY_HOLDERS_MAX)
        return &s->holder[s->holders_n];
    for (size_t i = 0; i < s->holders_n; i++)
        if (m->now.boot_ms > holder_until_ms(&s->holder[i]))
            return &s->holder[i];
    return NULL;
}

static void fail_lease(struct result *out, enum err_code code, const char *reason, const char *why)
{
    out->code = code;
    (void)snprintf(out->reason, sizeof out->reason, "%s", reason);
    (void)snprintf(out->message, sizeof out->message, "%s", why);
}

static void grant_lease(struct member *m, struct slice data, struct result *out)
{
    struct site_lease_request asked = {0};
    struct unpack u = unpack_of(data);
    struct standby_holder *h = NULL;
    if (!unpack_site_lease_request(&u, NULL, &asked)) {
        fail_lease(out, ERR_INVALID, "value.invalid", "the request for a lease is malformed");
    } else if (!m->controller || !lease_may_be_granted(&m->now.raft, m->config.liveness_ms) ||
               !(h = find_holder(m, &asked))) {
        fail_lease(out, ERR_UNAVAILABLE, "controller.unavailable", "no lease can be granted now");
    } else if (catalogue_export_lease(m->catalogue, &asked, &out->body)) {
        m->standby.holders_n += h == &m->standby.holder[m->standby.holders_n];
        *h = (struct standby_holder){asked.cluster, asked.node, asked.copied_version,
                                     m->now.boot_ms};
        m->look_enforced = true;
    }
}

/* ---- What the standby has ---- */

static struct slice pinned_partner(const struct view *v)
{
    const struct view_document *link = view_site_link(v);
    return link ? view_link_of(v, link->name).cluster_id : SLICE_NULL;
}

static void describe_copy(const struct member *m, struct result *out)
{
    const struct view_document *link = view_site_link(m->view);
    struct slice partner = pinned_partner(m->view);
    uint64_t copied = 0;
    int64_t heard_ms = m->standby.began_ms; /* a new controller may not have been asked yet */
    struct json_writer w;
    for (size_t i = 0; i < m->standby.holders_n; i++) {
        const struct standby_holder *h = &m->standby.holder[i];
        if (partner.n > 0 && h->cluster != hash_bytes(partner, 0))
            continue;
        copied = h->copied_version > copied ? h->copied_version : copied;
        heard_ms = max_i64(heard_ms, h->heard_ms);
    }
    json_writer_init(&w, &out->body);
    json_begin_object(&w);
    json_member_text(&w, "link", link ? link->name : SLICE_NULL);
    json_member_int(&w, "copied_version", (int64_t)copied);
    json_member_bool(&w, "responds",
                     view_has_partner(m->view) && m->now.boot_ms - heard_ms <= SITE_LEASE_MS);
    json_end_object(&w);
}

void standby_leases_respond(struct member *m, struct ask *a)
{
    if (a->request->site.data.n > 0)
        grant_lease(m, a->request->site.data, &a->result);
    else
        describe_copy(m, &a->result);
}

/* ---- Waiting ---- */

/* The commands of links and sites, and a backup, change only rows that are not copied. */
static bool stays_at_this_site(const struct request *r)
{
    if (r->kind == REQUEST_RESTORE)
        return request_reports_backup(r) ||
               (r->restore.step == RESTORE_STEP_SECRET && r->restore.backup_id.n == 0);
    if (r->kind == REQUEST_PSEUDONYM_SECRET)
        return r->admin_token.secrets.n == 0;
    return request_is_about_site(r) || r->kind == REQUEST_LINK_COMMAND;
}

/* What the other nodes of this site must enforce, those of the standby must enforce too. */
static bool concerns_standby(const struct member *m, const struct ask *a)
{
    const struct request *r = a->request;
    return m->controller && request_wait_of(r->kind) != REQUEST_WAIT_THIS_NODE && !r->dry_run &&
           !stays_at_this_site(r) && site_role_leads(m->view->site.status.role) &&
           (m->standby.holders_n > 0 || view_has_partner(m->view));
}

void standby_leases_before_change(const struct member *m, struct ask *a)
{
    a->concerned_standby = concerns_standby(m, a);
}

void standby_leases_after_change(const struct member *m, struct ask *a)
{
    if (a->call || !(a->concerned_standby || concerns_standby(m, a)))
        return;
    a->result.is_for_standby = pinned_partner(m->view).n > 0 ||
                               (m->standby.holders_n > 0 && view_has_standby_token(m->view));
    a->standby_until_ms = inherited_until_ms(m);
    for (size_t i = 0; i < m->standby.holders_n; i++)
        a->standby_until_ms = max_i64(a->standby_until_ms, holder_until_ms(&m->standby.holder[i]));
}

bool standby_leases_enforce(const struct member *m, const struct ask *a)
{
    int64_t now_ms = m->now.boot_ms;
    if (a->standby_until_ms == 0 || now_ms > a->standby_until_ms)
        return true;
    for (size_t i = 0; i < m->standby.holders_n; i++) {
        const struct standby_holder *h = &m->standby.holder[i];
        if (h->copied_version < a->result.version && now_ms <= holder_until_ms(h))
            return false;
    }
    return now_ms > inherited_until_ms(m);
}

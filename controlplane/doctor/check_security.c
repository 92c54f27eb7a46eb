/* Checks of access control, listeners and backups. */
#include "doctor/checks.h"

#include "access/rules.h"
#include "alarm/table.h"
#include "base/codec.h"
#include "catalogue/restore/backup_damage.h"
#include "catalogue/restore/last_backup.h"
#include "catalogue/restore/saved_secrets.h"
#include "policy/name_list.h"

void check_access(struct examination *e)
{
    if (!e->view->access)
        entry_add(e, THE_CLUSTER, SLICE_NULL, "Grants are not enforced");
}

static void add_listeners(struct examination *e, const char *property, const char *lacks)
{
    for (struct reported r = {.list = "listeners"}; reported_next(e, &r);)
        if (reported_is(&r, property))
            entry_add(e, slice_str(reported_text(e, &r, "name")), entry_node_cause(e, r.node),
                      "node %d serves %s without %s", r.node, reported_text(e, &r, "address"),
                      lacks);
}

void check_anonymous_listeners(struct examination *e)
{
    add_listeners(e, "is_anonymous", "requiring a login");
}

void check_plaintext_listeners(struct examination *e)
{
    add_listeners(e, "is_plaintext", "requiring TLS");
}

void check_anonymous_producers(struct examination *e)
{
    size_t from = 0, n = view_documents_of(e->view, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(e->view, i)->document->producer;
        if (p->topics.n > 0 && name_list_has_str(p->principals, "anonymous"))
            entry_add(e, p->name, SLICE_NULL, "its principals include anonymous");
    }
}

static bool grant_allows_writes(const struct grant *g)
{
    /* A pattern matches itself, and all patterns of a Grant have the same operations. */
    struct slice topic = g->topics.n > 0 ? g->topics.item[0] : SLICE_LIT("any");
    return !g->deny && (access_granted(g, topic) & 1U << ACCESS_WRITE) != 0;
}

void check_anonymous_grants(struct examination *e)
{
    size_t from = 0, n = view_documents_of(e->view, DOCUMENT_GRANT, &from);
    bool has_anonymous_listener = false;
    for (struct reported r = {.list = "listeners"}; reported_next(e, &r);)
        has_anonymous_listener |= reported_is(&r, "is_anonymous");
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(e->view, i)->document->grant;
        if (name_list_has_str(g->principals, "anonymous") && grant_allows_writes(g))
            entry_add(e, g->name, SLICE_NULL, "its principals include anonymous");
        else if (has_anonymous_listener && name_list_has_str(g->principals, "*") &&
                 grant_allows_writes(g))
            entry_add(e, g->name, SLICE_NULL,
                      "its principals include *, and a listener requires no login");
    }
}

/* 0: there was none. A restore also sets backup_ms, but does not count. */
static int64_t counted_backup_ms(const struct view *v)
{
    return view_has_backup(v) ? v->backup_ms : 0;
}

/* A standby need not be backed up, because its primary is. */
void check_backup_missing(struct examination *e)
{
    if (counted_backup_ms(e->view) == 0 && !site_copies(&e->view->site))
        entry_add(e, THE_CLUSTER, SLICE_NULL, "no run of writ backup has completed");
}

void check_backup_damage(struct examination *e)
{
    struct backup_damage damage = view_backup_damage(e->view);
    if (damage.time_ms != 0)
        entry_add(e, THE_CLUSTER, SLICE_NULL, "found in %.*s at %s", SLICE_FMT(damage.location),
                  TIME_TEXT(damage.time_ms));
}

void check_backup_age(struct examination *e)
{
    int64_t backup_ms = site_copies(&e->view->site) ? 0 : counted_backup_ms(e->view);
    if (backup_ms != 0 && e->now_ms - backup_ms > ALARM_BACKUP_OLD_HOURS * INT64_C(3600000))
        entry_add(e, THE_CLUSTER, SLICE_NULL, "the last one finished at %s, %s ago",
                  TIME_TEXT(backup_ms), entry_duration(e, e->now_ms - backup_ms));
}

void check_backup_secrets(struct examination *e)
{
    if (view_backup_lacks_secrets(e->view) && !site_copies(&e->view->site))
        entry_add(e, THE_CLUSTER, SLICE_NULL, "the last run of writ backup did not use --secrets");
}

void check_empty_standby(struct examination *e)
{
    if (site_copies(&e->view->site) && e->view->site.copied_from == 0 &&
        e->view->site.status.term == 0)
        entry_add(e, THE_CLUSTER, SLICE_NULL, "it has not received a catalogue from a primary");
}

#include "base/codec.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/copied.h"
#include "catalogue/standby/site_rows.h"
#include "decide/plan.h"
#include "decide/recovery/recover.h"

/* Elections continue in every role. They record changes of history with their effects on links,
 * and write the topic's row unchanged so that the view takes those up. */
static bool changes_copied_row(struct plan *p, const struct fact *f)
{
    struct row old = f->row;
    if (f->op == FACT_CHECK || f->op == FACT_EXISTS || !row_is_copied(&old) ||
        row_is_retained(p->v, &old))
        return false;
    if (old.table->id == TABLE_CONFIG) {
        enum topic_state key = topic_state_of(old.cell[CONFIG_NAME].b);
        return key != TOPIC_STATE_HISTORY &&
               !(p->history_topic && (key == TOPIC_STATE_LINK || key == TOPIC_STATE_LINK_STATUS));
    }
    bool exists = rows_get(&p->c->rows, &old, &p->c->scratch);
    if (f->op == FACT_DELETE || f->op == FACT_DELETE_ANY)
        return exists;
    return old.table->id != TABLE_TOPIC || !exists || !rows_are_equal(&old, &f->row);
}

static bool changes_copied_state(struct plan *p)
{
    const struct request *r = p->r;
    struct slice ops = bytes_slice(&p->facts.ops);
    struct facts_reader reader = {.p = ops.p, .end = slice_end(ops), .left = p->facts.ops_n};
    struct fact f;
    if (request_is_about_site(r) || r->kind == REQUEST_LEVEL)
        return false;
    if (r->kind == REQUEST_ERASURE_IMPORT && r->erasure.node_id == ERASURE_STANDBY &&
        p->v->site.status.role == SITE_DEPOSED)
        return false; /* they are the primary's, and its link has brought them */
    if (r->kind == REQUEST_RECOVER)
        return r->recovery->awaits_restore;
    if (r->kind == REQUEST_RESTORE && r->restore.step != RESTORE_STEP_SECRET)
        return r->restore.step != RESTORE_STEP_END && !request_reports_backup(r);
    while (facts_next(&reader, &f) == 1)
        if (changes_copied_row(p, &f))
            return true;
    return p->waits.n > 0 || r->consent.change != 0 || r->kind == REQUEST_REDRIVE ||
           r->kind == REQUEST_REDRIVE_EDIT;
}

/* Rejects the plan if it changes what a standby copies, at a site that accepts no writes. */
void site_guard(struct plan *p)
{
    enum site_role role = p->v->site.status.role;
    if (site_accepts_writes(&p->v->site) || !changes_copied_state(p))
        return;
    document_errors_free(&p->out->violations);
    outcome_set(p->out, ERR_CONFLICT,
                site_role_has_other_primary(role) ? "site.standby" : "site.switching", "%s",
                view_site_rejection(p->v, &p->arena));
}

/* A salvage invents rows for the logs that it finds, so the next copy must be a full one. */
static void forget_copy(struct plan *p)
{
    struct view_site site = p->v->site;
    site.copied_version = site.copied_lineage = 0;
    struct row row = site_row(&site, plan_level(p), &p->arena);
    facts_put_any(&p->facts, &row);
}

/* Extends the lineage (site_rows.h) if the plan follows a restart. */
void site_note_restart(struct plan *p)
{
    const struct request *r = p->r;
    bool restarts = r->kind == REQUEST_NODE_REGISTER || r->kind == REQUEST_NODE_FENCE ||
                    r->kind == REQUEST_RECOVER;
    if (!restarts || p->facts.ops_n == 0 || !view_has_partner(p->v))
        return;
    struct row row =
        lineage_next_row(p->c, be64_get(r->random + 32) ^ (uint64_t)r->now_ms, &p->arena);
    facts_put_any(&p->facts, &row);
    if (r->kind == REQUEST_RECOVER && r->recovery->salvage && site_copies(&p->v->site))
        forget_copy(p);
}

/* The audit logs of other sites (catalogue/standby/audit_copies.h). */
#include "audit/lines.h"
#include "base/codec.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/standby/audit_copies.h"
#include "decide/decisions.h"
#include "decide/plan.h"

/* A shell that keeps an audit log responds by itself. Without one, the result has no page. */
void decide_audit_read(struct plan *p)
{
    plan_set_action(p, "site.audit");
}

static struct audit_copy *copy_of_page(struct plan *p, struct audit_copies *all,
                                       const struct audit_page *page)
{
    if (page->copy == all->n && !audit_copies_add(all, page->cluster_id)) {
        outcome_set(p->out, ERR_LIMIT, "link.audit",
                    "a cluster keeps at most %d audit logs of other sites, under plain cluster IDs",
                    AUDIT_COPIES_MAX);
        return NULL;
    }
    struct audit_copy *copy = page->copy < all->n ? &all->copy[page->copy] : NULL;
    if (copy && slice_eq_str(page->cluster_id, copy->cluster_id) &&
        page->first_seq == copy->head.seq + 1)
        return copy;
    outcome_set(p->out, ERR_CONFLICT, "state.moved", "the copy of the audit log has grown");
    return NULL;
}

static bool extend_copy(struct plan *p, struct audit_copy *copy, struct slice lines)
{
    struct slice line = SLICE_NULL;
    struct audit_head stated;
    struct err err = {0};
    while (audit_take_line(&lines, &line)) {
        if (audit_check(&copy->head, line, &err) == 0)
            continue;
        outcome_set(p->out, ERR_CORRUPT, "link.audit",
                    "the audit log of cluster %s is damaged (%s): run writ audit verify on each "
                    "node of the primary",
                    copy->cluster_id, err.msg);
        return false;
    }
    (void)audit_line_head(line, &stated, &copy->time_ms);
    copy->version = p->v->version + 1;
    return true;
}

static void put_copies(struct plan *p, const struct audit_copies *all)
{
    struct bytes packed = {0};
    audit_copies_pack(all, plan_level(p), &packed);
    struct row heads = link_meta_row(META_KEY_LINK_AUDIT, SLICE_LIT(AUDIT_COPIES_ROW),
                                     bytes_slice(&packed), &p->arena);
    struct row page = meta_row(META_KEY_AUDIT_PAGE, 0, p->r->name);
    facts_put(&p->facts, &heads, rows_rev(&p->c->rows, &heads));
    facts_put_any(&p->facts, &page);
    bytes_free(&packed);
}

void decide_audit_copy(struct plan *p)
{
    struct audit_copies all;
    struct audit_page page;
    plan_set_action(p, "site.audit");
    if (!audit_page_unpack(p->r->name, &page)) {
        outcome_set(p->out, ERR_INVALID, "link.audit", "a page of the audit log is malformed");
        return;
    }
    view_audit_copies(p->v, &all);
    struct audit_copy *copy = copy_of_page(p, &all, &page);
    if (!copy || !extend_copy(p, copy, page.lines))
        return;
    put_copies(p, &all);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Site/%s", copy->name)));
    struct bytes head = {0};
    hex_add(&head, slice_of(copy->head.hash, sizeof copy->head.hash));
    plan_add_detail(p, ",\"records\":%llu,\"head\":\"%s\"", (unsigned long long)copy->head.seq,
                    bytes_cstr(&head));
    bytes_free(&head);
}

/* Decides which findings of writ doctor are accepted (catalogue/findings/acceptances.h). */
#include "catalogue/access/tokens.h"
#include "catalogue/document_row.h"
#include "catalogue/findings/acceptances.h"
#include "decide/decisions.h"
#include "decide/plan.h"

static struct slice object_of_acceptance(const struct view_acceptance *a)
{
    return slice_from(a->key, a->code.n + 1);
}

/* Objects that the catalogue does not hold, such as groups and listeners, count as existing. */
static bool accepted_object_exists(const struct plan *p, const struct view_acceptance *a)
{
    enum document_kind kind;
    if (slice_eq_str(a->kind, "Topic"))
        return view_topic_live(p->v, a->name) != NULL;
    if (document_kind_parse(a->kind, &kind))
        return view_document_by_name(p->v, kind, a->name) != NULL;
    if (slice_eq_str(a->kind, "Token")) {
        const struct view_token *t = view_token_by_name(p->v, a->name);
        return t && !view_token_is_revoked(t);
    }
    if (slice_eq_str(a->kind, "Node")) {
        const struct view_node *n =
            view_node_by_id(p->v, (int32_t)slice_to_int(a->name, INT32_MAX));
        return n && !view_node_is_gone(n);
    }
    return true;
}

/* The causes of the request, and those that were accepted before. */
static struct name_list merge_causes(struct plan *p, const struct view_acceptance *old)
{
    const struct request_audit *added = &p->r->audit;
    struct name_list all = {0};
    if (added->values_n == 0 || (old && old->causes.n == 0))
        return all;
    all.item =
        arena_zalloc(&p->arena, added->values_n + (old ? old->causes.n : 0), sizeof *all.item);
    for (size_t i = 0; old && i < old->causes.n; i++)
        all.item[all.n++] = old->causes.item[i];
    for (size_t i = 0; i < added->values_n; i++)
        if (!old || !acceptance_covers(old, added->value[i].name))
            all.item[all.n++] = added->value[i].name;
    return all;
}

static void audit_acceptance(struct plan *p, const struct view_acceptance *a)
{
    struct json_writer w;
    plan_set_target(p, arena_copy(&p->arena, object_of_acceptance(a)));
    plan_add_detail(p, ",\"finding\":");
    plan_detail_writer(p, &w);
    json_put_string(&w, a->code);
    plan_add_detail(p, ",\"causes\":");
    plan_detail_writer(p, &w);
    json_begin_array(&w);
    for (size_t i = 0; i < a->causes.n; i++)
        json_put_string(&w, a->causes.item[i]);
    json_end_array(&w);
}

void decide_finding_accept(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_acceptance *old = view_acceptance_of(p->v, r->name);
    struct view_acceptance a = {.reason = r->reason,
                                .by = r->principal,
                                .time_ms = r->now_ms,
                                .causes = merge_causes(p, old)};
    struct row row;
    size_t n;
    plan_set_action(p, "finding.accept");
    (void)view_acceptances(p->v, &n);
    if (!acceptance_parse_key(r->name, &a) || r->reason.n == 0) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "an acceptance needs a reason, and a name of 1 to %d bytes",
                    ACCEPTANCE_NAME_MAX_BYTES);
        return;
    }
    acceptance_write_row(&a, &p->arena, &row);
    if (!accepted_object_exists(p, &a)) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no %.*s %.*s", SLICE_FMT(a.kind),
                    SLICE_FMT(a.name));
    } else if (!old && n >= ACCEPTANCES_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.acceptances",
                    "%d findings are accepted, which is the limit: revoke some first",
                    ACCEPTANCES_MAX);
    } else if (row.cell[META_CONTENT].b.n > ACCEPTANCE_MAX_BYTES) {
        outcome_set(p->out, ERR_LIMIT, "limit.acceptances",
                    "the accepted causes of this object exceed %d bytes: accept all causes instead",
                    ACCEPTANCE_MAX_BYTES);
    } else {
        audit_acceptance(p, &a);
        facts_put_any(&p->facts, &row);
    }
}

static void delete_acceptance(struct plan *p, const struct view_acceptance *a)
{
    struct row row;
    acceptance_write_row(a, &p->arena, &row);
    facts_delete_any(&p->facts, &row);
}

void decide_finding_revoke(struct plan *p)
{
    const struct view_acceptance *a = view_acceptance_of(p->v, p->r->name);
    plan_set_action(p, "finding.revoke");
    if (!a) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found",
                    "this finding is not accepted: writ doctor --accepted lists those that are");
        return;
    }
    audit_acceptance(p, a);
    delete_acceptance(p, a);
}

static void note_deleted_object(struct plan *p, struct map *deleted, const char *kind,
                                struct slice name)
{
    map_put(deleted, slice_str(arena_printf(&p->arena, "%s/%.*s", kind, SLICE_FMT(name))), p);
}

static void note_deleting_fact(struct plan *p, struct map *deleted, const struct fact *f)
{
    const struct row *r = &f->row;
    bool deletes = f->op == FACT_DELETE || f->op == FACT_DELETE_ANY;
    bool puts = f->op == FACT_PUT || f->op == FACT_PUT_ANY;
    enum document_kind kind;
    struct slice name;
    if (deletes && r->table->id == TABLE_TOPIC)
        note_deleted_object(p, deleted, "Topic", r->cell[TOPIC_NAME].b);
    else if (deletes && document_row_of(r, &kind, &name))
        note_deleted_object(p, deleted, document_kind_name(kind), name);
    /* A token's row changes only when it is revoked or replaced. */
    else if (r->table->id == TABLE_ACCESS_TOKEN &&
             (deletes || (puts && view_token_by_name(p->v, r->cell[ACCESS_TOKEN_NAME].b))))
        note_deleted_object(p, deleted, "Token", r->cell[ACCESS_TOKEN_NAME].b);
    else if (puts && r->table->id == TABLE_NODE && slice_eq_str(r->cell[NODE_PHASE].b, "gone"))
        note_deleted_object(p, deleted, "Node",
                            slice_str(arena_printf(&p->arena, "%d", (int)r->cell[NODE_ID].i)));
}

/* Deletes the acceptances of the objects that the plan deletes, so that they do not hide the
 * findings of a later object with the same name. */
void acceptances_follow_deletions(struct plan *p)
{
    size_t n;
    const struct view_acceptance *all = view_acceptances(p->v, &n);
    if (n == 0 || p->facts.ops_n == 0 || p->r->kind == REQUEST_RECOVER)
        return;
    struct slice ops = bytes_slice(&p->facts.ops);
    struct facts_reader reader = {.p = ops.p, .end = slice_end(ops), .left = p->facts.ops_n};
    struct map deleted;
    struct fact f;
    map_init(&deleted, p->v->version);
    while (facts_next(&reader, &f) == 1)
        note_deleting_fact(p, &deleted, &f);
    for (size_t i = 0; p->r->kind == REQUEST_GROUPS_DELETED && i < p->r->audit.values_n; i++)
        note_deleted_object(p, &deleted, "Group", p->r->audit.value[i].name);
    for (size_t i = 0; deleted.n > 0 && i < n; i++)
        if (map_get(&deleted, object_of_acceptance(&all[i])))
            delete_acceptance(p, &all[i]);
    map_free(&deleted);
}

/* Consumer groups are owned by their coordinators. The catalogue is only notified of deletions,
 * so that every node's audit log records who deleted them. */
#include "decide/decisions.h"
#include "decide/plan.h"
#include "policy/name_list.h"

void decide_groups_deleted(struct plan *p)
{
    const struct request *r = p->r;
    struct row now;
    plan_set_action(p, "group.delete");
    if (!r->audit.values_n)
        return;
    for (size_t i = 0; i < r->audit.values_n; i++)
        plan_list_deleted_group(p, r->audit.value[i].name);
    if (name_list_has_str(r->accept, plan_code_name(GUARD_LOSES_RECORDS)))
        plan_note_accepted(p, GUARD_LOSES_RECORDS);
    /* An entry without a fact would not count as a change, and would not be audited. */
    bool found = meta_get(p->c, "groups_deleted", &now);
    struct row row = meta_row(META_KEY_GROUPS_DELETED, r->now_ms, SLICE_LIT(""));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    if (r->audit.values_n == 1)
        plan_set_target(
            p, slice_str(arena_printf(&p->arena, "Group/%.*s", SLICE_FMT(r->audit.value[0].name))));
}

/* Records a change of a group or an aborted transaction, which a broker has carried out. */
void decide_audited(struct plan *p)
{
    const struct request *r = p->r;
    const char *action = request_audited_action(r->kind, r->audit.value, r->audit.values_n);
    struct json_writer w;
    struct row now;
    plan_set_action(p, action);
    plan_set_target(p, arena_copy(&p->arena, r->name));
    plan_add_detail(p, ",\"values\":");
    plan_detail_writer(p, &w);
    json_begin_object(&w);
    for (size_t i = 0; i < r->audit.values_n; i++) {
        json_name_slice(&w, r->audit.value[i].name);
        json_put_string(&w, r->audit.value[i].value);
    }
    json_end_object(&w);
    bool found = meta_get(p->c, "audited", &now);
    struct row row = meta_row(META_KEY_AUDITED, r->now_ms, slice_str(action));
    facts_put(&p->facts, &row, found ? now.rev : 0);
}

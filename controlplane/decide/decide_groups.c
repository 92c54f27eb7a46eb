/* Consumer groups are owned by their coordinators. The catalogue is only notified of deletions,
 * so that every node's audit log records who deleted them. */
#include "decide/decisions.h"
#include "decide/plan.h"

void decide_groups_deleted(struct plan *p)
{
    const struct request *r = p->r;
    struct row now;
    p->action = "group.delete";
    if (!r->audit.values_n)
        return;
    for (size_t i = 0; i < r->audit.values_n; i++) {
        struct json_writer w;
        if (i)
            bytes_add_u8(&p->changes, ',');
        json_writer_init(&w, &p->changes);
        json_begin_object(&w);
        json_member_cstr(&w, "action", "delete");
        json_member_cstr(&w, "kind", "Group");
        json_name(&w, "name");
        json_put_string(&w, r->audit.value[i].name);
        json_name(&w, "fields");
        json_begin_array(&w);
        json_end_array(&w);
        json_end_object(&w);
    }
    /* An entry without a fact would not count as a change, and would not be audited. */
    bool found = meta_get(p->c, "groups_deleted", &now);
    struct row row = meta_row(META_KEY_GROUPS_DELETED, r->now_ms, SLICE_LIT(""));
    facts_put(&p->facts, &row, found ? now.rev : 0);
    if (r->audit.values_n == 1)
        p->target =
            slice_str(arena_printf(&p->arena, "Group/%.*s", SLICE_FMT(r->audit.value[0].name)));
}

/* Records a reset of offsets or an aborted transaction, which a broker has carried out. */
void decide_audited(struct plan *p)
{
    const struct request *r = p->r;
    const char *action = r->kind == REQUEST_GROUP_RESET      ? "group.reset"
                         : r->kind == REQUEST_UNUSED_DELETED ? "unused.delete"
                                                             : "transaction.abort";
    struct json_writer w;
    struct row now;
    p->action = action;
    p->target = arena_copy(&p->arena, r->name);
    bytes_add_str(&p->detail, ",\"values\":");
    json_writer_init(&w, &p->detail);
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

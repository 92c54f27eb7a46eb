/* The row's number is the node's incarnation, and its content is the role. */
#include "decide/chosen_role.h"

#include "decide/plan.h"

static bool chosen_role_get(struct catalogue *c, int32_t node, struct arena *a, struct row *out)
{
    const char *name = arena_printf(a, "%s%d", meta_name(META_KEY_CHOSEN_ROLE), node);
    *out = meta_row_named(name, 0, SLICE_NULL);
    return rows_get(&c->rows, out, a);
}

void chosen_role_record(struct plan *p)
{
    const struct view_node *n = view_node_by_id(p->v, p->r->node.id);
    struct row row;
    if (!n || slice_eq(n->role, p->r->node.role))
        return;
    bool found = chosen_role_get(p->c, n->id, &p->arena, &row);
    if (!slice_eq_str(p->r->principal, "controller")) {
        row.cell[META_NUMBER].i = (int64_t)n->incarnation;
        row.cell[META_CONTENT].b = p->r->node.role;
        facts_put_any(&p->facts, &row);
    } else if (found) {
        facts_delete_any(&p->facts, &row);
    }
}

bool chosen_role_applies(struct catalogue *c, const struct view_node *n)
{
    struct arena a;
    struct row row;
    arena_init(&a, 0);
    bool applies = chosen_role_get(c, n->id, &a, &row) &&
                   row.cell[META_NUMBER].i == (int64_t)n->incarnation &&
                   slice_eq(row.cell[META_CONTENT].b, n->role);
    arena_free(&a);
    return applies;
}

/* The IDs that a plan gives to schemas. */
#include "decide/plan.h"

/* Each context of the registry has numbers of its own. */
const char *schema_numbers_name(struct plan *p, struct slice context)
{
    return context.n ? arena_printf(&p->arena, "next_schema_id:%.*s", SLICE_FMT(context))
                     : "next_schema_id";
}

int64_t plan_schema_number(struct plan *p)
{
    if (p->next_schema_id == 0) {
        struct row next;
        bool found = meta_get(p->c, schema_numbers_name(p, p->schema_context), &next);
        p->next_schema_id = found ? next.cell[META_NUMBER].i : 1;
        p->schema_ids_rev = found ? next.rev : 0;
    }
    return p->next_schema_id++;
}

void plan_reserve_schema_number(struct plan *p, int32_t id)
{
    int64_t next = plan_schema_number(p);
    p->next_schema_id = next > id ? next : (int64_t)id + 1;
}

void plan_set_schema_context(struct plan *p, struct slice context)
{
    p->schema_context = context;
}

void *plan_note_schema(struct plan *p, struct slice key, void *value)
{
    return map_put(&p->schemas, key, value);
}

void plan_discard_schema_numbers(struct plan *p)
{
    p->next_schema_id = 0;
}

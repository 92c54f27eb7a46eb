#include "decide/decisions.h"

#include "base/json_write.h"
#include "catalogue/kinds.h"
#include "decide/plan_steps.h"
#include "policy/editions/defaults.h"
#include "policy/editions/edition.h"
#include "policy/policy.h"

void plan_put_edition(struct plan *p, enum edition edition, int64_t since_ms)
{
    struct row row = meta_row(META_KEY_EDITION, edition,
                              slice_str(arena_printf(&p->arena, "%lld", (long long)since_ms)));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

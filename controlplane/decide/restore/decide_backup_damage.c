#include "decide/restore/restore.h"

#include "catalogue/restore/backup_damage.h"
#include "decide/decisions.h"

/* A daily job repeats its report within this time. */
enum { REPORT_REPEATED_MS = 26 * 3600 * 1000 };

void backup_damage_record(struct plan *p)
{
    plan_set_action(p, "backup.damaged");
    if (!plan_needs(p, FEATURE_BACKUP_DAMAGE))
        return;
    struct row row = meta_row(META_KEY_BACKUP_DAMAGED, p->r->now_ms, p->r->restore.units);
    facts_put_any(&p->facts, &row);
}

/* The damage ends when its backup is intact again or has been replaced. A second job that has
 * always used another location must not hide it. */
static bool ends_damage(const struct request *r, struct backup_damage damage)
{
    bool is_new_backup = r->restore.units.n == 0;
    bool is_abandoned = r->now_ms - damage.time_ms > REPORT_REPEATED_MS;
    return slice_eq(r->restore.units, damage.location) || is_new_backup || is_abandoned;
}

void backup_damage_clear(struct plan *p)
{
    struct backup_damage damage = view_backup_damage(p->v);
    plan_set_action(p, "backup.intact");
    if (damage.time_ms == 0 || !ends_damage(p->r, damage))
        return;
    struct row row = meta_row(META_KEY_BACKUP_DAMAGED, 0, SLICE_LIT(""));
    facts_put_any(&p->facts, &row);
}

#include "main/status_parts.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "catalogue/restore/backup_damage.h"

int64_t status_backup_ms(const struct view *v)
{
    return !v || (site_copies(&v->site) && v->backup_ms < v->site.changed_ms) ? 0 : v->backup_ms;
}

/* While a restore is in progress, its own alarm applies. */
bool status_is_held(const struct view *v)
{
    return hold_exists(&v->hold) && v->restore == RESTORE_NONE;
}

static const char *hold_cause(const struct view *v)
{
    if (!v->hold.is_after_recovery)
        return "restore";
    return v->site.status.term > 0 ? "failover or a recovery" : "recovery";
}

static const char *hold_effect(const struct view_hold *h)
{
    if (h->cluster == HOLD_ALL)
        return "clients are kept out";
    return h->cluster == HOLD_REFUSING ? "clients cannot read"
                                       : "clients cannot read some of the restored topics";
}

void status_backup_alarms(struct alarms *out, const struct view *v, int64_t now_ms)
{
    if (v && v->restore == RESTORE_BESIDE)
        ALARM_RAISE(RESTORE_OPEN, out);
    if (v && status_is_held(v))
        ALARM_RAISE(CLUSTER_HELD, out, hold_cause(v), hold_effect(&v->hold));
    if (v && status_backup_ms(v) &&
        now_ms - v->backup_ms > ALARM_BACKUP_OLD_HOURS * INT64_C(3600000))
        ALARM_RAISE(BACKUP_OLD, out, TIME_TEXT(v->backup_ms));
    if (v && view_backup_damage(v).time_ms != 0)
        ALARM_RAISE(BACKUP_DAMAGED, out);
}

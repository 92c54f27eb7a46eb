#include "main/status_backup.h"

#include "alarm/table.h"
#include "base/codec.h"

int64_t status_backup_ms(const struct view *v)
{
    return !v || (site_copies(&v->site) && v->backup_ms < v->site.changed_ms) ? 0 : v->backup_ms;
}

void status_backup_alarms(struct alarms *out, const struct view *v, int64_t now_ms)
{
    if (v && v->restore == RESTORE_BESIDE)
        ALARM_RAISE(RESTORE_OPEN, out);
    if (v && status_backup_ms(v) &&
        now_ms - v->backup_ms > ALARM_BACKUP_OLD_HOURS * INT64_C(3600000))
        ALARM_RAISE(BACKUP_OLD, out, TIME_TEXT(v->backup_ms));
}

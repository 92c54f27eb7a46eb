#include "main/status_backup.h"

#include "base/codec.h"

#include <stdio.h>

enum { BACKUP_OLD_MS = 26 * 3600 * 1000 }; /* a daily backup with some slack; as in alarms.yaml */

int64_t status_backup_ms(const struct view *v)
{
    return !v || (site_copies(&v->site) && v->backup_ms < v->site.changed_ms) ? 0 : v->backup_ms;
}

void status_backup_alarms(struct json_writer *w, const struct view *v, int64_t now_ms)
{
    char text[160];
    if (v && v->restore == RESTORE_BESIDE)
        json_put_cstr(w, "a restore is open: compaction and redrive are paused, and clients cannot "
                         "use the topics that it adds. If it was interrupted, run writ restore "
                         "again, or end it with writ restore --give-up");
    if (!v || !status_backup_ms(v) || now_ms - v->backup_ms <= BACKUP_OLD_MS)
        return;
    (void)snprintf(text, sizeof text,
                   "the last complete backup finished at %s, more than 26 hours ago (or the "
                   "cluster was restored then)",
                   TIME_TEXT(v->backup_ms));
    json_put_cstr(w, text);
}

/* The row's number is time_ms. Its content is restore_content if that is the time of a restore. */
#include "catalogue/restore/last_backup.h"

#include "catalogue/internal.h"
#include "catalogue/kinds.h"
#include "catalogue/restore/backup_locations.h"

static const char restore_content[] = "restore";

bool view_has_backup(const struct view *v)
{
    return v->backup_ms != 0 && !full_of(v)->backup_is_restore;
}

bool view_is_in_a_backup(const struct view *v)
{
    return v->backup_ms != 0 || view_backup_locations_n(v) > 0;
}

struct last_backup last_backup_read(struct catalogue *c)
{
    struct row r;
    if (!meta_get(c, meta_name(META_KEY_BACKUP_COMPLETED), &r))
        return (struct last_backup){0};
    return (struct last_backup){r.cell[META_NUMBER].i,
                                slice_eq_str(r.cell[META_CONTENT].b, restore_content)};
}

struct row last_backup_row(struct last_backup last)
{
    return meta_row(META_KEY_BACKUP_COMPLETED, last.time_ms,
                    slice_str(last.is_restore ? restore_content : ""));
}

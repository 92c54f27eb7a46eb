/* The row's number is time_ms. Its content is older_ms, or empty if that is the same, or
 * restore_content. */
#include "catalogue/restore/last_backup.h"

#include "catalogue/internal.h"
#include "catalogue/kinds.h"

static const char restore_content[] = "restore";

bool view_has_backup(const struct view *v)
{
    return v->backup_ms != 0 && !full_of(v)->backup_is_restore;
}

struct last_backup last_backup_read(struct catalogue *c)
{
    struct row r;
    if (!meta_get(c, meta_name(META_KEY_BACKUP_COMPLETED), &r))
        return (struct last_backup){0};
    int64_t time_ms = r.cell[META_NUMBER].i;
    int64_t older_ms = slice_to_int(r.cell[META_CONTENT].b, INT64_MAX / 16);
    return (struct last_backup){time_ms, older_ms < 0 ? time_ms : older_ms,
                                slice_eq_str(r.cell[META_CONTENT].b, restore_content)};
}

struct row last_backup_row(struct last_backup last, struct arena *a)
{
    const char *older =
        last.older_ms == last.time_ms ? "" : arena_printf(a, "%lld", (long long)last.older_ms);
    return meta_row(META_KEY_BACKUP_COMPLETED, last.time_ms,
                    slice_str(last.is_restore ? restore_content : older));
}

static const char *name_of_release(enum view_level command, struct arena *a)
{
    return arena_printf(a, "%s%d", meta_name(META_KEY_BACKUP_RELEASE), (int)command);
}

int64_t last_backup_by(struct catalogue *c, enum view_level command, struct arena *a)
{
    return meta_number(c, name_of_release(command, a), 0);
}

struct row last_backup_by_row(enum view_level command, int64_t time_ms, struct arena *a)
{
    return meta_row_named(name_of_release(command, a), time_ms, SLICE_LIT(""));
}

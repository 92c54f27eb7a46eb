/* The row's number is the time of the report, and its content is the location. */
#include "catalogue/restore/backup_damage.h"

#include "catalogue/internal.h"
#include "catalogue/kinds.h"

struct backup_damage view_backup_damage(const struct view *v)
{
    return (struct backup_damage){full_of(v)->backup_damage_ms,
                                  bytes_slice(&full_of(v)->backup_damage_location)};
}

void backup_damage_build(struct catalogue *c, struct view_full *full)
{
    struct row r;
    if (!meta_get(c, meta_name(META_KEY_BACKUP_DAMAGED), &r))
        return;
    full->backup_damage_ms = r.cell[META_NUMBER].i;
    bytes_add_slice(&full->backup_damage_location, r.cell[META_CONTENT].b);
}

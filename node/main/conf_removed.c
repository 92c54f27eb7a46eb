#include "main/conf_removed.h"

#include <string.h>

static const struct {
    const char *key;
    const char *remaining; /* the value that states what Writ now always does */
    const char *step;
} removed[] = {
    {"edition", "2027",
     "every cluster has the safe defaults; remove the setting, and state other values in contracts "
     "or in a Policy's defaults"},
    {"join-role", "administrator",
     "only administrators add and replace nodes; remove the setting, and give that role to those "
     "who need it"},
};
enum { REMOVED_N = sizeof removed / sizeof *removed };

const char *conf_removed_key(size_t i)
{
    return i < REMOVED_N ? removed[i].key : NULL;
}

bool conf_drop_removed(struct config *c, const char *place, const char *key, struct slice value)
{
    size_t i = 0;
    while (i < REMOVED_N && strcmp(key, removed[i].key) != 0)
        i++;
    if (i == REMOVED_N)
        return false;
    if (value.n > 0 && !slice_eq_str(value, removed[i].remaining) && c->outdated.code == 0)
        (void)err_set(&c->outdated, ERR_INVALID, "%s: %s: \"%.*s\" is no longer possible: %s",
                      place, key, SLICE_FMT(value), removed[i].step);
    return true;
}

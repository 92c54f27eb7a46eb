#include "backup/restore.h"

/* Two runs with the same backup share one restore, which the first to finish ends. The other then
 * loses the permissions that the restore gave it. */
static bool was_ended(struct restore *r)
{
    struct answer a = {0};
    if (!r->was_ended && answer_any(r->c, "GET", "/v1/restore/catalogue", NULL, &a) == 0)
        r->was_ended =
            a.status == 200 && cJSON_GetObjectItemCaseSensitive(a.json, "restoring") == NULL;
    answer_free(&a);
    return r->was_ended;
}

void restore_failed(struct restore *r, const char *kind, struct slice name, const struct err *why)
{
    const char *reason = why->code == ERR_DENIED && !r->dry_run && was_ended(r)
                             ? "another command has ended the restore; run this one again with "
                               "--beside"
                             : why->msg;
    (void)fprintf(stderr, "Not restored: %s %.*s: %s.\n", kind, SLICE_FMT(name), reason);
    r->failures++;
    r->unreachable += why->code == ERR_UNAVAILABLE;
}

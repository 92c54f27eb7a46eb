#include "backup/restore.h"

/* Whether the cluster responds, and the response lists an open restore as given. */
static bool reports_open(const struct restore *r, bool is_open)
{
    struct answer a = {0};
    bool reports = answer_any(r->c, "GET", "/v1/restore/catalogue", NULL, &a) == 0 &&
                   a.status == 200 &&
                   (cJSON_GetObjectItemCaseSensitive(a.json, "restoring") != NULL) == is_open;
    answer_free(&a);
    return reports;
}

void restore_note_open(struct restore *r)
{
    r->was_open = reports_open(r, true);
}

/* Two runs with the same backup share one restore, which the first to finish ends. The other then
 * loses the permissions that the restore gave it. */
static bool was_ended(struct restore *r)
{
    return r->was_ended = r->was_ended || (r->was_open && reports_open(r, false));
}

void restore_failed(struct restore *r, const char *kind, struct slice name, const struct err *why)
{
    const char *reason = why->code == ERR_DENIED && was_ended(r)
                             ? "another command has ended the restore; run this one again with "
                               "--beside"
                             : why->msg;
    (void)fprintf(stderr, "Not restored: %s %.*s: %s.\n", kind, SLICE_FMT(name), reason);
    r->failures++;
    r->unreachable += why->code == ERR_UNAVAILABLE;
}

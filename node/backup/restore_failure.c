#include "backup/restore.h"

enum restore_presence { PRESENCE_UNKNOWN, PRESENCE_NONE, PRESENCE_OPEN };

/* Asks the cluster whether a restore is open. */
static enum restore_presence fetch_presence(const struct restore *r)
{
    struct answer a = {0};
    enum restore_presence presence = PRESENCE_UNKNOWN;
    if (answer_any(r->c, "GET", "/v1/restore/catalogue", NULL, &a) == 0 && a.status == 200)
        presence =
            cJSON_GetObjectItemCaseSensitive(a.json, "restoring") ? PRESENCE_OPEN : PRESENCE_NONE;
    answer_free(&a);
    return presence;
}

void restore_note_open(struct restore *r)
{
    r->was_open = fetch_presence(r) == PRESENCE_OPEN;
}

/* Two runs with the same backup share one restore, which the first to finish ends. The other then
 * loses the permissions that the restore gave it. */
static bool was_ended(struct restore *r)
{
    return r->was_ended = r->was_ended || (r->was_open && fetch_presence(r) == PRESENCE_NONE);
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

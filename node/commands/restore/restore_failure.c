#include "commands/restore/restore.h"

/* Two runs with the same backup share one restore. If one ends it, the other loses the permissions
 * that the restore gave it. An empty list of units changes nothing, but needs an open restore. */
static bool was_ended(struct restore *r)
{
    struct bytes body = {0};
    struct answer a = {0};
    bytes_add_str(&body, "{\"units\":[]}");
    if (!r->was_ended && !r->dry_run)
        r->was_ended = answer_any(r->c, "POST", "/v1/restore/catalogue", &body, &a) == 0 &&
                       strcmp(answer_text(a.json, "code"), "restore.none") == 0;
    answer_free(&a);
    bytes_free(&body);
    return r->was_ended;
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

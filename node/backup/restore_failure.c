#include "backup/restore.h"

void restore_failed(struct restore *r, const char *kind, struct slice name, const struct err *why)
{
    (void)fprintf(stderr, "Not restored: %s %.*s: %s.\n", kind, SLICE_FMT(name), why->msg);
    r->failures++;
    r->unreachable += why->code == ERR_UNAVAILABLE;
}

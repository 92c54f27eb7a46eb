/* A recovery is decided and applied in one step, because Raft is not running. */
#include "decide/recover.h"
#include "decide/decide.h"

enum { PART_BYTES = 1 << 20 };

static void apply(struct catalogue *c, const struct bytes *entry, struct result *out,
                  struct bytes *audit_line)
{
    result_free(out);
    catalogue_apply(c, catalogue_applied_index(c) + 1, bytes_slice(entry), NULL, out, audit_line);
}

int recover_catalogue(struct catalogue *c, const struct recovery *r, struct request *request,
                      struct bytes *audit_line, struct err *err)
{
    struct result decided, applied = {0};
    struct bytes entry = {0};
    if (catalogue_staged(c)) { /* a staged change whose last part never arrived */
        decide_drop_staged(catalogue_staged(c), &entry);
        apply(c, &entry, &applied, audit_line);
    }
    request->kind = REQUEST_RECOVER;
    request->recovery = r;
    struct decision *d = decision_begin(c, request, PART_BYTES, &decided);
    while (decision_more(d, SIZE_MAX))
        ;
    for (bool more = true; more;) {
        more = decision_entry(d, &entry);
        if (entry.n)
            apply(c, &entry, &applied, audit_line);
    }
    decision_end(d);
    const struct result *last = decided.code ? &decided : &applied;
    int rc = last->code ? err_set(err, last->code, "%s", last->message) : 0;
    result_free(&decided);
    result_free(&applied);
    bytes_free(&entry);
    return rc;
}

/* A recovery is decided and applied in one step, because Raft is not running. */
#include "decide/recovery/recover.h"
#include "catalogue/facts.h"
#include "decide/decide.h"

enum { PART_BYTES = 1 << 20 };

static void apply(struct catalogue *c, const struct bytes *entry, struct result *out,
                  struct bytes *audit_line)
{
    result_free(out);
    catalogue_apply(c, catalogue_applied_index(c) + 1, bytes_slice(entry), NULL, out, audit_line);
    if (audit_line->n && audit_line->p[audit_line->n - 1] != '\n')
        bytes_add_u8(audit_line, '\n');
}

static int decide_and_apply(struct catalogue *c, struct request *request, struct bytes *audit_line,
                            struct err *err)
{
    struct result decided, applied = {0};
    struct bytes entry = {0};
    if (catalogue_staged(c)) { /* a staged change whose last part never arrived */
        decide_drop_staged(catalogue_staged(c), &entry);
        apply(c, &entry, &applied, audit_line);
    }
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

int recover_catalogue(struct catalogue *c, const struct recovery *r, struct request *request,
                      struct bytes *audit_line, struct err *err)
{
    request->kind = REQUEST_RECOVER;
    request->recovery = r;
    return decide_and_apply(c, request, audit_line, err);
}

static struct request *salvage_request(enum request_kind kind, const struct catalogue_salvage *s)
{
    struct request *request = request_new(kind);
    request->principal = SLICE_LIT("node");
    request->now_ms = s->now_ms;
    return request;
}

int recover_salvage(struct catalogue *c, const struct catalogue_salvage *s,
                    const struct recover_node *own, struct bytes *audit_lines, struct err *err)
{
    const struct recovery r = {.salvage = s, .survivor = own, .survivors_n = 1};
    struct request *first = salvage_request(REQUEST_BOOTSTRAP, s);
    struct request *second = salvage_request(REQUEST_RECOVER, s);
    struct bytes image = {0};
    first->bootstrap = s->cluster;
    int rc = decide_and_apply(c, first, audit_lines, err);
    rc = rc ? rc : recover_catalogue(c, &r, second, audit_lines, err);
    if (rc == 0) { /* builds the whole view again */
        catalogue_snapshot(c, &image);
        rc = catalogue_restore(c, bytes_slice(&image), err);
    }
    bytes_free(&image);
    request_free(first);
    request_free(second);
    return rc;
}

void recover_entry_topics(struct slice entry, catalogue_topic_visit *visit, void *arg)
{
    struct facts_reader reader = {0};
    struct facts_head head;
    struct fact f;
    struct topic_id id;
    struct err ignored;
    bool readable = facts_open(&reader, entry, &head, &ignored) == 0;
    while (readable && facts_next(&reader, &f) == 1) {
        if ((f.op != FACT_PUT && f.op != FACT_PUT_ANY) || f.row.table != table_of(TABLE_TOPIC) ||
            f.row.cell[TOPIC_ID].b.n != sizeof id.bytes)
            continue;
        memcpy(id.bytes, f.row.cell[TOPIC_ID].b.p, sizeof id.bytes);
        visit(arg, &id, f.row.cell[TOPIC_NAME].b);
    }
    facts_reader_free(&reader);
}

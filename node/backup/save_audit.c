/* The audit log in a backup: the entries as the node wrote them, one on each line. */
#include "backup/save.h"

/* Appends a page of the entries from c->end on. *n: how many there were. */
static int read_page(struct save *s, struct manifest_chunk *c, struct bytes *lines, size_t *n,
                     struct err *err)
{
    struct bytes items = {0}, path = {0}, cursor = {0};
    struct json_doc doc = {0};
    struct answer a = {0};
    int64_t seq;
    *n = 0;
    bytes_printf(&path, "/v1/audit?order=asc&limit=1000&cursor=%lld",
                 (long long)(c->end > 0 ? c->end - 1 : 0));
    bytes_add_u8(&items, '[');
    bool ok = answer_get(s->c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
              answer_page(&a, &items, &cursor);
    bytes_add_u8(&items, ']');
    int rc = ok ? json_parse(&doc, bytes_slice(&items), NULL, err) : ERR_UNAVAILABLE;
    for (uint32_t i = rc == 0 ? json_first(&doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, 0, i)) {
        if (!json_int64(&doc, json_get(&doc, i, "seq"), &seq) || seq < c->end ||
            (s->c->audit_end && seq >= s->c->audit_end))
            continue;
        if (lines->n == 0)
            c->first = seq;
        bytes_add_slice(lines, json_raw(&doc, i));
        bytes_add_u8(lines, '\n');
        c->end = seq + 1;
        ++*n;
    }
    answer_free(&a);
    json_free(&doc);
    bytes_free(&items);
    bytes_free(&cursor);
    bytes_free(&path);
    return rc;
}

static int write_lines(struct save *s, struct manifest_chunk *c, struct bytes *lines,
                       struct err *err)
{
    struct manifest_partition *p = &s->m.audit;
    struct manifest_chunk small = *c;
    struct bytes all = {0};
    int rc = save_take_small(s, p, &all, &small, err);
    bytes_add_slice(&all, bytes_slice(lines));
    bytes_clear(lines);
    c->first = small.first;
    (void)snprintf(c->file.name, sizeof c->file.name, "audit/%012lld-%lld.jsonl",
                   (long long)c->first, (long long)c->end);
    if (rc == 0)
        rc = manifest_put(s->place, &c->file, bytes_slice(&all), err);
    if (rc == 0) {
        *manifest_add_chunk(p) = *c;
        p->start = p->chunk[0].first;
        p->end = c->end;
    }
    bytes_free(&all);
    return rc;
}

int save_check_recovery(struct save *s, struct err *err)
{
    if (s->m.audit.end == 0)
        return 0;
    struct bytes items = {0}, path = {0}, cursor = {0};
    struct answer a = {0};
    bytes_printf(&path, "/v1/audit?action=cluster.recover&order=asc&limit=1&cursor=%lld",
                 (long long)s->m.audit.end - 1);
    /* An audit log that cannot be read is reported by save_audit. */
    bool recovered = answer_get(s->c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
                     answer_page(&a, &items, &cursor) && items.n > 0;
    answer_free(&a);
    bytes_free(&items);
    bytes_free(&cursor);
    bytes_free(&path);
    if (!recovered)
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "the cluster was recovered after this backup was made: keep it, and back up to "
                   "a new location");
}

int save_audit(struct save *s, struct err *err)
{
    struct manifest_chunk c = {.end = s->m.audit.end};
    struct bytes lines = {0};
    size_t n = 0;
    int rc = 0;
    do {
        if (read_page(s, &c, &lines, &n, err) != 0)
            save_missing(s, "the audit log from entry %lld on: it cannot be read",
                         (long long)c.end);
        if (lines.n >= CHUNK_BYTES || (n == 0 && lines.n > 0))
            rc = write_lines(s, &c, &lines, err);
    } while (rc == 0 && n > 0);
    bytes_free(&lines);
    return rc;
}

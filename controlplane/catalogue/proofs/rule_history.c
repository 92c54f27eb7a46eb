#include "catalogue/proofs/rule_history.h"

#include "base/check.h"

#define RULE_HISTORY_QUERY                                                                         \
    "SELECT * FROM meta WHERE name GLOB 'policy_rules/?*' ORDER BY number DESC, name"

/* The Policy's other fields are no concern of a proof's reader. */
static void rule_history_put(struct json_writer *w, const struct view_document *d, int64_t until_ms)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    document_write(d->document, &text);
    int rc = json_parse(&doc, bytes_slice(&text), NULL, NULL);
    ASSERT(rc == 0);
    json_begin_object(w);
    json_member_int(w, "from_ms", d->updated_ms);
    json_member_known(w, "until_ms", until_ms);
    json_name(w, "policy");
    json_begin_object(w);
    json_member_cstr(w, "kind", document_kind_name(d->kind));
    json_member_text(w, "name", d->name);
    json_member_text(w, "prefix", d->document->policy.prefix);
    json_name(w, "rules");
    json_put_raw(w, json_raw(&doc, json_get(&doc, 0, "rules")));
    json_end_object(w);
    json_end_object(w);
    json_free(&doc);
    bytes_free(&text);
}

void rule_history_add(struct facts *f, const struct view_document *policy, int64_t until_ms,
                      struct arena *a)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    rule_history_put(&w, policy, until_ms);
    const char *name =
        arena_printf(a, "%s%.*s/%.*s/%llu/%lld", meta_name(META_KEY_POLICY_RULES),
                     SLICE_FMT(policy->document->policy.prefix), SLICE_FMT(policy->name),
                     (unsigned long long)policy->version, (long long)until_ms);
    struct row r = meta_row_named(name, until_ms, bytes_slice(&text));
    facts_put_any(f, &r);
    bytes_free(&text);
}

void rule_history_trim(struct catalogue *c, struct facts *f)
{
    struct row r, from = meta_row(META_KEY_POLICY_RULES, 0, SLICE_LIT(""));
    sqlite3_stmt *st = rows_query(&c->rows, RULE_HISTORY_QUERY);
    for (size_t n = 1, size_bytes = 0; rows_step(st); n++) {
        rows_column_row(st, TABLE_META, &r);
        size_bytes += r.cell[META_CONTENT].b.n;
        if (n < RULE_HISTORY_MAX && size_bytes <= RULE_HISTORY_MAX_BYTES)
            continue;
        if (from.cell[META_NUMBER].i == 0)
            from.cell[META_NUMBER].i = r.cell[META_NUMBER].i;
        facts_delete_any(f, &r);
    }
    sqlite3_finalize(st);
    if (from.cell[META_NUMBER].i > 0)
        facts_put_any(f, &from);
}

void rule_history_write_list(struct catalogue *c, const struct view *v, struct slice topic,
                             struct json_writer *w)
{
    const char *key = meta_name(META_KEY_POLICY_RULES);
    size_t from, n = view_documents_of(v, DOCUMENT_POLICY, &from);
    json_begin_array(w);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (d->document->policy.rules.n > 0 && slice_starts(topic, d->document->policy.prefix))
            rule_history_put(w, d, -1);
    }
    sqlite3_stmt *st = rows_query(&c->rows, RULE_HISTORY_QUERY);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        struct slice name = slice_from(r.cell[META_NAME].b, strlen(key));
        const uint8_t *end = slice_find(name, '/');
        if (end && slice_starts(topic, slice_of(name.p, (size_t)(end - name.p))))
            json_put_raw(w, r.cell[META_CONTENT].b);
    }
    sqlite3_finalize(st);
    json_end_array(w);
}

void rule_history_write(struct catalogue *c, struct slice topic, struct json_writer *w)
{
    json_member_int(w, "policies_from_ms", meta_number(c, meta_name(META_KEY_POLICY_RULES), 0));
    json_name(w, "policies");
    rule_history_write_list(c, cat_view(c), topic, w);
}

#include "catalogue/document_row.h"

#include "base/check.h"

struct row document_row(enum document_kind kind, struct slice name)
{
    static const enum table_id tables[DOCUMENT_KINDS] = {
        [DOCUMENT_TEAM] = TABLE_TEAM,      [DOCUMENT_PRODUCER] = TABLE_PRODUCER,
        [DOCUMENT_POLICY] = TABLE_POLICY,  [DOCUMENT_GRANT] = TABLE_DOCUMENT,
        [DOCUMENT_QUOTA] = TABLE_DOCUMENT, [DOCUMENT_WEBHOOK] = TABLE_DOCUMENT,
        [DOCUMENT_LINK] = TABLE_DOCUMENT,
    };
    ASSERT(kind != DOCUMENT_TOPIC && kind < DOCUMENT_KINDS);
    struct row r = row_new(tables[kind]);
    if (r.table->id == TABLE_DOCUMENT)
        r.cell[DOCUMENT_ROW_KIND].b = slice_str(document_kind_name(kind));
    r.cell[r.table->keys_n - 1].b = name;
    return r;
}

bool document_row_of(const struct row *r, enum document_kind *kind, struct slice *name)
{
    switch (r->table->id) {
    case TABLE_TEAM:
        *kind = DOCUMENT_TEAM;
        break;
    case TABLE_PRODUCER:
        *kind = DOCUMENT_PRODUCER;
        break;
    case TABLE_POLICY:
        *kind = DOCUMENT_POLICY;
        break;
    case TABLE_DOCUMENT:
        /* A kind from a later release stays in the state but appears in no view. */
        if (!document_kind_parse(r->cell[DOCUMENT_ROW_KIND].b, kind))
            return false;
        break;
    default:
        return false;
    }
    *name = r->cell[r->table->keys_n - 1].b;
    return true;
}

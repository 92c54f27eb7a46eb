/* Builds the registry's part of a view: sorted lists that are shared between views and updated
 * with what an entry touched. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"

#include <stdatomic.h>

/* --- sort orders --- */

static int compare_number(int32_t a, int32_t b)
{
    return (a > b) - (a < b);
}

static int compare_subject(const void *a, const void *b)
{
    const struct view_subject *x = a, *y = b;
    int cmp = slice_cmp(x->context, y->context);
    return cmp ? cmp : slice_cmp(x->name, y->name);
}

static int compare_schema(const void *a, const void *b)
{
    const struct view_schema *x = a, *y = b;
    int cmp = slice_cmp(x->context, y->context);
    return cmp ? cmp : compare_number(x->id, y->id);
}

static int compare_identity(const void *a, const void *b)
{
    const struct leaf_schema *x = a, *y = b;
    int cmp = memcmp(x->identity, y->identity, sizeof x->identity);
    return cmp ? cmp : compare_schema(a, b);
}

static int compare_guid(const void *a, const void *b)
{
    const struct view_schema *x = a, *y = b;
    int cmp = memcmp(x->guid, y->guid, sizeof x->guid);
    return cmp ? cmp : compare_schema(a, b);
}

static int compare_use(const void *a, const void *b)
{
    const struct view_version *x = a, *y = b;
    int cmp = compare_schema(x->schema, y->schema);
    cmp = cmp ? cmp : compare_subject(x->subject, y->subject);
    return cmp ? cmp : compare_number(x->version, y->version);
}

static int compare_reference(const void *a, const void *b)
{
    const struct leaf_reference *x = a, *y = b;
    int cmp = slice_cmp(x->from->v.context, y->from->v.context);
    cmp = cmp ? cmp : slice_cmp(x->to->subject, y->to->subject);
    cmp = cmp ? cmp : compare_number(x->to->version, y->to->version);
    cmp = cmp ? cmp : compare_number(x->from->v.id, y->from->v.id);
    cmp = cmp ? cmp : slice_cmp(x->to->name, y->to->name);
    /* An imported schema may repeat a reference, but the list's keys must be distinct. */
    return cmp ? cmp
               : compare_number((int32_t)(x - x->from->reference),
                                (int32_t)(y - y->from->reference));
}

static int compare_proposal(const void *a, const void *b)
{
    return compare_number(((const struct view_proposal *)a)->id,
                          ((const struct view_proposal *)b)->id);
}

static void take_schema(const void *leaf)
{
    atomic_fetch_add_explicit(&((struct leaf_schema *)(uintptr_t)leaf)->refs, 1,
                              memory_order_relaxed);
}

static void take_subject(const void *leaf)
{
    atomic_fetch_add_explicit(&((struct leaf_subject *)(uintptr_t)leaf)->refs, 1,
                              memory_order_relaxed);
}

static void take_proposal(const void *leaf)
{
    atomic_fetch_add_explicit(&((struct leaf_proposal *)(uintptr_t)leaf)->refs, 1,
                              memory_order_relaxed);
}

const struct sorted_kind kind_schema = {compare_schema, take_schema, leaf_schema_unref};
const struct sorted_kind kind_subject = {compare_subject, take_subject, leaf_subject_unref};
const struct sorted_kind kind_proposal = {compare_proposal, take_proposal, leaf_proposal_unref};
const struct sorted_kind kind_identity = {.compare = compare_identity};
const struct sorted_kind kind_guid = {.compare = compare_guid};
const struct sorted_kind kind_use = {.compare = compare_use};
const struct sorted_kind kind_reference = {.compare = compare_reference};

/* --- parts ---------------------------------------------------------------------------------------
 */

struct part_subjects *subjects_ref(struct part_subjects *p)
{
    if (p)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void subjects_unref(struct part_subjects *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    sorted_free(&p->uses, &kind_use);
    sorted_free(&p->references, &kind_reference);
    sorted_free(&p->by_identity, &kind_identity);
    sorted_free(&p->by_guid, &kind_guid);
    sorted_free(&p->subjects, &kind_subject);
    mem_free(p->subjects_before);
    mem_free(p->uses_before);
    sorted_free(&p->schemas, &kind_schema);
    sorted_free(&p->proposals, &kind_proposal);
    mem_free(p);
}

/* Pending changes to a list under construction. */
struct changes {
    struct sorted_change *item;
    size_t n, cap;
};
struct registry_changes {
    struct changes subjects, schemas, proposals, by_identity, by_guid, uses, references;
};

static void change(struct changes *c, const void *old, const void *now)
{
    if (!old && !now)
        return;
    MEM_ROOM(c->item, c->n, c->cap, 16);
    c->item[c->n++] = (struct sorted_change){old, now};
}

static bool is_found(const struct leaf_schema *s)
{
    return s && s->text.n;
}

static void change_schema(struct registry_changes *c, const struct leaf_schema *old,
                          const struct leaf_schema *now)
{
    change(&c->schemas, old, now);
    change(&c->by_identity, old, now);
    change(&c->by_guid, is_found(old) ? old : NULL, NULL);
    change(&c->by_guid, NULL, is_found(now) ? now : NULL);
    for (size_t i = 0; is_found(old) && i < old->v.references_n; i++)
        change(&c->references, &old->reference[i], NULL);
    for (size_t i = 0; is_found(now) && i < now->v.references_n; i++)
        change(&c->references, NULL, &now->reference[i]);
}

/* Links the subject's versions to their schemas. */
static void complete(struct leaf_subject *leaf, const struct sorted *schemas)
{
    for (size_t i = 0; i < leaf->v.versions_n; i++) {
        const struct view_schema key = {.context = leaf->v.context, .id = leaf->schema_id[i]};
        const struct leaf_schema *s = sorted_get(schemas, compare_schema, &key);
        ASSERT(is_found(s));
        take_schema(s);
        leaf->version[i].schema = &s->v;
    }
}

static void change_subject(struct registry_changes *c, const struct sorted *schemas,
                           const struct leaf_subject *old, struct leaf_subject *now)
{
    if (now)
        complete(now, schemas);
    change(&c->subjects, old, now);
    for (size_t i = 0; old && i < old->v.versions_n; i++)
        change(&c->uses, &old->version[i], NULL);
    for (size_t i = 0; now && i < now->v.versions_n; i++)
        change(&c->uses, NULL, &now->version[i]);
}

static struct sorted settle(const struct sorted *from, struct changes *c,
                            const struct sorted_kind *kind)
{
    struct sorted now = sorted_change(from, c->item, c->n, kind);
    mem_free(c->item);
    return now;
}

/* The schema lists are built first, because subjects may refer to schemas from the same change. */
static void settle_schemas(struct part_subjects *p, const struct part_subjects *old,
                           struct registry_changes *c)
{
    p->schemas = settle(&old->schemas, &c->schemas, &kind_schema);
    p->by_identity = settle(&old->by_identity, &c->by_identity, &kind_identity);
    p->by_guid = settle(&old->by_guid, &c->by_guid, &kind_guid);
    p->references = settle(&old->references, &c->references, &kind_reference);
}

static void settle_rest(struct part_subjects *p, const struct part_subjects *old,
                        struct registry_changes *c)
{
    p->subjects = settle(&old->subjects, &c->subjects, &kind_subject);
    p->uses = settle(&old->uses, &c->uses, &kind_use);
    p->proposals = settle(&old->proposals, &c->proposals, &kind_proposal);
    subjects_count(p, old, &kind_subject, &kind_use);
}

static struct part_subjects *part_new(void)
{
    struct part_subjects *p = MEM_NEW(struct part_subjects);
    atomic_init(&p->refs, 1);
    return p;
}

/* --- what an entry touched -----------------------------------------------------------------------
 */

static const void *make_schema(struct catalogue *c, struct slice name)
{
    struct row r = row_new(TABLE_SCHEMA);
    r.cell[SCHEMA_CONTEXT].b = slice_of(name.p, name.n - 4);
    r.cell[SCHEMA_ID].i = (int32_t)be32_get(name.p + name.n - 4);
    if (!rows_get(&c->rows, &r, &c->scratch))
        return NULL;
    struct packed_text text = text_find(c, r.cell[SCHEMA_TEXT].b);
    return leaf_schema_make(&r, &text);
}

static const void *make_subject(struct catalogue *c, struct slice name)
{
    struct row r = row_new(TABLE_SUBJECT);
    r.cell[SUBJECT_KEY].b = name;
    if (!rows_get(&c->rows, &r, &c->scratch))
        return NULL;
    if (!c->rows.versions)
        c->rows.versions =
            rows_query(&c->rows, "SELECT * FROM subject_version WHERE subject=? ORDER BY version");
    rows_bind_slice(c->rows.versions, 1, name, true);
    bool more = rows_step(c->rows.versions);
    struct leaf_subject *leaf = leaf_subject_make(&r, c->rows.versions, &more);
    sqlite3_reset(c->rows.versions);
    return leaf;
}

static const void *make_proposal(struct catalogue *c, struct slice name)
{
    struct row r = row_new(TABLE_PROPOSAL);
    r.cell[PROPOSAL_ID].i = (int32_t)be32_get(name.p);
    if (!rows_get(&c->rows, &r, &c->scratch))
        return NULL;
    struct packed_text text = text_find(c, r.cell[PROPOSAL_TEXT].b);
    return leaf_proposal_make(&r, &text);
}

const void *subject_leaf_make(struct catalogue *c, enum registry_kind kind, struct slice name)
{
    return kind == REGISTRY_SCHEMA    ? make_schema(c, name)
           : kind == REGISTRY_SUBJECT ? make_subject(c, name)
                                      : make_proposal(c, name);
}

void subject_leaf_unref(enum registry_kind kind, const void *leaf)
{
    if (kind == REGISTRY_SCHEMA)
        leaf_schema_unref(leaf);
    else if (kind == REGISTRY_SUBJECT)
        leaf_subject_unref(leaf);
    else
        leaf_proposal_unref(leaf);
}

/* Returns the old leaf with the touched name, if any. */
static const void *before(const struct part_subjects *old, enum registry_kind kind,
                          struct slice name)
{
    if (kind == REGISTRY_PROPOSAL) {
        const struct view_proposal key = {.id = (int32_t)be32_get(name.p)};
        return sorted_get(&old->proposals, compare_proposal, &key);
    }
    if (kind == REGISTRY_SCHEMA) {
        const struct view_schema key = {.context = slice_of(name.p, name.n - 4),
                                        .id = (int32_t)be32_get(name.p + name.n - 4)};
        return sorted_get(&old->schemas, compare_schema, &key);
    }
    struct view_subject key = {0};
    subject_split(name, &key.context, &key.name);
    return sorted_get(&old->subjects, compare_subject, &key);
}

struct part_subjects *subjects_change(struct catalogue *c, const struct part_subjects *old,
                                      const struct touched_name *name, size_t n)
{
    static const struct part_subjects nothing;
    struct part_subjects *p = part_new();
    struct registry_changes all = {0};
    bool settled = false;
    old = old ? old : &nothing;
    for (size_t i = 0; i < n; i++) {
        enum registry_kind kind = (enum registry_kind)name[i].kind;
        const void *was = before(old, kind, name[i].name);
        const void *is = name[i].made ? name[i].leaf : subject_leaf_make(c, kind, name[i].name);
        if (kind == REGISTRY_SCHEMA) {
            change_schema(&all, was, is);
            continue;
        }
        if (!settled)
            settle_schemas(p, old, &all);
        settled = true;
        if (kind == REGISTRY_SUBJECT)
            change_subject(&all, &p->schemas, was, (struct leaf_subject *)(uintptr_t)is);
        else
            change(&all.proposals, was, is);
    }
    if (!settled)
        settle_schemas(p, old, &all);
    settle_rest(p, old, &all);
    return p;
}

/* --- full build --- */

static void all_schemas(struct catalogue *c, struct registry_changes *all)
{
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT schema.*, codec, size, content FROM schema LEFT JOIN text"
                             " ON digest=schema.text ORDER BY context, id");
    int column = (int)table_of(TABLE_SCHEMA)->cells_n + 1;
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_SCHEMA, &r);
        struct packed_text text = {.compressed = sqlite3_column_int(st, column) != 0,
                                   .n = (uint32_t)sqlite3_column_int64(st, column + 1),
                                   .packed = rows_column_slice(st, column + 2)};
        change_schema(all, NULL, leaf_schema_make(&r, &text));
    }
    sqlite3_finalize(st);
}

static void all_subjects(struct catalogue *c, const struct sorted *schemas,
                         struct registry_changes *all)
{
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM subject ORDER BY subject");
    sqlite3_stmt *versions =
        rows_query(&c->rows, "SELECT * FROM subject_version ORDER BY subject, version");
    bool more = rows_step(versions);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_SUBJECT, &r);
        change_subject(all, schemas, NULL, leaf_subject_make(&r, versions, &more));
    }
    ASSERT(!more);
    sqlite3_finalize(st);
    sqlite3_finalize(versions);
}

static void all_proposals(struct catalogue *c, struct registry_changes *all)
{
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM proposal ORDER BY id");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_PROPOSAL, &r);
        struct packed_text text = text_find(c, r.cell[PROPOSAL_TEXT].b);
        change(&all->proposals, NULL, leaf_proposal_make(&r, &text));
    }
    sqlite3_finalize(st);
}

struct part_subjects *subjects_all(struct catalogue *c)
{
    static const struct part_subjects nothing;
    if (!c->rows.later)
        return NULL;
    struct part_subjects *p = part_new();
    struct registry_changes all = {0};
    all_schemas(c, &all);
    settle_schemas(p, &nothing, &all);
    all_subjects(c, &p->schemas, &all);
    all_proposals(c, &all);
    settle_rest(p, &nothing, &all);
    return p;
}

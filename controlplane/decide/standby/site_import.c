#include "decide/standby/site_import.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/links/links.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/standby/site_rows.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/standby/standby.h"

#include <inttypes.h>

enum {
    ROWS_PER_WORK = 16,
    /* The view of a larger change is built in steps, between which a renamed topic might have two
     * names. */
    RENAMING_WRITES_MAX = 2000,
};

/* --- references between rows --- */

static void require_text(struct importing *x, struct slice digest)
{
    struct row text = row_new(TABLE_TEXT);
    text.cell[TEXT_DIGEST].b = digest;
    (void)import_require(x, digest.n == 0 || import_get(x, &text), "a text is missing");
}

static void check_version(struct importing *x, const struct row *version)
{
    struct row subject = row_new(TABLE_SUBJECT), schema = row_new(TABLE_SCHEMA);
    struct slice name;
    subject.cell[SUBJECT_KEY] = version->cell[VERSION_SUBJECT];
    subject_split(subject.cell[SUBJECT_KEY].b, &schema.cell[SCHEMA_CONTEXT].b, &name);
    schema.cell[SCHEMA_ID] = version->cell[VERSION_SCHEMA];
    (void)import_require(
        x, import_get(x, &subject) && import_get(x, &schema) && schema.cell[SCHEMA_TEXT].b.n > 0,
        "a version lacks its subject or its schema");
}

static void check_old_version(struct importing *x, const struct view_version *v)
{
    struct row r = row_new(TABLE_VERSION);
    r.cell[VERSION_SUBJECT].b =
        subject_key(v->subject->context, v->subject->name, &x->p->c->scratch);
    r.cell[VERSION_NUMBER].i = v->version;
    if (import_get(x, &r))
        check_version(x, &r);
}

/* A view takes up a key or a version only if the row of its producer or subject is written. */
static void touch_owner(struct importing *x, enum table_id table, struct slice name)
{
    struct row r = row_new(table);
    const char *mark = arena_printf(&x->p->c->scratch, "%d/%.*s", (int)table, SLICE_FMT(name));
    r.cell[0].b = name;
    if (marks_add(&x->p->marks, MARK_OWNER_WRITTEN, slice_str(mark)) && import_get(x, &r))
        facts_put_any(&x->p->facts, &r);
}

static struct imported_topic *topic_of(struct importing *x, struct slice id)
{
    struct imported_topic *t = map_get(&x->topic_by_id, id);
    if (t)
        return t;
    t = arena_zalloc(&x->p->arena, 1, sizeof *t);
    t->id = arena_copy(&x->p->arena, id);
    t->old = copied_topic(x->p->v, id);
    map_put(&x->topic_by_id, id, t);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(x->topic, x->topics_n, x->topics_cap, 16);
    x->topic[x->topics_n++] = t;
    return t;
}

static void note_written(struct importing *x, const struct row *r)
{
    switch (r->table->id) {
    case TABLE_KEY:
        touch_owner(x, TABLE_PRODUCER, r->cell[KEY_PRODUCER].b);
        break;
    case TABLE_HISTORY:
        require_text(x, r->cell[HISTORY_SCHEMA].b);
        require_text(x, r->cell[HISTORY_EXAMPLES].b);
        topic_of(x, r->cell[HISTORY_TOPIC].b)->gains_parts = true;
        break;
    case TABLE_CONFIG:
        topic_of(x, r->cell[CONFIG_TOPIC].b)->gains_parts = true;
        break;
    case TABLE_VERSION:
        check_version(x, r);
        touch_owner(x, TABLE_SUBJECT, r->cell[VERSION_SUBJECT].b);
        break;
    case TABLE_SCHEMA:
        require_text(x, r->cell[SCHEMA_TEXT].b);
        break;
    case TABLE_PROPOSAL:
        require_text(x, r->cell[PROPOSAL_TEXT].b);
        break;
    default:
        break;
    }
}

/* `now` is NULL if the row is deleted. No decision takes a key back or gives a schema's ID another
 * meaning, as a resync does, so a view cannot be updated for that. */
static void note_replaced(struct importing *x, const struct row *old, const struct row *now)
{
    const struct view *v = x->p->v;
    const struct cell *c = old->cell;
    enum table_id id = old->table->id;
    if (id == TABLE_KEY) {
        x->rewinds |= !now || (c[KEY_STATE].i & KEY_ROW_RETIRED);
    } else if (id == TABLE_HISTORY || id == TABLE_CONFIG) {
        topic_of(x, c[0].b)->loses_parts = true;
        if (id == TABLE_CONFIG && now)
            abandoned_note(x->p, now);
    } else if (id == TABLE_VERSION) {
        touch_owner(x, TABLE_SUBJECT, c[VERSION_SUBJECT].b);
    } else if (id == TABLE_SUBJECT && !now) {
        struct slice context, name;
        subject_split(c[SUBJECT_KEY].b, &context, &name);
        const struct view_subject *s = view_subject_by_name(v, context, name);
        for (size_t i = 0; s && i < s->versions_n; i++)
            check_old_version(x, &s->version[i]);
    } else if (id == TABLE_SCHEMA) {
        const struct view_schema *s =
            view_schema_by_id(v, c[SCHEMA_CONTEXT].b, (int32_t)c[SCHEMA_ID].i);
        for (size_t i = 0; s && view_schema_use(v, s, i); i++)
            check_old_version(x, view_schema_use(v, s, i));
        x->rewinds |= now && (!slice_eq(c[SCHEMA_IDENTITY].b, now->cell[SCHEMA_IDENTITY].b) ||
                              (c[SCHEMA_TEXT].b.n > 0 && now->cell[SCHEMA_TEXT].b.n > 0));
    }
}

/* --- rows --- */

/* These are written even if they are equal, because the order of their revisions has a meaning
 * (view_next_unchecked). */
static bool is_ordered(const struct row *r)
{
    enum table_id id = r->table->id;
    return (id == TABLE_META && meta_key_of(r->cell[META_NAME].b) == META_KEY_ACCESS) ||
           (id == TABLE_DOCUMENT && r->cell[DOCUMENT_ROW_UNCHECKED].b.n > 0) ||
           (id == TABLE_CREDENTIAL && r->cell[CREDENTIAL_UNCHECKED].b.n > 0);
}

static void import_row(struct importing *x, const struct slice *encoded)
{
    struct plan *p = x->p;
    struct row now;
    bool exists = site_copy_read(encoded, &now);
    struct row old = now;
    enum table_id id = now.table->id;
    if (id == TABLE_PARTITION) {
        (void)topic_of(x, now.cell[SHAPE_TOPIC].b);
        return;
    }
    if (erasure_copy_row(p, &now, exists))
        return;
    bool existed = !row_is_retained(p->v, &old) && rows_get(&p->c->rows, &old, &p->c->scratch);
    /* A text is deleted by the entry that ends its last use. */
    if (exists ? existed && rows_are_equal(&old, &now) && !is_ordered(&now)
               : !existed || id == TABLE_TEXT)
        return;
    x->written += exists;
    x->deleted += !exists;
    if (id == TABLE_TOPIC) {
        if (existed && !slice_eq(old.cell[TOPIC_ID].b, now.cell[TOPIC_ID].b))
            topic_of(x, old.cell[TOPIC_ID].b)->lost_name = true;
        struct imported_topic *t = exists ? topic_of(x, now.cell[TOPIC_ID].b) : NULL;
        if (t && import_require(x, !t->row, "two topics have the same ID"))
            t->row = encoded;
        return;
    }
    (exists ? facts_put_any : facts_delete_any)(&p->facts, &now);
    if (exists)
        note_written(x, &now);
    if (existed)
        note_replaced(x, &old, exists ? &now : NULL);
}

/* --- stages. Each returns false if it has nothing left to do. --- */

static bool delete_unless_known(void *arg, struct row *r)
{
    struct importing *x = arg;
    site_copy_delete_unless_known(x->copy, r);
    return --x->budget > 0;
}

static bool find_deletions(struct importing *x)
{
    return x->copy->is_full && copied_scan(x->p->c, &x->position, delete_unless_known, x);
}

static bool next_row(struct importing *x)
{
    if (x->at < x->copy->n)
        import_row(x, x->copy->row[x->at]);
    return x->at++ < x->copy->n;
}

static bool next_name(struct importing *x)
{
    if (x->at < x->topics_n)
        import_release_name(x, x->topic[x->at]);
    return x->at++ < x->topics_n;
}

static bool next_topic(struct importing *x)
{
    if (x->at < x->topics_n)
        import_topic(x, x->topic[x->at]);
    return x->at++ < x->topics_n;
}

static bool finish(struct importing *x)
{
    struct plan *p = x->p;
    const struct site_page *page = &x->page;
    struct view_site site = p->v->site;
    struct json_writer w;
    erasure_copy_end(p);
    site.was_primary = site_has_handed_over(&site); /* it may have yielded before an upgrade */
    if (page->term > site.status.term) {
        site.status = (struct site_status){
            .role = SITE_STANDBY, .term = page->term, .resynced_ms = site.status.resynced_ms};
        site.version = 0;
        site.changed_ms = p->r->now_ms;
    }
    site.copied_version = page->next.version;
    site.copied_lineage = page->next.lineage;
    site.copied_from = hash_bytes(page->cluster_id, 0);
    struct row r = site_row(&site, plan_level(p), &p->arena);
    facts_put_any(&p->facts, &r);
    r = meta_row(META_KEY_REWOUND, 0, SLICE_LIT(""));
    if (x->rewinds || (x->renames && p->facts.ops_n > RENAMING_WRITES_MAX))
        facts_put_any(&p->facts, &r);
    plan_set_action(p, "site.copy");
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Link/%.*s", SLICE_FMT(p->r->name))));
    plan_add_detail(
        p,
        ",\"term\":%" PRId64 ",\"from_version\":%" PRIu64 ",\"to_version\":%" PRIu64
        ",\"rows_written\":%zu,\"rows_deleted\":%zu,\"topics_retained\":%zu,\"source_cluster\":",
        page->term, page->next.base_version, page->next.version, x->written, x->deleted,
        x->retained);
    plan_detail_writer(p, &w);
    json_put_string(&w, page->cluster_id);
    return false;
}

/* --- pages --- */

/* Returns true if the page has been added to the catalogue's copy. */
static bool collect(struct plan *p, struct site_page *page)
{
    struct catalogue *c = p->c;
    const struct view_site *site = &p->v->site;
    struct err err;
    const char *problem = site_page_read(p->v, p->r->site.data, page, &err);
    bool is_first = page->next.pages == 1;
    if (problem) {
        outcome_set(p->out, err.code, problem, "%s", err.msg);
        return false;
    }
    if (!site_copies(site) || page->next.base_version != site->copied_version ||
        page->next.version <= site->copied_version ||
        (is_first ? !page->is_full && site->copied_version == 0
                  : !c->copy || c->copy->awaits != page->follows)) {
        outcome_set(p->out, ERR_CONFLICT, "site.changed",
                    "the page does not continue this site's copy of the catalogue");
        return false;
    }
    if (is_first) {
        site_copy_free(c->copy);
        c->copy = site_copy_new(page->is_full, be64_get(p->r->random));
    }
    if (site_copy_add(c->copy, page, &err) == 0)
        return true;
    outcome_set(p->out, err.code, "link.protocol", "%s", err.msg);
    site_copy_free(c->copy);
    c->copy = NULL;
    return false;
}

static struct importing *begin(struct plan *p)
{
    struct site_page page;
    if (!collect(p, &page) || !page.is_last)
        return NULL;
    struct importing *x = arena_alloc(&p->arena, sizeof *x);
    struct row site = meta_row(META_KEY_SITE, 0, SLICE_NULL);
    *x = (struct importing){.p = p, .page = page, .copy = p->c->copy};
    p->c->copy = NULL;
    map_init(&x->topic_by_id, be64_get(p->r->random));
    facts_check(&p->facts, &site, rows_rev(&p->c->rows, &site));
    return x;
}

bool decide_site_copy(struct plan *p, size_t work)
{
    static bool (*const stages[])(struct importing * x) = {find_deletions, next_row, next_name,
                                                           next_topic, finish};
    if (!p->importing)
        p->importing = begin(p);
    struct importing *x = p->importing;
    if (!x)
        return false;
    x->budget = work < SIZE_MAX / ROWS_PER_WORK ? work * ROWS_PER_WORK : SIZE_MAX;
    while (x->stage < sizeof stages / sizeof *stages && p->out->code == ERR_OK) {
        uint64_t writes = p->facts.ops_n;
        if (x->budget == 0)
            return true;
        if (!stages[x->stage](x)) {
            x->stage++;
            x->at = 0;
        }
        size_t cost = 1 + p->facts.ops_n - writes;
        x->budget -= cost < x->budget ? cost : x->budget;
        arena_reset(&p->c->scratch);
    }
    return false;
}

void site_import_end(struct plan *p)
{
    struct importing *x = p->importing;
    if (!x)
        return;
    site_copy_free(x->copy);
    bytes_free(&x->position);
    map_free(&x->topic_by_id);
    mem_free(x->topic);
    p->importing = NULL;
}

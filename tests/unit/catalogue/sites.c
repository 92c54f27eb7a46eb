#include "sites.h"

#include "catalogue/erasure/erasure_site.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

void sites_open(struct world *w, bool is_standby, int nodes, uint64_t seed)
{
    world_open_empty(w);
    w->random = seed;
    w->check = false; /* sites_compare does it */
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = r->bootstrap.governance_optional = !is_standby;
    r->bootstrap.is_standby = is_standby;
    cluster_do(w, r, true);
    for (int32_t id = 1; id <= nodes; id++) {
        cluster_do(w, cluster_register(w, id, true), true);
        cluster_unfence(w, id);
    }
    world_must(w, "[" SITE_LINK("site") "]", true);
    r = named(w, REQUEST_LINK_COMMAND, "site", NULL, NULL);
    r->link = (struct request_link){.action = LINK_SET_SECRET, .text = SLICE_LIT("token")};
    cluster_do(w, r, true);
}

void sites_try(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    result_free(&out);
}

struct request *sites_request(struct world *w, enum site_action action)
{
    struct request *r =
        named(w, action < SITE_SET ? REQUEST_SITE_COMMAND : REQUEST_SITE, "site", NULL, NULL);
    r->site = (struct request_site){
        .action = action, .version = cat_view(w->a)->site.version, .timeout_ms = 60000};
    r->site.saved_ms = action == SITE_RESYNC ? r->now_ms : 0;
    return r;
}

struct request *sites_set(struct world *w, enum site_role role, int64_t term)
{
    struct request *r = sites_request(w, SITE_SET);
    r->site.status =
        (struct site_status){.role = role, .term = term, .has_yielded = role == SITE_STANDBY};
    return r;
}

/* Each page comes from either node of the primary. */
struct request *sites_page(struct world *from, struct world *to, struct bytes *cursor,
                           size_t page_bytes)
{
    struct site_cursor first = site_cursor_first(cat_view(to->a));
    struct request *r = named(to, REQUEST_SITE_COPY, "site", NULL, NULL);
    struct bytes encoded = {0};
    struct site_page page;
    struct err err;
    if (cursor->n == 0)
        site_cursor_write(&first, cursor);
    assert_true(catalogue_export_page(pick(to, 2) ? from->a : from->b, bytes_slice(cursor),
                                      page_bytes, &encoded));
    r->site.data = arena_copy(&r->arena, bytes_slice(&encoded));
    bytes_free(&encoded);
    bytes_free(cursor);
    if (!site_page_read(cat_view(to->a), r->site.data, &page, &err) && !page.is_last)
        site_cursor_write(&page.next, cursor);
    return r;
}

size_t sites_copy(struct world *from, struct world *to)
{
    struct bytes cursor = {0};
    size_t size_bytes = 0;
    while (cat_view(to->a)->site.copied_version != catalogue_version(from->a)) {
        struct request *r = sites_page(from, to, &cursor, SITE_PAGE_BYTES);
        size_bytes += r->site.data.n;
        cluster_do(to, r, cursor.n == 0);
    }
    return size_bytes;
}

void sites_exchange_erasures(struct world *primary, struct world *other)
{
    for (bool changed = true; changed;) {
        struct bytes page = {0};
        erasure_site_write(cat_view(other->a), &page);
        struct erasure_site told = erasure_site_read(cat_view(primary->a), bytes_slice(&page));
        struct request *r =
            world_request(primary, told.list.n ? REQUEST_ERASURE_IMPORT : REQUEST_ERASURE_CONFIRM);
        r->erasure = (struct request_erasure){
            .node_id = ERASURE_STANDBY, .sequence = told.sequence, .list = told.list};
        struct result out = world_do(primary, r);
        assert_int_equal(out.code, ERR_OK);
        changed = out.changed && told.list.n;
        if (changed && site_copies(&cat_view(other->a)->site))
            (void)sites_copy(primary, other);
        result_free(&out);
        bytes_free(&page);
    }
}

void sites_put_back(struct world *w, struct slice snapshot)
{
    assert_int_equal(catalogue_restore(w->a, snapshot, NULL), 0);
    assert_int_equal(catalogue_restore(w->b, snapshot, NULL), 0);
    w->audit = catalogue_audit_head(w->a);
}

/* ---- comparing, independently of state.def ---- */

#define NOT_RETAINED "NOT IN (SELECT topic FROM config WHERE name='~site/retained')"

static void dump_table(struct catalogue *c, enum table_id id, struct bytes *out)
{
    static const char *const where[TABLE_ID_END] = {
        [TABLE_META] = ("name GLOB 'next_*' OR (name GLOB '[dgprsw]*/*' AND name NOT GLOB "
                        "'relation/*') OR name IN ('access', "
                        "'governance_off', 'registry', 'producer_ids_from')"),
        [TABLE_TOPIC] = ("id " NOT_RETAINED),
        [TABLE_CONFIG] =
            ("name<>'~replicas' AND name NOT GLOB '~history/*' AND topic " NOT_RETAINED),
        [TABLE_CLAIM] = "name NOT GLOB '~deleted.*'",
        [TABLE_DOCUMENT] = "kind<>'Link'",
        [TABLE_PARTITION] = "0",
        [TABLE_NODE] = "0",
        [TABLE_IDEMPOTENCY] = "0"};
    sqlite3_stmt *st = rows_query_kept(
        &c->rows, arena_printf(&c->scratch, "SELECT * FROM %s WHERE %s ORDER BY 1, 2",
                               table_of(id)->name, where[id] ? where[id] : "1"));
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, id, &r);
        if (id == TABLE_VERSION)
            r.cell[VERSION_DELETED].i = r.cell[VERSION_DELETED].i != 0;
        if (id == TABLE_DOCUMENT || id == TABLE_CREDENTIAL)
            r.cell[id == TABLE_DOCUMENT ? DOCUMENT_ROW_UNCHECKED : CREDENTIAL_UNCHECKED].b.n = 0;
        if (id == TABLE_META && slice_eq_str(r.cell[META_NAME].b, "access"))
            r.cell[META_CONTENT].b.n = 0;
        bytes_printf(out, "\n%s %.*s", r.table->name,
                     r.table->column[0].type == 't' ? (int)r.cell[0].b.n : 0,
                     r.cell[0].b.n ? (const char *)r.cell[0].b.p : "");
        for (unsigned i = 0; i < r.table->cells_n; i++)
            bytes_printf(out, " %lld",
                         (long long)(r.cell[i].b.n ? (int64_t)(hash_bytes(r.cell[i].b, 0) >> 32)
                                                   : r.cell[i].i));
    }
    (void)sqlite3_reset(st);
}

static void dump_topic(const struct view_topic *t, struct bytes *out)
{
    bytes_printf(out, "\n%.*s %d %d %d %lld %lld", SLICE_FMT(t->name), t->partitions_n, t->governed,
                 t->min_insync_wanted, (long long)t->retention_ms, (long long)t->kept_until_ms);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition_history h = view_history(t, i);
        h.n = history_settled_count(h);
        history_write(h, VIEW_LEVEL_LAST, out);
        const struct partition_erasures *e = view_erased(t, i);
        for (int64_t offset = 0; e && offset < 60; offset++)
            bytes_add_u8(
                out, erasures_contain(e, &(struct record_identity){.offset = offset}) ? 'x' : '.');
    }
}

static void dump(struct catalogue *c, struct bytes *out)
{
    const struct view *v = cat_view(c);
    struct view_unchecked unchecked;
    for (enum table_id id = TABLE_META; id < TABLE_ID_END; id++)
        if (rows_has_table(&c->rows, id))
            dump_table(c, id, out);
    for (size_t at = 0; view_next_unchecked(v, &at, &unchecked);)
        bytes_printf(out, "\nunchecked %.*s", SLICE_FMT(unchecked.name));
    for (size_t i = 0; i < v->documents_n; i++)
        document_write(view_document_at(v, i)->document, out);
    for (size_t i = 0; i < v->topics_all_n; i++)
        if (!view_topic_at(v, i)->is_retained)
            dump_topic(view_topic_at(v, i), out);
    bytes_add_u8(out, '\n');
    dump_erasures(v, out);
    bytes_printf(out, "\n%d %zu %zu %zu", v->access != NULL, v->tokens_n, v->groups_n,
                 view_credentials_n(v));
}

void sites_compare(struct world *primary, struct world *standby)
{
    const struct view *v = cat_view(primary->a);
    struct bytes a = {0}, b = {0};
    catalogue_check_invariants(standby->a);
    dump(primary->a, &a);
    dump(standby->b, &b);
    const char *x = bytes_cstr(&a), *y = bytes_cstr(&b);
    for (size_t i = 0, line = 0; i <= a.n; i++) {
        if (x[i] != y[i])
            fail_msg("the primary has %.200s\nand the standby %.200s", x + line, y + line);
        line = x[i] == '\n' ? i : line;
    }
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        const struct view_topic *copy = view_topic_by_id(cat_view(standby->a), &t->id);
        for (int32_t k = 0; !t->is_retained && k < t->partitions_n; k++)
            assert_true(copy->partition[k].leader_epoch >= t->partition[k].leader_epoch);
    }
    bytes_free(&a);
    bytes_free(&b);
}

/* ---- changes of roles ---- */

void sites_yield(struct world *primary, struct world *standby)
{
    int64_t term = cat_view(primary->a)->site.status.term;
    cluster_do(primary, sites_request(primary, SITE_SWITCHOVER), true);
    cluster_do(primary, sites_set(primary, SITE_DRAINING, term), true);
    cluster_do(primary, sites_set(primary, SITE_FROZEN, term), true);
    (void)sites_copy(primary, standby);
    cluster_do(primary, sites_set(primary, SITE_STANDBY, term), true);
}

void sites_switch(struct world *primary, struct world *standby)
{
    sites_yield(primary, standby);
    cluster_do(standby, sites_request(standby, SITE_TAKE_OVER), true);
}

void sites_fail_over(struct world *standby)
{
    cluster_do(standby, sites_request(standby, SITE_FAILOVER), true);
    const struct view *v = cat_view(standby->a);
    struct request *r = sites_request(standby, SITE_TAKE_OVER), *forwarded;
    struct request_site_end *end = arena_zalloc(&r->arena, v->topics_n + 1, sizeof *end);
    struct bytes encoded = {0};
    for (r->site.end = end; r->site.ends_n < v->topics_n; end++)
        *end = (struct request_site_end){view_topic_at(v, r->site.ends_n++)->id, 0, INT32_MAX, 7};
    request_encode(r, &encoded);
    request_free(r);
    assert_int_equal(request_decode(bytes_slice(&encoded), &forwarded, NULL), 0);
    bytes_free(&encoded);
    cluster_do(standby, forwarded, true);
}

void sites_resync(struct world *former, struct world *primary)
{
    cluster_do(former, sites_set(former, SITE_DEPOSED, cat_view(primary->a)->site.status.term),
               true);
    cluster_do(former, sites_request(former, SITE_RESYNC), true);
}

int sites_open_pair(void **state)
{
    struct world *w = *state = test_calloc(2, sizeof *w);
    sites_open(&w[0], false, 3, 1);
    sites_open(&w[1], true, 1, 2);
    return 0;
}

int sites_close_pair(void **state)
{
    struct world *w = *state;
    world_close(&w[0]);
    world_close(&w[1]);
    test_free(w);
    return 0;
}

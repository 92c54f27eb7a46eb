/* What the view does not answer: the export and the history. */
#include "base/check.h"
#include "base/codec.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/view_defaults.h"

#include <stdio.h>

struct exporting {
    const struct view *view;
    /* Is it for users, and has only what authors have stated? A saved catalogue is complete. */
    bool is_as_stated;
    struct link_scopes *followed; /* what these links follow is left out; NULL: nothing is */
};

static void put_document(struct json_writer *w, const struct document *d)
{
    struct bytes text = {0};
    document_write(d, &text);
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_topic(struct json_writer *w, const struct exporting *x, const struct view_topic *t,
                      struct arena *a)
{
    struct bytes text = {0};
    if (x->is_as_stated)
        view_topic_export(x->view, t, &text);
    else
        document_write(view_topic_document(t, a), &text);
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_kind(struct json_writer *w, struct exporting *x, enum document_kind kind)
{
    const struct view *v = x->view;
    for (size_t i = 0; i < v->documents_n; i++)
        if (view_document_at(v, i)->kind == kind &&
            !(x->followed && link_scopes_follower(x->followed, view_document_at(v, i)->document)))
            put_document(w, view_document_at(v, i)->document);
}

/* Topics without contract are no documents; they are listed so that the export leaves nothing out.
 */
static void put_ungoverned(struct json_writer *w, const struct view_topic *t)
{
    json_begin_object(w);
    json_name(w, "name");
    json_put_string(w, t->name);
    json_name(w, "partitions");
    json_put_int(w, t->partitions_n);
    json_name(w, "configs");
    json_begin_object(w);
    for (size_t i = 0; i < t->config_n; i++) {
        json_name_slice(w, t->config[i].name);
        json_put_string(w, t->config[i].value);
    }
    json_end_object(w);
    json_end_object(w);
}

static void write_export(struct catalogue *c, struct exporting x, struct bytes *out)
{
    const struct view *v = x.view;
    struct json_writer w;
    struct arena whole;
    uint8_t digest[32];
    struct bytes hex = {0};
    catalogue_digest(c, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "version");
    json_put_int(&w, (int64_t)c->version);
    json_name(&w, "digest");
    json_put_string(&w, bytes_slice(&hex));
    json_name(&w, "cluster_id");
    json_put_string(&w, v->cluster_id);
    json_name(&w, "documents");
    json_begin_array(&w);
    put_kind(&w, &x, DOCUMENT_TEAM);
    put_kind(&w, &x, DOCUMENT_POLICY);
    put_kind(&w, &x, DOCUMENT_PRODUCER);
    put_kind(&w, &x, DOCUMENT_GRANT);
    put_kind(&w, &x, DOCUMENT_QUOTA);
    arena_init(&whole, 0);
    for (size_t i = 0; i < v->topics_n; i++) {
        if (view_topic_at(v, i)->contract)
            put_topic(&w, &x, view_topic_at(v, i), &whole);
        arena_reset(&whole);
    }
    arena_free(&whole);
    put_kind(&w, &x, DOCUMENT_WEBHOOK);
    put_kind(&w, &x, DOCUMENT_LINK);
    json_end_array(&w);
    json_name(&w, "ungoverned_topics");
    json_begin_array(&w);
    for (size_t i = 0; i < v->topics_n; i++)
        if (!view_topic_at(v, i)->contract)
            put_ungoverned(&w, view_topic_at(v, i));
    json_end_array(&w);
    subjects_export(v, &w);
    json_end_object(&w);
    bytes_free(&hex);
}

int catalogue_export(struct catalogue *c, struct bytes *out, struct err *err)
{
    (void)err;
    write_export(c, (struct exporting){.view = cat_view(c)}, out);
    return 0;
}

/* Applied later, a followed Grant could bring back a permission that the source has revoked. */
void catalogue_export_own(struct catalogue *c, struct bytes *out)
{
    struct arena a;
    arena_init(&a, 0);
    struct link_scopes followed = {.view = cat_view(c), .arena = &a};
    write_export(
        c, (struct exporting){.view = followed.view, .is_as_stated = true, .followed = &followed},
        out);
    arena_free(&a);
}

static void put_contract(struct json_writer *w, struct slice stored)
{
    struct bytes text = {0};
    document_write_audited(stored, &text);
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_version(struct catalogue *c, struct json_writer *w, const struct view_topic *t,
                        const struct row *r)
{
    json_begin_object(w);
    json_name(w, "version");
    json_put_int(w, r->cell[HISTORY_VERSION].i);
    json_name(w, "catalogue_version");
    json_put_int(w, (int64_t)r->rev);
    json_member_time(w, "time", r->cell[HISTORY_TIME].i);
    json_name(w, "principal");
    json_put_string(w, r->cell[HISTORY_PRINCIPAL].b);
    json_name(w, "schema_id");
    if (r->cell[HISTORY_SCHEMA_ID].i)
        json_put_int(w, r->cell[HISTORY_SCHEMA_ID].i);
    else
        json_put_null(w);
    /* A restore of a backup of release 0.2.0 starts the history again, but keeps the schemas. */
    json_member_bool(w, "legacy",
                     r->cell[HISTORY_TIME].i < view_legacy(cat_view(c)).end_ms ||
                         view_topic_has_legacy_schema(cat_view(c), t));
    json_name(w, "contract");
    put_contract(w, text_join(c, r->cell[HISTORY_DOCUMENT].b, r->cell[HISTORY_SCHEMA].b,
                              r->cell[HISTORY_EXAMPLES].b, &c->scratch));
    json_end_object(w);
}

int catalogue_topic_history(struct catalogue *c, struct slice topic, struct bytes *out,
                            struct err *err)
{
    const struct view_topic *t = view_topic_live(cat_view(c), topic);
    if (!t)
        return err_set(err, ERR_NOT_FOUND, "there is no topic %.*s", SLICE_FMT(topic));
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT * FROM topic_history WHERE topic=? ORDER BY version DESC");
    rows_bind_slice(st, 1, slice_of(t->id.bytes, sizeof t->id.bytes), false);
    for (bool first = true; rows_step(st); first = false) {
        struct row r;
        rows_column_row(st, TABLE_HISTORY, &r);
        struct json_writer w;
        if (!first)
            bytes_add_str(out, ",");
        json_writer_init(&w, out);
        put_version(c, &w, t, &r);
        arena_reset(&c->scratch);
    }
    sqlite3_finalize(st);
    return 0;
}

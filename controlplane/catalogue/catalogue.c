#include "catalogue/catalogue.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/development.h"
#include "catalogue/internal.h"
#include "catalogue/replies/relation_rows.h"
#include "catalogue/schemas/adoption.h"
#include "catalogue/schemas/schema_history.h"
#include "catalogue/standby/site_copy.h"
#include "catalogue/standby/site_journal.h"
#include "catalogue/standby/site_rows.h"

/* The state without any change applied. */
static void reset(struct catalogue *c)
{
    static const uint64_t unset[4];
    c->version = c->applied = 0;
    c->audit = (struct audit_head){0};
    head_store(c, unset);
}

int catalogue_open(struct catalogue **out, struct err *err)
{
    (void)err;
    struct catalogue *c = MEM_NEW(struct catalogue);
    arena_init(&c->scratch, 0);
    arena_init(&c->report_arena, 0);
    c->controller = -1;
    rows_open(&c->rows);
    reset(c);
    struct touched all = {.everything = true};
    build_view(c, &all, NULL);
    *out = c;
    return 0;
}

void catalogue_close(struct catalogue *c)
{
    if (!c)
        return;
    applying_free(c);
    journal_close(c);
    site_copy_free(c->copy);
    staged_free(&c->staged);
    if (c->prepared.n)
        map_free(&c->prepared);
    for (size_t i = 0; i < c->compiled_n; i++)
        schema_unref(c->compiled[i].schema);
    view_unref(&c->view->v);
    sqlite3_finalize(c->partitions);
    sqlite3_finalize(c->configs);
    sqlite3_finalize(c->keys);
    sqlite3_finalize(c->head);
    sqlite3_finalize(c->history);
    rows_close(&c->rows);
    arena_free(&c->scratch);
    json_free(&c->json);
    arena_free(&c->report_arena);
    mem_free(c);
}

void catalogue_set_unfit(struct catalogue *c, const int32_t *node, size_t n)
{
    c->unfit_n = n < CATALOGUE_NODES_MAX ? n : CATALOGUE_NODES_MAX;
    if (c->unfit_n)
        memcpy(c->unfit, node, c->unfit_n * sizeof *node);
}

void catalogue_set_exclusions(struct catalogue *c, const struct exclusions *e)
{
    c->exclusions = *e;
}

void catalogue_set_report(struct catalogue *c, const struct report *r)
{
    arena_reset(&c->report_arena);
    c->report_known = r != NULL;
    c->report = (struct report){0};
    if (!r)
        return;
    c->report.made_at_ms = r->made_at_ms;
    c->report.partitions_n = r->partitions_n;
    c->report.partition =
        arena_zalloc(&c->report_arena, r->partitions_n ? r->partitions_n : 1, sizeof *r->partition);
    struct slice last = SLICE_NULL;
    for (size_t i = 0; i < r->partitions_n; i++) {
        c->report.partition[i] = r->partition[i];
        if (!slice_eq(last,
                      r->partition[i].topic)) /* partitions of a topic mostly stand together */
            last = arena_copy(&c->report_arena, r->partition[i].topic);
        c->report.partition[i].topic = last;
    }
}

/* Any change of an existing topic's contract may have a guard that depends on its records. */
static bool changes_topic(const struct view *v, const struct request_document *d)
{
    const struct view_topic *t = view_topic_live(v, d->document->name);
    if (!t)
        return false;
    return !t->contract || !d->prepared ||
           memcmp(d->prepared->content, leaf_of(t)->content, DIGEST_BYTES) != 0;
}

static bool documents_want_report(const struct view *v, const struct request_apply *apply)
{
    for (size_t i = 0; i < apply->documents_n; i++) {
        const struct document *d = apply->documents[i].document;
        if (d->kind == DOCUMENT_WEBHOOK && !d->webhook.from_earliest)
            return true;
        if (d->kind == DOCUMENT_PRODUCER && relations_are_added(v, &d->producer))
            return true;
        if (d->kind == DOCUMENT_POLICY && d->policy.retention_max_ms >= 0)
            return true;
        if (d->kind == DOCUMENT_TOPIC && changes_topic(v, &apply->documents[i]))
            return true;
    }
    return false;
}

static bool is_compacted(const struct view *v, struct slice topic)
{
    const struct view_topic *t = view_topic_live(v, topic);
    return t && t->cleanup != CLEANUP_DELETE;
}

bool catalogue_wants_report(const struct catalogue *c, const struct request *r)
{
    const struct view *v = cat_view(c);
    switch (r->kind) {
    case REQUEST_APPLY:
        return r->apply.prune || documents_want_report(v, &r->apply);
    case REQUEST_CUT:
        return true;
    case REQUEST_DELETE:
        return r->deletion.kind == DOCUMENT_TOPIC;
    case REQUEST_PARTITIONS_ADD:
        return is_compacted(v, r->name);
    case REQUEST_SUBJECT:
        return view_compacted_topic_of(v, r->subject) != NULL;
    default:
        return false;
    }
}

static void older_nodes_set(struct older_nodes *older, const int32_t *id, size_t n)
{
    older->n = n < CATALOGUE_NODES_MAX ? n : CATALOGUE_NODES_MAX;
    if (older->n)
        memcpy(older->id, id, older->n * sizeof *id);
    older->known = true;
}

void catalogue_allow_levels_to(struct catalogue *c, enum view_level level, const int32_t *behind,
                               size_t n)
{
    for (; level > VIEW_LEVEL_FIRST; level--)
        older_nodes_set(&c->below_level[level], behind, n);
}

void catalogue_allow_level(struct catalogue *c, const int32_t *behind, size_t n)
{
    catalogue_allow_levels_to(c, VIEW_LEVEL_LAST, behind, n);
}

void catalogue_set_without_history(struct catalogue *c, bool without)
{
    c->without_history = without;
    c->is_offline |= without;
}

void catalogue_set_topics_may_exist(struct catalogue *c, bool may_exist)
{
    c->topics_may_exist = may_exist;
}

void catalogue_set_tier_store(struct catalogue *c, bool configured)
{
    c->lacks_tier_store = !configured;
}

bool catalogue_has_subjects(const struct catalogue *c)
{
    return c->rows.later;
}

void catalogue_set_controller(struct catalogue *c, int32_t node_id)
{
    if (c->controller == node_id)
        return;
    c->controller = node_id;
    if (c->applying)
        return; /* the view that comes has it */
    struct touched nothing = {0};
    build_view(c, &nothing, NULL);
}

void catalogue_set_development(struct catalogue *c, const struct development *d)
{
    struct touched all = {.everything = true};
    c->development = d;
    build_view(c, &all, NULL);
}

uint64_t catalogue_version(const struct catalogue *c)
{
    return c->version;
}

uint64_t catalogue_applied_index(const struct catalogue *c)
{
    return c->applied;
}

uint64_t catalogue_rows_written(const struct catalogue *c)
{
    return c->rows.written;
}

struct audit_head catalogue_audit_head(const struct catalogue *c)
{
    return c->audit;
}

const struct view *catalogue_view(struct catalogue *c)
{
    return view_ref(&c->view->v);
}

void catalogue_digest(struct catalogue *c, uint8_t out[32])
{
    const uint64_t *digest = c->applying ? c->digest_before : c->rows.digest;
    for (int i = 0; i < 4; i++)
        be64_put(out + 8 * i, digest[i]);
}

/* --- snapshots -----------------------------------------------------------------------------------
 */

/* Behind SQLite's image, when a change is staged: be32 length and bytes of each part, then be64 id,
 * be64 length of all this, and the magic. */
#define STAGED_MAGIC "WRITPART"
enum { STAGED_TAIL_BYTES = 24 };

static void put_staged(const struct staged *s, struct bytes *out)
{
    size_t from = out->n;
    for (size_t i = 0; i < s->n; i++) {
        bytes_add_be32(out, (uint32_t)s->part[i].n);
        bytes_add_slice(out, bytes_slice(&s->part[i]));
    }
    bytes_add_be64(out, s->id);
    bytes_add_be64(out, out->n - from + 16);
    bytes_add_str(out, STAGED_MAGIC);
}

/* Takes them off the image; false: damaged. */
static bool take_staged(struct slice *image, struct staged *out)
{
    const uint8_t *end = slice_end(*image);
    if (image->n < STAGED_TAIL_BYTES || memcmp(end - 8, STAGED_MAGIC, 8) != 0)
        return true; /* none */
    uint64_t size = be64_get(end - 16), id = be64_get(end - 24);
    if (size > image->n || size < STAGED_TAIL_BYTES)
        return false;
    const uint8_t *p = end - size;
    for (end -= STAGED_TAIL_BYTES; p < end;) {
        if (end - p < 4)
            return false;
        size_t n = be32_get(p);
        if (n > (size_t)(end - p) - 4)
            return false;
        staged_add(out, id, out->n, slice_of(p + 4, n));
        p += 4 + n;
    }
    image->n -= size;
    return true;
}

void catalogue_snapshot(struct catalogue *c, struct bytes *out)
{
    ASSERT(!c->applying);
    head_store(c, c->rows.digest);
    sqlite3_int64 n = 0;
    unsigned char *image = sqlite3_serialize(c->rows.db, "main", &n, 0);
    ASSERT(image != NULL);
    bytes_add(out, image, (size_t)n);
    sqlite3_free(image);
    if (c->staged.n)
        put_staged(&c->staged, out);
}

/* An image as a connection of its own; NULL with the reason. The image is borrowed. */
static sqlite3 *open_image(struct slice image, struct err *err)
{
    sqlite3 *db = NULL;
    int flags =
        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_MEMORY | SQLITE_OPEN_NOMUTEX;
    size_t page = image.n < 512 ? 0 : (size_t)image.p[16] << 8 | image.p[17];
    if (page < 512 || image.n % page || memcmp(image.p, "SQLite format 3", 16) != 0) {
        err_set(err, ERR_CORRUPT, "the snapshot is not a catalogue image (%zu bytes)", image.n);
        return NULL;
    }
    int rc = sqlite3_open_v2(":memory:", &db, flags, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_deserialize(db, "main", (unsigned char *)(uintptr_t)image.p,
                                 (sqlite3_int64)image.n, (sqlite3_int64)image.n,
                                 SQLITE_DESERIALIZE_READONLY);
    sqlite3_stmt *st = NULL;
    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(db, "SELECT schema FROM head WHERE one=1", -1, &st, NULL);
    int step = rc == SQLITE_OK ? sqlite3_step(st) : SQLITE_ERROR;
    int found = step == SQLITE_ROW ? sqlite3_column_int(st, 0) : 0;
    sqlite3_finalize(st);
    if (found == CATALOGUE_SCHEMA_VERSION)
        return db;
    if (found)
        err_set(err, ERR_UNSUPPORTED,
                "the snapshot has catalogue schema %d, written by %s writ; this one reads schema "
                "%d only: start with an empty data directory, or with the program that wrote it",
                found, found < CATALOGUE_SCHEMA_VERSION ? "an older" : "a newer",
                CATALOGUE_SCHEMA_VERSION);
    else
        err_set(err, ERR_CORRUPT, "the snapshot cannot be read: %s",
                db ? sqlite3_errmsg(db) : "memory");
    sqlite3_close(db);
    return NULL;
}

/* The image's pages into the connection that the statements belong to. */
static int copy_image(sqlite3 *to, sqlite3 *from)
{
    sqlite3_backup *b = sqlite3_backup_init(to, "main", from, "main");
    if (!b)
        return SQLITE_ERROR;
    int rc = sqlite3_backup_step(b, -1);
    sqlite3_backup_finish(b);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* Does the image have the very tables that this program makes, with or without the later ones? */
static bool same_tables(const struct rows *image)
{
    struct rows own;
    rows_open(&own);
    if (image->later)
        rows_make_later(&own);
    if (image->newer)
        rows_make_newer(&own);
    static const char sql[] = "SELECT type||name||tbl_name||coalesce(sql,'') FROM sqlite_schema"
                              " ORDER BY name";
    sqlite3_stmt *a = NULL, *b = NULL;
    bool same = sqlite3_prepare_v2(image->db, sql, -1, &a, NULL) == SQLITE_OK &&
                sqlite3_prepare_v2(own.db, sql, -1, &b, NULL) == SQLITE_OK;
    while (same) {
        int x = sqlite3_step(a), y = sqlite3_step(b);
        same = x == y &&
               (x == SQLITE_DONE || slice_eq(rows_column_slice(a, 0), rows_column_slice(b, 0)));
        if (x != SQLITE_ROW)
            break;
    }
    sqlite3_finalize(a);
    sqlite3_finalize(b);
    rows_close(&own);
    return same;
}

/* Sums the rows of an image and compares with what was stored when it was taken. */
static int check_image(sqlite3 *db, struct err *err)
{
    struct rows rows = {.db = db};
    rows_find_later(&rows);
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(db, "PRAGMA quick_check(1)", -1, &st, NULL);
    bool sound = rc == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW &&
                 slice_eq_str(rows_column_slice(st, 0), "ok");
    sqlite3_finalize(st);
    if (!sound)
        return err_set(err, ERR_CORRUPT, "the snapshot is damaged: %s", sqlite3_errmsg(db));
    if (!same_tables(&rows))
        return err_set(err, ERR_CORRUPT,
                       "the snapshot's tables differ from those of this version of writ");
    uint64_t sum[4];
    rows_digest(&rows, sum);
    uint8_t text[DIGEST_BYTES];
    for (int i = 0; i < 4; i++)
        be64_put(text + 8 * i, sum[i]);
    st = rows_query(&rows, "SELECT digest FROM head");
    bool same = rows_step(st) && slice_eq(rows_column_slice(st, 0), slice_of(text, sizeof text));
    sqlite3_finalize(st);
    bytes_free(&rows.scratch);
    return same ? 0 : err_set(err, ERR_CORRUPT, "the snapshot's rows do not match its digest");
}

void catalogue_image_topics(struct slice image, catalogue_topic_visit *visit, void *arg)
{
    static const char *const queries[] = {"SELECT id, name FROM topic ORDER BY name",
                                          "SELECT id, name FROM topic ORDER BY name DESC"};
    struct staged staged = {0};
    struct err ignored;
    sqlite3 *db = take_staged(&image, &staged) ? open_image(image, &ignored) : NULL;
    for (size_t i = 0; db && i < sizeof queries / sizeof *queries; i++) { /* each stops at damage */
        sqlite3_stmt *st = NULL;
        size_t n = 0;
        int rc = sqlite3_prepare_v2(db, queries[i], -1, &st, NULL);
        while (rc == SQLITE_OK && n++ < 2 * (size_t)CATALOGUE_TOPICS_MAX &&
               sqlite3_step(st) == SQLITE_ROW) {
            struct slice bytes = rows_column_slice(st, 0);
            struct topic_id id;
            if (bytes.n != sizeof id.bytes)
                continue;
            memcpy(id.bytes, bytes.p, sizeof id.bytes);
            visit(arg, &id, rows_column_slice(st, 1));
        }
        sqlite3_finalize(st);
    }
    sqlite3_close(db);
    staged_free(&staged);
}

int catalogue_restore(struct catalogue *c, struct slice image, struct err *err)
{
    struct err local = {0};
    struct staged staged = {0};
    err = err ? err : &local;
    ASSERT(!c->applying);
    int rc = take_staged(&image, &staged)
                 ? 0
                 : err_set(err, ERR_CORRUPT, "the data after the snapshot is damaged");
    sqlite3 *from = rc ? NULL : open_image(image, err);
    rc = from ? check_image(from, err) : (int)err->code;
    if (rc == 0) {
        staged_free(&c->staged);
        c->staged = staged;
        staged = (struct staged){0};
        int copied = copy_image(c->rows.db, from);
        ASSERT(copied == SQLITE_OK);
        rows_find_later(&c->rows);
        head_load(c, c->rows.digest);
        struct touched all = {.everything = true};
        build_view(c, &all, NULL);
        journal_close(c);
        if (view_has_partner(cat_view(c)))
            journal_open(c);
    }
    sqlite3_close(from);
    staged_free(&staged);
    return rc;
}

/* One committed entry into the state. */
#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/outcome.h"
#include "catalogue/partition_rows.h"
#include "catalogue/standby/site_copy.h"
#include "catalogue/standby/site_journal.h"
#include "catalogue/standby/site_rows.h"

#include <stdio.h>

/* Texts that nobody may name any more. */
struct loose {
    uint8_t (*digest)[DIGEST_BYTES];
    size_t n, cap;
};

static void loose_add(struct loose *l, struct slice digest)
{
    if (digest.n != DIGEST_BYTES)
        return;
    MEM_ROOM(l->digest, l->n, l->cap, 8);
    memcpy(l->digest[l->n++], digest.p, DIGEST_BYTES);
}

static void loose_collect(struct catalogue *c, const struct loose *l, size_t i)
{
    struct row r = row_new(TABLE_TEXT);
    r.cell[TEXT_DIGEST].b = slice_of(l->digest[i], DIGEST_BYTES);
    if (text_used(c, r.cell[TEXT_DIGEST].b))
        return;
    rows_delete(&c->rows, &r);
    journal_note(c, &r);
}

/* --- a change in the making ----------------------------------------------------------------------
 */

enum phase { PHASE_CHECK, PHASE_WRITE, PHASE_TEXTS, PHASE_LEAVES, PHASE_VIEW, PHASE_END };
enum { VIEW_STEP = 2000 /* names */ };

struct applying {
    struct facts_reader reader; /* the entry */
    struct facts_head head;
    const struct request *prepared; /* borrowed */
    enum phase phase;
    size_t part;            /* whose writes are read; staged.n: the entry's own */
    struct facts_reader at; /* how far; owns the part that it reads */
    size_t done;            /* texts, or leaves */
    struct touched touched;
    struct loose loose;
    struct partition_rows partitions;
    bool written;         /* all but the end */
    bool is_unversioned;  /* a save that writes only such rows (rows.h) */
    uint64_t version;     /* that the change will have */
    struct result result; /* code: why it does not fit */
};

static void rewind_writes(struct applying *a)
{
    facts_reader_free(&a->at);
    a->part = 0;
    a->at = (struct facts_reader){0};
}

/* Opens what comes next of the parts, and at last the entry itself. */
static int open_next(struct catalogue *c, struct applying *a)
{
    struct facts_head head;
    struct err err;
    size_t parts = a->head.staged ? c->staged.n : 0;
    facts_reader_free(&a->at);
    if (a->part < parts)
        return facts_open(&a->at, bytes_slice(&c->staged.part[a->part++]), &head, &err) ? -1 : 1;
    if (a->part++ > parts)
        return 0;
    a->at = a->reader;
    a->at.raw = (struct bytes){0}; /* it stays the entry's */
    return 1;
}

/* 1: a fact; 0: the end; ERR_CORRUPT. */
static int next_write(struct catalogue *c, struct applying *a, struct fact *f)
{
    int rc = a->part ? facts_next(&a->at, f) : 0;
    while (rc == 0) {
        int opened = open_next(c, a);
        if (opened <= 0)
            return opened ? ERR_CORRUPT : 0;
        rc = facts_next(&a->at, f);
    }
    return rc;
}

/* Does each row stand where the decision saw it? 1: so far; 0, ERR_CONFLICT or ERR_CORRUPT. */
static int check_some(struct catalogue *c, struct applying *a, size_t work)
{
    struct fact f;
    int rc = 1;
    while (work-- && (rc = next_write(c, a, &f)) == 1) {
        a->is_unversioned &= f.op == FACT_CHECK || row_is_unversioned(&f.row);
        if (f.op == FACT_PUT_ANY || f.op == FACT_DELETE_ANY)
            continue;
        uint64_t rev = partition_rows_rev(c, &a->partitions, &f.row);
        if (f.op == FACT_EXISTS ? rev == 0 : rev != f.expected_rev)
            return ERR_CONFLICT;
    }
    return rc;
}

/* The view is made when the part that has the row is gone. */
static void keep_row(struct applying *a, struct row *r)
{
    for (unsigned i = 0; a->head.staged && i < r->table->cells_n; i++)
        if (r->table->column[i].type != 'i')
            r->cell[i].b = arena_copy(&a->touched.arena, r->cell[i].b);
}

/* Notes the texts that a row names and no longer will. */
static void loosen(struct catalogue *c, struct applying *a, const struct row *r, bool put)
{
    struct row old = *r;
    enum table_id id = r->table->id;
    if (put ? id != TABLE_SCHEMA || r->cell[SCHEMA_TEXT].b.n
            : id != TABLE_HISTORY && id != TABLE_SCHEMA && id != TABLE_PROPOSAL)
        return;
    if (!rows_get(&c->rows, &old, &c->scratch))
        return;
    if (id == TABLE_HISTORY) {
        loose_add(&a->loose, old.cell[HISTORY_SCHEMA].b);
        loose_add(&a->loose, old.cell[HISTORY_EXAMPLES].b);
    } else {
        loose_add(&a->loose, old.cell[id == TABLE_SCHEMA ? SCHEMA_TEXT : PROPOSAL_TEXT].b);
    }
}

static void write_one(struct catalogue *c, struct applying *a, struct fact *f)
{
    bool put = f->op == FACT_PUT || f->op == FACT_PUT_ANY;
    f->row.rev = row_is_unversioned(&f->row) ? c->applied : a->version;
    if (f->op == FACT_CHECK || f->op == FACT_EXISTS)
        return;
    loosen(c, a, &f->row, put && a->head.kind != REQUEST_SITE_COPY); /* it replaces any row */
    journal_note(c, &f->row);
    if (put)
        partition_rows_put(c, &a->partitions, &f->row);
    else
        rows_delete(&c->rows, &f->row);
    if (put && f->row.table->id == TABLE_PARTITION)
        keep_row(a, &f->row);
    touched_add(&a->touched, &f->row, put);
}

static bool write_some(struct catalogue *c, struct applying *a, size_t work)
{
    struct fact f;
    bool more = true;
    while (work-- && (more = next_write(c, a, &f) == 1))
        write_one(c, a, &f);
    arena_reset(&c->scratch);
    return more;
}

static void write_audit(struct catalogue *c, const struct facts_head *h, struct bytes *line)
{
    struct audit_entry e = {.time_ms = h->time_ms,
                            .principal = h->principal,
                            .action = h->action,
                            .target = h->target,
                            .result = SLICE_LIT("done"),
                            .correlation_id = h->correlation_id,
                            .catalogue_version = c->version,
                            .detail_json = h->detail.n ? h->detail : SLICE_NULL};
    struct bytes scratch = {0};
    audit_append(&c->audit, &e, line ? line : &scratch);
    bytes_free(&scratch);
}

static void write_idempotency(struct catalogue *c, const struct facts_head *h,
                              const struct result *out)
{
    struct row r = row_new(TABLE_IDEMPOTENCY);
    struct bytes packed = {0};
    outcome_pack(out, &h->result, &packed);
    r.rev = c->version;
    r.cell[IDEMPOTENCY_PRINCIPAL].b = h->principal;
    r.cell[IDEMPOTENCY_KEY].b = h->idempotency_key;
    r.cell[IDEMPOTENCY_REQUEST].b = h->request_digest;
    r.cell[IDEMPOTENCY_RESULT].b = bytes_slice(&packed);
    rows_put(&c->rows, &r);
    bytes_free(&packed);
}

/* The change as a whole: from here on everybody sees it. */
static void finish(struct catalogue *c, struct applying *a, struct result *out, struct bytes *line)
{
    const struct facts_head *h = &a->head;
    if (!a->is_unversioned) {
        c->version = a->version;
        write_audit(c, h, line);
    }
    out->code = ERR_OK;
    out->changed = true;
    out->version = c->version;
    result_from_wire(out, h->kind, &h->result);
    outcome_unpack_partitions(h->outcomes, out);
    snprintf(out->message, sizeof out->message, "%.*s", SLICE_FMT(h->message));
    if (h->body.n) {
        bytes_printf(&out->body, "{\"version\":%llu,", (unsigned long long)c->version);
        bytes_add_slice(&out->body, h->body);
    }
    if (h->idempotency_key.n)
        write_idempotency(c, h, out);
    build_view(c, &a->touched, a->prepared);
    if (!c->journal && view_has_partner(cat_view(c)))
        journal_open(c);
    if (h->kind == REQUEST_SITE_COPY || !site_copies(&cat_view(c)->site)) {
        site_copy_free(c->copy); /* of a former controller */
        c->copy = NULL;
    }
}

static void warn_size(struct catalogue *c)
{
    size_t n = catalogue_size_bytes(c);
    if (n > (size_t)CATALOGUE_STATE_MAX_BYTES / 4 * 3)
        log_event(LOG_WARN, "catalogue", "the state nears its limit", LOG_I("bytes", n),
                  LOG_I("limit", CATALOGUE_STATE_MAX_BYTES));
}

/* --- staged changes ------------------------------------------------------------------------------
 */

void staged_free(struct staged *s)
{
    for (size_t i = 0; i < s->n; i++)
        bytes_free(&s->part[i]);
    mem_free(s->part);
    *s = (struct staged){0};
}

void staged_add(struct staged *s, uint64_t id, uint64_t part, struct slice entry)
{
    if (part == 0) {
        staged_free(s);
        s->id = id;
    }
    if (s->id != id || s->n != part)
        return; /* it was given up: its end will not fit */
    s->part = mem_realloc(s->part, (s->n + 1) * sizeof *s->part);
    s->part[s->n] = (struct bytes){0};
    bytes_add_slice(&s->part[s->n++], entry);
}

static void take_part(struct catalogue *c, const struct facts_head *h, uint64_t writes,
                      struct slice entry)
{
    if (writes)
        staged_add(&c->staged, h->staged, h->staged_part, entry);
    else if (c->staged.id == h->staged)
        staged_free(&c->staged);
}

uint64_t catalogue_staged(const struct catalogue *c)
{
    return c->applying ? 0 : c->staged.id;
}

/* --- entries -------------------------------------------------------------------------------------
 */

static void misfit(struct catalogue *c, struct applying *a, int rc)
{
    outcome_set(&a->result, (enum err_code)rc, rc == ERR_CONFLICT ? "state.moved" : "entry.corrupt",
                "the catalogue moved between the decision and its entry (version %llu, now "
                "%llu)",
                (unsigned long long)a->head.base_version, (unsigned long long)c->version);
    a->phase = PHASE_END;
}

/* What can be said before a look at the writes. */
static void begin(struct catalogue *c, struct applying *a)
{
    const struct facts_head *h = &a->head;
    a->result.request_id = h->request_id;
    a->result.version = c->version;
    a->version = c->version + 1;
    a->is_unversioned = h->kind == REQUEST_RELATION_SAVE && h->idempotency_key.n == 0;
    arena_init(&a->touched.arena, 0);
    if (h->idempotency_key.n && outcome_recorded(c, h->kind, h->principal, h->idempotency_key,
                                                 h->request_digest, &a->result))
        a->phase = PHASE_END;
    else if ((h->strict && h->base_version != c->version) ||
             (h->staged && (h->staged != c->staged.id || h->staged_part != c->staged.n)))
        misfit(c, a, ERR_CONFLICT);
}

void catalogue_apply_begin(struct catalogue *c, uint64_t index, struct slice facts,
                           const struct request *prepared)
{
    ASSERT(index > c->applied && !c->applying);
    c->applied = index;
    struct applying *a = c->applying = MEM_NEW(struct applying);
    struct err err = {0};
    a->prepared = prepared;
    memcpy(c->digest_before, c->rows.digest, sizeof c->digest_before);
    rows_exec(&c->rows, "BEGIN");
    int rc = facts_open(&a->reader, facts, &a->head, &err);
    if (rc == ERR_UNSUPPORTED) {
        /* Nodes that skip what others write would be two clusters. */
        log_event(LOG_ERROR, "catalogue", "cannot apply", LOG_T("why", err.msg));
        ASSERT(rc != ERR_UNSUPPORTED);
    }
    a->phase = PHASE_END;
    if (rc != 0) {
        outcome_set(&a->result, (enum err_code)rc, "entry.corrupt", "%s", err.msg);
    } else if (a->head.part) {
        take_part(c, &a->head, a->reader.left, facts);
    } else {
        a->phase = PHASE_CHECK;
        begin(c, a);
    }
}

static void work_on(struct catalogue *c, struct applying *a, size_t work)
{
    switch (a->phase) {
    case PHASE_CHECK: {
        int rc = check_some(c, a, work);
        if (rc == 1)
            return;
        rewind_writes(a);
        if (rc == 0)
            a->phase = PHASE_WRITE;
        else
            misfit(c, a, rc);
        return;
    }
    case PHASE_WRITE:
        if (!write_some(c, a, work))
            a->phase = PHASE_TEXTS;
        return;
    case PHASE_TEXTS:
        for (; work && a->done < a->loose.n; work--)
            loose_collect(c, &a->loose, a->done++);
        if (a->done < a->loose.n)
            return;
        a->written = a->touched.everything;
        a->phase = a->written ? PHASE_END : PHASE_LEAVES;
        a->done = 0;
        touched_settle(&a->touched, cat_view(c));
        return;
    case PHASE_LEAVES:
        for (; work && a->done < a->touched.names_n; work--)
            build_leaf(c, &a->touched.name[a->done++], a->prepared);
        if (a->done == a->touched.names_n)
            a->phase = PHASE_VIEW;
        return;
    case PHASE_VIEW:
        a->written = a->touched.names_n - a->touched.built <= VIEW_STEP;
        if (a->written)
            a->phase = PHASE_END;
        else
            build_ahead(c, &a->touched, VIEW_STEP, a->prepared);
        return;
    case PHASE_END:
        return;
    }
}

static void end(struct catalogue *c, struct applying *a, struct result *out, struct bytes *line)
{
    static const uint64_t unset[4];
    if (a->written)
        finish(c, a, &a->result, line);
    if (a->head.staged && !a->head.part && a->head.staged == c->staged.id)
        staged_free(&c->staged);
    head_store(c, unset);
    rows_exec(&c->rows, "COMMIT");
    arena_reset(&c->scratch);
    for (size_t i = 0; i < c->compiled_n; i++)
        schema_unref(c->compiled[i].schema);
    c->compiled_n = 0;
    if (c->prepared.n)
        map_free(&c->prepared);
    if (out)
        *out = a->result;
    else
        result_free(&a->result);
    a->result = (struct result){0};
    if (!a->is_unversioned)
        warn_size(c);
    applying_free(c);
}

void applying_free(struct catalogue *c)
{
    struct applying *a = c->applying;
    if (!a)
        return;
    rewind_writes(a);
    facts_reader_free(&a->reader);
    touched_free(&a->touched);
    if (c->making)
        view_unref(&c->making->v);
    c->making = NULL;
    mem_free(a->loose.digest);
    result_free(&a->result);
    mem_free(a);
    c->applying = NULL;
}

bool catalogue_apply_more(struct catalogue *c, size_t work, struct result *out,
                          struct bytes *audit_line)
{
    struct applying *a = c->applying;
    if (a->phase != PHASE_END) {
        work_on(c, a, work);
        return true;
    }
    end(c, a, out, audit_line);
    return false;
}

bool catalogue_is_applying(const struct catalogue *c)
{
    return c->applying != NULL;
}

void catalogue_apply(struct catalogue *c, uint64_t index, struct slice facts,
                     const struct request *prepared, struct result *out, struct bytes *audit_line)
{
    catalogue_apply_begin(c, index, facts, prepared);
    while (catalogue_apply_more(c, SIZE_MAX, out, audit_line))
        ;
}

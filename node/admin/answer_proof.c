/* The contents of the two statements of a proof. The API signs them (api/proofs.c). Each handler
 * collects its input in the reply's body, and continues on the ledger thread. */
#include "admin/internal.h"

#include "admit/admit.h"
#include "auditstore/audit_index.h"
#include "base/mem.h"
#include "broker/stored_batch.h"
#include "catalogue/proofs/evidence.h"
#include "policy/delivery/quarantine.h"
#include "policy/foreign_signature.h"
#include "proof/proof.h"

#include <unistd.h>

enum { AUDIT_PIECE_BYTES = 1 << 20 };

static struct bytes take_body(struct ask *a)
{
    struct bytes body = a->reply->body;
    a->reply->body = (struct bytes){0};
    return body;
}

/* The record may be older than the contract's framing, so the verifier chooses among them. */
static void put_schemas(const struct ask *a, const struct judge_record *r, struct json_writer *w)
{
    const struct view *v = a->question->view;
    const struct view_topic *origin = view_topic_by_name(v, a->question->record.origin);
    json_name(w, "schemas");
    json_begin_object(w);
    for (enum framing f = FRAMING_NONE; f <= FRAMING_HEADER; f++)
        view_put_record_schema(v, origin, f, r, proof_schema_member(f), w);
    json_end_object(w);
}

static void put_record(const struct ask *a, const struct admit_cursor *c)
{
    struct sign_header *header = mem_zalloc((size_t)c->record.headers_count, sizeof *header);
    struct sign_record r = {.key = c->record.key, .value = c->record.value, .headers = header};
    struct wire_header_iter it;
    struct wire_record_header h;
    struct json_writer w;
    wire_header_iter_init(&it, &c->record);
    while (wire_header_next(&it, &h))
        header[r.headers_n++] = (struct sign_header){h.key, h.value};
    json_writer_init(&w, &a->reply->body);
    json_begin_object(&w);
    json_member_text(&w, "topic", a->question->record.topic);
    json_member_int(&w, "partition", a->question->record.partition);
    json_member_int(&w, "offset", a->question->record.offset);
    bool stamped = (c->batch.attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0;
    int64_t time_ms =
        stamped ? c->batch.max_timestamp : wire_record_timestamp(&c->batch, &c->record);
    proof_put_record(&w, &r, time_ms);
    r.topic = a->question->record.origin;
    const struct view_topic *origin = view_topic_by_name(a->question->view, r.topic);
    if (origin != NULL && foreign_signature_is_ignored(origin->contract, &r))
        json_member_bool(&w, "signature_ignored", true);
    const struct view_topic *t = view_topic_by_name(a->question->view, a->question->record.topic);
    bool copied =
        t && link_has_copied(t->link, a->question->record.partition, a->question->record.offset);
    if (copied)
        json_member_bool(&w, "copied", true);
    json_member_bool(&w, "append_time", stamped && !copied);
    json_member_bool(&w, "redriven",
                     c->batch.producer_id >= QUARANTINE_PRODUCER_ID &&
                         slice_eq(a->question->record.topic, a->question->record.origin));
    put_schemas(a, &(struct judge_record){r.key, r.value, header, r.headers_n, time_ms, 0}, &w);
    json_end_object(&w);
    mem_free(header);
}

static int find_record(struct ask *a, struct ledger *l, struct err *err)
{
    struct bytes batch = take_body(a);
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_cursor c;
    int64_t offset = a->question->record.offset;
    int rc = 0;
    (void)l;
    if (!admit_cursor_open(&c, scratch, 0, bytes_slice(&batch)) || !wire_batch_crc_ok(&c.batch))
        rc = err_set(err, ERR_CORRUPT, "the stored record is damaged: run writ scrub");
    else if ((c.batch.attributes & WIRE_BATCH_CONTROL) != 0 || offset < c.batch.base_offset ||
             offset > wire_batch_last_offset(&c.batch) ||
             !admit_cursor_at(&c, (int32_t)(offset - c.batch.base_offset)))
        rc = err_set(
            err, ERR_NOT_FOUND,
            "there is no record at this offset: it was compacted, quarantined, erased or skipped "
            "as damaged, or is the marker of a transaction");
    else
        put_record(a, &c);
    admit_scratch_free(scratch);
    bytes_free(&batch);
    return rc;
}

static void with_batch(void *arg, const struct err *err)
{
    if (err)
        ask_done(arg, err);
    else
        ask_ledger(arg, find_record);
}

static void drop(void *arg)
{
    flight_drop(((struct ask *)arg)->flight);
}

static void with_broker(void *arg, struct broker *b)
{
    struct ask *a = arg;
    const struct api_record *q = &a->question->record;
    if (b == NULL)
        drop(a);
    else
        broker_stored_batch(b, &(struct stored_batch_request){.topic = q->topic,
                                                              .partition = q->partition,
                                                              .offset = q->offset,
                                                              .out = &a->reply->body,
                                                              .done = with_batch,
                                                              .dropped = drop,
                                                              .arg = a});
}

void answer_record_statement(struct ask *a)
{
    flight_count_reads(a->flight, a->question->record.topic);
    runtime_ask_broker(a->config->runtime, with_broker, a);
}

static int read_audit(int dir_fd, struct proof_evidence *e, uint64_t last, struct err *err)
{
    struct bytes piece = {0};
    uint64_t seq = 0;
    int rc;
    do {
        bytes_clear(&piece);
        rc = auditlog_range(dir_fd, seq + 1, AUDIT_PIECE_BYTES, &piece, err);
        for (size_t at = 0; rc == 0 && at < piece.n && seq < last; seq++) {
            struct slice line = slice_of(piece.p + at, piece.n - at);
            line.n = (size_t)(slice_find(line, '\n') - line.p);
            rc = proof_evidence_add(e, line, err);
            at += line.n + 1;
        }
    } while (rc == 0 && piece.n > 0 && seq < last);
    bytes_free(&piece);
    return rc;
}

static int take_indexed(void *e, const struct audit_head *before, struct slice line,
                        struct err *err)
{
    proof_evidence_skip(e, before, 0);
    return proof_evidence_add(e, line, err);
}

/* Without a ledger, it reads the whole log. */
static int read_log(struct ledger *l, int dir_fd, size_t copy, struct proof_evidence *e,
                    uint64_t last, struct err *err)
{
    if (l == NULL)
        return read_audit(dir_fd, e, last, err);
    struct audit_lookup lookup[PROOF_LOOKUPS_MAX];
    struct audit_selection s = {.copy = copy,
                                .lookup = lookup,
                                .lookups_n = proof_evidence_lookups(e, lookup),
                                .limit = PROOF_ENTRIES_MAX,
                                .last_seq = last,
                                .take = take_indexed,
                                .arg = e};
    bool ok = audit_index_select(l, dir_fd, &s);
    proof_evidence_skip(e, &s.head, s.omitted);
    return ok ? 0 : ERR_IO;
}

struct evidence_heads {
    struct audit_head own;
    struct audit_copies copies;
};

static int write_evidence(struct ask *a, struct ledger *l, const struct evidence_heads *heads,
                          struct slice catalogue, struct err *err)
{
    struct proof_evidence *e = proof_evidence_new(&a->question->evidence, catalogue);
    int rc = e != NULL ? 0 : err_set(err, ERR_CORRUPT, "the topic's history cannot be read");
    for (size_t i = heads->copies.n; i > 0 && rc == 0; i--) {
        const struct audit_copy *copy = &heads->copies.copy[i - 1];
        int fd = audit_site_open(a->config->folder->dir_fd, copy->name, err);
        proof_evidence_begin_site(e, copy->name);
        rc = fd < 0 ? ERR_UNAVAILABLE : read_log(l, fd, i, e, copy->head.seq, err);
        rc = rc != 0 ? rc : proof_evidence_end_site(e, &copy->head, err);
        if (fd >= 0)
            close(fd);
    }
    if (rc == 0)
        rc = read_log(l, a->config->folder->dir_fd, 0, e, heads->own.seq, err);
    if (rc == 0)
        rc = proof_evidence_write(e, &heads->own, &a->reply->body, err);
    proof_evidence_free(e);
    return rc;
}

static int select_evidence(struct ask *a, struct ledger *l, struct err *err)
{
    struct bytes input = take_body(a);
    struct evidence_heads heads;
    memcpy(&heads, input.p, sizeof heads);
    struct slice catalogue = slice_from(bytes_slice(&input), sizeof heads);
    int rc = write_evidence(a, l, &heads, catalogue, err);
    if (rc == ERR_IO) /* the index cannot be used */
        rc = write_evidence(a, NULL, &heads, catalogue, err);
    bytes_free(&input);
    return rc;
}

static void with_catalogue(void *arg, struct catalogue *c)
{
    struct ask *a = arg;
    struct evidence_heads heads = {.own = catalogue_audit_head(c)};
    catalogue_audit_copies(c, &heads.copies);
    bytes_add(&a->reply->body, &heads, sizeof heads);
    catalogue_evidence(c, a->question->evidence.topic, a->question->evidence.kid,
                       control_catalogue_is_current(a->control), &a->reply->body);
    ask_ledger(a, select_evidence);
}

void answer_evidence_statement(struct ask *a)
{
    control_call(a->control, with_catalogue, a);
}

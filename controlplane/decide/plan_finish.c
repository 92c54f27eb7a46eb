/* Turns a plan into its response and, if it changes something, into the entry that is proposed. */
#include "decide/decisions.h"
#include "decide/plan_waiting.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "decide/plan_audit.h"
#include "decide/plan_caller.h"
#include "decide/plan_size.h"

#include <stdio.h>

/* Everything of the body after `{"version":N,`. */
static void write_body(struct plan *p, bool changed, struct bytes *out)
{
    bytes_printf(out,
                 "\"changed\":%s,\"dry_run\":%s,\"summary\":{\"created\":%zu,\"updated\":%zu,"
                 "\"deleted\":%zu,\"unchanged\":%zu},\"changes\":[%.*s%s%.*s],\"violations\":",
                 changed ? "true" : "false", p->r->dry_run ? "true" : "false", p->created,
                 p->updated, p->deleted, p->unchanged, SLICE_FMT(bytes_slice(&p->changes)),
                 p->changes.n && p->same.n ? "," : "", SLICE_FMT(bytes_slice(&p->same)));
    struct json_writer w;
    json_writer_init(&w, out);
    document_errors_write(&p->out->violations, &w);
    bytes_printf(out, ",\"impact\":[%.*s]", SLICE_FMT(bytes_slice(&p->impact)));
    if (p->impacts > CATALOGUE_IMPACTS_MAX)
        bytes_printf(out, ",\"impact_omitted\":%zu", p->impacts - CATALOGUE_IMPACTS_MAX);
    w.depth = 1; /* the object is already open */
    w.need_comma = true;
    if (p->weaknesses.n)
        bytes_printf(out, ",\"weaknesses\":[%.*s]", SLICE_FMT(bytes_slice(&p->weaknesses)));
    if (p->notices.n)
        bytes_printf(out, ",\"notices\":[%.*s]", SLICE_FMT(bytes_slice(&p->notices)));
    if (p->access_report.n) /* its members join the plan's */
        bytes_printf(out, ",%.*s", (int)p->access_report.n - 2, p->access_report.p + 1);
    omissions_write(&p->omitted, &w);
    bytes_add_str(out, "}");
}

/* In the detail, and not beside it: nodes of every release make the same record of it. */
static void write_caller(const struct request *r, struct bytes *out)
{
    struct caller c = r->caller;
    struct json_writer w;
    if (plan_is_by_policy(r)) {
        bytes_add_str(out, ",\"registered_by\":");
        json_writer_init(&w, out);
        json_put_string(&w, caller_principal(&c));
    } else if (c.via == CALLER_LISTENER && !slice_eq(r->principal, caller_principal(&c))) {
        c.via = CALLER_NODE;
    }
    bytes_add_str(out, ",\"by\":");
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "via", caller_via_name(c.via));
    if (c.token[0])
        json_member_cstr(&w, "token", c.token);
    char *port = strrchr(c.address, ':');
    if (port)
        *port = 0;
    if (c.address[0])
        json_member_cstr(&w, "address", c.address);
    json_end_object(&w);
    if (!r->reason.n)
        return;
    bytes_add_str(out, ",\"reason\":");
    json_writer_init(&w, out);
    json_put_string(&w, r->reason);
}

static void write_detail(struct plan *p, struct bytes *out)
{
    bytes_printf(out, "{\"changes\":[%.*s]", SLICE_FMT(bytes_slice(&p->changes)));
    if (p->impact.n)
        bytes_printf(out, ",\"impact\":[%.*s]", SLICE_FMT(bytes_slice(&p->impact)));
    if (p->accepted.n)
        bytes_printf(out, ",\"accepted\":[%.*s]", SLICE_FMT(bytes_slice(&p->accepted)));
    if (p->digests.n)
        bytes_printf(out, ",\"contracts\":{%.*s}", SLICE_FMT(bytes_slice(&p->digests)));
    bytes_add_slice(out, bytes_slice(&p->detail));
    plan_audit_write(p, out);
    write_caller(p->r, out);
    bytes_add_str(out, "}");
}

static void final_body(struct plan *p, bool changed)
{
    bytes_clear(&p->out->body);
    bytes_printf(&p->out->body, "{\"version\":%llu,", (unsigned long long)p->c->version);
    if (p->r->kind == REQUEST_SUBJECT || p->r->kind == REQUEST_ERASURE_IMPORT ||
        (p->r->kind == REQUEST_RESTORE && p->r->restore.units.n))
        bytes_add_slice(&p->out->body, bytes_slice(&p->body));
    else
        write_body(p, changed, &p->out->body);
    if (p->r->kind == REQUEST_ERASE && p->r->dry_run) { /* its members join the plan's */
        p->out->body.p[p->out->body.n - 1] = ',';
        bytes_add_slice(&p->out->body, bytes_slice(&p->body));
    }
}

/* New replicas lie where nodes serve: nothing may have happened to these since it was looked at,
 * nor may it until the entry. Other changes come between the pieces of a decision, and between the
 * parts of its entry. */
static bool nodes_stand(struct plan *p)
{
    if (!(p->paused || p->facts.cuts_n) || !p->assign)
        return true;
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        struct row r = row_new(TABLE_NODE);
        r.cell[NODE_ID].i = p->v->node[i].id;
        facts_check(&p->facts, &r, rows_rev(&p->c->rows, &r));
    }
    return full_of(p->v)->parts.nodes == p->c->view->parts.nodes;
}

/* Rows that hang on nothing else: ids given, results remembered. */
static void put_bookkeeping(struct plan *p)
{
    if (p->next_schema_id) {
        struct row r = meta_row_named(schema_numbers_name(p, p->schema_context), p->next_schema_id,
                                      SLICE_LIT(""));
        facts_put(&p->facts, &r, p->schema_ids_rev);
    }
    if (p->policies_moved || p->policies_checked) {
        struct row r = meta_row(META_KEY_POLICIES, 0, SLICE_LIT(""));
        uint64_t rev = rows_rev(&p->c->rows, &r);
        if (p->policies_moved)
            facts_put(&p->facts, &r, rev);
        else
            facts_check(&p->facts, &r, rev);
    }
    struct row documents = meta_row(META_KEY_DOCUMENTS, 0, SLICE_LIT(""));
    if (p->r->if_version)
        facts_check(&p->facts, &documents, rows_rev(&p->c->rows, &documents));
    if (p->facts.documents)
        facts_put_any(&p->facts, &documents);
    if (p->r->idempotency_key.n == 0)
        return;
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM idempotency ORDER BY rev DESC"
                                               " LIMIT -1 OFFSET ?");
    sqlite3_bind_int(st, 1, CATALOGUE_IDEMPOTENCY_MAX - 1);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_IDEMPOTENCY, &r);
        facts_delete_any(&p->facts, &r);
    }
    sqlite3_finalize(st);
}

static void encode(struct plan *p, struct bytes *entry)
{
    struct bytes detail = {0}, body = {0}, outcomes = {0};
    uint8_t digest[DIGEST_BYTES];
    write_detail(p, &detail);
    if (p->r->kind == REQUEST_APPLY || p->r->kind == REQUEST_DELETE ||
        p->r->kind == REQUEST_LINK_COMMAND || p->r->kind == REQUEST_SITE_COMMAND ||
        (p->r->kind == REQUEST_UNDELETE && p->impact.n) ||
        (p->r->kind == REQUEST_CREDENTIALS && p->has_departures))
        write_body(p, true, &body);
    bytes_add_slice(&body, bytes_slice(&p->body));
    outcome_pack_partitions(p->out, &outcomes);
    put_bookkeeping(p);
    struct facts_head head = {
        .kind = p->r->kind,
        .strict = p->strict,
        .request_id = p->r->id,
        .base_version = p->c->version,
        .time_ms = p->r->now_ms,
        .principal = p->r->principal,
        .correlation_id = p->r->correlation_id,
        .action = slice_str(p->action),
        .target = p->target,
        .detail = bytes_slice(&detail),
        .message = slice_str(p->message ? p->message : ""),
        .body = bytes_slice(&body),
        .idempotency_key = p->r->idempotency_key,
        .result = {.number = p->waiting_change ? p->waiting_change : p->first_producer_id,
                   .topic_id = p->topic_id,
                   .node_id = p->node_id,
                   .broker_epoch = p->broker_epoch},
        .outcomes = bytes_slice(&outcomes),
    };
    if (p->r->idempotency_key.n) {
        outcome_request_digest(p->r, digest);
        head.request_digest = slice_of(digest, sizeof digest);
    }
    struct err err = {0};
    if (p->facts.cuts_n) {
        p->staged = head.staged = be64_get(p->r->random + 16) | 1;
        head.staged_part = p->facts.cuts_n;
    }
    if (facts_encode(&head, &p->facts, entry, &err) != 0)
        outcome_set(p->out, err.code, "entry.too-large", "%s", err.msg);
    else
        plan_check_size(p, p->staged ? entry->n + p->facts.ops.n / 2 : entry->n);
    if (p->out->code != ERR_OK)
        bytes_clear(entry);
    bytes_free(&detail);
    bytes_free(&body);
    bytes_free(&outcomes);
}

void plan_finish(struct plan *p, struct bytes *entry)
{
    struct result *out = p->out;
    if (out->code == ERR_OK && p->next_schema_id - 1 > INT32_MAX)
        outcome_set(out, ERR_LIMIT, "limit.schemas", "no schema ids are left");
    if (out->code != ERR_OK || !waiting_settle(p))
        return;
    bool changed = p->facts.ops_n > 0;
    if (out->violations.n) {
        plan_omit(p, OMITTED_EXACTLY, "violations", SLICE_NULL, out->violations.omitted);
        const char *note = p->pending_note;
        outcome_set(out, ERR_INVALID, "violations", "%zu violation%s: nothing was changed%s%s",
                    out->violations.n, out->violations.n == 1 ? "" : "s", note ? "; " : "",
                    note ? note : "");
        final_body(p, false);
        return;
    }
    if (!changed) {
        snprintf(out->message, sizeof out->message,
                 "nothing to change: the catalogue (version %llu) already matches",
                 (unsigned long long)p->c->version);
        final_body(p, false);
        return;
    }
    if (!nodes_stand(p)) {
        outcome_set(out, ERR_CONFLICT, "state.moved", "the set of nodes changed: try again");
        return;
    }
    encode(p, entry); /* a plan too: what is too large is told now, not at the apply */
    if (out->code == ERR_OK && p->r->dry_run) {
        bytes_clear(entry);
        out->changed = true;
        snprintf(out->message, sizeof out->message, "%zu to create, %zu to update, %zu to delete",
                 p->created, p->updated, p->deleted);
        final_body(p, true);
    }
}

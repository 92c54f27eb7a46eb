/* The response to a request that sends records, in Writ's form and in those of the REST Proxy. */
#include "base/http_message.h"
#include "base/json_write.h"
#include "events/send/request.h"

#include "base/codec.h"
#include "base/json.h"

#include <stdio.h>

static bool has_failed(const struct send_record *r)
{
    return r->state == SEND_FAILED || r->state == SEND_IN_DOUBT;
}

/* The failure that determines the status: the first one that a retry may resolve, else the first.
 */
static const struct send_record *worst_record(const struct send_request *q)
{
    const struct send_record *worst = NULL;
    for (size_t i = 0; i < q->records_n; i++) {
        const struct send_record *r = &q->record[i];
        if (has_failed(r) && r->problem->status == 503)
            return r;
        if (has_failed(r) && !worst)
            worst = r;
    }
    return worst;
}

/* ---- Writ's form ---- */

static bool splitting_may_help(const struct send_request *q, const struct send_problem *problem)
{
    return q->has_whole_array && q->records_n == 1 &&
           ((slice_eq_str(problem->code, "payload.invalid") && problem->path.n == 0) ||
            slice_eq_str(problem->code, "record.too-large") ||
            slice_eq_str(problem->code, "record.invalid"));
}

static void put_verdict(struct json_writer *w, const struct send_request *q,
                        const struct send_problem *problem)
{
    struct bytes detail = {0};
    if (splitting_may_help(q, problem))
        bytes_printf(
            &detail,
            "%.*s; to store each element of the array as a record, add split=true to the query",
            SLICE_FMT(problem->detail));
    json_member_string(w, "code", problem->code);
    json_member_string(w, "path", problem->path);
    if (problem->rule.n > 0)
        json_member_string(w, "rule", problem->rule);
    json_member_string(w, "detail", detail.n ? bytes_slice(&detail) : problem->detail);
    bytes_free(&detail);
}

static void put_outcome(struct json_writer *w, const struct send_record *r)
{
    json_begin_object(w);
    if (r->state == SEND_STORED || r->state == SEND_DUPLICATE) {
        json_member_known(w, "partition", r->partition);
        json_member_known(w, "offset", r->offset);
    } else {
        json_member_int(w, "status", has_failed(r) ? r->problem->status : 202);
    }
    if (r->state == SEND_DUPLICATE)
        json_member_bool(w, "duplicate", true);
    if (r->state == SEND_QUARANTINED)
        json_member_bool(w, "quarantined", true);
    if (r->state == SEND_IN_DOUBT)
        json_member_bool(w, "in_doubt", true);
    if (r->problem && r->state == SEND_STORED) {
        json_name(w, "violation");
        json_begin_object(w);
        put_verdict(w, r->request, r->problem);
        json_end_object(w);
    } else if (r->problem) {
        put_verdict(w, r->request, r->problem);
    }
    json_end_object(w);
}

static void put_problem(struct json_writer *w, const struct send_request *q,
                        const struct send_problem *problem)
{
    char type[96];
    (void)snprintf(type, sizeof type, "urn:writ:problem:%.*s", SLICE_FMT(problem->code));
    json_member_cstr(w, "type", type);
    json_member_cstr(w, "title", http_status_phrase(problem->status));
    json_member_int(w, "status", problem->status);
    put_verdict(w, q, problem);
}

static void respond_native(const struct send_request *q, struct json_writer *w,
                           struct send_response *out)
{
    const struct send_record *worst = q->problem.status ? NULL : worst_record(q);
    const struct send_problem *problem = q->problem.status ? &q->problem
                                         : worst           ? worst->problem
                                                           : NULL;
    size_t stored_n = 0;
    out->status = problem ? problem->status : 200;
    out->content_type = problem ? "application/problem+json" : "application/json";
    json_begin_object(w);
    if (problem)
        put_problem(w, q, problem);
    if (!q->problem.status) {
        json_name(w, "records");
        json_begin_array(w);
        for (size_t i = 0; i < q->records_n; i++) {
            put_outcome(w, &q->record[i]);
            stored_n += q->record[i].state == SEND_STORED || q->record[i].state == SEND_DUPLICATE;
        }
        json_end_array(w);
    }
    if (worst) {
        json_member_int(w, "index", worst - q->record);
        json_member_int(w, "stored", (int64_t)stored_n);
    }
    if (!problem && stored_n < q->records_n)
        out->status = 202;
    json_end_object(w);
}

/* ---- The REST Proxy's forms ---- */

static void put_message(struct json_writer *w, const char *name, const struct send_problem *problem)
{
    struct bytes text = {0};
    if (problem && problem->path.n > 0)
        bytes_printf(&text, "%.*s at %.*s: ", SLICE_FMT(problem->code), SLICE_FMT(problem->path));
    else if (problem && !send_detail_has_code(problem->detail, problem->code))
        bytes_printf(&text, "%.*s: ", SLICE_FMT(problem->code));
    bytes_add_slice(&text, problem ? problem->detail : SLICE_LIT("quarantined"));
    json_member_string(w, name, bytes_slice(&text));
    bytes_free(&text);
}

static void put_error(struct json_writer *w, const struct send_problem *problem,
                      enum send_dialect dialect)
{
    int code = problem->status;
    if (dialect == SEND_PROXY_V2 && (code == 404 || code == 403 || code == 401))
        code = code * 100 + (slice_eq_str(problem->code, "partition.unknown") ? 2 : 1);
    json_member_int(w, "error_code", code);
    put_message(w, "message", problem);
}

static void put_v2_offset(struct json_writer *w, const struct send_record *r)
{
    enum { NOT_RETRIABLE = 1, RETRIABLE = 2 };
    bool stored = r->state == SEND_STORED || r->state == SEND_DUPLICATE;
    json_begin_object(w);
    json_member_known(w, "partition", stored ? r->partition : -1);
    json_member_known(w, "offset", r->offset);
    if (stored) {
        json_member_cstr(w, "error_code", NULL);
        json_member_cstr(w, "error", NULL);
    } else {
        json_member_int(w, "error_code",
                        has_failed(r) && r->problem->status == 503 ? RETRIABLE : NOT_RETRIABLE);
        put_message(w, "error", r->problem);
    }
    json_end_object(w);
}

/* Some clients look only at the status. It is 200 if some records are stored and the others are
 * invalid, because such a client would otherwise send the stored ones again. */
static void respond_v2(const struct send_request *q, struct json_writer *w,
                       struct send_response *out)
{
    const struct send_record *worst = worst_record(q);
    bool any_kept = false;
    for (size_t i = 0; i < q->records_n; i++)
        any_kept |= !has_failed(&q->record[i]);
    json_begin_object(w);
    if (worst && (worst->problem->status != 422 || !any_kept)) {
        out->status = worst->problem->status;
        put_error(w, worst->problem, SEND_PROXY_V2);
    }
    json_name(w, "offsets");
    json_begin_array(w);
    for (size_t i = 0; i < q->records_n; i++)
        put_v2_offset(w, &q->record[i]);
    json_end_array(w);
    json_member_known(w, "key_schema_id", q->schema_id[1] ? q->schema_id[1] : -1);
    json_member_known(w, "value_schema_id", q->schema_id[0] ? q->schema_id[0] : -1);
    json_end_object(w);
}

static void put_v3_data(struct json_writer *w, const char *name, const struct send_data *d,
                        int32_t schema_id)
{
    if (!d->bytes.p && !d->type)
        return;
    json_name(w, name);
    json_begin_object(w);
    if (d->type)
        json_member_cstr(w, "type", d->type);
    if (d->form != FORM_BYTES && schema_id)
        json_member_int(w, "schema_id", d->schema_id ? d->schema_id : schema_id);
    json_member_int(w, "size", (int64_t)d->bytes.n);
    json_end_object(w);
}

static void put_v3_report(struct json_writer *w, const struct send_record *r,
                          const struct send_input *in)
{
    json_begin_object(w);
    if (r->state == SEND_STORED || r->state == SEND_DUPLICATE) {
        json_member_int(w, "error_code", 200);
        json_member_string(w, "cluster_id", in->view->cluster_id);
        json_member_string(w, "topic_name", in->topic->name);
        json_member_int(w, "partition_id", r->partition);
        json_member_int(w, "offset", r->offset);
        json_member_time(w, "timestamp", r->time_ms);
        put_v3_data(w, "key", &r->key, r->request->schema_id[1]);
        put_v3_data(w, "value", &r->value, r->request->schema_id[0]);
    } else {
        bool invalid = !has_failed(r) || r->problem->status == 422;
        json_member_int(w, "error_code", invalid ? 400 : r->problem->status);
        put_message(w, "message", r->problem);
    }
    json_end_object(w);
}

void send_respond(const struct send_request *r, const struct send_input *in,
                  struct send_response *out)
{
    struct json_writer w;
    *out = (struct send_response){.status = 200,
                                  .content_type = in->dialect == SEND_PROXY_V2
                                                      ? "application/vnd.kafka.v2+json"
                                                      : "application/json"};
    json_writer_init(&w, &out->body);
    if (in->dialect == SEND_NATIVE) {
        respond_native(r, &w, out);
    } else if (r->problem.status) {
        out->status = r->problem.status;
        json_begin_object(&w);
        put_error(&w, &r->problem, in->dialect);
        json_end_object(&w);
    } else if (in->dialect == SEND_PROXY_V2) {
        respond_v2(r, &w, out);
    } else {
        for (size_t i = 0; i < r->records_n; i++) {
            bytes_add_str(&out->body, i > 0 ? "\n" : "");
            json_writer_init(&w, &out->body);
            put_v3_report(&w, &r->record[i], in);
        }
    }
    bytes_add_u8(&out->body, '\n');
}

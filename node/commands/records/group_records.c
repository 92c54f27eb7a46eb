/* writ group records: asks the leader of each partition about a queue's unfinished records. */
#include "commands/records/read.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "commands/client/records.h"
#include "wire/error.h"

#include <inttypes.h>

enum { RECORDS_LISTED = 1000, MANAGE_TRIES = 50 };

struct unfinished {
    struct kafka k;
    struct wire_queue_manage_request request;
    struct bytes json, table;
    struct json_writer w;
    int64_t count;
    bool exists;
    struct bytes silent; /* the partitions that could not be reached, separated by commas */
};

static void unfinished_add(struct unfinished *u, const struct wire_queue_manage_record *r)
{
    json_begin_object(&u->w);
    json_member_int(&u->w, "partition", u->request.partition);
    json_member_int(&u->w, "offset", r->offset);
    json_member_string(&u->w, "state", r->state);
    json_member_int(&u->w, "attempts", r->attempts);
    json_member_string(&u->w, "reason", r->reason);
    json_member_time_if(&u->w, "due", r->due_ms >= 0, r->due_ms);
    json_end_object(&u->w);
    bytes_printf(&u->table, "%-10d %-12" PRId64 " %-9.*s %-9d %-25s %.*s\n", u->request.partition,
                 r->offset, SLICE_FMT(r->state), r->attempts,
                 r->due_ms >= 0 ? TIME_TEXT(r->due_ms) : "-", SLICE_FMT(r->reason));
    u->request.max_records--;
}

static int unfinished_ask(struct unfinished *u, struct err *err)
{
    const struct wire_queue_manage_request *req = &u->request;
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(&u->k, req->topic, req->partition, &node, err);
    if (rc == 0)
        rc = kafka_call(&u->k, node, WIRE_QUEUE_MANAGE, 0, req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_queue_manage_response *got = response;
    if (got->error_code == WIRE_E_GROUP_AUTHORIZATION_FAILED)
        return err_set(err, ERR_DENIED, "you need the read permission on the group");
    if (got->error_code == WIRE_E_NOT_LEADER_OR_FOLLOWER && kafka_has_other_primary(&u->k))
        return err_set(err, ERR_CONFLICT, "queues are served only by the primary site");
    if (got->error_code != 0)
        return kafka_error_of("read", got->error_code, "topic", req->topic, req->partition, err);
    u->exists |= got->exists;
    u->count += got->count;
    for (int32_t i = 0; i < got->records_n; i++)
        unfinished_add(u, &got->records[i]);
    return 0;
}

static int unfinished_ask_all(struct unfinished *u, struct err *err)
{
    struct wire_queue_manage_request *req = &u->request;
    struct err why = {0};
    int rc = kafka_metadata(&u->k, true, err);
    const struct wire_metadata_response_topic *t = rc == 0 ? kafka_topic(&u->k, req->topic) : NULL;
    int32_t end = t != NULL ? t->partitions_n : 0;
    if (req->offset >= 0 && req->partition < end)
        end = req->partition + 1;
    for (; rc == 0 && req->partition < end; req->partition++) {
        int64_t since_ms = 0;
        int tries = u->silent.n > 0 ? MANAGE_TRIES - 1 : 0; /* the cluster has had its time */
        do
            rc = unfinished_ask(u, err);
        while (++tries < MANAGE_TRIES && kafka_again(&u->k, rc, &since_ms));
        if (rc == ERR_UNAVAILABLE && req->offset < 0) {
            bytes_printf(&u->silent, "%s%d", u->silent.n > 0 ? ", " : "", req->partition);
            why = *err;
            rc = 0;
        }
    }
    if (rc == 0 && u->silent.n > 0)
        return err_set(err, ERR_UNAVAILABLE, "these partitions are not included: %s (%s)",
                       bytes_cstr(&u->silent), why.msg);
    if (rc == 0 && !u->exists)
        return err_set(err, ERR_NOT_FOUND, "the group has no queue on this topic or partition");
    if (rc == 0 && u->count == 0 && req->offset >= 0 && (req->retry || req->give_up))
        return err_set(err, ERR_CONFLICT, "the record is not %s",
                       req->retry ? "waiting" : "ready or waiting");
    return rc;
}

static int unfinished_options(struct cli *c, struct wire_queue_manage_request *req)
{
    const char *topic = cli_value(c, "topic"), *retry = cli_value(c, "retry"),
               *give_up = cli_value(c, "give-up"), *from = cli_value(c, "from"),
               *reason = cli_value(c, "message");
    const char *place = retry ? retry : give_up ? give_up : from;
    if (topic == NULL)
        return cli_usage(c, "--topic is required");
    if ((retry != NULL) + (give_up != NULL) + (from != NULL) > 1)
        return cli_usage(c, "give only one of --from, --retry and --give-up");
    *req = (struct wire_queue_manage_request){.group_id = slice_str(c->argument[0]),
                                              .topic = slice_str(topic),
                                              .offset = -1,
                                              .max_records = RECORDS_LISTED,
                                              .retry = retry != NULL,
                                              .give_up = give_up != NULL,
                                              .reason = slice_str(reason ? reason : "")};
    if (place == NULL || (retry != NULL && strcmp(retry, "all") == 0))
        return 0;
    struct slice rest = slice_str(place);
    req->partition = (int32_t)slice_take_int(&rest, INT32_MAX);
    if (req->partition >= 0 && slice_take(&rest, ":"))
        req->offset = slice_to_int(rest, INT64_MAX);
    return req->offset >= 0 ? 0 : cli_usage(c, "name a record as PARTITION:OFFSET");
}

static void unfinished_print(struct cli *c, struct unfinished *u)
{
    const char *what = u->request.retry     ? "due now"
                       : u->request.give_up ? "given up"
                                            : "unfinished";
    json_end_array(&u->w);
    json_member_int(&u->w, "count", u->count);
    json_end_object(&u->w);
    if (c->format != CLI_TABLE) {
        (void)output_value(c, bytes_slice(&u->json));
        return;
    }
    if (u->table.n > 0)
        (void)printf("%-10s %-12s %-9s %-9s %-25s REASON\n%s", "PARTITION", "OFFSET", "STATE",
                     "ATTEMPTS", "DUE", bytes_cstr(&u->table));
    (void)printf("%" PRId64 " %s %s\n", u->count, u->count == 1 ? "record is" : "records are",
                 what);
}

int group_records_run(struct cli *c)
{
    struct unfinished u = {0};
    struct err err = {0};
    int rc = unfinished_options(c, &u.request);
    json_writer_init(&u.w, &u.json);
    json_begin_object(&u.w);
    json_name(&u.w, "items");
    json_begin_array(&u.w);
    if (rc == 0)
        rc = kafka_open(&u.k, cli_nodes(c));
    if (rc == 0) {
        rc = unfinished_ask_all(&u, &err);
        if (rc == 0 || (u.exists && u.request.offset < 0)) /* some partitions have responded */
            unfinished_print(c, &u);
        if (rc != 0)
            rc = cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
    }
    kafka_close(&u.k);
    bytes_free(&u.json);
    bytes_free(&u.table);
    bytes_free(&u.silent);
    return rc;
}

/* writ transaction abort: by transactional id at the coordinator, or by offset in one partition. */
#include "commands/records/admin.h"

#include "cli/table.h"
#include "commands/records/transactions.h"

#include <stdlib.h>

enum { MARKERS_VERSION = 1 };

/* Sends an abort marker for one partition, or with `where` NULL for the coordinator alone. */
static int send_marker(struct transactions *t, int32_t node, const struct transaction *x,
                       struct wire_write_txn_markers_request_topic *where, struct err *err)
{
    struct wire_write_txn_markers_request_marker marker = {.producer_id = x->producer_id,
                                                           .producer_epoch = (int16_t)x->epoch,
                                                           .topics = where,
                                                           .topics_n = where != NULL,
                                                           .coordinator_epoch =
                                                               x->coordinator_epoch};
    struct wire_write_txn_markers_request req = wire_write_txn_markers_request_default;
    void *response = NULL;
    req.markers = &marker;
    req.markers_n = 1;
    int rc = kafka_call(&t->k, node, WIRE_WRITE_TXN_MARKERS, MARKERS_VERSION, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_write_txn_markers_response *got = response;
    if (got->markers_n != 1 || got->markers[0].topics_n != 1 ||
        got->markers[0].topics[0].partitions_n != 1)
        return err_set(err, ERR_CORRUPT, "the response of node %d has no result", node);
    int16_t code = got->markers[0].topics[0].partitions[0].error_code;
    if (code == WIRE_E_CLUSTER_AUTHORIZATION_FAILED)
        return err_set(err, ERR_DENIED, "you do not have the \"alter\" permission on the cluster");
    if (code == WIRE_E_INVALID_TXN_STATE || code == WIRE_E_INVALID_PRODUCER_EPOCH)
        return err_set(err, ERR_CONFLICT, "the transaction ended before it could be aborted");
    return where != NULL ? kafka_error(code, "topic", where->name, where->partition_indexes[0], err)
                         : kafka_error(code, "transactional id", x->id, -1, err);
}

/* ---- By transactional id ---- */

/* One attempt. *x is the transaction as it was first seen; *sent: a coordinator has accepted the
 * abort. Returns ERR_UNAVAILABLE until the transaction has ended. */
static int abort_id(struct transactions *t, struct slice id, struct transaction *x, bool *sent,
                    struct err *err)
{
    struct transaction now = {0};
    int rc = transactions_describe(t, id, &now, err);
    if (rc != 0)
        return rc;
    bool ongoing = slice_eq_str(now.state, "Ongoing"), first = x->id.p == NULL;
    if (first && !ongoing)
        return err_set(
            err, ERR_CONFLICT,
            "transactional id %.*s has no transaction that can be aborted; its state is %.*s",
            SLICE_FMT(id), SLICE_FMT(now.state));
    if (first)
        *x = now;
    bool same = now.producer_id == x->producer_id && now.epoch == x->epoch;
    if (ongoing && same && (!*sent || now.coordinator != x->coordinator)) {
        x->coordinator = now.coordinator;
        rc = send_marker(t, now.coordinator, x, NULL, err);
        *sent |= rc == 0;
        if (rc != 0)
            return rc;
    }
    if ((ongoing && same) || slice_starts(now.state, SLICE_LIT("Prepare")))
        return err_set(err, ERR_UNAVAILABLE,
                       "the transaction of %.*s has not ended yet; its state is %.*s. Check that "
                       "its partitions have leaders",
                       SLICE_FMT(id), SLICE_FMT(now.state));
    if (same && slice_eq_str(now.state, "CompleteCommit"))
        return err_set(err, ERR_CONFLICT, "the transaction committed before it could be aborted");
    if (!*sent && !slice_eq_str(now.state, "CompleteAbort"))
        return err_set(err, ERR_CONFLICT, "the transaction ended before it could be aborted");
    return 0;
}

/* ---- By offset ---- */

static int find_at(struct transactions *t, struct slice topic, int32_t partition, int64_t offset,
                   struct transaction *x, struct err *err)
{
    int rc = transactions_in_topic(t, topic, partition, err);
    for (size_t i = 0; rc == 0 && i < t->n; i++)
        if (t->item[i].start_offset == offset) {
            *x = t->item[i];
            return 0;
        }
    return rc != 0 ? rc
                   : err_set(err, ERR_NOT_FOUND,
                             "no open transaction starts at offset %lld of %.*s/%d; writ "
                             "transaction list --topic shows the start offsets",
                             (long long)offset, SLICE_FMT(topic), partition);
}

/* Each attempt looks up the transaction again, to avoid aborting a later one of the same
 * producer. */
static int abort_at(struct transactions *t, const struct cli *c, struct transaction *x,
                    struct err *err)
{
    int32_t node, partition = (int32_t)strtol(cli_value(c, "partition"), NULL, 10);
    struct wire_write_txn_markers_request_topic where = {.name = slice_str(cli_value(c, "topic")),
                                                         .partition_indexes = &partition,
                                                         .partition_indexes_n = 1};
    if (kafka_has_other_primary(&t->k))
        return err_set(err, ERR_CONFLICT, "transactions can be aborted only by the primary site");
    int rc =
        find_at(t, where.name, partition, strtoll(cli_value(c, "start-offset"), NULL, 10), x, err);
    if (rc == 0)
        rc = kafka_leader(&t->k, where.name, partition, &node, err);
    return rc != 0 ? rc : send_marker(t, node, x, &where, err);
}

/* ---- The command ---- */

static int check_options(const struct cli *c)
{
    const char *partition = cli_value(c, "partition"), *offset = cli_value(c, "start-offset");
    int given = cli_flag(c, "topic") + (partition != NULL) + (offset != NULL);
    if (given != (c->arguments_n > 0 ? 0 : 3))
        return cli_usage(
            c,
            "specify either a transactional id, or all of --topic, --partition and --start-offset");
    if (partition != NULL && !cli_is_number(partition))
        return cli_usage(c, "--partition must be a number, not \"%s\"", partition);
    if (offset != NULL && (*offset == '\0' || strspn(offset, "0123456789") != strlen(offset)))
        return cli_usage(c, "--start-offset must be a number, not \"%s\"", offset);
    return 0;
}

static int report(const struct cli *c, struct transaction *x)
{
    struct bytes json = {0};
    struct json_writer w;
    if (c->format == CLI_TABLE && c->arguments_n > 0)
        table_note("Aborted the transaction of %s (producer %lld).", c->argument[0],
                   (long long)x->producer_id);
    else if (c->format == CLI_TABLE)
        table_note("Aborted the transaction of producer %lld at offset %lld of %s/%d.",
                   (long long)x->producer_id, (long long)x->start_offset, cli_value(c, "topic"),
                   x->partition);
    if (c->format == CLI_TABLE)
        return 0;
    x->state = SLICE_LIT("CompleteAbort");
    json_writer_init(&w, &json);
    json_begin_object(&w);
    transaction_write(x, &w);
    json_end_object(&w);
    int rc = output_value(c, bytes_slice(&json));
    bytes_free(&json);
    return rc;
}

int transaction_abort_run(struct cli *c)
{
    struct transactions t;
    struct transaction x = {0};
    struct progress progress;
    struct err err = {0};
    int64_t since_ms = 0;
    bool sent = false;
    int rc = check_options(c);
    if (rc != 0)
        return rc;
    rc = transactions_open(&t, c);
    if (rc == 0) {
        progress_start(&progress, "aborting");
        do {
            rc = c->arguments_n > 0 ? abort_id(&t, slice_str(c->argument[0]), &x, &sent, &err)
                                    : abort_at(&t, c, &x, &err);
            progress_step(&progress, 0, 0);
        } while (kafka_again(&t.k, rc, &since_ms));
        progress_end(&progress);
        rc = transactions_fail(rc, &err);
    }
    if (rc == 0)
        rc = report(c, &x);
    transactions_close(&t);
    return rc;
}

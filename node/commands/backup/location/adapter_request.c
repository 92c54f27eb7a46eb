/* Single operations of a backup: their bookkeeping, the wording of their failures, and retries. */
#include "commands/backup/location/adapter.h"

#include "base/backoff.h"
#include "base/check.h"
#include "objectstore/s3/response.h"

#include <errno.h>
#include <stdio.h>

struct location_request *location_start(struct adapter *a, enum location_role role,
                                        struct tier_op *op)
{
    size_t id = 0;
    while (id < LOCATION_REQUESTS_MAX && a->request[id].role != ROLE_FREE)
        id++;
    ASSERT(id < LOCATION_REQUESTS_MAX);
    struct location_request *r = &a->request[id];
    *r = (struct location_request){.role = role, .op = op};
    (void)snprintf(r->name, sizeof r->name, "%s", op->name);
    op->id = id;
    a->executor->start(a->executor, op);
    return r;
}

void location_release(struct location_request *r)
{
    if (r->has_returned)
        tier_op_free(r->op);
    buf_unref(r->data);
    *r = (struct location_request){0};
}

void location_await_any(struct adapter *a)
{
    const struct tier_op *op = a->executor->next(a->executor);
    ASSERT(op->id < LOCATION_REQUESTS_MAX && a->request[op->id].op == op);
    struct location_request *r = &a->request[op->id];
    r->has_returned = true;
    if (r->role == ROLE_ABANDONED)
        location_release(r);
}

static int rejection(const struct adapter *a, const struct tier_op *op, struct err *err)
{
    const struct tier_cause *c = &op->cause;
    struct s3_error e = {.status = c->http_status};
    (void)snprintf(e.code, sizeof e.code, "%s", c->code);
    if (e.status == 404 && !s3_error_is(&e, "NoSuchBucket"))
        return err_set(err, ERR_NOT_FOUND, "%s/%s does not exist", a->where, op->name);
    enum err_code code = e.status == 412                                        ? ERR_CONFLICT
                         : e.status == 501 || s3_error_is(&e, "NotImplemented") ? ERR_UNSUPPORTED
                         : s3_error_is_transient(&e) || e.status / 100 == 2     ? ERR_UNAVAILABLE
                                                                                : ERR_DENIED;
    if (s3_error_is_wrong_region(&e))
        return err_set(err, code, "%s: the store responded with %d %s: %s", a->where, e.status,
                       e.code, c->text);
    return err_set(err, code, "%s/%s: the store responded with %d %s: %s", a->where, op->name,
                   e.status, e.code, c->text);
}

static int failure(const struct adapter *a, const struct tier_op *op, struct err *err)
{
    static const enum err_code by_status[TIER_STATUSES] = {
        [TIER_MISSING] = ERR_NOT_FOUND,       [TIER_DAMAGED] = ERR_CORRUPT,
        [TIER_UNAVAILABLE] = ERR_UNAVAILABLE, [TIER_SLOW] = ERR_UNAVAILABLE,
        [TIER_DENIED] = ERR_DENIED,           [TIER_FULL] = ERR_IO};
    const struct tier_cause *c = &op->cause;
    if (c->http_status != 0)
        return rejection(a, op, err);
    if (c->os_error != 0 && c->error == ERR_CORRUPT)
        return err_set(err, ERR_CORRUPT, "%s is damaged: %s", op->name, strerror(c->os_error));
    if (c->os_error != 0)
        return err_set(err, c->os_error == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s/%s: %s", a->where,
                       op->name, strerror(c->os_error));
    if (c->error == ERR_LIMIT || c->error == ERR_OK)
        return err_set(err, c->error != ERR_OK ? c->error : by_status[op->status], "%s/%s: %s",
                       a->where, op->name, c->text[0] != '\0' ? c->text : op->message);
    /* A server that does not speak HTTP says nothing about the file. */
    return err_set(err, c->error == ERR_CORRUPT ? ERR_DENIED : c->error, "%s", c->text);
}

int location_execute(struct adapter *a, struct tier_op *op, struct err *err)
{
    struct location_request *r = location_start(a, ROLE_AWAITED, op);
    while (!r->has_returned)
        location_await_any(a);
    r->op = NULL;
    location_release(r);
    return op->status == TIER_OK ? 0 : failure(a, op, err);
}

int location_retry(struct adapter *a, location_attempt *attempt, void *arg, struct err *err)
{
    struct tier_executor *e = a->executor;
    int rc = attempt(a, arg, err);
    int64_t since_ms = e->now_ms(e), pause_ms = LOCATION_PAUSE_FIRST_MS;
    bool is_reported = false;
    while (rc == ERR_UNAVAILABLE && a->is_bucket && !a->is_away &&
           e->now_ms(e) - since_ms < LOCATION_AWAY_MAX_MS) {
        if (!is_reported && e->now_ms(e) - since_ms >= LOCATION_AWAY_REPORTED_MS) {
            (void)fprintf(stderr, "Retrying for up to two minutes: %s\n", err->msg);
            is_reported = true;
        }
        e->pause(e, pause_ms);
        pause_ms = backoff_next_ms(pause_ms, LOCATION_PAUSE_FIRST_MS, LOCATION_PAUSE_MAX_MS);
        rc = attempt(a, arg, err);
    }
    a->is_away = rc == ERR_UNAVAILABLE;
    return rc;
}

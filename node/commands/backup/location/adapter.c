/* The blocking calls of a struct location. */
#include "commands/backup/location/adapter.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

_Static_assert((int)FILE_NAME_BYTES <= (int)TIER_OP_NAME_MAX, "every name fits an operation");

static int prepare_write(struct adapter *a, struct err *err)
{
    int rc = location_probe(a, err);
    return rc != 0 ? rc : location_flush(&a->location, err);
}

static int adapter_put(struct location *p, const char *name, struct slice data, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    int rc = prepare_write(a, err);
    if (rc == 0 && location_guard_of(a, name) != NULL)
        rc = location_confirm_written(a, err);
    if (rc != 0)
        return rc;
    struct buf *copy = buf_from(data.p, data.n);
    location_note_written(a, name, copy);
    rc = location_write(a, name, copy, err);
    buf_unref(copy);
    return rc;
}

static int read_into(struct adapter *a, struct location_reading *r, struct bytes *out,
                     struct err *err)
{
    if (strlen(r->name) >= TIER_OP_NAME_MAX)
        return err_set(err, ERR_INVALID, "a file's name can have at most %d bytes",
                       TIER_OP_NAME_MAX - 1);
    struct location_guard *g = location_guard_of(a, r->name);
    int rc = location_probe(a, err);
    if (rc == 0)
        rc = location_await_name(a, r->name, err);
    if (rc == 0)
        rc = location_retry(a, location_try_read, r, err);
    if (r->body != NULL && (rc == 0 || rc == ERR_CORRUPT)) {
        bytes_reserve(out, r->body->n + 1);
        bytes_add_slice(out, buf_bytes(r->body));
    }
    if (rc == 0 && g != NULL)
        g->known = r->version;
    buf_unref(r->body);
    return rc;
}

static int adapter_get(struct location *p, const char *name, size_t most, struct bytes *out,
                       struct err *err)
{
    struct location_reading r = {.name = name, .most_bytes = most};
    return read_into((struct adapter *)p, &r, out, err);
}

int location_get_known(struct location *p, const char *name, uint64_t size_bytes,
                       const char *sha256, struct bytes *out, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    struct location_reading r = {.name = name, .most_bytes = size_bytes, .sha256 = sha256};
    struct buf *ahead = location_take_expected(a, name);
    char digest[DIGEST_TEXT_BYTES];
    if (ahead != NULL)
        location_digest(buf_bytes(ahead), digest);
    bool is_intact = ahead != NULL && ahead->n == size_bytes && strcmp(digest, sha256) == 0;
    if (is_intact) {
        bytes_reserve(out, ahead->n + 1);
        bytes_add_slice(out, buf_bytes(ahead));
    }
    buf_unref(ahead);
    return is_intact ? 0 : read_into(a, &r, out, err);
}

static int adapter_remove(struct location *p, const char *name, struct err *err)
{
    struct adapter *a = (struct adapter *)p;
    int rc = prepare_write(a, err);
    location_forget_written(a, name);
    return rc != 0 || strlen(name) >= TIER_OP_NAME_MAX ? rc : location_delete(a, name, err);
}

static int adapter_list(struct location *p, const char *directory, location_visit *visit, void *arg,
                        struct err *err)
{
    struct buf *names = NULL;
    int rc = location_flush(p, err);
    if (rc == 0)
        rc = location_read_names((struct adapter *)p, directory, &names, err);
    struct slice rest = rc == 0 ? buf_bytes(names) : SLICE_NULL;
    for (const uint8_t *end; rest.n > 0 && (end = slice_find(rest, '\n')) != NULL;) {
        char name[FILE_NAME_BYTES];
        (void)snprintf(name, sizeof name, "%.*s", (int)(end - rest.p), (const char *)rest.p);
        visit(arg, name);
        rest = slice_from(rest, (size_t)(end - rest.p) + 1);
    }
    buf_unref(names);
    return rc;
}

static bool adapter_link(struct location *p, const char *name, const char *second)
{
    struct err ignored;
    struct tier_op *op = tier_op_new(TIER_OP_PUT, second);
    (void)snprintf(op->source, sizeof op->source, "%s", name);
    bool is_linked = location_flush(p, &ignored) == 0 &&
                     location_execute((struct adapter *)p, op, &ignored) == 0;
    tier_op_free(op);
    return is_linked;
}

static void adapter_guard(struct location *p, const char *name)
{
    struct adapter *a = (struct adapter *)p;
    ASSERT(a->guards_n < LOCATION_GUARDS_MAX);
    a->guard[a->guards_n++] = (struct location_guard){.name = name};
}

/* Writes that are still in flight belong to a run that has failed, and no manifest names them. */
static void adapter_close(struct location *p)
{
    struct adapter *a = (struct adapter *)p;
    location_expect_none(p);
    a->executor->close(a->executor);
    for (size_t i = 0; i < LOCATION_REQUESTS_MAX; i++)
        location_release(&a->request[i]);
    location_forget_all_written(a);
    map_free(&a->written);
    map_free(&a->expected_by_name);
    mem_free((void *)a->expected);
    mem_free(a->where);
    mem_free(a);
}

struct location *location_over(struct tier_executor *e, enum location_kind kind, const char *where,
                               bool writes)
{
    struct adapter *a = MEM_NEW(struct adapter);
    a->is_bucket = kind == LOCATION_IN_BUCKET;
    a->location = (struct location){.put = adapter_put,
                                    .get = adapter_get,
                                    .remove = adapter_remove,
                                    .list = adapter_list,
                                    .guard = a->is_bucket ? adapter_guard : NULL,
                                    .close = adapter_close,
                                    .link = a->is_bucket ? NULL : adapter_link};
    a->executor = e;
    a->where = mem_strdup(where);
    a->writes = writes;
    map_init(&a->written, 0);
    map_init(&a->expected_by_name, 0);
    return &a->location;
}

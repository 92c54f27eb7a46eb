/* Writes of a backup that the caller waits for. A bucket has no lock that a killed run could leave
 * behind; conditional writes of the guarded files detect concurrent writers. */
#include "commands/backup/location/adapter.h"

#include <sodium.h>
#include <stdio.h>

struct writing {
    const char *name;
    struct buf *data;
    struct location_version version; /* that the file gets */
    bool was_sent, was_read_back;
};

struct location_guard *location_guard_of(struct adapter *a, const char *name)
{
    for (size_t i = 0; i < a->guards_n; i++)
        if (strcmp(a->guard[i].name, name) == 0)
            return &a->guard[i];
    return NULL;
}

struct tier_op *location_new_write(const char *name, struct buf *data)
{
    struct tier_op *op = tier_op_new(TIER_OP_PUT, name);
    op->body = buf_ref(data);
    return op;
}

/* `expected` is the version that the file must have until then, or NULL. */
static int send_write(struct adapter *a, struct writing *w, const struct location_version *expected,
                      struct err *err)
{
    struct tier_op *op = location_new_write(w->name, w->data);
    if (expected != NULL) {
        op->condition = expected->etag[0] != '\0' ? TIER_IF_MATCH : TIER_IF_ABSENT;
        memcpy(op->etag, expected->etag, sizeof op->etag);
    }
    int rc = location_execute(a, op, err);
    memcpy(w->version.etag, op->etag, sizeof w->version.etag);
    w->was_sent = true;
    w->was_read_back = op->was_read_back;
    tier_op_free(op);
    return rc;
}

static int send_delete(struct adapter *a, const char *name, struct err *err)
{
    struct tier_op *op = tier_op_new(TIER_OP_DELETE, name);
    int rc = location_execute(a, op, err);
    if (rc == ERR_NOT_FOUND)
        rc = location_believe_missing(a, op, err);
    tier_op_free(op);
    return rc;
}

/* ---- the probe ---- */

/* A store may silently ignore conditions, so the test includes one that must fail. Others reject
 * every condition, or expect the ETag in a nonstandard form. */
static int test_conditions(struct adapter *a, struct writing *w, struct err *err)
{
    struct location_version version = {.etag = "\"00000000000000000000000000000000\""};
    int rc = send_write(a, w, &version, err);
    bool rejects = rc == ERR_CONFLICT;
    if (rejects && (rc = location_try_version(a, w->name, &version, err)) == 0)
        rc = send_write(a, w, &version, err);
    a->is_conditional = rejects && rc == 0;
    return rc == ERR_UNAVAILABLE ? rc : 0;
}

/* Uses a temporary object to test what the store and the credentials support. */
static int try_probe(struct adapter *a, void *writing, struct err *err)
{
    struct writing *w = writing;
    struct location_version read;
    struct err ignored;
    int rc = send_write(a, w, NULL, err);
    if (rc != 0)
        return rc == ERR_NOT_FOUND ? err_set(err, ERR_IO, "%s does not exist", a->where) : rc;
    rc = location_try_version(a, w->name, &read, err);
    if (rc == 0 && read.sha256[0] == '\0')
        rc = err_set(err, ERR_IO, "%s loses what is written", a->where);
    if (rc == 0 && w->version.etag[0] != '\0' && read.etag[0] != '\0')
        rc = test_conditions(a, w, err);
    (void)send_delete(a, w->name, &ignored);
    return rc;
}

int location_probe(struct adapter *a, struct err *err)
{
    char name[32];
    if (!a->is_bucket || !a->writes || a->is_probed)
        return 0;
    a->is_probed = true;
    (void)snprintf(name, sizeof name, "probe-%08x", randombytes_random());
    struct writing w = {.name = name, .data = buf_from("probe\n", 6)};
    int rc = location_retry(a, try_probe, &w, err);
    if (rc == 0 && !a->is_conditional)
        (void)fprintf(stderr,
                      "Warning: %s does not support conditional writes or sends no ETag. "
                      "Make sure that two runs of writ backup never overlap there.\n",
                      a->where);
    buf_unref(w.data);
    return rc;
}

/* ---- writing ---- */

static bool has_same_contents(const struct location_version *a, const struct location_version *b)
{
    return strcmp(a->sha256, b->sha256) == 0;
}

static int overtaken(const struct adapter *a, struct err *err)
{
    return err_set(err, ERR_CONFLICT,
                   "another run of writ backup has written to %s in the meantime; this run stops, "
                   "and the backup is intact",
                   a->where);
}

static int dropped(const struct adapter *a, const char *name, struct err *err)
{
    return err_set(err, ERR_UNAVAILABLE,
                   "%s/%s: the store has confirmed the write, but does not return what was written",
                   a->where, name);
}

/* Sends the write unless the file has changed; the result is then ERR_CONFLICT. */
static int send_guarded(struct adapter *a, const struct location_version *known, struct writing *w,
                        struct err *err)
{
    struct location_version now;
    if (a->is_conditional && (known->sha256[0] == '\0' || known->etag[0] != '\0')) {
        int rc = send_write(a, w, known, err);
        return rc == ERR_UNSUPPORTED ? send_write(a, w, NULL, err) : rc;
    }
    int rc = location_try_version(a, w->name, &now, err);
    if (rc != 0)
        return rc;
    return has_same_contents(&now, known) ? send_write(a, w, NULL, err) : overtaken(a, err);
}

static int try_guarded(struct adapter *a, struct location_guard *g, struct writing *w,
                       struct err *err)
{
    struct location_version now = {0};
    int sent = send_guarded(a, &g->known, w, err);
    if (!w->was_sent || (sent != 0 && sent != ERR_CONFLICT && sent != ERR_NOT_FOUND))
        return sent;
    if (sent == 0 && w->was_read_back) {
        g->known = w->version;
        return 0;
    }
    /* A request that is repeated after a lost response conflicts with its own first attempt. */
    int rc = location_try_version(a, w->name, &now, err);
    if (rc != 0)
        return rc;
    if (!has_same_contents(&now, &w->version))
        return sent == 0 && has_same_contents(&now, &g->known) ? dropped(a, w->name, err)
                                                               : overtaken(a, err);
    g->known = now;
    return 0;
}

static int try_write(struct adapter *a, void *writing, struct err *err)
{
    struct writing *w = writing;
    struct location_guard *g = location_guard_of(a, w->name);
    struct location_version now;
    if (g != NULL)
        return try_guarded(a, g, w, err);
    int rc = send_write(a, w, NULL, err);
    if (rc != 0 || !a->is_bucket || w->was_read_back)
        return rc;
    rc = location_try_version(a, w->name, &now, err);
    return rc == 0 && !has_same_contents(&now, &w->version) ? dropped(a, w->name, err) : rc;
}

int location_write(struct adapter *a, const char *name, struct buf *data, struct err *err)
{
    struct writing w = {.name = name, .data = data};
    if (a->is_bucket)
        location_digest(buf_bytes(data), w.version.sha256);
    int rc = location_retry(a, try_write, &w, err);
    return rc == ERR_NOT_FOUND ? ERR_IO : rc;
}

static int try_delete(struct adapter *a, void *name_pointer, struct err *err)
{
    const char *name = *(const char **)name_pointer;
    struct location_guard *g = location_guard_of(a, name);
    struct location_version now;
    int rc = g != NULL ? location_try_version(a, name, &now, err) : 0;
    if (rc != 0 || (g != NULL && !has_same_contents(&now, &g->known)))
        return rc;
    rc = send_delete(a, name, err);
    if (rc == 0 && g != NULL)
        g->known = (struct location_version){0};
    return rc;
}

int location_delete(struct adapter *a, const char *name, struct err *err)
{
    return location_retry(a, try_delete, (void *)&name, err);
}

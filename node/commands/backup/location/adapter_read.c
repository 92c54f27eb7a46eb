/* Reads of a backup. A run gives up a file that is missing or damaged, so such a result must come
 * from the store, and not from a proxy that responds in its place. A doubtful response is therefore
 * followed by a request with a known result, and then by the same request again. */
#include "commands/backup/location/adapter.h"

#include "base/codec.h"

#include <openssl/sha.h>
#include <stdio.h>

enum doubt {
    DOUBT_NONE,
    DOUBT_MISSING, /* status 403 or 404 without one of S3's codes */
    DOUBT_CONTENTS,
};

void location_digest(struct slice data, char out[LOCATION_DIGEST_BYTES])
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct bytes hex = {0};
    SHA256(data.p != NULL ? data.p : (const uint8_t *)"", data.n, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    (void)snprintf(out, LOCATION_DIGEST_BYTES, "%s", bytes_cstr(&hex));
    bytes_free(&hex);
}

struct tier_op *location_new_read(const char *name, uint64_t most_bytes)
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, name);
    op->is_whole = true;
    op->size_bytes = most_bytes < UINT32_MAX ? (uint32_t)most_bytes : UINT32_MAX;
    return op;
}

/* Whether the server returns anything for the name. Other failures are left in *rc. */
static bool is_served(struct adapter *a, const char *name, int *rc, struct err *err)
{
    struct tier_op *op = location_new_read(name, 0);
    int result = location_execute(a, op, err);
    tier_op_free(op);
    *rc = result == ERR_UNAVAILABLE ? result : 0;
    return result == 0 || result == ERR_LIMIT;
}

static int not_the_store(const struct adapter *a, const char *name, struct err *err)
{
    return err_set(err, ERR_UNAVAILABLE,
                   "%s/%s: the response does not come from the store; a proxy may be responding in "
                   "its place",
                   a->where, name);
}

static int believe_contents(struct adapter *a, const char *name, struct err *err)
{
    int rc;
    return is_served(a, "probe-absent", &rc, err) ? not_the_store(a, name, err) : rc;
}

static int believe_absence(struct adapter *a, const char *name, struct err *err)
{
    int rc = 0;
    if (a->names_missing || (a->has_manifest && !is_served(a, MANIFEST_DONE, &rc, err) && rc == 0))
        return not_the_store(a, name, err);
    return rc;
}

static bool lacks_code(const struct tier_op *op)
{
    return op->cause.http_status != 0 && op->cause.code[0] == '\0';
}

int location_believe_missing(struct adapter *a, const struct tier_op *op, struct err *err)
{
    return lacks_code(op) ? believe_absence(a, op->name, err) : 0;
}

/* Without the permission s3:ListBucket, Amazon reports a missing object as 403 AccessDenied. */
static int explain_denial(const struct adapter *a, const struct tier_op *op, struct err *err)
{
    if (op->cause.http_status != 403 ||
        (!lacks_code(op) && strcmp(op->cause.code, "AccessDenied") != 0))
        return ERR_DENIED;
    if (a->is_readable)
        return err_set(err, ERR_NOT_FOUND, "%s/%s does not exist", a->where, op->name);
    return err_set(err, ERR_DENIED,
                   "%s/%s: the store responded with 403 AccessDenied: either the permission "
                   "s3:GetObject is missing, or the object does not exist and s3:ListBucket is "
                   "missing",
                   a->where, op->name);
}

static int take_contents(struct location_reading *r, struct tier_op *op, enum doubt *doubt,
                         struct err *err)
{
    r->body = op->body;
    op->body = NULL;
    location_digest(buf_bytes(r->body), r->version.sha256);
    memcpy(r->version.etag, op->etag, sizeof r->version.etag);
    if (r->sha256 == NULL) { /* such files are JSON */
        bool is_markup = r->body->n > 0 && r->body->data[0] == '<';
        *doubt = op->etag[0] == '\0' || is_markup ? DOUBT_CONTENTS : DOUBT_NONE;
        return 0;
    }
    if (r->body->n == r->most_bytes && strcmp(r->sha256, r->version.sha256) == 0)
        return 0;
    *doubt = DOUBT_CONTENTS;
    return err_set(err, ERR_CORRUPT, "%s is damaged: its digest does not match the manifest",
                   r->name);
}

static int read_once(struct adapter *a, struct location_reading *r, enum doubt *doubt,
                     struct err *err)
{
    struct tier_op *op = location_new_read(r->name, r->most_bytes);
    buf_unref(r->body);
    r->body = NULL;
    r->version = (struct location_version){0};
    int rc = location_execute(a, op, err);
    *doubt = rc == ERR_LIMIT ? DOUBT_CONTENTS : DOUBT_NONE;
    a->is_readable |= rc == 0;
    if (rc == 0)
        rc = take_contents(r, op, doubt, err);
    else if (rc == ERR_DENIED)
        rc = explain_denial(a, op, err);
    if (rc == ERR_NOT_FOUND && lacks_code(op))
        *doubt = DOUBT_MISSING;
    a->location.is_absence_doubtful = *doubt == DOUBT_MISSING && op->cause.http_status == 404;
    a->names_missing |= rc == ERR_NOT_FOUND && op->cause.code[0] != '\0';
    tier_op_free(op);
    return rc;
}

int location_try_read(struct adapter *a, void *reading, struct err *err)
{
    struct location_reading *r = reading;
    enum doubt first, second;
    int rc = read_once(a, r, &first, err);
    if (a->is_bucket && first != DOUBT_NONE) {
        rc = first == DOUBT_MISSING ? believe_absence(a, r->name, err)
                                    : believe_contents(a, r->name, err);
        if (rc != 0)
            return rc;
        rc = read_once(a, r, &second, err);
        if (second != DOUBT_NONE && second != first)
            return not_the_store(a, r->name, err);
    }
    a->has_manifest |= rc == 0 && strcmp(r->name, MANIFEST_DONE) == 0;
    return rc;
}

int location_try_version(struct adapter *a, const char *name, struct location_version *out,
                         struct err *err)
{
    struct location_reading r = {.name = name, .most_bytes = UINT32_MAX};
    int rc = location_try_read(a, &r, err);
    *out = r.version;
    buf_unref(r.body);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

struct name_listing {
    const char *directory;
    struct buf *names;
};

static int list_once(struct adapter *a, struct name_listing *l, bool *is_unreadable,
                     struct err *err)
{
    struct tier_op *op = tier_op_new(TIER_OP_LIST, l->directory);
    op->is_whole = true;
    int rc = location_execute(a, op, err);
    *is_unreadable = rc == ERR_UNSUPPORTED && op->cause.http_status == 0;
    if (*is_unreadable)
        (void)err_set(err, ERR_UNSUPPORTED, "%s cannot be listed", a->where);
    if (rc == 0)
        l->names = buf_ref(op->body);
    tier_op_free(op);
    return rc;
}

static int try_list(struct adapter *a, void *listing, struct err *err)
{
    struct name_listing *l = listing;
    bool is_unreadable;
    int rc = list_once(a, l, &is_unreadable, err);
    if (is_unreadable && (rc = believe_contents(a, l->directory, err)) == 0)
        rc = list_once(a, l, &is_unreadable, err);
    return rc;
}

int location_read_names(struct adapter *a, const char *directory, struct buf **names,
                        struct err *err)
{
    struct name_listing l = {.directory = directory};
    int rc = location_retry(a, try_list, &l, err);
    *names = l.names;
    return rc;
}

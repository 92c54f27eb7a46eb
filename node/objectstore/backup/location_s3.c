/* A backup in a bucket. The store replaces objects atomically. There is no lock that a killed
 * run could leave behind; conditional writes of the guarded objects detect concurrent writers. */
#include "base/check.h"
#include "base/mem.h"
#include "commands/backup/manifest.h"
#include "objectstore/backup/s3.h"

#include <sodium.h>
#include <stdio.h>

/* What this process last read or wrote under a name. */
struct guard {
    const char *name;
    char sha256[DIGEST_TEXT_BYTES]; /* "": the object does not exist */
    char etag[HTTPS_ETAG_BYTES];
};

struct bucket {
    struct place place;
    struct s3 s3;
    bool writes;
    bool probed;
    bool conditional; /* the store honours If-Match */
    bool readable;    /* these credentials can read objects, so 403 means "no such object" */
    struct guard guard[PLACE_GUARDS_MAX];
    size_t guards_n;
};

static struct guard *guard_of(struct bucket *b, const char *name)
{
    for (size_t i = 0; i < b->guards_n; i++)
        if (strcmp(b->guard[i].name, name) == 0)
            return &b->guard[i];
    return NULL;
}

static int send_object(struct bucket *b, const char *method, const char *name, struct slice body,
                       const char *condition, struct err *err)
{
    struct bytes response = {0};
    struct s3_request r = {.method = method, .name = name, .body = body, .condition = condition};
    int rc = s3_call(&b->s3, &r, &response, err);
    bytes_free(&response);
    return rc;
}

/* Uses a temporary object to test what the store and the credentials support. A store may
 * silently ignore conditions, so the test includes one that must fail. */
static int probe(struct bucket *b, struct err *err)
{
    struct bytes response = {0};
    struct err ignored;
    char name[32];
    if (b->probed)
        return 0;
    b->probed = true;
    (void)snprintf(name, sizeof name, "probe-%08x", randombytes_random());
    int rc = send_object(b, "PUT", name, SLICE_LIT("probe\n"), NULL, err);
    if (rc != 0)
        return rc == ERR_NOT_FOUND
                   ? err_set(err, ERR_IO, "s3://%s does not exist", b->s3.address.name)
                   : rc;
    bool tagged = https_etag(b->s3.https)[0] != '\0';
    rc = s3_call(&b->s3, &(struct s3_request){.method = "GET", .name = name}, &response, err);
    b->readable = rc == 0;
    b->conditional =
        rc == 0 && tagged && https_etag(b->s3.https)[0] != '\0' &&
        send_object(b, "PUT", name, SLICE_LIT("probe\n"),
                    "If-Match: \"00000000000000000000000000000000\"", &ignored) == ERR_CONFLICT;
    /* Some stores reject every condition, or expect the ETag in a nonstandard form. */
    if (b->conditional && s3_call(&b->s3, &(struct s3_request){.method = "GET", .name = name},
                                  &response, &ignored) == 0) {
        char condition[HTTPS_ETAG_BYTES + 16];
        (void)snprintf(condition, sizeof condition, "If-Match: %s", https_etag(b->s3.https));
        b->conditional =
            send_object(b, "PUT", name, SLICE_LIT("probe\n"), condition, &ignored) == 0;
    }
    (void)send_object(b, "DELETE", name, SLICE_NULL, NULL, &ignored);
    if (rc == 0 && !b->conditional)
        (void)fprintf(stderr,
                      "Warning: s3://%s does not support conditional writes or sends no ETag. "
                      "Make sure that two runs of writ backup never overlap there.\n",
                      b->s3.address.name);
    bytes_free(&response);
    return rc == ERR_NOT_FOUND
               ? err_set(err, ERR_IO, "s3://%s loses what is written", b->s3.address.name)
               : rc;
}

/* Without the permission s3:ListBucket, Amazon reports a missing object as 403 AccessDenied. */
static int fetch(struct bucket *b, const char *name, size_t most, struct bytes *out,
                 struct err *err)
{
    struct s3_request r = {.method = "GET", .name = name, .most = most};
    int rc = s3_call(&b->s3, &r, out, err);
    b->readable |= rc == 0;
    if (rc != ERR_DENIED || b->s3.error.status != 403 ||
        (b->s3.error.code[0] != '\0' && !s3_error_is(&b->s3.error, "AccessDenied")))
        return rc;
    if (b->readable)
        return err_set(err, ERR_NOT_FOUND, "s3://%s/%s does not exist", b->s3.address.name, name);
    return err_set(err, ERR_DENIED,
                   "s3://%s/%s: the store responded with 403 AccessDenied: either the permission "
                   "s3:GetObject is missing, or the object does not exist and s3:ListBucket is "
                   "missing",
                   b->s3.address.name, name);
}

static void note_version(struct bucket *b, struct guard *g, struct slice content)
{
    manifest_digest(content, g->sha256);
    (void)snprintf(g->etag, sizeof g->etag, "%s", https_etag(b->s3.https));
}

/* Reads the current version of a guarded object from the store. */
static int read_version(struct bucket *b, const char *name, struct guard *now, struct err *err)
{
    struct bytes content = {0};
    *now = (struct guard){.name = name};
    int rc = fetch(b, name, MANIFEST_MAX_BYTES, &content, err);
    if (rc == 0)
        note_version(b, now, bytes_slice(&content));
    bytes_free(&content);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int overtaken(const struct bucket *b, struct err *err)
{
    return err_set(err, ERR_CONFLICT,
                   "another run of writ backup has written to s3://%s in the meantime; this run "
                   "stops, and the backup is intact",
                   b->s3.address.name);
}

static int put_guarded(struct bucket *b, struct guard *g, struct slice data, struct err *err)
{
    char condition[HTTPS_ETAG_BYTES + 16] = "If-None-Match: *", sha256[DIGEST_TEXT_BYTES];
    bool conditional = b->conditional && (g->sha256[0] == '\0' || g->etag[0] != '\0');
    struct guard now;
    int rc = conditional ? 0 : read_version(b, g->name, &now, err); /* fallback check */
    if (rc == 0 && !conditional && strcmp(now.sha256, g->sha256) != 0)
        return overtaken(b, err);
    if (g->sha256[0] != '\0')
        (void)snprintf(condition, sizeof condition, "If-Match: %s", g->etag);
    if (rc == 0)
        rc = send_object(b, "PUT", g->name, data, conditional ? condition : NULL, err);
    if (rc == ERR_UNSUPPORTED && conditional)
        rc = send_object(b, "PUT", g->name, data, NULL, err);
    if (rc == 0)
        note_version(b, g, data);
    if (rc != ERR_CONFLICT && rc != ERR_NOT_FOUND)
        return rc;
    /* A request that is repeated after a lost response conflicts with its own first attempt. */
    manifest_digest(data, sha256);
    rc = read_version(b, g->name, &now, err);
    if (rc != 0 || strcmp(now.sha256, sha256) != 0)
        return rc != 0 ? rc : overtaken(b, err);
    *g = now;
    return 0;
}

static int bucket_put(struct place *p, const char *name, struct slice data, struct err *err)
{
    struct bucket *b = (struct bucket *)p;
    struct guard *g = guard_of(b, name);
    int rc =
        g != NULL ? put_guarded(b, g, data, err) : send_object(b, "PUT", name, data, NULL, err);
    return rc == ERR_NOT_FOUND ? ERR_IO : rc;
}

static int bucket_get(struct place *p, const char *name, size_t most, struct bytes *out,
                      struct err *err)
{
    struct bucket *b = (struct bucket *)p;
    struct guard *g = guard_of(b, name);
    struct bytes content = {0};
    int rc = b->writes ? probe(b, err) : 0;
    if (rc == 0)
        rc = fetch(b, name, most, &content, err);
    if (rc == 0 && content.n > most)
        rc = err_set(err, ERR_LIMIT, "%s has %zu bytes", name, content.n);
    if (rc == 0)
        bytes_add_slice(out, bytes_slice(&content));
    if (rc == 0 && g != NULL)
        note_version(b, g, bytes_slice(&content));
    bytes_free(&content);
    return rc;
}

static int bucket_remove(struct place *p, const char *name, struct err *err)
{
    struct bucket *b = (struct bucket *)p;
    struct guard *g = guard_of(b, name), now;
    int rc = g != NULL ? read_version(b, name, &now, err) : 0;
    if (rc != 0 || (g != NULL && strcmp(now.sha256, g->sha256) != 0))
        return rc;
    rc = send_object(b, "DELETE", name, SLICE_NULL, NULL, err);
    if (rc == 0 && g != NULL)
        *g = (struct guard){.name = g->name};
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

struct listing {
    const struct bucket *b;
    const char *directory;
    place_visit *visit;
    void *arg;
};

static void take_key(void *arg, struct slice key)
{
    const struct listing *l = arg;
    char name[FILE_NAME_BYTES];
    if (!slice_take(&key, l->b->s3.address.prefix) || key.n >= sizeof name ||
        !slice_starts(key, slice_str(l->directory)))
        return;
    (void)snprintf(name, sizeof name, "%.*s", SLICE_FMT(key));
    l->visit(l->arg, name);
}

static int bucket_list(struct place *p, const char *directory, place_visit *visit, void *arg,
                       struct err *err)
{
    enum { PAGES_MAX = 100000, PAGE_MAX_BYTES = 8 << 20 };
    struct bucket *b = (struct bucket *)p;
    struct listing l = {b, directory, visit, arg};
    struct bytes page = {0}, continuation = {0};
    int rc = 0;
    for (int i = 0; rc == 0 && (i == 0 || continuation.n > 0); i++) {
        struct s3_request r = {.method = "GET",
                               .name = directory,
                               .most = PAGE_MAX_BYTES,
                               .lists = true,
                               .continuation = bytes_slice(&continuation)};
        bytes_clear(&page);
        rc = s3_call(&b->s3, &r, &page, err);
        if (rc == 0 &&
            (i == PAGES_MAX || !s3_listing_parse(bytes_slice(&page), take_key, &l, &continuation)))
            rc = err_set(err, ERR_UNSUPPORTED, "s3://%s cannot be listed", b->s3.address.name);
    }
    bytes_free(&page);
    bytes_free(&continuation);
    return rc;
}

static void bucket_guard(struct place *p, const char *name)
{
    struct bucket *b = (struct bucket *)p;
    ASSERT(b->guards_n < PLACE_GUARDS_MAX);
    b->guard[b->guards_n++] = (struct guard){.name = name};
}

static void bucket_close(struct place *p)
{
    struct bucket *b = (struct bucket *)p;
    s3_close(&b->s3);
    mem_free(b);
}

int place_open_s3(const char *where, bool writes, struct place **out, struct err *err)
{
    struct bucket *b = MEM_NEW(struct bucket);
    b->place = (struct place){bucket_put,   bucket_get,   bucket_remove, bucket_list,
                              bucket_guard, bucket_close, NULL};
    b->writes = writes;
    int rc = s3_open(&b->s3, where, err);
    if (rc != 0) {
        bucket_close(&b->place);
        return rc;
    }
    *out = &b->place;
    return 0;
}

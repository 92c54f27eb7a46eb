/* The files that a node keeps of its cluster. */
#include "identity/cluster_file.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "os/files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { EPOCH_CHARS = 21 }; /* 20 digits, newline */

static int io_error(struct err *err, const char *name, const char *what)
{
    return err_set(err, ERR_IO, "%s cannot be %s: %s", name, what, strerror(errno));
}

int small_file_store(int dir_fd, const char *name, unsigned mode, struct slice text,
                     struct err *err)
{
    char temp[4200];
    snprintf(temp, sizeof temp, "%s.new", name);
    int fd = openat(dir_fd, temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, (mode_t)mode);
    if (fd < 0)
        return io_error(err, name, "written");
    bool ok = fchmod(fd, (mode_t)mode) == 0 && file_write_all(fd, text) && fsync(fd) == 0;
    close(fd);
    if (!ok || renameat(dir_fd, temp, dir_fd, name) < 0)
        return io_error(err, name, "written");
    if (dir_fd != AT_FDCWD && fsync(dir_fd) < 0)
        return io_error(err, name, "written");
    return 0;
}

int small_file_load(int dir_fd, const char *name, struct bytes *out, bool *found, struct err *err)
{
    int fd = openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
    *found = fd >= 0;
    if (fd < 0)
        return errno == ENOENT ? 0 : io_error(err, name, "read");
    bytes_reserve(out, CLUSTER_FILE_MAX_BYTES + 1);
    ssize_t n = read(fd, out->p, CLUSTER_FILE_MAX_BYTES + 1);
    int saved = errno;
    close(fd);
    errno = saved;
    if (n < 0)
        return io_error(err, name, "read");
    if (n > CLUSTER_FILE_MAX_BYTES)
        return err_set(err, ERR_CORRUPT, "%s is too large", name);
    out->n = (size_t)n;
    return 0;
}

static void wipe(struct bytes *b)
{
    if (b->cap)
        sodium_memzero(b->p, b->cap);
    bytes_free(b);
}

static int load(int dir_fd, const char *name, struct link_bundle *out, bool *found, struct err *err)
{
    struct bytes text = {0};
    int rc = small_file_load(dir_fd, name, &text, found, err);
    if (!rc && *found) {
        rc = link_bundle_read(bytes_slice(&text), out, err);
        if (rc)
            err_wrap(err, "%s", name);
    }
    wipe(&text);
    return rc;
}

int cluster_file_load(int dir_fd, struct link_bundle *out, bool *found, struct err *err)
{
    return load(dir_fd, CLUSTER_FILE, out, found, err);
}

int cluster_file_read(const char *path, struct link_bundle *out, struct err *err)
{
    bool found;
    int rc = load(AT_FDCWD, path, out, &found, err);
    if (!rc && !found)
        rc = err_set(err, ERR_NOT_FOUND, "there is no bundle %s", path);
    return rc;
}

int cluster_file_store(int dir_fd, const struct link_bundle *b, struct err *err)
{
    struct bytes text = {0};
    link_bundle_write(b, &text);
    int rc = small_file_store(dir_fd, CLUSTER_FILE, 0600, bytes_slice(&text), err);
    wipe(&text);
    return rc;
}

/* ---- Epoch ---- */

uint64_t epoch_file_load(int dir_fd)
{
    char text[EPOCH_CHARS + 1] = "";
    int fd = openat(dir_fd, EPOCH_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    ssize_t n = read(fd, text, EPOCH_CHARS);
    close(fd);
    return n == EPOCH_CHARS ? strtoull(text, NULL, 10) : 0;
}

int epoch_file_store(int dir_fd, uint64_t epoch, struct err *err)
{
    char text[EPOCH_CHARS + 1];
    snprintf(text, sizeof text, "%0*" PRIu64 "\n", EPOCH_CHARS - 1, epoch);
    int fd = openat(dir_fd, EPOCH_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0)
        return io_error(err, EPOCH_FILE, "written");
    errno = ENOSPC; /* a short write sets none */
    bool ok = pwrite(fd, text, EPOCH_CHARS, 0) == EPOCH_CHARS && fsync(fd) == 0;
    int saved = errno;
    close(fd);
    errno = saved;
    return ok ? 0 : io_error(err, EPOCH_FILE, "written");
}

/* ---- Peers ---- */

static void put_id(struct json_writer *w, const char *name, uint64_t id)
{
    char text[20];
    snprintf(text, sizeof text, "%016llx", (unsigned long long)id);
    json_name(w, name);
    json_put_cstr(w, text);
}

void peers_write(const struct cluster_peers *p, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (size_t i = 0; i < p->n; i++) {
        json_begin_object(&w);
        json_name(&w, "node");
        json_put_int(&w, p->peer[i].node_id);
        json_name(&w, "address");
        json_put_cstr(&w, p->peer[i].address);
        json_name(&w, "version");
        json_put_int(&w, (int64_t)p->version);
        put_id(&w, "incarnation", p->peer[i].incarnation);
        put_id(&w, "raft_id", p->peer[i].raft_id);
        json_member_base64url(&w, "link_key", p->peer[i].link_public, LINK_KEY_BYTES);
        if (!sodium_is_zero(p->peer[i].former, LINK_KEY_BYTES))
            json_member_base64url(&w, "former_key", p->peer[i].former, LINK_KEY_BYTES);
        json_end_object(&w);
    }
    json_end_array(&w);
}

static struct slice text_of(const struct json_doc *doc, uint32_t obj, const char *name,
                            struct arena *a)
{
    uint32_t i = json_get(doc, obj, name);
    return i != JSON_NONE && json_type(doc, i) == JSON_STRING ? json_string(doc, i, a)
                                                              : SLICE_LIT("");
}

static bool read_id(struct slice text, uint64_t *out)
{
    uint8_t raw[8];
    size_t n = 0;
    bool ok = hex_get(text, raw, sizeof raw, &n) && n == sizeof raw;
    *out = ok ? be64_get(raw) : 0;
    return ok;
}

static bool read_key(struct slice text, uint8_t out[LINK_KEY_BYTES])
{
    size_t n = 0;
    return base64url_get(text, out, LINK_KEY_BYTES, &n) && n == LINK_KEY_BYTES;
}

static bool read_peer(const struct json_doc *doc, uint32_t obj, struct arena *a,
                      struct cluster_peers *out)
{
    struct cluster_peer *p = &out->peer[out->n++];
    int64_t node = 0, version = 0;
    struct slice address = text_of(doc, obj, "address", a);
    struct slice former = text_of(doc, obj, "former_key", a);
    bool ok = json_type(doc, obj) == JSON_OBJECT &&
              json_int64(doc, json_get(doc, obj, "node"), &node) && node > 0 && node <= INT32_MAX &&
              address.n > 0 && address.n < sizeof p->address &&
              read_id(text_of(doc, obj, "incarnation", a), &p->incarnation) &&
              read_id(text_of(doc, obj, "raft_id", a), &p->raft_id) &&
              read_key(text_of(doc, obj, "link_key", a), p->link_public) &&
              (!former.n || read_key(former, p->former));
    if (!ok)
        return false;
    if (json_int64(doc, json_get(doc, obj, "version"), &version) && version > 0)
        out->version = (uint64_t)version;
    p->node_id = (int32_t)node;
    memcpy(p->address, address.p, address.n);
    return true;
}

int peers_read(struct slice text, struct cluster_peers *out, struct err *err)
{
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    memset(out, 0, sizeof *out);
    bool ok = !json_parse(&doc, text, NULL, NULL) && json_type(&doc, 0) == JSON_ARRAY &&
              doc.node[0].count <= CLUSTER_PEERS_MAX;
    for (uint32_t i = ok ? json_first(&doc, 0) : JSON_NONE; ok && i != JSON_NONE;
         i = json_sibling(&doc, 0, i))
        ok = read_peer(&doc, i, &arena, out);
    if (!ok)
        memset(out, 0, sizeof *out);
    arena_free(&arena);
    json_free(&doc);
    return ok ? 0 : err_set(err, ERR_INVALID, "not a list of nodes");
}

bool cluster_peers_same(const struct cluster_peers *a, const struct cluster_peers *b)
{
    bool same = a->n == b->n;
    for (size_t i = 0; same && i < a->n; i++) {
        const struct cluster_peer *x = &a->peer[i], *y = &b->peer[i];
        same = x->node_id == y->node_id && x->incarnation == y->incarnation &&
               x->raft_id == y->raft_id && strcmp(x->address, y->address) == 0 &&
               memcmp(x->link_public, y->link_public, sizeof x->link_public) == 0 &&
               memcmp(x->former, y->former, sizeof x->former) == 0;
    }
    return same;
}

void peers_file_load(int dir_fd, struct cluster_peers *out)
{
    struct bytes text = {0};
    struct err err;
    bool found;
    memset(out, 0, sizeof *out);
    if (!small_file_load(dir_fd, PEERS_FILE, &text, &found, &err) && found)
        (void)peers_read(bytes_slice(&text), out, &err);
    bytes_free(&text);
}

int peers_file_store(int dir_fd, const struct cluster_peers *p, struct err *err)
{
    struct bytes text = {0};
    peers_write(p, &text);
    bytes_add_u8(&text, '\n');
    int rc = small_file_store(dir_fd, PEERS_FILE, 0640, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

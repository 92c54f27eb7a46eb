/* The audit log's file: written, cut, verified, searched. */
#include "auditstore/auditlog.h"

#include "audit/effects.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "policy/trace/trace_id.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LINE_MAX_BYTES = 8 << 20, /* a record may hold a whole plan */
    CHUNK_BYTES = 64 * 1024,
};

/* Every record starts so (audit/audit.c). */
static const char seq_prefix[] = "{\"seq\":";

static bool line_seq(struct slice line, uint64_t *seq)
{
    int64_t v = slice_take(&line, seq_prefix) ? slice_take_int(&line, INT64_MAX) : -1;
    if (v >= 0)
        *seq = (uint64_t)v;
    return v >= 0 && slice_take(&line, ",");
}

/* ---- Lines backward and forward ---- */

/* The part [start, end) of the file. */
static int read_range(int fd, uint64_t start, uint64_t end, struct bytes *out)
{
    bytes_clear(out);
    bytes_reserve(out, (size_t)(end - start));
    while (out->n < end - start) {
        ssize_t n =
            pread(fd, out->p + out->n, (size_t)(end - start) - out->n, (off_t)(start + out->n));
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0 ? -errno : -EIO;
        out->n += (size_t)n;
    }
    return 0;
}

struct backward {
    int fd;
    uint64_t start;    /* of what is in hand, in the file */
    struct bytes hand; /* [start, ...); the lines behind `end` have been given */
    size_t end;
};

/* The line before what was given, without its newline; false at the file's beginning. A line that
 * is longer than LINE_MAX_BYTES ends it too. */
static bool line_before(struct backward *b, struct slice *line)
{
    while (b->end || b->start) {
        size_t i = b->end ? b->end - 1 : 0; /* the newline of the line that is wanted */
        while (i > 0 && b->hand.p[i - 1] != '\n')
            i--;
        if (b->end && (i > 0 || !b->start)) {
            *line = slice_of(b->hand.p + i, b->end - 1 - i);
            b->end = i;
            return true;
        }
        if (b->end > LINE_MAX_BYTES)
            return false;
        uint64_t more = b->start < CHUNK_BYTES ? b->start : CHUNK_BYTES;
        if (more < b->end && b->start > b->end)
            more = b->end; /* a long line: grow by doubling */
        struct bytes wider = {0};
        if (read_range(b->fd, b->start - more, b->start + b->end, &wider)) {
            bytes_free(&wider);
            return false;
        }
        bytes_free(&b->hand);
        b->hand = wider;
        b->start -= more;
        b->end += (size_t)more;
    }
    return false;
}

struct forward {
    int fd;
    uint64_t offset; /* of the next byte to read */
    uint64_t size;
    struct bytes hand;
    size_t at;
};

static bool line_after(struct forward *f, struct slice *line)
{
    for (;;) {
        uint8_t *p = f->hand.n > f->at ? f->hand.p + f->at : NULL;
        uint8_t *nl = p ? memchr(p, '\n', f->hand.n - f->at) : NULL;
        if (nl) {
            *line = slice_of(p, (size_t)(nl - p));
            f->at += line->n + 1;
            return true;
        }
        if (f->offset >= f->size || f->hand.n - f->at > LINE_MAX_BYTES)
            return false;
        if (f->at)
            memmove(f->hand.p, f->hand.p + f->at, f->hand.n - f->at);
        f->hand.n -= f->at;
        f->at = 0;
        bytes_reserve(&f->hand, CHUNK_BYTES);
        ssize_t n = pread(f->fd, f->hand.p + f->hand.n, CHUNK_BYTES, (off_t)f->offset);
        if (n <= 0)
            return false;
        f->hand.n += (size_t)n;
        f->offset += (uint64_t)n;
    }
}

/* ---- Writing ---- */

/* Whole lines only: what follows the last newline is a write that a crash has cut. */
static int cut_torn_line(struct auditlog *a)
{
    struct bytes tail = {0};
    uint64_t end = a->size_bytes;
    while (end) {
        uint64_t start = end < CHUNK_BYTES ? 0 : end - CHUNK_BYTES;
        int rc = read_range(a->fd, start, end, &tail);
        if (rc) {
            bytes_free(&tail);
            return rc;
        }
        uint8_t *nl = memrchr(tail.p, '\n', tail.n);
        end = nl ? start + (uint64_t)(nl - tail.p) + 1 : start;
        if (nl)
            break;
    }
    bytes_free(&tail);
    if (end == a->size_bytes)
        return 0;
    if (ftruncate(a->fd, (off_t)end) < 0)
        return -errno;
    a->size_bytes = end;
    return 0;
}

int auditlog_open(struct auditlog *a, int dir_fd, struct err *err)
{
    *a = (struct auditlog){
        .fd = -1, .write_lock = PTHREAD_MUTEX_INITIALIZER, .lock = PTHREAD_MUTEX_INITIALIZER};
    struct stat st;
    if (mkdirat(dir_fd, "audit", 0750) < 0 && errno != EEXIST)
        return err_set(err, ERR_IO, "cannot create the audit directory: %s", strerror(errno));
    a->fd = openat(dir_fd, AUDITLOG_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (a->fd < 0 || fstat(a->fd, &st) < 0)
        return err_set(err, ERR_IO, "cannot open " AUDITLOG_PATH ": %s", strerror(errno));
    a->size_bytes = (uint64_t)st.st_size;
    int rc = cut_torn_line(a);
    if (rc) {
        auditlog_close(a);
        return err_set(err, ERR_IO, "cannot repair " AUDITLOG_PATH ": %s", strerror(-rc));
    }
    struct backward b = {.fd = a->fd, .start = a->size_bytes};
    struct slice line;
    if (line_before(&b, &line) && !line_seq(line, &a->last_seq))
        a->damaged = true;
    bytes_free(&b.hand);
    return 0;
}

void auditlog_mark_damaged(struct auditlog *a, uint64_t seq, const char *why)
{
    if (!atomic_exchange(&a->damaged, true))
        log_event(LOG_ERROR, "main", "audit log is damaged", LOG_I("seq", seq), LOG_T("why", why),
                  LOG_T("do", "run writ audit verify, stop the node and copy " AUDITLOG_PATH
                              " from another one"));
}

void auditlog_append(struct auditlog *a, uint64_t seq, struct slice line)
{
    if (seq <= a->last_seq)
        return; /* applied again after a start */
    if (seq != a->last_seq + 1)
        auditlog_mark_damaged(a, seq, "records before this one are missing");
    pthread_mutex_lock(&a->lock);
    bytes_add_slice(&a->waiting, line);
    bytes_add_u8(&a->waiting, '\n');
    a->last_seq = seq;
    pthread_mutex_unlock(&a->lock);
    if (!a->deferred)
        auditlog_write(a);
}

size_t auditlog_waiting_bytes(struct auditlog *a)
{
    pthread_mutex_lock(&a->lock);
    size_t n = a->waiting.n;
    pthread_mutex_unlock(&a->lock);
    return n;
}

static int write_at(int fd, struct slice lines, uint64_t offset)
{
    for (size_t done = 0; done < lines.n;) {
        ssize_t n = pwrite(fd, lines.p + done, lines.n - done, (off_t)(offset + done));
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0) /* what is there of them is written over the next time */
            return n < 0 ? -errno : -EIO;
        done += (size_t)n;
    }
    return 0;
}

static void report_write(struct auditlog *a, int rc, uint64_t seq)
{
    bool failed = atomic_exchange(&a->failing, rc != 0);
    if (rc && rc != -ENOSPC && rc != -EDQUOT)
        auditlog_mark_damaged(a, seq, strerror(-rc)); /* room may come back, this hardly */
    else if (rc && !failed)
        log_event(LOG_WARN, "main", "audit records wait to be written", LOG_I("seq", seq),
                  LOG_T("why", strerror(-rc)));
    else if (!rc && failed)
        log_event(LOG_INFO, "main", "audit records that waited are written", LOG_I("seq", seq));
}

int auditlog_write(struct auditlog *a)
{
    struct bytes lines = {0};
    pthread_mutex_lock(&a->write_lock);
    pthread_mutex_lock(&a->lock);
    bytes_add_slice(&lines, bytes_slice(&a->waiting));
    uint64_t seq = a->last_seq;
    pthread_mutex_unlock(&a->lock);
    int rc = write_at(a->fd, bytes_slice(&lines), a->size_bytes);
    if (!rc && lines.n) {
        struct bytes later = {0};
        pthread_mutex_lock(&a->lock);
        bytes_add_slice(&later, slice_of(a->waiting.p + lines.n, a->waiting.n - lines.n));
        bytes_free(&a->waiting);
        a->waiting = later;
        a->size_bytes += lines.n;
        pthread_mutex_unlock(&a->lock);
    }
    report_write(a, rc, seq);
    pthread_mutex_unlock(&a->write_lock);
    bytes_free(&lines);
    return rc;
}

/* The head of the chain at the file's end: its last line's number and hash. */
static int head_at_end(struct auditlog *a, struct audit_head *head, struct err *err)
{
    pthread_mutex_lock(&a->lock);
    struct backward b = {.fd = a->fd, .start = a->size_bytes};
    pthread_mutex_unlock(&a->lock);
    struct json_doc doc = {0};
    struct slice line;
    size_t n = 0;
    *head = (struct audit_head){0};
    bool ok = a->last_seq == 0;
    if (!ok && line_before(&b, &line) && !json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL)) {
        uint32_t hash = json_get(&doc, 0, "hash");
        ok = hash != JSON_NONE &&
             hex_get(json_raw(&doc, hash), head->hash, sizeof head->hash, &n) &&
             n == sizeof head->hash;
        head->seq = a->last_seq;
    }
    json_free(&doc);
    bytes_free(&b.hand);
    return ok ? 0 : err_set(err, ERR_CORRUPT, "the file's last record has no hash");
}

int auditlog_fill(struct auditlog *a, struct slice line, struct err *err)
{
    int rc = a->filled.seq == a->last_seq && a->last_seq ? 0 : head_at_end(a, &a->filled, err);
    if (!rc)
        rc = audit_check(&a->filled, line, err);
    if (rc)
        a->filled = (struct audit_head){0};
    else
        auditlog_append(a, a->filled.seq, line);
    return rc;
}

int auditlog_sync(struct auditlog *a)
{
    auditlog_write(a); /* room may have come back since the last try */
    return fdatasync(a->fd) < 0 ? -errno : 0;
}

void auditlog_close(struct auditlog *a)
{
    if (a->fd >= 0)
        close(a->fd);
    a->fd = -1;
    bytes_free(&a->waiting);
}

/* ---- Reading ---- */

static int open_reader(int dir_fd, uint64_t *size, struct err *err)
{
    struct stat st;
    int fd = openat(dir_fd, AUDITLOG_PATH, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0) {
        err_set(err, ERR_IO, "cannot read " AUDITLOG_PATH ": %s", strerror(errno));
        if (fd >= 0)
            close(fd);
        return -1;
    }
    *size = (uint64_t)st.st_size;
    return fd;
}

static bool has_text(const struct json_doc *doc, const char *name, struct slice want)
{
    if (!want.p)
        return true;
    uint32_t i = json_get(doc, 0, name);
    return i != JSON_NONE && json_string_is(doc, i, want);
}

/* Does `text` name it, as a word? */
static bool names(struct slice text, struct slice word)
{
    const uint8_t *at = word.n ? memmem(text.p, text.n, word.p, word.n) : NULL;
    if (!at)
        return false;
    size_t end = (size_t)(at - text.p) + word.n;
    return (at == text.p || at[-1] == ' ') && (end == text.n || text.p[end] == ' ');
}

/* One entry of a set of documents: "Topic/shop.orders" is a change, "Key/shop/k1" stands in the
 * impact of its producer's. */
static bool is_about(const struct json_doc *doc, uint32_t i, struct slice kind, struct slice name,
                     struct arena *arena)
{
    uint32_t its_kind = json_get(doc, i, "kind"), its_name = json_get(doc, i, "name");
    if (its_kind == JSON_NONE || its_name == JSON_NONE)
        return false;
    if (!slice_eq_str(kind, "Key"))
        return (!kind.n || json_string_is(doc, its_kind, kind)) &&
               json_string_is(doc, its_name, name);
    uint32_t code = json_get(doc, i, "code"), text = json_get(doc, i, "detail");
    return json_type(doc, code) == JSON_STRING && json_type(doc, text) == JSON_STRING &&
           slice_starts(json_raw(doc, code), SLICE_LIT("key.")) &&
           names(json_string(doc, text, arena), name);
}

/* The record's own target, or part of a set of documents. Without a kind: of any. */
static bool has_target(const struct json_doc *doc, struct slice want, struct arena *arena)
{
    static const char *const lists[] = {"changes", "impact"};
    if (has_text(doc, "target", want) || audit_concerns(doc, want, arena))
        return true;
    uint32_t own = json_get(doc, 0, "target"), detail = json_get(doc, 0, "detail");
    const uint8_t *slash = memchr(want.p, '/', want.n);
    size_t kind_n = slash ? (size_t)(slash - want.p) : 0;
    struct slice kind = slice_of(want.p, kind_n);
    struct slice name = slash ? slice_of(slash + 1, want.n - kind_n - 1) : want;
    if (!slash && json_type(doc, own) == JSON_STRING) {
        struct slice text = json_string(doc, own, arena);
        const uint8_t *at = text.n ? memchr(text.p, '/', text.n) : NULL;
        if (at && slice_eq(slice_of(at + 1, text.n - (size_t)(at + 1 - text.p)), name))
            return true;
    }
    if (!name.n || (slash && !kind_n) || json_type(doc, detail) != JSON_OBJECT)
        return false;
    for (size_t k = 0; k < 2; k++) {
        uint32_t list = json_get(doc, detail, lists[k]);
        if (json_type(doc, list) != JSON_ARRAY || (k && !slice_eq_str(kind, "Key")))
            continue;
        for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
            if (json_type(doc, i) == JSON_OBJECT && is_about(doc, i, kind, name, arena))
                return true;
    }
    return false;
}

static bool in_time(const struct json_doc *doc, const struct auditlog_query *q, struct arena *arena)
{
    if (!q->since_ms && !q->until_ms)
        return true;
    uint32_t i = json_get(doc, 0, "time");
    int64_t ms;
    return i != JSON_NONE && time_parse(json_string(doc, i, arena), &ms) && ms >= q->since_ms &&
           (!q->until_ms || ms < q->until_ms);
}

/* The cluster's own records say so; of earlier releases only their principal does. */
static bool by_cluster(const struct json_doc *doc)
{
    uint32_t detail = json_get(doc, 0, "detail"), who = json_get(doc, 0, "principal");
    uint32_t by = json_type(doc, detail) == JSON_OBJECT ? json_get(doc, detail, "by") : JSON_NONE;
    if (json_string_is(doc, who, SLICE_LIT("policy"))) /* 0.2.0 took anonymous clients for nodes */
        return false;
    if (has_text(doc, "action", SLICE_LIT("erasure.done"))) /* it completes a person's request */
        return false;
    if (json_type(doc, by) == JSON_OBJECT)
        return json_string_is(doc, json_get(doc, by, "via"), SLICE_LIT("node"));
    return json_type(doc, who) == JSON_STRING &&
           (json_string_is(doc, who, SLICE_LIT("controller")) ||
            json_string_is(doc, who, SLICE_LIT("node")));
}

/* What a policy has accepted is found under the client that registered the schema, too. */
static bool has_principal(const struct json_doc *doc, struct slice want)
{
    uint32_t detail = json_get(doc, 0, "detail");
    return has_text(doc, "principal", want) || audit_involves(doc, want) ||
           (json_type(doc, detail) == JSON_OBJECT &&
            json_string_is(doc, json_get(doc, detail, "registered_by"), want));
}

/* The last approval of a change has the action of the change itself. */
static bool has_action(const struct json_doc *doc, struct slice want)
{
    return has_text(doc, "action", want) ||
           (slice_eq_str(want, "change.approve") && audit_is_approval(doc));
}

/* Avoids parsing most lines in a search by ID. An ID that JSON escapes is not looked for. */
static bool may_have(struct slice line, struct slice id)
{
    for (size_t i = 0; i < id.n; i++)
        if (id.p[i] < ' ' || id.p[i] > '~' || id.p[i] == '"' || id.p[i] == '\\')
            return true;
    return !id.n || memmem(line.p, line.n, id.p, id.n) != NULL;
}

static bool matches_with_id(struct slice line, const struct auditlog_query *q, struct slice id)
{
    if (!may_have(line, id))
        return false;
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    bool ok = json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT && has_principal(&doc, q->principal) &&
              has_action(&doc, q->action) && has_target(&doc, q->target, &arena) &&
              !(q->by_people && by_cluster(&doc)) && has_text(&doc, "correlation_id", id) &&
              in_time(&doc, q, &arena);
    arena_free(&arena);
    json_free(&doc);
    return ok;
}

bool auditlog_matches(struct slice line, const struct auditlog_query *q)
{
    const struct trace_id_spellings *ids = q->correlation_ids;
    if (!ids || ids->n == 0)
        return matches_with_id(line, q, ids ? SLICE_LIT("") : SLICE_NULL);
    for (size_t i = 0; i < ids->n; i++)
        if (matches_with_id(line, q, ids->id[i]))
            return true;
    return false;
}

struct found {
    const struct auditlog_query *q;
    struct bytes *out;
    int32_t n;
    uint64_t last; /* number of the last line looked at */
    uint64_t scanned;
};

/* False: the page is full. */
static bool look_at(struct found *f, struct slice line)
{
    uint64_t seq;
    if (!line_seq(line, &seq))
        return true; /* verify tells; here it is passed over */
    const struct auditlog_query *q = f->q;
    bool seen =
        q->after >= 0 && (q->ascending ? seq <= (uint64_t)q->after : seq >= (uint64_t)q->after);
    if (seen)
        return true;
    if (f->n == q->limit || f->scanned > AUDITLOG_PAGE_MAX_BYTES)
        return false;
    f->last = seq;
    f->scanned += line.n;
    if (auditlog_matches(line, q)) {
        if (f->n++)
            bytes_add_u8(f->out, ',');
        bytes_add_slice(f->out, line);
    }
    return true;
}

/* An offset at which a line starts whose number is at most `from`, by bisection. */
static uint64_t start_of(int fd, uint64_t size, uint64_t from)
{
    uint64_t low = 0, high = size;
    while (high - low > CHUNK_BYTES) {
        uint64_t middle = low + (high - low) / 2, seq = 0;
        struct forward w = {.fd = fd, .offset = middle, .size = size};
        struct slice line = SLICE_NULL;
        bool found = line_after(&w, &line); /* the rest of a line */
        uint64_t at = middle + line.n + 1;
        found = found && line_after(&w, &line) && line_seq(line, &seq);
        bytes_free(&w.hand);
        if (found && seq <= from && at < high)
            low = at;
        else
            high = middle;
    }
    return low;
}

/* Where the first line with at least this number starts, or the file ends. */
static uint64_t place_of(int fd, uint64_t size, uint64_t wanted)
{
    uint64_t at = start_of(fd, size, wanted), seq;
    struct forward w = {.fd = fd, .offset = at, .size = size};
    struct slice line;
    bool found = false;
    while (!found && line_after(&w, &line)) {
        found = line_seq(line, &seq) && seq >= wanted;
        at += found ? 0 : line.n + 1;
    }
    bytes_free(&w.hand);
    return found ? at : size;
}

int auditlog_find(int dir_fd, const struct auditlog_query *q, struct bytes *out, int64_t *next,
                  struct err *err)
{
    uint64_t size;
    int fd = open_reader(dir_fd, &size, err);
    if (fd < 0)
        return err->code;
    struct found f = {.q = q, .out = out};
    struct backward b = {.fd = fd, .start = size};
    struct forward w = {.fd = fd, .size = size};
    struct slice line;
    bool more = false;
    if (q->after >= 0)
        b.start = w.offset = place_of(fd, size, (uint64_t)q->after);
    while (!more && (q->ascending ? line_after(&w, &line) : line_before(&b, &line)))
        more = !look_at(&f, line);
    *next = more ? (int64_t)f.last : -1;
    bytes_free(&b.hand);
    bytes_free(&w.hand);
    close(fd);
    return 0;
}

int auditlog_range(int dir_fd, uint64_t from, size_t max_bytes, struct bytes *out, struct err *err)
{
    uint64_t size, seq;
    int fd = open_reader(dir_fd, &size, err);
    if (fd < 0)
        return err->code;
    struct forward w = {.fd = fd, .offset = start_of(fd, size, from), .size = size};
    struct slice line;
    while (out->n < max_bytes && line_after(&w, &line)) {
        if (!line_seq(line, &seq) || seq < from)
            continue;
        bytes_add_slice(out, line);
        bytes_add_u8(out, '\n');
    }
    bytes_free(&w.hand);
    close(fd);
    return 0;
}

static void put_verdict(struct bytes *out, const struct audit_head *at, const char *why)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "ok");
    json_put_bool(&w, why == NULL);
    json_name(&w, "records");
    json_put_int(&w, (int64_t)at->seq);
    struct bytes hex = {0};
    hex_add(&hex, slice_of(at->hash, sizeof at->hash));
    json_name(&w, "head");
    json_put_string(&w, bytes_slice(&hex));
    bytes_free(&hex);
    if (why) {
        json_name(&w, "error");
        json_put_cstr(&w, why);
    }
    json_end_object(&w);
}

int auditlog_verify(int dir_fd, const struct audit_head *head, bool *ok, struct bytes *out,
                    struct err *err)
{
    uint64_t size;
    int fd = open_reader(dir_fd, &size, err);
    if (fd < 0)
        return err->code;
    struct audit_head at = {0};
    struct forward w = {.fd = fd, .size = size};
    struct slice line;
    struct err why = {0};
    int rc = 0;
    /* Records that were added while this runs are none of its business. */
    while (at.seq < head->seq && !rc && line_after(&w, &line))
        rc = audit_check(&at, line, &why);
    if (!rc && at.seq < head->seq)
        rc = err_set(&why, ERR_CORRUPT,
                     "the file ends at record %" PRIu64 ", the catalogue has %" PRIu64, at.seq,
                     head->seq);
    if (!rc && memcmp(at.hash, head->hash, sizeof at.hash) != 0)
        rc = err_set(&why, ERR_CORRUPT,
                     "record %" PRIu64
                     " has a different hash than the catalogue: the file was rewritten",
                     at.seq);
    *ok = rc == 0;
    put_verdict(out, &at, rc ? why.msg : NULL);
    bytes_free(&w.hand);
    close(fd);
    return 0;
}

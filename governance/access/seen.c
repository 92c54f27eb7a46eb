#include "access/seen.h"

#include "base/bytes.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/mem.h"
#include "policy/access/issuer_groups.h"

#include <stdlib.h>

struct kept {
    struct access_seen_row row; /* its strings point into `text` */
    uint32_t key_n;
    uint8_t text[]; /* the key: need, lengths, groups, principal, host, name */
};

struct access_seen {
    struct map rows;
    struct kept **row;
    size_t n, describes_n;
    int64_t swept_ms;
    uint64_t moves;
    struct bytes key;
};

struct access_seen *access_seen_new(uint64_t seed)
{
    struct access_seen *s = MEM_NEW(struct access_seen);
    map_init(&s->rows, seed);
    s->row = mem_zalloc(ACCESS_SEEN_MAX, sizeof(struct kept *));
    return s;
}

void access_seen_free(struct access_seen *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->n; i++)
        mem_free(s->row[i]);
    mem_free(s->row);
    map_free(&s->rows);
    bytes_free(&s->key);
    mem_free(s);
}

static int compare_last(const void *a, const void *b)
{
    const struct kept *x = *(struct kept *const *)a, *y = *(struct kept *const *)b;
    return (x->row.last_ms < y->row.last_ms) - (x->row.last_ms > y->row.last_ms);
}

/* Keeps at most `most` of the latest rows, and drops expired ones. */
static void drop(struct access_seen *s, int64_t now_ms, size_t most, size_t describes_most)
{
    if (s->n)
        qsort(s->row, s->n, sizeof(struct kept *), compare_last);
    size_t n = s->n;
    s->n = s->describes_n = 0;
    for (size_t i = 0; i < n; i++) {
        struct kept *k = s->row[i];
        bool describes = access_only_describes(k->row.need);
        if (s->n < most && now_ms - k->row.last_ms < ACCESS_SEEN_MS &&
            (!describes || s->describes_n < describes_most)) {
            s->row[s->n++] = k;
            s->describes_n += describes;
            continue;
        }
        map_remove(&s->rows, slice_of(k->text, k->key_n));
        mem_free(k);
    }
}

/* Drops the older half of a full table, at most once a minute. Names that a client invents can
 * thus displace others, and cost a sort, only that often. */
static void sweep(struct access_seen *s, int64_t now_ms)
{
    enum { EACH_MS = 60000 };
    if (s->swept_ms && now_ms - s->swept_ms < EACH_MS)
        return;
    s->swept_ms = now_ms;
    drop(s, now_ms, s->n == ACCESS_SEEN_MAX ? ACCESS_SEEN_MAX / 2 : ACCESS_SEEN_MAX,
         ACCESS_SEEN_DESCRIBES_MAX / 2);
}

void access_seen_forget_old(struct access_seen *s, int64_t now_ms)
{
    drop(s, now_ms, ACCESS_SEEN_MAX, ACCESS_SEEN_DESCRIBES_MAX);
}

static struct slice key_of(struct bytes *out, const struct access_question *q)
{
    bytes_clear(out);
    bytes_add_u8(out, (uint8_t)q->need.operation);
    bytes_add_u8(out, (uint8_t)q->need.resource);
    bytes_add_u8(out, q->name.p != NULL);
    bytes_add_be32(out, (uint32_t)q->principal.n);
    bytes_add_be32(out, (uint32_t)q->host.n);
    bytes_add_be32(out, (uint32_t)q->issuer_groups.n);
    bytes_add_slice(out, q->issuer_groups);
    bytes_add_slice(out, q->principal);
    bytes_add_slice(out, q->host);
    bytes_add_slice(out, q->name);
    return bytes_slice(out);
}

static struct kept *add_row(struct access_seen *s, const struct access_question *q,
                            struct slice key)
{
    struct kept *k = mem_alloc(sizeof *k + key.n);
    const uint8_t *p = k->text + key.n - q->name.n - q->host.n - q->principal.n;
    memcpy(k->text, key.p, key.n);
    k->key_n = (uint32_t)key.n;
    k->row = (struct access_seen_row){
        .issuer_groups = slice_of(p - q->issuer_groups.n, q->issuer_groups.n),
        .principal = slice_of(p, q->principal.n),
        .host = slice_of(p + q->principal.n, q->host.n),
        .name = q->name.p ? slice_of(p + q->principal.n + q->host.n, q->name.n) : SLICE_NULL,
        .need = q->need,
    };
    map_put(&s->rows, slice_of(k->text, key.n), k);
    s->row[s->n++] = k;
    s->describes_n += access_only_describes(q->need);
    return k;
}

static bool is_full_for(const struct access_seen *s, struct access_need need)
{
    return s->n == ACCESS_SEEN_MAX ||
           (access_only_describes(need) && s->describes_n == ACCESS_SEEN_DESCRIBES_MAX);
}

void access_seen_add(struct access_seen *s, const struct access_question *q, uint64_t times,
                     int64_t now_ms)
{
    if (q->name.n > ACCESS_SEEN_NAME_MAX)
        return;
    struct slice key = key_of(&s->key, q);
    struct kept *k = map_get(&s->rows, key);
    if (!k && is_full_for(s, q->need))
        sweep(s, now_ms);
    if (!k && is_full_for(s, q->need))
        return;
    if (!k)
        k = add_row(s, q, key);
    s->moves++;
    k->row.times += times;
    k->row.last_ms = now_ms;
}

uint64_t access_seen_moves(const struct access_seen *s)
{
    return s->moves;
}

bool access_seen_next(const struct access_seen *s, size_t *at, struct access_seen_row *out)
{
    if (*at >= s->n)
        return false;
    *out = s->row[(*at)++]->row;
    return true;
}

void access_seen_write_json(const struct access_seen *s, bool continues, struct bytes *out)
{
    struct access_seen_row row;
    for (size_t at = 0; access_seen_next(s, &at, &row);) {
        struct json_writer w;
        if (continues || at > 1)
            bytes_add_u8(out, ',');
        json_writer_init(&w, out);
        json_begin_object(&w);
        json_member_text(&w, "principal", row.principal);
        if (row.issuer_groups.n) {
            char groups[ISSUER_GROUPS_TEXT_BYTES];
            issuer_groups_write(row.issuer_groups, groups);
            json_member_cstr(&w, "group_digests", groups);
        }
        json_member_cstr(&w, "operation", access_operation_name(row.need.operation));
        json_member_cstr(&w, "resource", access_resource_name(row.need.resource));
        json_member_string_if(&w, "name", row.name.p != NULL, row.name);
        json_member_text(&w, "host", row.host);
        json_member_int(&w, "times", (int64_t)row.times);
        json_member_time(&w, "last", row.last_ms);
        json_end_object(&w);
    }
}

/* ---- serialization: a header, then rows; integers are big-endian ---- */

static const char magic[8] = {'W', 'R', 'I', 'T', 's', 'e', 'e', '1'};
enum {
    HEAD_BYTES = sizeof magic + 8, /* magic, length of the rows, their CRC */
    ROW_BYTES = 3 + 3 + 2 * 8,     /* excluding the strings */
};

/* Rows with groups form a second section, which releases before 0.4.0 do not read. */
static void write_section(const struct access_seen *s, bool with_groups, struct bytes *out)
{
    size_t from = out->n;
    bytes_add(out, magic, sizeof magic);
    bytes_add_be64(out, 0);
    for (size_t i = 0; i < s->n; i++) {
        const struct access_seen_row *r = &s->row[i]->row;
        if (with_groups != (r->issuer_groups.n > 0))
            continue;
        /* Bit 0: there is a name. The other bits are the high bits of the principal's length. */
        uint8_t flags = (uint8_t)((r->name.p != NULL) | r->principal.n >> 8 << 1);
        const uint8_t word[] = {
            (uint8_t)r->need.operation, (uint8_t)r->need.resource, flags,
            (uint8_t)r->principal.n,    (uint8_t)r->host.n,        (uint8_t)r->name.n};
        bytes_add(out, word, sizeof word);
        bytes_add_be64(out, r->times);
        bytes_add_be64(out, (uint64_t)r->last_ms);
        bytes_add_slice(out, r->principal);
        bytes_add_slice(out, r->host);
        bytes_add_slice(out, r->name);
        if (with_groups) {
            bytes_add_u8(out, (uint8_t)(r->issuer_groups.n / ISSUER_GROUP_BYTES));
            bytes_add_slice(out, r->issuer_groups);
        }
    }
    uint8_t *head = out->p + from;
    size_t n = out->n - from - HEAD_BYTES;
    be32_put(head + sizeof magic, (uint32_t)n);
    be32_put(head + sizeof magic + 4, crc32c(0, head + HEAD_BYTES, n));
    if (with_groups && n == 0)
        out->n = from;
}

void access_seen_write(const struct access_seen *s, struct bytes *out)
{
    write_section(s, false, out);
    write_section(s, true, out);
}

/* Parses one row from at most n bytes at p. Returns its size, or 0 if it is invalid. */
static size_t read_row(const uint8_t *p, size_t n, bool with_groups, struct access_seen_row *r)
{
    size_t principal_n = n < ROW_BYTES ? 0 : (size_t)p[2] >> 1 << 8 | p[3];
    if (n < ROW_BYTES || n - ROW_BYTES < principal_n + p[4] + p[5] || p[0] < ACCESS_READ ||
        p[0] >= ACCESS_OPERATIONS_END)
        return 0;
    const uint8_t *text = p + ROW_BYTES;
    *r = (struct access_seen_row){
        .need = {(enum access_operation)p[0], (enum access_resource)p[1]},
        .principal = slice_of(text, principal_n),
        .host = slice_of(text + principal_n, p[4]),
        .name = p[2] & 1 ? slice_of(text + principal_n + p[4], p[5]) : SLICE_NULL,
        .times = be64_get(p + 6),
        .last_ms = (int64_t)be64_get(p + 14),
    };
    size_t size = ROW_BYTES + principal_n + p[4] + p[5];
    if (!with_groups)
        return size;
    if (size == n || p[size] > ISSUER_GROUPS_MAX ||
        n - size <= (size_t)p[size] * ISSUER_GROUP_BYTES)
        return 0;
    r->issuer_groups = slice_of(p + size + 1, (size_t)p[size] * ISSUER_GROUP_BYTES);
    return size + 1 + r->issuer_groups.n;
}

/* Returns the section's size, or 0 if it is invalid. */
static size_t read_section(struct access_seen *s, bool with_groups, struct slice in)
{
    if (in.n < HEAD_BYTES || memcmp(in.p, magic, sizeof magic) != 0)
        return 0;
    size_t n = be32_get(in.p + sizeof magic), at = 0;
    const uint8_t *rows = in.p + HEAD_BYTES;
    if (n > in.n - HEAD_BYTES || crc32c(0, rows, n) != be32_get(in.p + sizeof magic + 4))
        return 0;
    struct access_seen_row r;
    for (size_t size; at < n && (size = read_row(rows + at, n - at, with_groups, &r)); at += size) {
        struct access_question q = {.principal = r.principal,
                                    .issuer_groups = r.issuer_groups,
                                    .need = r.need,
                                    .name = r.name,
                                    .host = r.host};
        access_seen_add(s, &q, r.times, r.last_ms);
    }
    return HEAD_BYTES + n;
}

bool access_seen_read(struct access_seen *s, struct slice in)
{
    size_t size = read_section(s, false, in);
    if (size)
        (void)read_section(s, true, slice_of(in.p + size, in.n - size));
    return size > 0;
}

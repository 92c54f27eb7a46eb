#include "commands/records/internal.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "commands/client/records.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LEFT_OUT_BATCH_MAX_BYTES = 256 << 20, MARKER_NUMBER_BYTES = 8 };

/* A producer in one partition. Its lines wait for the marker of their transaction. */
struct left_out_producer {
    const struct cut_transaction *cut;
    struct bytes lines;
    int64_t lines_n;
};

struct left_out_file {
    struct kafka *k;
    const char *path;
    int fd;
    int64_t records_n;
    struct bytes records, text; /* scratch */
};

int left_out_prepare(const char *directory, struct err *err)
{
    DIR *d = mkdir(directory, 0700) == 0 || errno == EEXIST ? opendir(directory) : NULL;
    bool is_empty = true;
    if (d == NULL)
        return err_set(err, ERR_IO, "%s cannot be created: %s", directory, strerror(errno));
    for (const struct dirent *e; is_empty && (e = readdir(d)) != NULL;)
        is_empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
    (void)closedir(d);
    return is_empty ? 0 : err_set(err, ERR_CONFLICT, "%s is not empty", directory);
}

/* ---- One record ---- */

static void put_stored_bytes(struct left_out_file *f, struct json_writer *w, const char *name,
                             struct slice value)
{
    char member[sizeof "value_base64"];
    if (value.n == 0) { /* an empty member in base64 would be ignored */
        json_member_cstr(w, name, value.p != NULL ? "" : NULL);
        return;
    }
    (void)snprintf(member, sizeof member, "%s_base64", name);
    bytes_clear(&f->text);
    base64_add(&f->text, value);
    json_member_text(w, member, bytes_slice(&f->text));
}

static void add_envelope(struct left_out_file *f, struct left_out_producer *p,
                         const struct wire_batch *b, const struct wire_record *r)
{
    struct json_writer w;
    struct wire_header_iter it;
    struct wire_record_header header;
    json_writer_init(&w, &p->lines);
    json_begin_object(&w);
    json_member_text(&w, "topic", p->cut->topic);
    json_member_int(&w, "partition", p->cut->partition);
    json_member_int(&w, "offset", wire_record_offset(b, r));
    json_member_int(&w, "producer_id", p->cut->producer_id);
    json_member_text(&w, "transactional_id", p->cut->transactional_id);
    json_member_known(&w, "time", wire_record_visible_time(b, r));
    put_stored_bytes(f, &w, "key", r->key);
    put_stored_bytes(f, &w, "value", r->value);
    json_member_bool(&w, "tombstone", r->value.p == NULL);
    json_name(&w, "headers");
    json_begin_array(&w);
    for (wire_header_iter_init(&it, r); wire_header_next(&it, &header);) {
        json_begin_object(&w);
        json_name(&w, "name");
        json_put_string(&w, header.key);
        put_stored_bytes(f, &w, "value", header.value);
        json_end_object(&w);
    }
    json_end_array(&w);
    bytes_add_u8(&p->lines, '\n'); /* write_transaction ends the object */
    p->lines_n++;
}

/* ---- One partition ---- */

static int write_transaction(struct left_out_file *f, struct left_out_producer *p,
                             const char *outcome, struct err *err)
{
    bytes_clear(&f->text);
    for (struct slice rest = bytes_slice(&p->lines); outcome != NULL && rest.n > 0;) {
        size_t n = (size_t)((const uint8_t *)memchr(rest.p, '\n', rest.n) - rest.p);
        bytes_add(&f->text, rest.p, n);
        bytes_printf(&f->text, ",\"transaction\":\"%s\"}\n", outcome);
        rest = slice_from(rest, n + 1);
    }
    f->records_n += outcome != NULL ? p->lines_n : 0;
    bytes_clear(&p->lines);
    p->lines_n = 0;
    if (!file_write_all(f->fd, bytes_slice(&f->text)))
        return err_set(err, ERR_IO, "%s cannot be written: %s", f->path, strerror(errno));
    return 0;
}

/* How the marker's transaction had ended at the former primary, or NULL if it was aborted there. A
 * coordinator numbers its markers (txn/marker.h), and a failover does not. */
static const char *outcome_of_marker(const struct wire_record *r)
{
    struct slice own;
    if (r->key.n >= 4 && be16_get(r->key.p + 2) == 1)
        return "committed";
    bool is_numbered = wire_record_header_find(r, "writ", &own) && own.n >= MARKER_NUMBER_BYTES &&
                       (int64_t)be64_get(own.p) >= 0;
    return is_numbered ? NULL : "unknown";
}

static int take_left_out(struct left_out_file *f, const struct map *producers,
                         const struct wire_batch *b, struct err *err)
{
    struct left_out_producer *p =
        map_get(producers, slice_of(&b->producer_id, sizeof b->producer_id));
    struct wire_record_iter it;
    struct wire_record r;
    if (p == NULL || (b->attributes & WIRE_BATCH_TRANSACTIONAL) == 0 || b->records_count == 0 ||
        b->base_offset < p->cut->first_offset)
        return 0;
    int rc = wire_record_iter_open(&it, b, LEFT_OUT_BATCH_MAX_BYTES, NULL, &f->records, err);
    while (rc == 0 && (rc = wire_record_next(&it, &r, err)) == 1) {
        if ((b->attributes & WIRE_BATCH_CONTROL) != 0)
            return write_transaction(f, p, outcome_of_marker(&r), err);
        add_envelope(f, p, b, &r);
        rc = 0;
    }
    return rc;
}

/* Reads from `first` to the present end of the log. */
static int read_left_out(struct left_out_file *f, const struct cut_transaction *first,
                         const struct map *producers, struct err *err)
{
    int64_t at = 0, end = 0, since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(f->k, first->topic, first->partition, &at, &end, err);
    while (kafka_again(f->k, rc, &since_ms));
    if (rc == 0 && at > first->first_offset)
        (void)fprintf(stderr, "warning: %.*s/%d has lost the records below offset %lld\n",
                      SLICE_FMT(first->topic), first->partition, (long long)at);
    for (at = max_i64(at, first->first_offset); rc == 0 && at < end;) {
        struct slice rest;
        struct wire_batch b;
        since_ms = 0;
        do {
            rc = records_fetch(f->k, first->topic, first->partition, at, &rest, err);
            if (rc == 0 && rest.n == 0)
                rc = err_set(err, ERR_UNAVAILABLE, "%.*s/%d has no record at offset %lld",
                             SLICE_FMT(first->topic), first->partition, (long long)at);
        } while (kafka_again(f->k, rc, &since_ms));
        while (rc == 0 && rest.n > 0 && (rc = wire_batch_parse(rest, &b, err)) == 0) {
            rc = take_left_out(f, producers, &b, err);
            at = wire_batch_last_offset(&b) + 1;
            rest = slice_from(rest, b.bytes.n);
        }
    }
    return rc;
}

static int save_cut_partition(struct left_out_file *f, const struct cut_transaction *cut, size_t n,
                              struct err *err)
{
    struct left_out_producer *all = mem_zalloc(n, sizeof *all);
    struct map producers;
    map_init(&producers, 0);
    for (size_t i = 0; i < n; i++) {
        all[i].cut = &cut[i];
        map_put(&producers, slice_of(&cut[i].producer_id, sizeof cut[i].producer_id), &all[i]);
    }
    int rc = read_left_out(f, cut, &producers, err);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0)
            rc = write_transaction(f, &all[i], "unknown", err);
        bytes_free(&all[i].lines);
    }
    map_free(&producers);
    mem_free(all);
    return rc;
}

/* ---- All topics ---- */

static int by_place_and_offset(const void *left, const void *right)
{
    const struct cut_transaction *a = left, *b = right;
    int order = slice_cmp(a->topic, b->topic);
    if (order != 0 || a->partition != b->partition)
        return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
    return (a->first_offset > b->first_offset) - (a->first_offset < b->first_offset);
}

/* A file that is not complete is removed. */
static int save_cut_topic(struct left_out_file *f, const struct cut_transaction *cut, size_t n,
                          struct err *err)
{
    int rc = 0;
    f->fd = open(f->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (f->fd < 0)
        return err_set(err, ERR_IO, "%s cannot be created: %s", f->path, strerror(errno));
    for (size_t from = 0, to = 0; rc == 0 && from < n; from = to) {
        while (to < n && cut[to].partition == cut[from].partition)
            to++;
        rc = save_cut_partition(f, cut + from, to - from, err);
    }
    if (rc == 0 && fsync(f->fd) != 0)
        rc = err_set(err, ERR_IO, "%s cannot be written: %s", f->path, strerror(errno));
    (void)close(f->fd);
    if (rc != 0)
        (void)unlink(f->path);
    return rc;
}

/* A part without an offset has not arrived. */
static void drop_lost_parts(struct cut_transactions *cuts)
{
    size_t kept = 0;
    for (size_t i = 0; i < cuts->n; i++)
        if (cuts->item[i].first_offset >= 0)
            cuts->item[kept++] = cuts->item[i];
    cuts->n = kept;
}

int left_out_save(struct kafka *k, const char *directory, struct cut_transactions *cuts,
                  int64_t *records_n, struct err *err)
{
    struct left_out_file f = {.k = k};
    struct bytes path = {0};
    int rc = 0;
    drop_lost_parts(cuts);
    qsort(cuts->item, cuts->n, sizeof *cuts->item, by_place_and_offset);
    for (size_t from = 0, to = 0; from < cuts->n; from = to) {
        struct err later; /* the other topics are still saved */
        while (to < cuts->n && slice_eq(cuts->item[to].topic, cuts->item[from].topic))
            to++;
        bytes_clear(&path);
        bytes_printf(&path, "%s/%.*s.ndjson", directory, SLICE_FMT(cuts->item[from].topic));
        f.path = bytes_cstr(&path);
        int result = save_cut_topic(&f, cuts->item + from, to - from, rc == 0 ? err : &later);
        rc = rc != 0 ? rc : result;
    }
    *records_n = f.records_n;
    bytes_free(&path);
    bytes_free(&f.records);
    bytes_free(&f.text);
    return rc;
}

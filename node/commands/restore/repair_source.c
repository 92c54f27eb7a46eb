#include "commands/restore/steps.h"

#include "os/mapped_file.h"

#include <sys/stat.h>

int repair_source_open(struct repair_source *s, const struct cli *c, const char *where,
                       const char *topic, int32_t partition, struct err *err)
{
    struct stat st;
    *s = (struct repair_source){0};
    manifest_init(&s->m);
    if (stat(where, &st) == 0 && S_ISREG(st.st_mode))
        return mapped_file_open(where, &s->file, err);
    int rc = location_open_when_free(c, where, &s->location, err);
    rc = rc != 0 ? rc : manifest_read(s->location, MANIFEST_DONE, &s->m, err);
    if (rc == ERR_NOT_FOUND)
        return err_set(err, rc, "%s is neither a segment file nor a finished backup", where);
    if (rc != 0)
        return rc;
    s->topic = manifest_topic(&s->m, topic);
    if (s->topic == NULL || (size_t)partition >= s->topic->partitions_n)
        return err_set(err, ERR_NOT_FOUND, "%s does not have %s/%d", where, topic, partition);
    s->partition = &s->topic->partition[partition];
    return 0;
}

void repair_source_close(struct repair_source *s)
{
    if (s->file.n > 0)
        mapped_file_close();
    if (s->location != NULL)
        s->location->close(s->location);
    manifest_free(&s->m);
    bytes_free(&s->data);
}

static bool batch_at(struct slice file, size_t at, struct wire_batch *b)
{
    return at + WIRE_BATCH_HEADER_BYTES <= file.n &&
           wire_batch_parse(slice_of(file.p + at, file.n - at), b, NULL) == 0 &&
           b->base_offset >= 0 && b->last_offset_delta >= 0 && b->base_offset < INT64_MAX / 2;
}

/* The source may be damaged too. No checksum covers a base offset, so it counts only if the batch
 * is the file's first, or continues the previous one, or is continued by the next. */
static void collect(struct slice file, int64_t from, int64_t to, size_t enough_bytes,
                    struct bytes *out)
{
    int64_t expected = -1;
    for (size_t at = 0; at < file.n && out->n < enough_bytes;) {
        struct wire_batch b, after;
        if (!batch_at(file, at, &b)) {
            at++;
            continue;
        }
        int64_t next = wire_batch_last_offset(&b) + 1;
        bool has_after = batch_at(file, at + b.bytes.n, &after);
        bool continued = has_after && after.base_offset == next;
        bool placed = continued || b.base_offset == expected || (at == 0 && !has_after);
        bool wanted = next > from && b.base_offset < to && b.records_count > 0;
        if (placed && b.base_offset >= to)
            return;
        bool intact = placed && (wanted || !continued) && wire_batch_crc_ok(&b);
        if (wanted && intact) {
            bytes_add_slice(out, b.bytes);
            from = next;
        }
        at += continued || intact ? b.bytes.n : 1;
        expected = continued || intact ? next : expected;
    }
}

int repair_source_read(struct repair_source *s, int64_t from, int64_t to, size_t enough_bytes,
                       struct bytes *out, struct err *err)
{
    size_t unreadable_bytes;
    do { /* a page may have become zeros between its batch's check and its copy */
        unreadable_bytes = mapped_file_unreadable_bytes();
        bytes_clear(out);
        collect(s->file, from, to, enough_bytes, out);
    } while (mapped_file_unreadable_bytes() > unreadable_bytes);
    for (size_t i = 0; s->partition != NULL && i < s->partition->chunks_n && out->n < enough_bytes;
         i++) {
        const struct manifest_chunk *c = &s->partition->chunk[i];
        if (c->end <= from || c->first >= to || c->file.name[0] == '\0')
            continue;
        if (c != s->loaded) {
            bytes_clear(&s->data);
            int rc = manifest_get(s->location, &c->file, &s->data, err);
            if (rc != 0 && rc != ERR_CORRUPT)
                return rc;
            s->loaded = c;
        }
        collect(bytes_slice(&s->data), from > c->first ? from : c->first, to < c->end ? to : c->end,
                enough_bytes, out);
    }
    return 0;
}

/* Any bytes as a log file or a snapshot of a damaged Raft directory. If the first byte is even, the
 * checksums of groups and of a snapshot's header are corrected. A log gives the same entries after
 * one byte of its intact first group has changed. */
#include "checksums.h"

#include "base/check.h"
#include "raft/salvage.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { CORRECTED_MAX_BYTES = 64 << 10 }; /* of a group, as in raft/salvage.c */

struct outcome {
    uint64_t applied;
    uint32_t checksum; /* of all entries and images */
    size_t corrected_bytes;
};

static void write_file(const char *path, const struct bytes *content)
{
    FILE *f = fopen(path, "wb");
    ASSERT(f && fwrite(content->p, 1, content->n, f) == content->n && fclose(f) == 0);
}

static void read_entry(void *arg, struct slice entry)
{
    struct outcome *o = arg;
    o->checksum = crc32c(o->checksum, entry.p, entry.n);
}

static void apply(void *arg, uint64_t index, uint64_t term, struct slice entry)
{
    struct outcome *o = arg;
    (void)term;
    ASSERT(index > o->applied);
    o->applied = index;
    read_entry(o, entry);
}

static int restore(void *arg, struct slice image, struct err *e)
{
    read_entry(arg, image);
    return image.n % 2 ? err_set(e, ERR_CORRUPT, "damaged") : 0;
}

static struct outcome salvage(const char *name, const struct bytes *content)
{
    char directory[] = "salvage-XXXXXX", path[64];
    struct outcome o = {0};
    struct raft_node_fsm fsm = {.arg = &o, .apply = apply, .restore = restore};
    struct raft_salvage found = {.stranded = read_entry};
    ASSERT(mkdtemp(directory) != NULL);
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    write_file(path, content);
    ASSERT(raft_salvage_read(directory, &fsm, &found, &(struct err){0}) == 0);
    ASSERT(unlink(path) == 0 && rmdir(directory) == 0);
    o.corrected_bytes = found.corrected_bytes;
    return o;
}

static void check_log(struct bytes *content)
{
    struct raft_group first;
    struct outcome before = salvage("log-1", content);
    if (!raft_group_check(content->p, content->n, &first) || first.size_bytes > CORRECTED_MAX_BYTES)
        return;
    uint32_t choice = crc32c(0, content->p, content->n);
    content->p[(choice >> 8) % first.size_bytes] ^= (uint8_t)(1 + choice % UINT8_MAX);
    struct outcome after = salvage("log-1", content);
    ASSERT(after.applied == before.applied && after.checksum == before.checksum);
    ASSERT(after.corrected_bytes == before.corrected_bytes + 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes content = {0};
    if (size < 2)
        return 0;
    bytes_add(&content, data + 1, size - 1);
    if (data[0] % 3 == 1) {
        if (data[0] % 2 == 0)
            correct_snapshot_checksum(content.p, content.n);
        salvage("snap-1", &content);
    } else {
        if (data[0] % 2 == 0)
            correct_group_checksums(content.p, content.n);
        check_log(&content);
    }
    bytes_free(&content);
    return 0;
}

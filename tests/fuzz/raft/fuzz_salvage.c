/* Any bytes as a log file and a snapshot of a damaged Raft directory. If the first byte is even,
 * the checksums of groups and of a snapshot's header are corrected, so that it gets past them. */
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "raft/format.h"
#include "raft/salvage.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void correct_snapshot(uint8_t *p, size_t n)
{
    size_t head_bytes = n >= 12 ? be32_get(p + 8) : 0;
    if (head_bytes >= 12 && head_bytes <= n)
        be32_put(p + 4, crc32c(0, p + 8, head_bytes - 8));
}

static void correct_groups(uint8_t *p, size_t n)
{
    struct raft_group g;
    while (raft_group_peek(p, n, &g) && g.size_bytes <= n) {
        be32_put(p + 4, crc32c(0, p + 8, g.size_bytes - 8));
        p += g.size_bytes;
        n -= g.size_bytes;
    }
}

static void write_file(const char *path, const struct bytes *content)
{
    FILE *f = fopen(path, "wb");
    ASSERT(f && fwrite(content->p, 1, content->n, f) == content->n && fclose(f) == 0);
}

static void read_entry(void *arg, struct slice entry)
{
    (void)arg, (void)crc32c(0, entry.p, entry.n);
}

static void apply(void *arg, uint64_t index, uint64_t term, struct slice entry)
{
    uint64_t *applied = arg;
    (void)term;
    ASSERT(index > *applied);
    *applied = index;
    read_entry(arg, entry);
}

static int restore(void *arg, struct slice image, struct err *e)
{
    read_entry(arg, image);
    return image.n % 2 ? err_set(e, ERR_CORRUPT, "damaged") : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char directory[] = "salvage-XXXXXX", path[64];
    struct bytes content = {0};
    uint64_t applied = 0;
    struct raft_node_fsm fsm = {.arg = &applied, .apply = apply, .restore = restore};
    struct raft_salvage found = {.stranded = read_entry};
    if (size < 2)
        return 0;
    bytes_add(&content, data + 1, size - 1);
    bool is_snapshot = data[0] % 3 == 1;
    if (data[0] % 2 == 0 && is_snapshot)
        correct_snapshot(content.p, content.n);
    else if (data[0] % 2 == 0)
        correct_groups(content.p, content.n);
    ASSERT(mkdtemp(directory) != NULL);
    (void)snprintf(path, sizeof path, "%s/%s-1", directory, is_snapshot ? "snap" : "log");
    write_file(path, &content);
    ASSERT(raft_salvage_read(directory, &fsm, &found, &(struct err){0}) == 0);
    ASSERT(unlink(path) == 0 && rmdir(directory) == 0);
    bytes_free(&content);
    return 0;
}

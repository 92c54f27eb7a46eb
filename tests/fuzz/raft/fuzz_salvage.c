/* Any bytes as a log file and a snapshot of a damaged Raft directory. If the first byte is even,
 * the checksums of the groups are corrected, so that the input gets past them. */
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "raft/format.h"
#include "raft/salvage.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void correct_checksums(uint8_t *p, size_t n)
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
    if (data[0] % 2 == 0)
        correct_checksums(content.p, content.n);
    ASSERT(mkdtemp(directory) != NULL);
    (void)snprintf(path, sizeof path, "%s/%s-1", directory, data[0] % 3 == 1 ? "snap" : "log");
    write_file(path, &content);
    ASSERT(raft_salvage_read(directory, &fsm, &found, &(struct err){0}) == 0);
    ASSERT(unlink(path) == 0 && rmdir(directory) == 0);
    bytes_free(&content);
    return 0;
}

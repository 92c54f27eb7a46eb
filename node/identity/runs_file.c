#include "identity/runs_file.h"

#include "base/codec.h"
#include "base/log.h"
#include "identity/cluster_file.h"

#include <sodium.h>

enum { RUN_BYTES = sizeof(uint64_t), FILE_BYTES = RUNS_MAX * RUN_BYTES };

_Static_assert((int)FILE_BYTES <= (int)CLUSTER_FILE_MAX_BYTES, "small_file_load reads it");

/* The whole numbers at the end of the text. */
static struct slice latest(const struct bytes *text)
{
    return slice_from(bytes_slice(text), text->n > FILE_BYTES ? text->n - FILE_BYTES : 0);
}

void runs_file_extend(int dir_fd, struct slice place, struct runs *out)
{
    uint8_t added[RUN_BYTES], digest[crypto_generichash_BYTES];
    struct bytes text = {0};
    struct err err;
    bool found = false;
    int rc = small_file_load(dir_fd, RUNS_FILE, &text, &found, &err);
    text.n -= text.n % RUN_BYTES;
    randombytes_buf(added, sizeof added);
    bytes_add(&text, added, sizeof added);
    if (rc == 0)
        rc = small_file_store(dir_fd, RUNS_FILE, 0640, latest(&text), &err);
    if (rc != 0) {
        log_event(LOG_WARN, "tier", "this start was not recorded", LOG_T("why", err.msg));
        text.n -= RUN_BYTES;
    }
    struct slice kept = latest(&text);
    crypto_generichash(digest, sizeof digest, place.p, place.n, NULL, 0);
    size_t first = RUNS_MAX - kept.n / RUN_BYTES;
    for (size_t i = 0; i < RUNS_MAX; i++) {
        uint64_t number = i < first ? 0 : be64_get(kept.p + (i - first) * RUN_BYTES);
        out->run[i] = number ^ be64_get(digest);
    }
    bytes_free(&text);
}

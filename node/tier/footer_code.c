#include "tier/footer_code.h"

#include "base/codec.h"
#include "tier/correction.h"
#include "tier/format.h"

#include <openssl/sha.h>

enum {
    CODE_SECTION_BYTES = 8 + CORRECTION_CODE_BYTES,
    FOOTER_SEARCH_MAX_BYTES = 16 << 10, /* the footer of a full object has about 2 KiB */
};

static void store_code(uint8_t *footer, size_t n)
{
    size_t covered = n - CORRECTION_CODE_BYTES;
    correction_code(slice_of(footer, covered), footer + covered);
}

void tier_footer_add_code(struct bytes *footer)
{
    const uint8_t room[CORRECTION_CODE_BYTES] = {0};
    tier_section_write(footer, TIER_SECTION_CORRECTION, slice_of(room, sizeof room));
    store_code(footer->p, footer->n);
}

static bool has_code(const uint8_t *footer, size_t n)
{
    const uint8_t *section = footer + n - CODE_SECTION_BYTES;
    return be32_get(section) == TIER_SECTION_CORRECTION &&
           be32_get(section + 4) == CORRECTION_CODE_BYTES;
}

/* The damaged byte is either among those that the code covers, or in the code itself. */
static bool correct_by_code(uint8_t *footer, size_t n, const uint8_t *sha256)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    size_t covered = n - CORRECTION_CODE_BYTES;
    struct bytes trial = {0};
    bool is_corrected = false;
    for (int attempt = 0; attempt < 2 && !is_corrected; attempt++) {
        bytes_clear(&trial);
        bytes_add(&trial, footer, n);
        if (attempt == 0)
            (void)correction_apply(trial.p, covered, trial.p + covered);
        else
            store_code(trial.p, n);
        SHA256(trial.p, n, digest);
        is_corrected = memcmp(digest, sha256, sizeof digest) == 0;
    }
    if (is_corrected)
        memcpy(footer, trial.p, n);
    bytes_free(&trial);
    return is_corrected;
}

bool tier_footer_correct(uint8_t *footer, size_t n, const uint8_t *sha256)
{
    if (n < CODE_SECTION_BYTES)
        return false;
    if (correct_by_code(footer, n, sha256))
        return true;
    return !has_code(footer, n) && n <= FOOTER_SEARCH_MAX_BYTES &&
           correction_search(footer, n, sha256);
}

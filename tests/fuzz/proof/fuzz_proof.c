/* A record's statement, a newline, and the evidence. Both are signed here, so that the input gets
 * past the check of the signatures. A report never has characters that could control a terminal. */
#include "base/check.h"
#include "proof/proof.h"

static void check_printable(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        ASSERT(text.p[i] == '\n' || (text.p[i] >= ' ' && text.p[i] <= '~'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t secret[32] = {1};
    struct slice input = slice_of(data, size);
    const uint8_t *end = slice_find(input, '\n');
    struct bytes record = {0}, evidence = {0}, file = {0};
    struct proof_report report;
    struct proof_key key;
    if (end == NULL)
        return 0;
    proof_key_derive(secret, &key);
    proof_seal(secret, slice_of(data, (size_t)(end - data)), &record);
    proof_seal(secret, slice_from(input, (size_t)(end - data) + 1), &evidence);
    proof_join(bytes_slice(&record), bytes_slice(&evidence), &file);
    if (proof_verify(bytes_slice(&file), key.public_key, &report, NULL) == 0) {
        check_printable(bytes_slice(&report.proven));
        check_printable(bytes_slice(&report.unproven));
    }
    proof_report_free(&report);
    bytes_free(&record);
    bytes_free(&evidence);
    bytes_free(&file);
    return 0;
}

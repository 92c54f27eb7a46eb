/* The parts of personal.h that the checks of policies and records call. */
#include "policy/masks/personal.h"

#include "base/check.h"
#include "sign/sign.h"

const char *personal_mode_name(enum personal_mode mode)
{
    static const char *const names[] = {
        [PERSONAL_NONE] = "none", [PERSONAL_LABEL] = "label", [PERSONAL_MASK] = "mask"};
    ASSERT((unsigned)mode <= PERSONAL_MASK);
    return names[mode];
}

void personal_masked_verdict(struct verdict *out)
{
    *out = (struct verdict){
        .code = VERDICT_RECORD_MASKED,
        .rule = "personal",
        .path = HEADER_MASKED,
        .detail = "the record was masked when it was read from this topic, and must not replace a "
                  "real one"};
}

bool personal_rejects(struct slice topic, const struct sign_header *header, size_t n,
                      struct verdict *out)
{
    for (size_t i = 0; i < n; i++)
        if (personal_is_masked_by(header[i].name, header[i].value, topic)) {
            personal_masked_verdict(out);
            return true;
        }
    return false;
}

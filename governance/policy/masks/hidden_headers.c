#include "policy/masks/hidden_headers.h"

#include "policy/attachments.h"
#include "policy/delivery/failure_headers.h"
#include "policy/delivery/once_headers.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/masks/personal.h"
#include "sign/sign.h"

static bool is_one_of(struct slice name, const char *const *list, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq_nocase(name, slice_str(list[i])))
            return true;
    return false;
}

bool header_confirms_guess(const struct contract *c, struct slice name)
{
    /* The last has a digest of the value (generate/python/identity.py). */
    static const char *const names[] = {SIGN_HEADER_NAME, IDEMPOTENCY_HEADER, ONCE_CHECKSUM_HEADER,
                                        "writ-inbox-id"};
    return is_one_of(name, names, sizeof names / sizeof *names) ||
           (slice_eq_nocase(name, SLICE_LIT(ATTACHMENT_HEADER)) &&
            (personal_marks_attachments(&c->personal) ||
             personal_marks_header(&c->personal, name)));
}

static bool begins_with(struct slice name, struct slice prefix)
{
    return name.n >= prefix.n && slice_eq_nocase(slice_of(name.p, prefix.n), prefix);
}

bool header_marks_structured_event(struct slice name, struct slice value)
{
    return slice_eq_nocase(name, SLICE_LIT("content-type")) &&
           begins_with(value, SLICE_LIT("application/cloudevents+json"));
}

bool header_may_quote_record(struct slice name)
{
    const char *const names[] = {
        ladder_header_name[LADDER_REASON], ladder_header_name[LADDER_REFUSED],
        quarantine_header_name[QUARANTINE_PATH], quarantine_header_name[QUARANTINE_DETAIL]};
    return is_one_of(name, names, sizeof names / sizeof *names) || failure_header_may_quote(name) ||
           slice_eq_nocase(name, SLICE_LIT(DEAD_LETTER_PREFIX "message"));
}

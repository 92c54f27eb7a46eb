/* Any bytes as a writ-object header, a URL prefix, a Range field and an index entry. */
#include "attachments/format.h"
#include "base/check.h"
#include "policy/attachments.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_header(struct slice in)
{
    struct slice prefix = SLICE_LIT("https://h/a/"), list = in;
    struct contract c = {.attachments = {.max_bytes = 1, .prefixes = {&prefix, 1}}};
    struct document_errors errors = {0};
    struct attachment a;
    struct verdict verdict;
    size_t count = 0;
    bool valid = attachments_validate(&c, in, SLICE_NULL, &count, &verdict);
    while (valid && list.p) {
        bool parsed = attachment_parse(attachment_next(&list), &a);
        ASSERT(parsed && (!a.url.p || slice_starts(a.url, prefix)));
        const uint8_t *query = slice_find(a.url, '?');
        ASSERT(!a.url.p || !memmem(a.url.p, query ? (size_t)(query - a.url.p) : a.url.n, "/..", 3));
    }
    prefix = in;
    attachments_check(&errors, &c);
    ASSERT(errors.n > 0 || (in.n > 0 && in.p[in.n - 1] == '/'));
    document_errors_free(&errors);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice in = slice_of(data, size);
    uint8_t again[OBJECT_ENTRY_BYTES];
    struct object_entry e;
    int64_t from, to;
    try_header(in);
    if (object_range_parse(in, 1000, &from, &to) == OBJECT_RANGE_PART)
        ASSERT(0 <= from && from < to && to <= 1000);
    if (object_entry_read(in, &e)) {
        object_entry_write(&e, again);
        ASSERT(slice_eq(in, slice_of(again, sizeof again)));
    }
    return 0;
}

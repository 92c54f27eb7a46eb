/* A byte of options, then two versions of a schema (the first may be empty), a pointer and a
 * replacement (which may be empty), each followed by a zero, and a value. The tag is PII. A masked
 * value must be valid, and masking it again must not change it. Options make the pointer one of
 * `show` or of `pseudonyms`, and hide what is not declared. */
#include "base/check.h"
#include "schema/mask.h"

enum {
    OPTION_FORMAT = 3,
    OPTION_UNKNOWN_FIELDS = 4,
    OPTION_SHOW = 8,
    OPTION_PSEUDONYM = 16,
    OPTION_DECLARED = 32
};

static struct slice take_part(struct slice *rest)
{
    const uint8_t *zero = slice_find(*rest, '\0');
    struct slice text = slice_of(rest->p, zero ? (size_t)(zero - rest->p) : rest->n);
    *rest = slice_from(*rest, text.n + (zero != NULL));
    return text;
}

static void check_listed(void *arg, const struct schema_mask_field *field)
{
    ASSERT(field->version < *(const size_t *)arg && field->replacement <= MASK_IMPOSSIBLE);
}

static void make_constant(const uint8_t *secret, struct slice kind, struct slice id,
                          struct mask_pseudonym *out)
{
    (void)secret, (void)kind;
    ASSERT(id.n > 0);
    *out = (struct mask_pseudonym){.form = MASK_ID_DIGITS,
                                   .number = UINT64_C(5000000000000000001),
                                   .text = "5000000000000000001",
                                   .text_n = strlen("5000000000000000001")};
}

/* A mask reveals nothing beyond itself. */
static void check_comparison(const struct schema_mask *mask)
{
    struct arena a = {0};
    struct slice found;
    ASSERT(!schema_mask_find_exposed(mask, mask, &a, &found) || !found.p);
    (void)schema_mask_find_added(mask, mask, &a, &found);
    arena_free(&a);
}

static void check_value(const struct schema_mask *mask, struct schema *const *version, size_t n,
                        struct slice value)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes once = {0}, twice = {0};
    struct mask_ids ids = {.make = make_constant};
    if (schema_mask_bare(mask, 0, value, &ids, scratch, &once) == MASK_DONE) {
        struct slice masked = once.n ? bytes_slice(&once) : SLICE_LIT("");
        ASSERT(schema_validate(version[0], masked, scratch, NULL) == SCHEMA_VALID ||
               schema_validate(version[n - 1], masked, scratch, NULL) == SCHEMA_VALID);
        ids.are_pseudonyms = true;
        ASSERT(n > 1 || (schema_mask_bare(mask, 0, masked, &ids, scratch, &twice) == MASK_DONE &&
                         slice_eq(masked, bytes_slice(&twice))));
    } else {
        ASSERT(once.n == 0);
    }
    bytes_free(&once);
    bytes_free(&twice);
    schema_scratch_free(scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct slice rest = slice_of(data + 1, size - 1), tag = SLICE_LIT("PII");
    struct schema_options options = {
        .brief = true, .bounded = true, .unknown_fields = data[0] & OPTION_UNKNOWN_FIELDS};
    struct schema *version[2];
    size_t n = 0;
    for (int i = 0; i < 2; i++)
        n += schema_compile(SCHEMA_JSON + (data[0] & OPTION_FORMAT), take_part(&rest), NULL, 0,
                            &options, &version[n], NULL, NULL) == 0;
    struct slice pointer = take_part(&rest), json = take_part(&rest);
    if (n == 0)
        return 0;
    bool is_closed = data[0] & OPTION_SHOW, has_pseudonym = data[0] & OPTION_PSEUDONYM;
    struct schema_mask *mask =
        schema_mask_new(version, n,
                        &(struct schema_marks){.pointer = &pointer,
                                               .pointers_n = !is_closed && !has_pseudonym,
                                               .tag = &tag,
                                               .tags_n = 1,
                                               .replace_pointer = &pointer,
                                               .replace_json = &json,
                                               .replacements_n = json.n > 0,
                                               .is_closed = is_closed,
                                               .needs_declaration = data[0] & OPTION_DECLARED,
                                               .shown = &pointer,
                                               .shown_n = is_closed && !has_pseudonym,
                                               .pseudonym_pointer = &pointer,
                                               .pseudonym_kind = &tag,
                                               .pseudonyms_n = has_pseudonym});
    (void)schema_mask_fields(mask, check_listed, &n);
    (void)schema_mask_matches(mask, pointer);
    ASSERT(!schema_mask_covers(mask, pointer) || schema_mask_hides(mask, pointer));
    (void)schema_mask_follow_listed(mask, pointer, has_pseudonym ? tag : SLICE_NULL);
    check_comparison(mask);
    check_value(mask, version, n, rest);
    schema_mask_free(mask);
    while (n-- > 0)
        schema_unref(version[n]);
    return 0;
}

/* A byte of options, then two versions of a schema (the first may be empty), a condition and two
 * assignments (the second may be empty), each followed by a zero, and a value. A preview is always
 * JSON, and a constant assignment changes nothing the second time. */
#include "../../../unit/events/expression_case.h"

#include "base/check.h"
#include "policy/expression/assignment.h"

enum { OPTION_FORMAT = 3, OPTION_FRAMED = 4, OPTION_ACCEPTS_OLDER = 8, OPTION_NO_SCHEMA = 16 };

static struct slice take_part(struct slice *rest)
{
    const uint8_t *zero = slice_find(*rest, '\0');
    struct slice text = slice_of(rest->p, zero ? (size_t)(zero - rest->p) : rest->n);
    *rest = slice_from(*rest, text.n + (zero != NULL));
    return text;
}

static void count_item(void *arg, struct slice item)
{
    ASSERT(item.n > 0);
    ++*(size_t *)arg;
}

static size_t count_items(struct slice expression)
{
    const uint8_t salt[EXPRESSION_SALT_BYTES] = {0};
    struct arena a = {0};
    size_t n = 0;
    (void)expression_list_items(expression, &a, count_item, &n);
    struct slice hidden = expression_with_digests(expression, salt, &a);
    ASSERT(!slice_find(hidden, '"') && !slice_find(hidden, '\''));
    arena_free(&a);
    return n;
}

static void check_condition(struct expression_case *c, struct slice text,
                            const struct expression_record *r)
{
    struct selection *s = NULL;
    const char *why = NULL;
    (void)count_items(text);
    if (selection_add(&s, &c->topic, text, NULL) == 0) {
        enum selection_result result = selection_test(s, r, &why);
        ASSERT((result == SELECTION_FAILED) == (why != NULL));
        ASSERT(selection_test(s, r, &why) == result);
    }
    selection_free(s);
}

static void check_json(const struct bytes *text)
{
    struct json_doc doc = {0};
    struct json_limits limits = values_limits;
    limits.max_depth *= 2;
    ASSERT(json_parse(&doc, bytes_slice(text), &limits, NULL) == 0);
    json_free(&doc);
}

static bool are_constant_fields(const struct slice *text, size_t n)
{
    struct assignment a;
    for (size_t i = 0; i < n; i++)
        if (assignment_parse(text[i], &a, NULL) != 0 || a.pointer.n == 0 ||
            count_items(a.expression) > 0)
            return false;
    return true;
}

static void check_correction(struct expression_case *c, const struct slice *text, size_t n,
                             const struct expression_record *r)
{
    struct correction *correction = case_correction(c, text, n, NULL);
    struct corrected result;
    struct bytes once = {0}, twice = {0}, value = {0};
    const char *why = NULL;
    if (correction && correction_make(correction, r, &result, &why)) {
        struct wire_record again = *r->wire;
        ASSERT(result.headers_n == n ? result.value.p == r->wire->value.p : result.value.p != NULL);
        correction_print_result(correction, &once);
        check_json(&once);
        bytes_add_slice(&value, result.value);
        if (result.value.p)
            again.value = value.n > 0 ? bytes_slice(&value) : SLICE_LIT("");
        /* With two versions, or two names for a field, the second reading may differ. */
        if (n == 1 && !c->version[1] && are_constant_fields(text, n) &&
            correction_make(correction, &(struct expression_record){&again, 0, 0, 0}, &result,
                            &why)) {
            correction_print_result(correction, &twice);
            ASSERT(slice_eq(bytes_slice(&once), bytes_slice(&twice)));
        }
    }
    bytes_clear(&once);
    correction_print_original(&c->topic, r, &once);
    check_json(&once);
    correction_free(correction);
    bytes_free(&once);
    bytes_free(&twice);
    bytes_free(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct slice rest = slice_of(data + 1, size - 1), part[5];
    for (size_t i = 0; i < sizeof part / sizeof *part; i++)
        part[i] = take_part(&rest);
    struct expression_case c = {
        .contract.value = {
            .format =
                data[0] & OPTION_NO_SCHEMA ? SCHEMA_BYTES : SCHEMA_JSON + (data[0] & OPTION_FORMAT),
            .framing = data[0] & OPTION_FRAMED ? FRAMING_CONFLUENT : FRAMING_NONE,
            .accept = data[0] & OPTION_ACCEPTS_OLDER ? ACCEPT_COMPATIBLE : ACCEPT_LATEST}};
    const struct wire_record wire = {.key = SLICE_LIT("k"), .value = rest, .bytes = rest};
    const struct expression_record r = {&wire, 0, 0, 0};
    if (case_open(&c, part[0], part[1], &(struct schema_options){.brief = true, .bounded = true})) {
        check_condition(&c, part[2], &r);
        check_correction(&c, &part[3], part[4].n > 0 ? 2 : 1, &r);
    }
    case_close(&c);
    return 0;
}

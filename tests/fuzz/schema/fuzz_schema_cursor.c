/* A byte of options, the contract's schema, a zero, the writer's schema (empty: the same), a zero,
 * and a value. All ways to read the value must agree with each other, and with the format's
 * printer, which is a separate decoder. */
#include "base/check.h"
#include "cel/cel.h"
#include "schema/cursor.h"

enum { OPTION_FORMAT = 3, OPTION_STANDARD = 4, OPTION_SMALL_BUDGET = 8, WALK_DEPTH_MAX = 8 };

static bool equality_is(bool expected, struct cel_run *run, const struct cel_value *a,
                        const struct cel_value *b)
{
    struct cel_value same = cel_equal(run, a, b);
    return run->steps >= 0 && same.kind == CEL_BOOL && same.b == expected;
}

/* NaN does not equal itself. */
static void assert_same(struct cel_run *run, const struct cel_value *a, const struct cel_value *b)
{
    ASSERT(!equality_is(true, run, a, a) || !equality_is(false, run, a, b));
}

static void walk(struct cel_run *run, const struct cel_value *v, int depth)
{
    struct cel_iterator it = {0};
    struct cel_value key, child, again;
    if (v->kind < CEL_LIST || v->kind > CEL_MESSAGE || depth == WALK_DEPTH_MAX)
        return;
    const struct cel_class *cls = v->object.cls;
    for (uint32_t i = cls->type ? cls->type->n_fields : 0; i-- > 0 && cel_charge(run, 1);) {
        bool has = cel_has(run, v, &cls->type->fields[i]);
        bool found = cls->field(run, v, &cls->type->fields[i], &child);
        ASSERT(found || !has || run->steps < 0);
        if (found && has)
            walk(run, &child, depth + 1);
    }
    int64_t n = 0;
    for (; cls->next && cel_charge(run, 1); n++) {
        key = cel_int(n);
        if (!cls->next(run, v, &it, v->kind == CEL_LIST ? NULL : &key, &child))
            break;
        if (cel_find(run, v, &key, &again))
            assert_same(run, &child, &again);
        else
            ASSERT(key.kind == CEL_ERROR || run->steps < 0);
        walk(run, &child, depth + 1);
    }
    ASSERT(!cls->size || cls->size(run, v) == (size_t)n || run->steps < 0);
}

static void read_value(struct schema *reader, struct schema *writer, uint8_t options,
                       struct slice data)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_types *types = schema_types_new(reader, options & OPTION_STANDARD);
    struct schema_cursor *cursor = schema_cursor_new(types, writer);
    struct bytes text = {0}, encoded = {0};
    struct schema_problem problem;
    struct arena a;
    arena_init(&a, 0);
    struct cel_run run = cel_run_for(data.n, &a, NULL);
    if (options & OPTION_SMALL_BUDGET)
        run.steps = (int64_t)data.n * (options >> 4) / 2;
    if (schema_validate(writer, data, scratch, NULL) == SCHEMA_VALID) {
        struct cel_value value;
        schema_cursor_open(cursor, NULL, &data, &run, &value);
        walk(&run, &value, 0);
        if (!schema_print(writer, data, scratch, &text) && schema_format_of(writer) == SCHEMA_JSON)
            schema_normal(SCHEMA_JSON, data, NULL, 0, &text);
        if (reader == writer && !(options & OPTION_STANDARD) &&
            schema_encode(writer, bytes_slice(&text), &encoded, &problem) == SCHEMA_VALID &&
            schema_validate(writer, bytes_slice(&encoded), scratch, NULL) == SCHEMA_VALID) {
            data = bytes_slice(&encoded);
            struct cel_value copy;
            schema_cursor_open(cursor, NULL, &data, &run, &copy);
            assert_same(&run, &value, &copy);
        }
    }
    arena_free(&a);
    bytes_free(&text);
    bytes_free(&encoded);
    schema_cursor_free(cursor);
    schema_types_free(types);
    schema_scratch_free(scratch);
}

static struct slice take_text(struct slice *rest)
{
    const uint8_t *zero = slice_find(*rest, '\0');
    struct slice text = slice_of(rest->p, zero ? (size_t)(zero - rest->p) : rest->n);
    *rest = slice_from(*rest, text.n + (zero != NULL));
    return text;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct schema_options limited = {.brief = true, .bounded = true};
    if (size == 0)
        return 0;
    enum schema_format format = SCHEMA_JSON + (data[0] & OPTION_FORMAT);
    struct slice rest = slice_of(data + 1, size - 1), text = take_text(&rest);
    struct slice older = take_text(&rest);
    struct schema *reader = NULL, *writer = NULL;
    if (schema_compile(format, text, NULL, 0, &limited, &reader, NULL, NULL) == 0 &&
        (!older.n || schema_compile(format, older, NULL, 0, &limited, &writer, NULL, NULL) == 0))
        read_value(reader, writer ? writer : reader, data[0], rest);
    schema_unref(reader);
    schema_unref(writer);
    return 0;
}

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size);

/* The schemas are much longer than the value, and few changes to them compile. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed)
{
    struct slice value = slice_of(data, size);
    (void)take_text(&value);
    (void)take_text(&value);
    size_t kept = seed % 4 && value.n > 0 && size <= max_size ? size - value.n : 0;
    if (size > 0 && seed % 16 == 1)
        data[0] ^= (uint8_t)(seed >> 8 & ~(unsigned)OPTION_FORMAT);
    return kept + LLVMFuzzerMutate(data + kept, size - kept, max_size - kept);
}

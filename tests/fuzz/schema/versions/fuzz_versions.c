/* Two versions of a schema, as a plan reads them: the repair of pydantic's schemas, the changes of
 * meaning, and the records that show a conflict. The input is a byte for the format, a text, a NUL
 * and a text. */
#include "base/check.h"
#include "schema/counterexample.h"
#include "schema/meaning.h"
#include "schema/pydantic.h"

enum { CONFLICTS = 4 };

typedef bool comparison(const struct schema *reader, const struct schema *writer,
                        struct schema_conflicts *found);

static void repair(struct slice text, struct slice other)
{
    for (int input = PYDANTIC_IF_RECOGNIZED; input <= PYDANTIC_MODEL; input++) {
        struct pydantic_repair r = {0};
        pydantic_repair(text, (enum pydantic_input)input, &r);
        ASSERT(r.text.n == 0 || !pydantic_needs_repair(bytes_slice(&r.text)));
        (void)pydantic_has_decimal(r.text.n > 0 ? bytes_slice(&r.text) : text);
        pydantic_repair_free(&r);
    }
    (void)pydantic_is_repaired(text);
    (void)pydantic_is_repair_of(other, text);
    (void)pydantic_is_source(other, text);
}

static void explain(comparison *compare, const struct schema *reader, const struct schema *writer,
                    bool is_forward)
{
    struct schema_conflict item[CONFLICTS];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS, .forward = is_forward};
    struct counterexample example[CONFLICTS] = {0};
    int64_t steps = GENERATION_STEPS;
    if (compare(reader, writer, &found))
        return;
    size_t stored_n = found.n < found.cap ? found.n : found.cap;
    const struct counterexample_query q = {.reader = reader,
                                           .writer = writer,
                                           .conflict = item,
                                           .conflicts_n = stored_n,
                                           .by_position = compare == schema_takes};
    schema_find_counterexamples(&q, &steps, example);
    for (size_t i = 0; i < CONFLICTS; i++)
        bytes_free(&example[i].json);
}

static struct schema *compile(enum schema_format format, struct slice text)
{
    struct schema *s = NULL;
    struct schema_problem problem = {0};
    struct err err = {0};
    return schema_compile(format, text, NULL, 0, NULL, &s, &problem, &err) == 0 ? s : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF,
                                                 SCHEMA_MSGPACK};
    const uint8_t *end = size > 1 ? slice_find(slice_of(data + 1, size - 1), '\0') : NULL;
    if (end == NULL)
        return 0;
    enum schema_format format = formats[data[0] % 4];
    struct slice first = slice_of(data + 1, (size_t)(end - data) - 1);
    struct slice second = slice_of(end + 1, size - first.n - 2);
    if (format == SCHEMA_JSON)
        repair(first, second);
    struct schema *older = compile(format, first), *newer = compile(format, second);
    if (older != NULL && newer != NULL) {
        explain(schema_reads, newer, older, false);
        explain(schema_takes, newer, older, false);
        explain(schema_keeps_meaning, newer, older, false);
        explain(schema_reads_newer, older, newer, true);
        (void)schema_changes_enum_default(newer, older);
    }
    schema_unref(older);
    schema_unref(newer);
    return 0;
}

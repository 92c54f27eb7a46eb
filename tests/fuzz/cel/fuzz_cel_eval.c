/* A byte of modes, then the choices of a grammar, so that most inputs reach the evaluator and the
 * library. What remains of the input is a string in the record. */
#include "properties.h"

#include "base/bytes.h"

enum { GRAMMAR_DEPTH_MAX = 6 };

static const char *const leaves[] = {"value.order_id",
                                     "value.count",
                                     "value.stock",
                                     "value.weight",
                                     "value.total",
                                     "value.huge",
                                     "value.at",
                                     "value.tags",
                                     "value.note",
                                     "value",
                                     "key",
                                     "headers",
                                     "x",
                                     "true",
                                     "false",
                                     "null",
                                     "0",
                                     "-1",
                                     "9223372036854775807",
                                     "-9223372036854775808",
                                     "18446744073709551615u",
                                     "0.1",
                                     "1e308",
                                     "''",
                                     "'é'",
                                     "b'\\xff'",
                                     "[]",
                                     "duration('-1.5h')"};
/* Each $ is an operand. */
static const char *const forms[] = {"$ && $",
                                    "$ || $",
                                    "!$",
                                    "$ ? $ : $",
                                    "$ == $",
                                    "$ != $",
                                    "$ in $",
                                    "$[$]",
                                    "$.count",
                                    "has($.parent.a)",
                                    "[$]",
                                    "[$, $]",
                                    "{$: $, $: $}",
                                    "type($)",
                                    "dyn($)",
                                    "$.all(x, $)",
                                    "$.exists(i, x, $)",
                                    "$.exists_one(x, $)",
                                    "$.map(x, $, $)",
                                    "$.filter(x, $)",
                                    "$.transformMap(k, x, $)"};

static size_t choose(struct slice *input, size_t n)
{
    size_t choice = input->n > 0 ? input->p[0] % n : 0;
    *input = slice_from(*input, input->n > 0);
    return choice;
}

static const char *library_form(struct slice *input, struct arena *a)
{
    static const char *const arguments[CEL_ARGS_MAX + 1] = {"", "$", "$, $", "$, $, $",
                                                            "$, $, $, $"};
    size_t tables = 1, n = 0;
    while (cel_library[tables])
        tables++;
    const struct cel_overloads *table = cel_library[choose(input, tables)];
    const struct cel_overload *o = &table->rows[choose(input, table->n)];
    while (n < CEL_ARGS_MAX && o->args[n])
        n++;
    if (o->name[0] == '_')
        return arena_printf(a, "$ %.*s $", (int)strlen(o->name) - 2, o->name + 1);
    if (o->name[0] == '-')
        return "-$";
    return arena_printf(a, "%s%s(%s)", o->member ? "$." : "", o->name, arguments[n - o->member]);
}

static void expand(const char *form, int depth, struct slice *input, struct arena *a,
                   struct bytes *out)
{
    bytes_add(out, "(", 1);
    for (; *form; form++) {
        if (*form != '$') {
            bytes_add(out, form, 1);
            continue;
        }
        size_t kind = depth < GRAMMAR_DEPTH_MAX ? choose(input, 4) : 0;
        const char *operand = kind < 2    ? leaves[choose(input, sizeof leaves / sizeof *leaves)]
                              : kind == 2 ? forms[choose(input, sizeof forms / sizeof *forms)]
                                          : library_form(input, a);
        expand(operand, depth + 1, input, a, out);
    }
    bytes_add(out, ")", 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice input = slice_of(data, size);
    struct arena a = {0};
    struct bytes source = {0};
    uint8_t modes = (uint8_t)choose(&input, 8);
    expand("$", 0, &input, &a, &source);
    check_expression(modes, bytes_slice(&source),
                     input.n > 0 && utf8_valid(input) ? input : SLICE_LIT(""));
    bytes_free(&source);
    arena_free(&a);
    return 0;
}

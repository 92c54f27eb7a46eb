/* The fast path (json/plain.h) beside the full validator, in JSON and MessagePack. The variables
 * WRIT_SEED and WRIT_ROUNDS select other or more random schemas. */
#include "random_schemas.h"

#include "base/conversion.h"
#include "base/mem.h"
#include "msgpack/internal.h"
#include "json/plain.h"
#include "json/run.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { PROBLEMS_MAX = 4, VALUES_PER_SCHEMA = 60 };

struct bench {
    struct json_scratch_run *scratch;
    struct reader reader;
    struct json_program *anything, *program;
    struct bytes schema, packed;
    struct maker maker;
    uint64_t valid_n, fast_n, packed_fast_n;
};

static struct json_program *compile_schema(struct slice schema)
{
    struct json_program *program = NULL;
    struct err err = {0};
    if (json_program_compile(schema, NULL, 0, &(struct json_compile_options){.check_formats = true},
                             &program, NULL, &err) != 0)
        fail_msg("%.*s: %s", SLICE_FMT(schema), err.msg);
    return program;
}

static int set_up(void **state)
{
    struct bench *b = *state = MEM_NEW(struct bench);
    const char *seed = getenv("WRIT_SEED");
    b->scratch = json_scratch_new();
    b->anything = compile_schema(SLICE_LIT("true"));
    b->maker.seed = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    reader_init(&b->reader);
    return 0;
}

static int tear_down(void **state)
{
    struct bench *b = *state;
    json_scratch_free(b->scratch);
    json_program_free(b->anything);
    json_program_free(b->program);
    reader_free(&b->reader);
    bytes_free(&b->schema);
    bytes_free(&b->packed);
    bytes_free(&b->maker.out);
    mem_free(b);
    return 0;
}

static void use_schema(struct bench *b, struct slice schema)
{
    json_program_free(b->program);
    b->program = compile_schema(schema);
    bytes_clear(&b->schema);
    bytes_add_slice(&b->schema, schema);
}

static struct slice quoted(struct bench *b, const char *text)
{
    bytes_clear(&b->maker.out);
    put(&b->maker, text);
    return bytes_slice(&b->maker.out);
}

/* In memory of its own, so that the sanitizer sees a reader that goes too far. */
static struct slice exact_copy(struct slice s)
{
    return slice_of(memcpy(mem_alloc(s.n + !s.n), s.p, s.n), s.n);
}

/* Returns whether the fast path accepts the value. */
static bool compare_packed(struct bench *b, struct slice bytes)
{
    struct slice value = exact_copy(bytes);
    bool is_fast = quick_is_valid(b->program, value, &b->reader, b->scratch);
    if (is_fast && (!reader_read(&b->reader, value, json_scratch_tape(b->scratch)) ||
                    json_program_run_tape(b->program, b->scratch, NULL, 0, NULL) != SCHEMA_VALID)) {
        for (size_t i = 0; i < value.n; i++)
            print_error("%02x", value.p[i]);
        fail_msg(" is wrongly accepted by %s", bytes_cstr(&b->schema));
    }
    mem_free((void *)(uintptr_t)value.p);
    return is_fast;
}

static bool pack(struct bench *b, struct slice json)
{
    struct schema_problem problem;
    bytes_clear(&b->packed);
    return msgpack_record_format.encode(b->anything, json, &b->packed, &problem) == SCHEMA_VALID;
}

/* Returns whether the fast path accepts the text. */
static bool compare_text(struct bench *b, struct slice json)
{
    struct schema_problem got[PROBLEMS_MAX], wanted[PROBLEMS_MAX];
    size_t got_n = 0, wanted_n = 0;
    struct slice text = exact_copy(json);
    struct json_program full = *b->program;
    full.plain_of = NULL;
    enum schema_verdict verdict =
        json_program_run(&full, text, b->scratch, wanted, PROBLEMS_MAX, &wanted_n);
    if (json_program_run(b->program, text, b->scratch, got, PROBLEMS_MAX, &got_n) != verdict)
        fail_msg("%.*s under %s", SLICE_FMT(text), bytes_cstr(&b->schema));
    assert_int_equal(got_n, wanted_n);
    for (size_t i = 0; i < got_n; i++) {
        assert_string_equal(got[i].path, wanted[i].path);
        assert_string_equal(got[i].message, wanted[i].message);
    }
    bool is_fast = verdict == SCHEMA_VALID && quick_is_valid_json(b->program, text, b->scratch);
    b->valid_n += verdict == SCHEMA_VALID;
    b->fast_n += is_fast;
    mem_free((void *)(uintptr_t)text.p);
    return is_fast;
}

static void damage(struct maker *m, struct bytes *b, const char *replacements)
{
    size_t at = random_below(&m->seed, b->n);
    if (one_in(m, 4))
        b->n = at;
    else
        b->p[at] = (uint8_t)replacements[random_below(&m->seed, strlen(replacements))];
}

static void random_schemas_give_the_same_verdicts(void **state)
{
    struct bench *b = *state;
    const char *rounds = getenv("WRIT_ROUNDS");
    for (long i = rounds != NULL ? strtol(rounds, NULL, 10) : 1200; i > 0; i--) {
        use_schema(b, random_schema(&b->maker));
        for (int k = 0; k < VALUES_PER_SCHEMA; k++) {
            struct slice value = random_value(&b->maker);
            bool is_fast = compare_text(b, value);
            if (pack(b, value) && compare_packed(b, bytes_slice(&b->packed))) {
                b->packed_fast_n++;
                damage(&b->maker, &b->packed, "\x01\x81\x92\xa1\xc1\xc3\xc4\xcb\xd9\xdd\xde\xff");
                (void)compare_packed(b, bytes_slice(&b->packed));
            }
            if (is_fast) {
                damage(&b->maker, &b->maker.out, "\"\\{}[]:,-.e01a \xc3");
                (void)compare_text(b, bytes_slice(&b->maker.out));
            }
        }
    }
    print_message("%d valid, %d accepted at once, %d as MessagePack\n", (int)b->valid_n,
                  (int)b->fast_n, (int)b->packed_fast_n);
    assert_true(b->valid_n > 10000 && b->fast_n > b->valid_n / 2 &&
                b->packed_fast_n > b->valid_n / 4);
}

/* Nothing of the value may be left to the full validator. */
static void assert_single_pass(struct bench *b, struct slice value)
{
    if (!compare_text(b, value) || b->scratch->spent != 0)
        fail_msg("%.*s is not accepted at once by %s", SLICE_FMT(value), bytes_cstr(&b->schema));
    assert_true(pack(b, value));
    assert_true(compare_packed(b, bytes_slice(&b->packed)));
}

static void usual_schemas_take_a_single_pass(void **state)
{
    static const char *const cases[][3] = {
        /* a schema, a valid value and an invalid one */
        {"{`properties`:{`a`:{`anyOf`:[{`$ref`:`#`},{`type`:`null`}]}},`type`:`object`}",
         "{`a`:{`a`:null}}", "{`a`:{`a`:1}}"},
        {"{`oneOf`:[{`properties`:{`v`:{`const`:`1`},`t`:{`const`:`a`}},`required`:[`n`]},"
         "{`properties`:{`v`:{`const`:`1`},`t`:{`enum`:[`b`,`c/d`]}}}]}",
         "{`v`:`1`,`x`:[{`t`:`a`},`\\`]`],`t`:`c\\/d`}", "{`x`:{`t`:`b`},`t`:`a`}"},
        {"{`anyOf`:[{`properties`:{`h`:{`properties`:{`t`:{`const`:`a`}}},`n`:{`minimum`:1}}},"
         "{`properties`:{`h`:{`properties`:{`t`:{`const`:`b`}}},`n`:{`maximum`:0}}}]}",
         "{`n`:0,`h`:{`t`:`b`}}", "{`n`:0,`h`:{`t`:`a`}}"},
        {"{`oneOf`:[{`properties`:{`t`:{`const`:`a`},`u`:{`const`:`x`}}},"
         "{`properties`:{`t`:{`const`:`a`},`u`:{`const`:`y`}}},{`properties`:{`t`:{`const`:`b`}}}]"
         "}",
         "{`u`:`y`,`t`:`a`}", "{`t`:`a`}"},
        {"{`oneOf`:[{`properties`:{`v`:{`const`:1},`ok`:{`const`:true}}},"
         "{`properties`:{`v`:{`enum`:[2,-3]},`ok`:{`const`:false}}}]}",
         "{`v`:-3,`ok`:false}", "{`v`:1,`ok`:false}"},
        {"{`if`:{`properties`:{`t`:{`const`:`a`}}},`then`:{`properties`:{`n`:true}},`else`:"
         "{`if`:{`properties`:{`t`:{`const`:`b`}}},`then`:{`properties`:{`m`:true}}},"
         "`unevaluatedProperties`:false}",
         "{`m`:1,`t`:`b`}", "{`n`:1,`t`:`b`}"},
        {"{`patternProperties`:{`^[a-z]+(\\\\.\\\\w+)*$`:{`pattern`:`^(\\\\w+ ?)+$`},`^_`:true},"
         "`additionalProperties`:false}",
         "{`a.b_1`:`some words`,`_`:1}", "{`a.`:`some words`}"},
        {"{`oneOf`:[{`required`:[`id`,`paid`]},{`required`:[`id`,`sent`]},{`required`:[``]}]}",
         "{`id`:{`paid`:1},`sent`:2}", "{`paid`:1,`id`:1,`sent`:2}"},
        {"{`anyOf`:[{`properties`:{`id`:true,`n`:{`minimum`:1}},`required`:[`n`]},"
         "{`properties`:{`id`:true},`additionalProperties`:false}]}",
         "{`id`:1}", "{`id`:1,`n`:0}"},
        {"{`items`:{`multipleOf`:0.05,`exclusiveMinimum`:-0.1}}", "[19.95,-0.05,3,1.1000]",
         "[1.01]"},
        {"{`items`:{`oneOf`:[{`const`:`a`,`title`:`A`},{`const`:`b`},{`type`:`null`}]}}",
         "[`b`,null,`a`]", "[`c`]"},
    };
    struct bench *b = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        use_schema(b, quoted(b, cases[i][0]));
        assert_single_pass(b, quoted(b, cases[i][1]));
        struct slice invalid = quoted(b, cases[i][2]);
        assert_int_equal(json_program_run(b->program, invalid, b->scratch, NULL, 0, NULL),
                         SCHEMA_INVALID);
    }
}

/* The byte 0xc1 has no meaning in MessagePack. */
static void the_unused_byte_is_not_null(void **state)
{
    struct bench *b = *state;
    use_schema(b, quoted(b, "{`items`:{`enum`:[1,null]}}"));
    assert_true(compare_packed(b, SLICE_LIT("\x92\x01\xc0")));
    assert_false(compare_packed(b, SLICE_LIT("\x92\x01\xc1")));
}

enum union_form { UNION_ONE_OF, UNION_CONDITIONS, UNION_CHAIN, UNION_FORMS };

static struct slice union_schema(struct maker *m, enum union_form form, int n)
{
    static const char *const parts[UNION_FORMS][5] = {
        {"`oneOf`:[", "{`allOf`:[{`$ref`:`#/$defs/base`},", "]},", "false]"},
        {"`allOf`:[", "{`then`:{`$ref`:`#/$defs/base`},`if`:", "},", "true]"},
        {"", "`then`:{`$ref`:`#/$defs/base`},`if`:", ",`else`:{", "`not`:{}"},
    };
    bytes_clear(&m->out);
    put(m, "{`$defs`:{`base`:{`properties`:{`id`:{`type`:`integer`}},`required`:[`id`]}},");
    put(m, parts[form][0]);
    for (int i = 0; i < n; i++) {
        put(m, parts[form][1]);
        bytes_printf(&m->out, "{\"properties\":{\"type\":{\"const\":\"event.%d\"}}}", i);
        put(m, parts[form][2]);
    }
    put(m, parts[form][3]);
    for (int i = 0; i <= (form == UNION_CHAIN ? n : 0); i++)
        put(m, "}");
    return bytes_slice(&m->out);
}

static void large_unions_take_a_single_pass(void **state)
{
    enum { TYPES = 200 };
    struct bench *b = *state;
    for (enum union_form form = 0; form < UNION_FORMS; form++) {
        use_schema(b, union_schema(&b->maker, form, TYPES));
        for (int i = 0; i < TYPES; i++) {
            bytes_clear(&b->maker.out);
            bytes_printf(&b->maker.out, "{\"id\":1,\"type\":\"event.%d\"}", i);
            assert_single_pass(b, bytes_slice(&b->maker.out));
        }
    }
}

/* Only the members that the conditions name reach the full validator. */
static void independent_conditions_read_an_excerpt(void **state)
{
    struct bench *b = *state;
    use_schema(b, quoted(b, "{`properties`:{`n`:true,`list`:{`items`:{`type`:`integer`}}},"
                            "`if`:{`properties`:{`n`:{`minimum`:5}}},`then`:{`required`:[`list`]},"
                            "`dependentRequired`:{`list`:[`n`]}}"));
    assert_true(compare_text(b, quoted(b, "{`list`:[1,2,3,4,5,6,7,8,9],`n`:7}")));
    assert_int_equal(json_scratch_tape(b->scratch)->n, 5);
    assert_false(compare_text(b, quoted(b, "{`n`:7}")));
    assert_false(compare_text(b, quoted(b, "{`list`:[]}")));
}

/* The depth of a deferred part counts from the root. */
static void deferred_parts_keep_the_depth_limit(void **state)
{
    struct bench *b = *state;
    use_schema(b, quoted(b, "{`items`:{`$ref`:`#`}}"));
    for (size_t depth = JSON_PAYLOAD_DEPTH_MAX; depth <= JSON_PAYLOAD_DEPTH_MAX + 1; depth++) {
        bytes_clear(&b->maker.out);
        bytes_clear(&b->packed);
        for (size_t i = 0; i < depth; i++)
            bytes_add_u8(&b->packed, i + 1 < depth ? 0x91 : 0x90);
        for (size_t i = 0; i < 2 * depth; i++)
            put(&b->maker, i < depth ? "[" : "]");
        bool fits = depth == JSON_PAYLOAD_DEPTH_MAX;
        assert_int_equal(compare_text(b, bytes_slice(&b->maker.out)), fits);
        assert_int_equal(compare_packed(b, bytes_slice(&b->packed)), fits);
    }
}

/* Each item alone is within the limit of steps, but not all of them. */
static void deferred_parts_share_one_budget(void **state)
{
    enum { LEVELS = 14, ITEMS = 200 };
    struct bench *b = *state;
    struct maker *m = &b->maker;
    struct schema_problem problem;
    (void)quoted(b, "{`items`:{`$ref`:`#/$defs/0`},`$defs`:{");
    for (int i = 1; i <= LEVELS; i++)
        bytes_printf(&m->out,
                     "\"%d\":{\"allOf\":[{\"$ref\":\"#/$defs/%d\"},{\"$ref\":\"#/$defs/%d\"}]},",
                     i - 1, i, i);
    bytes_printf(&m->out, "\"%d\":{\"minimum\":0}}}", LEVELS);
    use_schema(b, bytes_slice(&m->out));
    assert_true(compare_text(b, quoted(b, "[1]")));
    (void)quoted(b, "[");
    for (int i = 0; i < ITEMS; i++)
        put(m, "1,");
    put_end(m, "]");
    assert_int_equal(
        json_program_run(b->program, bytes_slice(&m->out), b->scratch, &problem, 1, NULL),
        SCHEMA_INVALID);
    assert_string_equal(problem.rule, "limit");
}

/* Its name would be hashed for each pair of a value and a branch. */
static void a_long_name_is_no_discriminator(void **state)
{
    struct bench *b = *state;
    (void)quoted(b, "{`oneOf`:[");
    for (int i = 0; i < 2; i++)
        bytes_printf(&b->maker.out, "{\"properties\":{\"%01000d\":{\"const\":%d}}},", 0, i);
    put_end(&b->maker, "]}");
    use_schema(b, bytes_slice(&b->maker.out));
    const struct plain_object *o = b->program->plain_of[b->program->root]->object;
    assert_true(o == NULL || o->choice == NULL);
}

static void long_numbers_are_charged_to_the_build(void **state)
{
    enum { USES = 2000, ZEROS = 50 * 1000 };
    struct bench *b = *state;
    (void)quoted(b, "{`enum`:[1],`allOf`:[");
    for (int i = 0; i < USES; i++)
        put(&b->maker, "{`$ref`:`#/$defs/one`},");
    put_end(&b->maker, "],`$defs`:{`one`:{`const`:1.");
    bytes_printf(&b->maker.out, "%0*d}}}", ZEROS, 0);
    use_schema(b, bytes_slice(&b->maker.out));
    assert_null(b->program->plain_of[b->program->root]->literals);
}

/* ---- names ---- */

static void unknown_names_are_not_unescaped(void **state)
{
    enum { ESCAPES = 5000 };
    struct bench *b = *state;
    use_schema(b, quoted(b, "{`properties`:{`a`:false}}"));
    (void)quoted(b, "{`");
    for (int i = 0; i < ESCAPES; i++)
        put(&b->maker, "\\n");
    put(&b->maker, "`:1,`\\u0061`:1}");
    struct json_doc *tape = json_scratch_tape(b->scratch);
    assert_int_equal(json_parse(tape, bytes_slice(&b->maker.out), NULL, NULL), 0);
    assert_int_equal(json_program_run_tape(b->program, b->scratch, NULL, 0, NULL), SCHEMA_INVALID);
    assert_true(b->scratch->text.cap < ESCAPES);
}

static void numbered_names_spread_over_the_slots(void **state)
{
    enum { NAMES = 500, SLOTS = 1024 };
    static const char prefix[] = "a_column_with_a_long_name_";
    struct bytes name = {0};
    (void)state;
    for (int length = 0; length < (int)sizeof prefix; length++) {
        bool is_used[SLOTS] = {0};
        int used_n = 0;
        for (int i = 0; i < NAMES; i++) {
            bytes_clear(&name);
            bytes_printf(&name, "%.*s%03d", length, prefix, i);
            uint32_t slot = json_name_hash(bytes_slice(&name)) % SLOTS;
            used_n += !is_used[slot];
            is_used[slot] = true;
        }
        assert_in_range(used_n, NAMES * 2 / 3, NAMES); /* random ones would take about 395 */
    }
    bytes_free(&name);
}

/* Appends the next quoted name that falls into the first slots of any table of up to 1,024. */
static void put_colliding_name(struct maker *m, uint32_t *number)
{
    char name[16];
    do
        (void)snprintf(name, sizeof name, "n%u", ++*number);
    while (json_name_hash(slice_str(name)) % 1024 >= 4);
    bytes_printf(&m->out, "\"%s\"", name);
}

static void colliding_names_are_sorted(void **state)
{
    enum { NAMES = 300 };
    struct bench *b = *state;
    struct maker *m = &b->maker;
    struct bytes list = {0};
    uint32_t number = 0;
    bytes_clear(&m->out);
    for (int i = 0; i < NAMES; i++) {
        put(m, i > 0 ? "," : "");
        put_colliding_name(m, &number);
    }
    bytes_add_slice(&list, bytes_slice(&m->out));
    bytes_clear(&m->out);
    bytes_printf(&m->out, "{\"required\":[%s],\"additionalProperties\":{\"enum\":[%s]}}",
                 bytes_cstr(&list), bytes_cstr(&list));
    use_schema(b, bytes_slice(&m->out));
    const struct rule_object *o = b->program->rules[b->program->root].object;
    assert_non_null(o->index.sorted);
    assert_non_null(b->program->rules[o->additional].values->texts.sorted);
    (void)quoted(b, "{");
    for (uint32_t i = NAMES; i-- > 0;) {
        struct slice name = o->properties[i].name;
        assert_ptr_equal(object_property(o, name), &o->properties[i]);
        bytes_printf(&m->out, "\"%.*s\":\"%.*s\",", SLICE_FMT(name), SLICE_FMT(name));
    }
    put_end(m, "}");
    assert_single_pass(b, bytes_slice(&m->out));
    m->out.n--;
    put(m, ",`other`:");
    put_colliding_name(m, &number);
    put(m, "}");
    assert_int_equal(json_program_run(b->program, bytes_slice(&m->out), b->scratch, NULL, 0, NULL),
                     SCHEMA_INVALID);
    bytes_free(&list);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(random_schemas_give_the_same_verdicts), CASE(usual_schemas_take_a_single_pass),
        CASE(large_unions_take_a_single_pass),       CASE(independent_conditions_read_an_excerpt),
        CASE(deferred_parts_keep_the_depth_limit),   CASE(deferred_parts_share_one_budget),
        CASE(numbered_names_spread_over_the_slots),  CASE(colliding_names_are_sorted),
        CASE(the_unused_byte_is_not_null),           CASE(a_long_name_is_no_discriminator),
        CASE(long_numbers_are_charged_to_the_build), CASE(unknown_names_are_not_unescaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

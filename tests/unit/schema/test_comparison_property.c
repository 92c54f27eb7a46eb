/* Tests the comparison in both directions with random schemas: no generated record refutes a
 * "compatible", and a schema is compatible with its other spellings. WRIT_SEED chooses other
 * schemas than the gate's. In JSON texts, ' stands for ". */
#include "base/random.h"
#include "schema/counterexample.h"
#include "schema/generator.h"
#include "schema/meaning.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

enum { SCHEMAS = 1000, RECORDS = 12, NESTING_MAX = 3, CHOICES_PER_CHANGE = 16 };

/* ---- Random schemas ---- */

/* Each part of a schema has its own random sequence, so that a change stays in one part. */
struct schema_maker {
    struct bytes text;
    uint64_t spelling; /* a random sequence; 0: always the first spelling */
    uint64_t change;   /* decides which choices come out differently; 0: none */
    void (*put_schema)(struct schema_maker *m, uint64_t part, int depth);
};

static size_t choose(const struct schema_maker *m, uint64_t *part, size_t n)
{
    uint64_t value = random_next(part);
    uint64_t other = random_mix(value ^ m->change);
    bool is_changed = m->change != 0 && other % CHOICES_PER_CHANGE == 0;
    return (size_t)((is_changed ? other >> 32U : value) % n);
}

/* The spellings of a template are separated by |. */
static const char *choose_spelling(struct schema_maker *m, const char *template)
{
    const char *chosen = template;
    uint64_t n = 1;
    for (const char *c = template; *c != '\0' && m->spelling != 0; c++)
        if (*c == '|' && random_below(&m->spelling, ++n) == 0)
            chosen = c + 1;
    return chosen;
}

/* In a template, @ and ~ are subschemas. # is a count, ! a
 * number, & a constant, % and ; are different member names, and ? is a unique number. */
static void expand(struct schema_maker *m, const char *template, uint64_t part, int depth)
{
    static const char *const counts[] = {"1", "2", "3", "8", "11"};
    static const char *const numbers[] = {"-100", "-1", "0", "0.1", "1", "2.5", "10"};
    static const char *const constants[] = {"null", "true", "-1", "0.1", "\"e1\"", "\"e11\"", "[]"};
    static const char *const names[] = {"a", "b", "c", "d"};
    const uint64_t first = random_next(&part);
    const uint64_t second = random_next(&part);
    const size_t name = choose(m, &part, COUNT(names));
    const char *const symbols = "#!&%;'";
    const char *const texts[] = {counts[choose(m, &part, COUNT(counts))],
                                 numbers[choose(m, &part, COUNT(numbers))],
                                 constants[choose(m, &part, COUNT(constants))],
                                 names[name],
                                 names[(name + 1) % COUNT(names)],
                                 "\""};
    for (const char *c = choose_spelling(m, template); *c != '\0' && *c != '|'; c++) {
        if (*c == '@' || *c == '~')
            m->put_schema(m, *c == '@' ? first : second, depth + 1);
        else if (*c == '?')
            bytes_printf(&m->text, "%u", (unsigned)first);
        else if (strchr(symbols, *c) != NULL)
            bytes_add_str(&m->text, texts[strchr(symbols, *c) - symbols]);
        else
            bytes_add_u8(&m->text, (uint8_t)*c);
    }
}

static const char *const json_leaves[] = {
    "true|{}|{'title':'t'}|{'minLength':0,'required':[],'uniqueItems':false}",
    "{'type':'string'}|{'type':['string'],'pattern':''}|{'anyOf':[{'type':'string'}]}",
    "{'type':'integer'}|{'type':'number','multipleOf':1}",
    "{'type':['string','null']}|{'anyOf':[{'type':'null'},{'type':'string'}]}",
    "{'type':['string','null']}|{'oneOf':[{'type':'string'},{'const':null}]}",
    "{'type':'boolean'}|{'enum':[false,true]}",
    "{'const':&}|{'enum':[&]}",
    "{'enum':[&,'z']}|{'enum':['z',&]}|{'oneOf':[{'const':&},{'const':'z'}]}",
    "{'type':'integer','minimum':1,'maximum':3}|{'enum':[1,2,3]}",
    "{'type':'integer','minimum':1}|{'type':'integer','exclusiveMinimum':0}",
    "{'type':'number','minimum':!}|{'allOf':[{'minimum':!},{'type':'number'}]}",
    "{'type':'number','exclusiveMaximum':!}",
    "{'type':'integer','multipleOf':#}",
    "{'type':'string','maxLength':#}|{'type':'string','minLength':0,'maxLength':#}",
    "{'type':'string','minLength':1,'maxLength':#}",
    "{'type':'string','pattern':'^%'}",
    "{'type':'string','pattern':'^[%;]$'}|{'enum':['%',';']}",
    "{'type':'string','pattern':'^[a-%]\\\\d$'}|{'type':'string','pattern':'^[a-%][0-9]$'}",
    "{'type':'string','format':'uuid'}",
    "{'default':&}|{'allOf':[{'default':&}]}",
    "{'type':'object','required':['%']}|{'type':'object','required':['%'],'properties':{'%':{}}}",
};

#define OBJECT    "{'type':'object',"
#define TAGGED(t) OBJECT "'required':['t'],'properties':{'t':{'const':'" t "'},"

static const char *const json_containers[] = {
    OBJECT "'properties':{'%':@,';':~}}|" OBJECT
           "'properties':{';':~,'%':@},'additionalProperties':true}|" OBJECT
           "'allOf':[{'properties':{'%':@}},{'properties':{';':~},'additionalProperties':{}}]}",
    OBJECT "'properties':{'%':@},'required':['%']}|" OBJECT
           "'properties':{'%':@},'required':['%'],'unevaluatedProperties':true}",
    OBJECT "'properties':{'%':@,';':~},'additionalProperties':false}|" OBJECT
           "'properties':{'%':@,';':~},'additionalProperties':{'not':{}}}|" OBJECT
           "'allOf':[{'properties':{'%':@}}],'properties':{';':~},'unevaluatedProperties':false}",
    OBJECT "'additionalProperties':{'allOf':[@],'maxLength':99}}|" OBJECT
           "'patternProperties':{'':{'allOf':[@],'maxLength':99}}}",
    OBJECT "'patternProperties':{'^%':@},'properties':{';':~}}",
    OBJECT "'properties':{'%':@},'dependentRequired':{'%':[';']}}|" OBJECT
           "'properties':{'%':@},'dependentSchemas':{'%':{'required':[';']}}}|" OBJECT
           "'properties':{'%':@},'if':{'required':['%']},'then':{'required':[';']}}",
    OBJECT "'dependentSchemas':{'%':{'properties':{';':@}}}}",
    OBJECT "'required':['t'],'if':{'properties':{'t':{'const':&}}},'then':{'properties':{'%':@}},"
           "'else':{'properties':{';':~}}}",
    "{'oneOf':[" TAGGED("x") "'%':@}}," TAGGED("y") "';':~}}]}|"
                                                    "{'anyOf':[" TAGGED("y") "';':~}}," TAGGED(
                                                        "x") "'%':@}}]}",
    OBJECT "'oneOf':[{'required':['%'],'properties':{'%':@}},{'required':[';']}]}",
    "{'type':'array','items':@}|{'type':'array','items':@,'minItems':0}",
    "{'type':'array','items':@,'maxItems':#}",
    "{'type':'array','prefixItems':[@],'items':false}|{'type':'array','items':@,'maxItems':1}",
    "{'type':'array','contains':@}|{'type':'array','contains':@,'minContains':1,'items':true}",
    "{'anyOf':[@,~],'maxLength':99}|{'anyOf':[~,@],'maxLength':99}",
    "{'allOf':[@]}|{'anyOf':[@]}|{'oneOf':[@]}",
    "{'allOf':[@,~]}|{'allOf':[~,@,true]}",
};

static void put_json_schema(struct schema_maker *m, uint64_t part, int depth)
{
    bool is_leaf = depth == NESTING_MAX || (depth > 0 && choose(m, &part, 3) > 0);
    const char *template = is_leaf ? json_leaves[choose(m, &part, COUNT(json_leaves))]
                                   : json_containers[choose(m, &part, COUNT(json_containers))];
    expand(m, template, part, depth);
}

static const char *const avro_leaves[] = {
    "'int'|{'type':'int'}",
    "'long'|{'type':'long','doc':'d'}",
    "'float'",
    "'double'",
    "'bytes'",
    "'string'|{'type':'string','avro.java.string':'String'}",
    "['null','int']|[{'type':'null'},'int']",
    "['null','long','string']",
    "{'type':'fixed','name':'s.F?','size':#}|{'type':'fixed','namespace':'s','name':'F?','size':#}",
    "{'type':'enum','name':'E?','symbols':['z','%']}",
    "{'type':'enum','name':'E?','symbols':['z','%',';']}",
    ("{'type':'bytes','logicalType':'decimal','precision':#}|"
     "{'type':'bytes','logicalType':'decimal','precision':#,'scale':0}"),
};

#define RECORD "{'type':'record','name':'R?','fields':[{'name':'%','type':@"

static const char *const avro_containers[] = {
    RECORD "}]}|" RECORD ",'order':'ascending','aliases':[]}]}",
    RECORD "},{'name':';','type':~}]}",
    RECORD "},{'name':';','type':'int','default':#}]}",
    RECORD "},{'name':';','type':['null','int'],'default':null}]}",
    "{'type':'array','items':@}",
    "{'type':'map','values':@}",
};

static void put_avro_schema(struct schema_maker *m, uint64_t part, int depth)
{
    bool is_leaf = depth == NESTING_MAX || (depth > 0 && choose(m, &part, 3) > 0);
    const char *template = is_leaf ? avro_leaves[choose(m, &part, COUNT(avro_leaves))]
                                   : avro_containers[choose(m, &part, COUNT(avro_containers))];
    expand(m, template, part, depth);
}

struct random_schema {
    struct bytes text;
    struct schema *schema;
};

static struct random_schema make_schema(enum schema_format format, uint64_t seed, uint64_t spelling,
                                        uint64_t change)
{
    struct schema_maker m = {.spelling = spelling,
                             .change = change,
                             .put_schema =
                                 format == SCHEMA_AVRO ? put_avro_schema : put_json_schema};
    struct schema *s = NULL;
    struct err err = {0};
    m.put_schema(&m, random_mix(seed), 0);
    if (schema_compile(format, bytes_slice(&m.text), NULL, 0,
                       &(struct schema_options){.check_formats = true}, &s, NULL, &err) != 0)
        fail_msg("%s: %s", bytes_cstr(&m.text), err.msg);
    return (struct random_schema){m.text, s};
}

static void free_schema(struct random_schema *s)
{
    bytes_free(&s->text);
    schema_unref(s->schema);
}

static uint64_t first_seed(void)
{
    const char *given = getenv("WRIT_SEED");
    return (given != NULL ? strtoull(given, NULL, 10) : 0) * SCHEMAS;
}

static enum schema_format format_of_seed(uint64_t seed)
{
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_JSON, SCHEMA_JSON,
                                                 SCHEMA_MSGPACK, SCHEMA_AVRO};
    return formats[seed % COUNT(formats)];
}

/* ---- The properties ---- */

struct findings {
    int compatible, shown, wrong;
};

static void report(struct findings *f, struct random_schema *reader, struct random_schema *writer,
                   const char *what)
{
    print_error("writer %s\nreader %s\n  %s\n", bytes_cstr(&writer->text),
                bytes_cstr(&reader->text), what);
    f->wrong++;
}

static void check_records(struct findings *f, struct random_schema *reader,
                          struct random_schema *writer, uint64_t seed)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record record = {0};
    for (uint64_t i = 0; i < RECORDS; i++) {
        if (schema_generate(writer->schema, seed, i, scratch, &record) &&
            schema_validate(reader->schema, bytes_slice(&record.payload), scratch, NULL) !=
                SCHEMA_VALID) {
            report(f, reader, writer, bytes_cstr(&record.json));
            break;
        }
    }
    generated_record_free(&record);
    schema_scratch_free(scratch);
}

/* `by_position` chooses schema_takes. Only Avro has another meaning for schema_reads. */
static void check_verdict(struct findings *f, struct random_schema *reader,
                          struct random_schema *writer, bool by_position, uint64_t seed)
{
    struct counterexample_query query = {
        .reader = reader->schema, .writer = writer->schema, .by_position = by_position};
    struct counterexample example = {0};
    int64_t steps = GENERATION_STEPS / 10;
    bool is_compatible =
        (by_position ? schema_takes : schema_reads)(reader->schema, writer->schema, NULL);
    schema_find_counterexamples(&query, &steps, &example);
    f->compatible += is_compatible;
    f->shown += example.result == COUNTEREXAMPLE_FOUND;
    if (is_compatible && example.result == COUNTEREXAMPLE_FOUND)
        report(f, reader, writer, bytes_cstr(&example.json));
    else if (is_compatible && by_position)
        check_records(f, reader, writer, seed);
    bytes_free(&example.json);
}

/* The example of a changed meaning is a record of the writer, and has two readings. */
static void check_meaning(struct findings *f, struct random_schema *reader,
                          struct random_schema *writer, int *misread_n)
{
    struct schema_conflict first = {0};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    struct counterexample example = {0};
    int64_t steps = GENERATION_STEPS / 10;
    if (schema_keeps_meaning(reader->schema, writer->schema, &found))
        return;
    assert_true(found.n > 0);
    struct schema_scratch *scratch = schema_scratch_new();
    struct counterexample_query query = {reader->schema, writer->schema, &first, 1, false, false};
    schema_find_counterexamples(&query, &steps, &example);
    if (example.result == COUNTEREXAMPLE_FOUND &&
        (!example.is_misread || schema_judge_example(writer->schema, bytes_slice(&example.json),
                                                     scratch, NULL) != SCHEMA_VALID))
        report(f, reader, writer, bytes_cstr(&example.json));
    *misread_n += example.result == COUNTEREXAMPLE_FOUND;
    bytes_free(&example.json);
    schema_scratch_free(scratch);
}

static void no_record_refutes_a_compatible_change(void **state)
{
    struct findings f = {0};
    int misread_n = 0;
    (void)state;
    for (uint64_t seed = first_seed(); seed < first_seed() + SCHEMAS; seed++) {
        enum schema_format format = format_of_seed(seed);
        struct random_schema older = make_schema(format, seed, 0, 0);
        struct random_schema newer = make_schema(format, seed, seed % 2 * seed, seed + 1);
        check_verdict(&f, &newer, &older, true, seed);
        check_verdict(&f, &older, &newer, true, seed);
        check_meaning(&f, &newer, &older, &misread_n);
        if (format == SCHEMA_AVRO) {
            check_verdict(&f, &newer, &older, false, seed);
            check_verdict(&f, &older, &newer, false, seed);
        }
        free_schema(&older);
        free_schema(&newer);
    }
    print_message("%d compatible, %d with an example, %d misread\n", f.compatible, f.shown,
                  misread_n);
    assert_int_equal(f.wrong, 0);
    assert_true(f.compatible > SCHEMAS / 2 && f.shown > SCHEMAS / 4 && misread_n > SCHEMAS / 100);
}

static void check_spelling(struct findings *f, struct random_schema *reader,
                           struct random_schema *writer)
{
    struct schema_conflict first = {.message = "exceeds the work limit"};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    if (!schema_takes(reader->schema, writer->schema, &found) ||
        !schema_reads(reader->schema, writer->schema, &found) ||
        !schema_keeps_meaning(reader->schema, writer->schema, &found))
        report(f, reader, writer, first.message);
}

static void a_schema_is_compatible_with_its_spellings(void **state)
{
    struct findings f = {0};
    (void)state;
    for (uint64_t seed = first_seed(); seed < first_seed() + SCHEMAS; seed++) {
        struct random_schema one = make_schema(format_of_seed(seed), seed, seed % 2 * seed, 0);
        struct random_schema other = make_schema(format_of_seed(seed), seed, ~seed, 0);
        check_spelling(&f, &one, &other);
        check_spelling(&f, &other, &one);
        free_schema(&one);
        free_schema(&other);
    }
    assert_int_equal(f.wrong, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_record_refutes_a_compatible_change),
        cmocka_unit_test(a_schema_is_compatible_with_its_spellings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

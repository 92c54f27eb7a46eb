/* The rules of java.util.Properties and of sasl.jaas.config. */
#include "commands/survey/properties.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct example {
    const char *text, *name, *value; /* without a name, the text is invalid */
};

static void check_examples(const struct example *example, size_t n, bool is_jaas)
{
    struct arena a;
    arena_init(&a, 0);
    for (const struct example *e = example; e < example + n; e++) {
        const struct property *last = NULL;
        struct err err = {0};
        int rc = is_jaas ? properties_parse_jaas(e->text, &a, &last, &err)
                         : properties_parse(slice_str(e->text), &a, &last, &err);
        if ((rc == 0) != (e->name != NULL) || strstr(err.msg, "secret") != NULL)
            fail_msg("%s: %s", e->text, err.msg);
        const struct property *p = e->name != NULL ? properties_find(last, e->name) : NULL;
        if (p == NULL ? e->value != NULL : e->value == NULL || strcmp(p->value, e->value) != 0)
            fail_msg("%s gives %s", e->text, p != NULL ? p->value : "nothing");
    }
    arena_free(&a);
}

static void test_properties_are_read_as_java_reads_them(void **state)
{
    static const struct example examples[] = {
        {"", "a", NULL},
        {"a=b=c", "a", "b=c"},
        {" \ta : b ", "a", "b "},
        {"a b", "a", "b"},
        {"a = = b", "a", "= b"},
        {"a", "a", ""},
        {"a=1\r\na=2\rb=3\n", "a", "2"},
        {"a\\ b\\:c=d", "a b:c", "d"},
        {"a=b\\\r\n   c\\\n\td", "a", "bcd"},
        {"a=b\\\\\nc=d", "a", "b\\"},
        {"a=b\\", "a", "b"},
        {"a=b\\\n\nc=d", "c", "d"},
        {"a=b\\\n#c", "a", "b#c"},
        {"#a=b\n !a=c", "a", NULL},
        {"# \\u comment \\\na=b", "a", "b"},
        {"a=\\t\\n\\q\\\\u", "a", "\t\nq\\u"},
        {"a=\\u00e4\xC3\xA4\\ud83d\\uDE00\\ud83dx", "a", "\xC3\xA4\xC3\xA4\xF0\x9F\x98\x80?x"},
        {"a=secret\\users", NULL, NULL},
        {"a=secret\\u0000", NULL, NULL},
        {"a=secret\\u00e", NULL, NULL},
    };
    (void)state;
    check_examples(examples, sizeof examples / sizeof *examples, false);
}

static void test_jaas_options_are_read_as_kafka_reads_them(void **state)
{
    static const struct example examples[] = {
        {"a.Module required;", "p", NULL},
        {"a.Module required u=\"x\" p=\"a; b='c' // d\";", "p", "a; b='c' // d"},
        {"a.Module required\n u = 'x'p='a\"b' ;", "p", "a\"b"},
        {"a.Module required p=\"a\\\"b\\\\\";", "p", "a\"b\\"},
        {"a.Module /* p=1 */ required p=word-1; // p=2", "p", "word-1"},
        {"a.Module required p=\"\";", "p", ""},
        {"a.Module required p=\"secret;", NULL, NULL},
        {"a.Module required secret;", NULL, NULL},
        {"a.Module p=\"secret\";", NULL, NULL},
        {"a.Module required; b.Module required p=\"secret\";", NULL, NULL},
    };
    (void)state;
    check_examples(examples, sizeof examples / sizeof *examples, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_properties_are_read_as_java_reads_them),
        cmocka_unit_test(test_jaas_options_are_read_as_kafka_reads_them)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

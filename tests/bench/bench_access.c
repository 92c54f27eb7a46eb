/* What a question about rights costs, with so many rules: for each produced batch, when it has to
 * be searched for, and when the rules are made anew. bench_access [RULES] */
#include "access/rules.h"
#include "access/seen.h"
#include "broker/sessions/permissions.h"
#include "catalogue/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { PRINCIPALS = 100, CALLS = 2000000 };

static double cpu_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t); /* beside other programs, too */
    return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

/* Every principal has as many, with a name or a prefix each; "one" has all of them again. */
static struct document **make_rules(size_t n)
{
    struct document **list = mem_zalloc(n, sizeof(struct document *));
    for (size_t i = 0; i < n; i++) {
        char json[300];
        struct json_doc doc = {0};
        snprintf(json, sizeof json,
                 "{\"kind\":\"Grant\",\"name\":\"g%zu\",\"principals\":[\"p%zu\",\"one\"],"
                 "\"operations\":[\"write\"],\"topics\":[\"area%zu.topic%zu%s\"]}",
                 i, i % PRINCIPALS, i / PRINCIPALS % 50, i, i % 2 ? "*" : "");
        if (json_parse(&doc, slice_str(json), NULL, NULL) != 0)
            abort();
        list[i] = document_parse(&doc, 0, &(struct document_errors){0});
        json_free(&doc);
    }
    return list;
}

static struct access_rules *compile(struct document **list, size_t n)
{
    struct access_builder *b = access_begin(NULL);
    for (size_t i = 0; i < n; i++)
        access_add(b, list[i]);
    return access_end(b);
}

static void ask(const char *what, struct broker *b, struct conn *c, struct access_question *q,
                bool searched)
{
    size_t yes = 0;
    double from = cpu_ns();
    for (int i = 0; i < CALLS; i++)
        yes += searched ? access_allows(q) : rights_may(b, c, q);
    printf("%-52s %6.1f ns\n", what, (cpu_ns() - from) / CALLS);
    if (yes != CALLS)
        abort();
}

int main(int argc, char **argv)
{
    size_t n = argc > 1 ? strtoul(argv[1], NULL, 10) : 10000;
    struct document **list = make_rules(n);
    double from = cpu_ns();
    struct access_rules *rules = compile(list, n);
    printf("%zu rules are made anew in %.1f ms\n", n, (cpu_ns() - from) / 1e6);
    struct view view = {.version = 7, .access = rules};
    struct broker b = {.view = &view, .sessions.seen = access_seen_new(1), .now_ms = 1};
    struct conn c = {.caller = {.principal = "p7"}, .peer = SLICE_LIT("10.0.0.1:5000")};
    struct access_question q = {.principal = SLICE_LIT("p7"),
                                .need = {ACCESS_WRITE, ACCESS_TOPIC},
                                .name = SLICE_LIT("area0.topic7.orders"),
                                .host = SLICE_LIT("10.0.0.1"),
                                .rules = rules,
                                .view = &view};
    ask("a produced batch, the connection has asked before", &b, &c, &q, false);
    ask("searched for, by a principal with a hundredth", &b, &c, &q, true);
    q.principal = SLICE_LIT("one");
    ask("searched for, by a principal with all of them", &b, &c, &q, true);
    rights_free(&b, &c);
    access_seen_free(b.sessions.seen);
    access_unref(rules);
    for (size_t i = 0; i < n; i++)
        document_free(list[i]);
    mem_free(list);
    return 0;
}

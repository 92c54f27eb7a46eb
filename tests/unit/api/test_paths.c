/* One statement about broken paths, whichever nodes have reported. */
#include "api/health/paths.h"

#include "alarm/table.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { NODES_MAX = 9 };

struct network {
    int nodes;
    const char *broken; /* "13 31": node 1 cannot connect to node 3, and the reverse */
    int down;           /* a node that is not running; 0: none */
};

static bool connects(const struct network *n, int from, int to)
{
    char pair[] = {(char)('0' + from), (char)('0' + to), 0};
    return from != n->down && to != n->down && !strstr(n->broken, pair);
}

static void report(const struct network *n, int node, struct paths *p)
{
    for (int other = 1; other <= n->nodes; other++) {
        if (!connects(n, node, other))
            paths_observe(p, node, other, PATH_UNREACHED);
        if (!connects(n, other, node))
            paths_observe(p, node, other, PATH_UNHEARD);
        if (connects(n, node, other) || connects(n, other, node))
            paths_observe(p, node, other, PATH_CONNECTED);
    }
}

/* The statements up to their colons, if the node gathers the reports of those that it reaches. */
static void expect_at(const struct network *n, int asked, const char *expected)
{
    struct paths *p = MEM_NEW(struct paths);
    struct alarms all = {0};
    struct bytes text = {0};
    for (int node = 1; node <= n->nodes; node++)
        paths_add_node(p, node);
    for (int node = 1; node <= n->nodes; node++)
        if (connects(n, asked, node))
            report(n, node, p);
    paths_raise(p, &all);
    for (size_t i = 0; i < all.n; i++)
        bytes_printf(&text, "%s%.*s", i ? "; " : "", (int)strcspn(all.item[i].text, ":"),
                     all.item[i].text);
    assert_string_equal(bytes_cstr(&text), expected);
    assert_false(paths_is_cut(p, n->down));
    bytes_free(&text);
    alarms_free(&all);
    mem_free(p);
}

static void expect(struct network n, const char *expected)
{
    for (int asked = 1; asked <= n.nodes; asked++)
        if (asked != n.down)
            expect_at(&n, asked, expected);
}

static void test_statements(void **state)
{
    (void)state;
    expect((struct network){3, "", 0}, "");
    expect((struct network){3, "", 2}, "");
    expect((struct network){3, "31", 0}, "node 3 cannot reach node 1");
    expect((struct network){2, "12", 0}, "node 1 cannot reach node 2");
    expect((struct network){3, "13 31", 0}, "node 1 cannot reach node 3, nor the reverse");
    expect((struct network){3, "21 23", 0}, "node 2 cannot reach any other node");
    expect((struct network){3, "12 32", 0}, "no other node can reach node 2");
    expect((struct network){5, "21 23 24", 5}, "node 2 cannot reach any other node");
    expect((struct network){5, "12 21 45", 0},
           "node 1 cannot reach node 2, nor the reverse; node 4 cannot reach node 5");
}

/* Neither side can tell this from nodes that are down. */
static void test_a_complete_cut_has_no_statement(void **state)
{
    (void)state;
    expect((struct network){3, "12 21 13 31", 0}, "");
}

/* Node 3 has only just started, so nobody has a lasting observation of it but its absence. */
static void test_a_restart_has_no_statement(void **state)
{
    (void)state;
    struct paths *p = MEM_NEW(struct paths);
    for (int node = 1; node <= 3; node++)
        paths_add_node(p, node);
    paths_observe(p, 1, 2, PATH_CONNECTED);
    paths_observe(p, 1, 3, PATH_UNREACHED);
    paths_observe(p, 1, NODES_MAX, PATH_UNREACHED);
    assert_false(paths_is_cut(p, 1));
    mem_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_statements),
        cmocka_unit_test(test_a_complete_cut_has_no_statement),
        cmocka_unit_test(test_a_restart_has_no_statement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

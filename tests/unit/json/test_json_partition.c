/* The refinement of classes, against the definition, and its steps for long chains. */
#include "base/map.h"
#include "base/mem.h"
#include "json/partition.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { VERTICES_MAX = 24, USES = 2, SEEDS = 2000, CHAIN = 5000 };

struct small_graph {
    uint32_t n;
    uint32_t label[VERTICES_MAX], use[VERTICES_MAX][USES];
};

static uint64_t combine(uint64_t a, uint64_t b)
{
    return hash_bytes(slice_of(&a, sizeof a), b);
}

/* The label is also the number of uses. */
static uint64_t small_signature(const void *context, const uint64_t *classes, uint32_t vertex)
{
    const struct small_graph *g = context;
    uint64_t signature = g->label[vertex];
    for (uint32_t k = 0; k < g->label[vertex]; k++)
        signature = combine(signature + 1, classes[g->use[vertex][k]]);
    return signature;
}

static void test_random_graphs(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct small_graph g = {.n = 1 + (uint32_t)(seed % VERTICES_MAX)};
        struct partition_edge edge[VERTICES_MAX * USES];
        struct partition_graph graph = {g.n, edge, 0, small_signature, &g};
        uint64_t classes[VERTICES_MAX], expected[2][VERTICES_MAX] = {{0}};
        for (uint32_t i = 0; i < g.n; i++) {
            g.label[i] = combine(seed, i) % 5 > 0 ? 1 : (uint32_t)(combine(i, seed) % (USES + 1));
            for (uint32_t k = 0; k < g.label[i]; k++) {
                g.use[i][k] = (uint32_t)(combine(combine(seed, i), k) % g.n);
                edge[graph.edges_n++] = (struct partition_edge){g.use[i][k], i};
            }
        }
        assert_true(partition_refine(&graph, INT64_MAX, classes));
        for (uint32_t round = 0; round < 2 * g.n; round++)
            for (uint32_t i = 0; i < g.n; i++)
                expected[!(round % 2)][i] = small_signature(&g, expected[round % 2], i);
        for (uint32_t i = 0; i < g.n; i++)
            for (uint32_t k = 0; k < i; k++)
                assert_int_equal(classes[i] == classes[k], expected[0][i] == expected[0][k]);
    }
}

/* Two rings of CHAIN vertices. The first vertex of each uses all those of its ring. */
static uint64_t ring_signature(const void *context, const uint64_t *classes, uint32_t vertex)
{
    uint64_t sum = 0;
    (void)context;
    if (vertex % CHAIN > 0)
        return classes[vertex - 1];
    for (uint32_t i = 0; i < CHAIN; i++)
        sum += classes[vertex + i];
    return sum;
}

static void test_steps_are_linear(void **state)
{
    (void)state;
    struct partition_edge *edge = mem_zalloc((size_t)4 * CHAIN, sizeof *edge);
    uint64_t *classes = mem_zalloc((size_t)2 * CHAIN, sizeof *classes);
    struct partition_graph graph = {2 * CHAIN, edge, 0, ring_signature, NULL};
    for (uint32_t i = 0; i < graph.n; i++) {
        edge[graph.edges_n++] = (struct partition_edge){i, i - i % CHAIN};
        if (i % CHAIN > 0)
            edge[graph.edges_n++] = (struct partition_edge){i - 1, i};
    }
    assert_false(partition_refine(&graph, graph.n, classes));
    assert_true(partition_refine(&graph, (int64_t)10 * graph.n, classes));
    for (uint32_t i = 1; i < CHAIN; i++)
        assert_true(classes[i] == classes[CHAIN + i] && classes[i] != classes[i - 1]);
    mem_free(edge);
    mem_free(classes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_graphs),
                                       cmocka_unit_test(test_steps_are_linear)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

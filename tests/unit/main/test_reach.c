/* Where a node listens for the others when its configuration does not say. */
#include "main/advertise.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* listen, advertise: the configuration's; first: the bundle's address; last: the catalogue's. */
static void expect(const char *listen, const char *advertise, const char *first, const char *last,
                   const char *want)
{
    struct node *n = MEM_NEW(struct node);
    char out[300];
    n->bundle = MEM_NEW(struct link_bundle);
    n->peers = MEM_NEW(struct cluster_peers);
    n->linked = true;
    n->bundle->identity.node_id = 2;
    n->bundle->voters_n = 3;
    for (size_t i = 0; i < 3; i++) {
        n->bundle->voter[i].node_id = (int32_t)i + 1;
        (void)snprintf(n->bundle->voter[i].address, sizeof n->bundle->voter[i].address, "%s",
                       i == 1 ? first : "other:1");
    }
    n->peers->n = 1;
    n->peers->peer[0].node_id = 2;
    (void)snprintf(n->peers->peer[0].address, sizeof n->peers->peer[0].address, "%s", last);
    (void)snprintf(n->config.peer_listen, sizeof n->config.peer_listen, "%s", listen);
    (void)snprintf(n->config.peer_advertise, sizeof n->config.peer_advertise, "%s", advertise);
    reach_peer_listen(n, out);
    assert_string_equal(out, want);
    mem_free(n->peers);
    mem_free(n->bundle);
    mem_free(n);
}

static void test_listens(void **state)
{
    (void)state;
    expect("c:1", "a:1", "b:1", "p:1", "c:1");
    expect("", "", "b:1", "p:1", "p:1"); /* it has moved */
    expect("", "", "b:1", "", "b:1");
    expect("", "", "", "p:1", "p:1"); /* it joined */
    /* Others connect to a forwarder, and that is what the catalogue has. */
    expect("", "a:1", "b:1", "a:1", "b:1");
    expect("", "a:1", "", "a:1", "a:1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_listens)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Two worlds as a primary and its standby. */
#ifndef TEST_CATALOGUE_SITES_H
#define TEST_CATALOGUE_SITES_H

#include "cluster.h"
#include "history.h"

#include "catalogue/internal.h"
#include "catalogue/standby/site_page.h"

#define SITE_LINK(name)                                                                            \
    "{\"kind\":\"Link\",\"name\":\"" name                                                          \
    "\",\"source\":{\"kind\":\"writ\",\"servers\":[\"https://other:9192\"]}}"

/* With optional governance and the Link "site". */
void sites_open(struct world *w, bool is_standby, int nodes, uint64_t seed);
void sites_try(struct world *w, struct request *r); /* it may be rejected */
struct request *sites_request(struct world *w, enum site_action action);
struct request *sites_set(struct world *w, enum site_role role, int64_t term);

/* The request that brings the page at *cursor, which is empty before and after a copy. */
struct request *sites_page(struct world *from, struct world *to, struct bytes *cursor,
                           size_t page_bytes);
/* A whole copy. Returns its size in bytes. */
size_t sites_copy(struct world *from, struct world *to);
/* What mirror/standby/site_erasures.c does, until the sites agree. */
void sites_exchange_erasures(struct world *primary, struct world *other);
void sites_put_back(struct world *w, struct slice snapshot);
void sites_compare(struct world *primary, struct world *standby);
void sites_yield(struct world *primary, struct world *standby);
void sites_switch(struct world *primary, struct world *standby);
void sites_fail_over(struct world *standby);
void sites_resync(struct world *former, struct world *primary);

/* The state of such a test is two worlds: a primary with three nodes and a standby with one. */
#define PAIR(test) cmocka_unit_test_setup_teardown(test, sites_open_pair, sites_close_pair)
int sites_open_pair(void **state);
int sites_close_pair(void **state);

#endif

/* The addresses that two sites share, and Links that would lead to their own site. */
#include "../sites.h"

#include "catalogue/links/links.h"
#include "catalogue/standby/site_addresses.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define LINK_TO(name, url)                                                                         \
    "{\"kind\":\"Link\",\"name\":\"" name "\",\"source\":{\"kind\":\"writ\",\"servers\":[\"" url   \
    "\"]}}"

static void advertise_listeners(struct world *w, int32_t node, const char *listeners)
{
    struct request *r = cluster_register(w, node, true);
    r->registration.node.kafka_port += (int32_t)cat_view(w->a)->nodes_n; /* not the other site's */
    r->registration.node.listeners = request_text(r, listeners);
    r->registration.node.admin_url = request_text(r, "https://own:9192");
    cluster_do(w, r, true);
    cluster_unfence(w, node);
}

static void hear_description(struct world *w, struct slice described)
{
    struct bytes list = {0};
    struct request *r = sites_request(w, SITE_ADDRESSES);
    site_addresses_compare(cat_view(w->a), described, &list);
    r->site.data = arena_copy(&r->arena, bytes_slice(&list));
    cluster_do(w, r, !slice_eq(r->site.data, view_site_addresses(cat_view(w->a))));
    bytes_free(&list);
}

static void hear_site(struct world *w, const struct world *other)
{
    struct bytes described = {0};
    site_addresses_describe(cat_view(other->a), &described);
    hear_description(w, bytes_slice(&described));
    bytes_free(&described);
}

static bool refuses(const struct world *w, enum after_handover option, const char *listener)
{
    return site_refuses_kafka(cat_view(w->a), option, slice_str(listener));
}

static void only_a_former_primary_refuses_shared_listeners(void **state)
{
    struct world *a = *state, *b = a + 1;
    advertise_listeners(a, 1, "out 9093 one.example\nown 9094 east.example\n");
    advertise_listeners(a, 2, "out 9093 Two.Example.\n/events 0 https://events.example\n");
    advertise_listeners(
        b, 1,
        "renamed 9093 two.example\nown 9095 east.example\n/events 0 https://events.example:443\n");
    advertise_listeners(a, 3, "");
    hear_site(a, b);
    hear_site(b, a);
    assert_true(slice_eq_str(view_site_addresses(cat_view(a->a)),
                             "client two.example:9093\nclient events.example:443\n"));
    assert_false(refuses(a, AFTER_HANDOVER_REFUSE, "out") ||
                 refuses(b, AFTER_HANDOVER_REFUSE, "renamed"));

    sites_switch(a, b);
    (void)sites_copy(b, a);
    assert_false(cat_view(a->a)->site.status.has_yielded);
    assert_true(refuses(a, AFTER_HANDOVER_AUTO, "out") && refuses(a, AFTER_HANDOVER_REFUSE, "own"));
    assert_false(refuses(a, AFTER_HANDOVER_SERVE, "out") ||
                 refuses(a, AFTER_HANDOVER_AUTO, "own") || refuses(a, AFTER_HANDOVER_AUTO, "") ||
                 refuses(b, AFTER_HANDOVER_AUTO, "renamed"));
    assert_true(site_refuses_events(cat_view(a->a), AFTER_HANDOVER_AUTO,
                                    SLICE_LIT("https://events.example")));

    sites_fail_over(a);
    assert_false(refuses(a, AFTER_HANDOVER_AUTO, "out"));
    sites_resync(b, a);
    assert_true(refuses(b, AFTER_HANDOVER_AUTO, "renamed"));
    advertise_listeners(a, 2, "out 9093 another.example\n");
    hear_site(b, a);
    assert_false(refuses(b, AFTER_HANDOVER_AUTO, "renamed"));
}

static void a_description_is_validated_and_limited(void **state)
{
    struct world *a = *state;
    struct bytes described = {0};
    hear_description(a,
                     SLICE_LIT("link \nlink a b\nlink \x01\nfuture x\nlink x:1\nlink x:1\nlink y"));
    assert_true(slice_eq_str(view_site_addresses(cat_view(a->a)), "link x:1\n"));
    for (int i = 0; i < 2 * SITE_LINK_ADDRESSES_MAX; i++)
        bytes_printf(&described, "link proxy-%d:443\n", i);
    hear_description(a, bytes_slice(&described));
    assert_true(site_is_reached_by(cat_view(a->a), SLICE_LIT("https://proxy-63")));
    assert_false(site_is_reached_by(cat_view(a->a), SLICE_LIT("https://proxy-64")) ||
                 site_is_reached_by(cat_view(a->a), SLICE_LIT("https://x:1")));
    bytes_free(&described);
}

static void prune_with(struct world *w, const char *documents, bool changes)
{
    struct request *r = world_documents(w, documents);
    r->apply.prune = true;
    r->apply.prune_scope = SLICE_LIT("s");
    cluster_do(w, r, changes);
}

static void a_link_never_leads_to_its_own_site(void **state)
{
    struct world *a = *state;
    advertise_listeners(a, 1, "");
    hear_description(a, SLICE_LIT("link old-proxy:443\n"));
    hear_description(a, SLICE_LIT("link proxy:443\nlink other:9192\n"));
    world_must(a, "[" LINK_TO("site", "https://OWN:9192") "]", false);
    world_must(a, "[" LINK_TO("site", "https://proxy") "]", false);
    world_must(a, "[" TEAM("t") "," LINK_TO("site", "https://old-proxy") "]", true);
    world_refused(a, "[" LINK_TO("second", "https://proxy") "]", "link.self",
                  "/documents/0/source/servers");
    prune_with(a, "[" TEAM("t") "," LINK_TO("second", "https://proxy") "]", false);
    assert_true(site_link_has_server(cat_view(a->a), SLICE_LIT("https://other:9192")));
    assert_true(view_link_of(cat_view(a->a), SLICE_LIT("site")).secret.n > 0);
    prune_with(a, "[" LINK_TO("second", "https://proxy") "," SITE_LINK("third") "]", true);
    assert_true(slice_eq_str(view_site_link(cat_view(a->a))->name, "third"));

    struct result deleted = world_delete(a, DOCUMENT_LINK, "third", NULL);
    result_free(&deleted);
    world_must(a, "[" TEAM("t") "," LINK_TO("site", "https://proxy") "]", false);
    world_refused(a, "[" LINK_TO("site", "https://own:9192") "]", "link.self",
                  "/documents/0/source/servers");
    world_must(a, "[" LINK_TO("site", "https://proxy") "]", true); /* a new standby has the name */
}

static void a_switchover_keeps_its_permitted_pause(void **state)
{
    struct world *a = *state;
    struct request *r = sites_request(a, SITE_SWITCHOVER);
    assert_int_equal(site_max_pause_ms(&cat_view(a->a)->site.status), SITE_PAUSE_DEFAULT_MS);
    r->site.status.max_pause_ms = 2500;
    cluster_do(a, r, true);
    assert_int_equal(site_max_pause_ms(&cat_view(a->b)->site.status), 2500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAIR(only_a_former_primary_refuses_shared_listeners),
        PAIR(a_description_is_validated_and_limited),
        PAIR(a_link_never_leads_to_its_own_site),
        PAIR(a_switchover_keeps_its_permitted_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The first entry of a production cluster closes it, and is never repeated. */
#include "../help.h"

#include "access/rules.h"
#include "decide/decide_production.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define PASSWORD SLICE_LIT("a first password")

static struct result begin_production(struct world *w, const char *administrator)
{
    const uint8_t salts[PRODUCTION_SALTS_BYTES] = {1, 2, 3};
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    uint8_t *verifiers = arena_alloc(&r->arena, PRODUCTION_VERIFIERS_BYTES);
    production_verifiers(PASSWORD, salts, verifiers);
    r->caller.via = CALLER_NODE;
    r->bootstrap.is_production = true;
    r->bootstrap.administrator = request_text(r, administrator);
    r->bootstrap.verifiers = slice_of(verifiers, PRODUCTION_VERIFIERS_BYTES);
    return world_do(w, r);
}

static void expect_outcome(struct result r, enum err_code code, bool changed)
{
    assert_int_equal(r.code, code);
    assert_int_equal(r.changed, changed);
    result_free(&r);
}

static void test_first_version_is_closed(void **state)
{
    (void)state;
    struct world w;
    struct view_unchecked unchecked;
    size_t at = 0;
    world_open_empty(&w);
    expect_outcome(begin_production(&w, "anonymous"), ERR_INVALID, false);
    expect_outcome(begin_production(&w, "ada"), ERR_OK, true);
    const struct view *v = catalogue_view(w.b);
    assert_int_equal(v->version, 1);
    assert_true(v->level == VIEW_LEVEL_LAST && v->upgraded_ms == 0);
    assert_non_null(v->access);
    assert_true(access_administers(v->access, SLICE_LIT("ada")));
    assert_false(access_administers(v->access, SLICE_LIT("anonymous")));
    assert_false(view_next_unchecked(v, &at, &unchecked));
    assert_int_equal(v->policies_n, 0);
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *k =
            view_credential(v, SLICE_LIT("ada"), (enum scram_hash)hash);
        assert_true(scram_password_is(&k->keys, PASSWORD));
        assert_false(scram_password_is(&k->keys, SLICE_LIT("another")));
    }
    view_unref(v);
    expect_outcome(begin_production(&w, "bob"), ERR_OK, false);
    world_close(&w);
}

static void test_copy_is_closed_and_empty(void **state)
{
    (void)state;
    struct world w;
    world_open_empty(&w);
    expect_outcome(begin_production(&w, ""), ERR_OK, true);
    const struct view *v = catalogue_view(w.b);
    assert_non_null(v->access);
    assert_int_equal(v->documents_n, 0);
    assert_int_equal(view_credentials_n(v), 0);
    view_unref(v);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_first_version_is_closed),
        cmocka_unit_test(test_copy_is_closed_and_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Users' credentials: changed as asked, the same on both nodes, in images, and forwarded whole. */
#include "../help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct request *ask(struct world *w, const char *user, enum scram_hash hash, uint8_t seed)
{
    struct request *r = world_request(w, REQUEST_CREDENTIALS);
    struct request_credential *k = arena_zalloc(&r->arena, 1, sizeof *k);
    k->user = request_text(r, user);
    k->remove = seed == 0;
    k->keys = (struct scram_keys){.hash = hash, .iterations = 4096, .salt_n = 3};
    memset(k->keys.stored_key, seed, scram_key_bytes(hash));
    memset(k->keys.server_key, seed + 1, scram_key_bytes(hash));
    r->credentials.item = k;
    r->credentials.n = 1;
    return r;
}

static void done(struct result r, bool changed, const char *reason)
{
    assert_string_equal(r.reason, reason);
    assert_int_equal(r.changed, changed);
    result_free(&r);
}

static void test_changes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    done(world_do(&w, ask(&w, "ann", SCRAM_SHA_256, 1)), true, "");
    done(world_do(&w, ask(&w, "ann", SCRAM_SHA_512, 2)), true, "");
    done(world_do(&w, ask(&w, "bob", SCRAM_SHA_512, 3)), true, "");
    const struct view *v = catalogue_view(w.b);
    assert_int_equal(view_credentials_n(v), 3);
    const struct view_credential *k = view_credential(v, SLICE_LIT("ann"), SCRAM_SHA_512);
    assert_non_null(k);
    assert_int_equal(k->keys.stored_key[63], 2);
    assert_int_equal(k->keys.salt_n, 3);
    assert_null(view_credential(v, SLICE_LIT("bob"), SCRAM_SHA_256));
    struct request *r = ask(&w, "ann", SCRAM_SHA_256, 5);
    r->if_resource_version = UINT64_MAX; /* as writ user add */
    done(world_do(&w, r), false, "if-none-match");
    done(world_do(&w, ask(&w, "eve", SCRAM_SHA_256, 0)), false, "");
    done(world_do(&w, ask(&w, "ann", 0, 0)), true, ""); /* all that she has */
    const struct view *after = catalogue_view(w.b);
    assert_int_equal(view_credentials_n(after), 1);
    assert_int_equal(view_credentials_n(v), 3); /* the older view is as it was */
    assert_ptr_not_equal(view_credentials_id(v), view_credentials_id(after));
    view_unref(v);
    view_unref(after);
    struct bytes image = {0};
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), NULL), 0);
    catalogue_check_invariants(w.b);
    v = catalogue_view(w.b);
    assert_non_null(view_credential(v, SLICE_LIT("bob"), SCRAM_SHA_512));
    view_unref(v);
    bytes_free(&image);
    world_close(&w);
}

static void test_refused(void **state)
{
    static const char *const names[] = {"", "*", "team:shop", "a\nb"};
    (void)state;
    struct world w;
    world_open(&w);
    for (size_t i = 0; i < 4; i++)
        done(world_do(&w, ask(&w, names[i], SCRAM_SHA_256, 1)), false, "user.invalid");
    struct request *r = ask(&w, "ann", SCRAM_SHA_256, 1);
    ((struct request_credential *)(uintptr_t)r->credentials.item)->keys.iterations = 4095;
    done(world_do(&w, r), false, "iterations.invalid");
    world_close(&w);
}

/* A node that is not the controller passes it on. */
static void test_forwarded(void **state)
{
    (void)state;
    struct world w;
    struct bytes text = {0};
    struct request *back;
    world_open(&w);
    struct request *r = ask(&w, "ann", SCRAM_SHA_512, 9);
    request_encode(r, &text);
    assert_int_equal(request_decode(bytes_slice(&text), &back, NULL), 0);
    assert_int_equal(back->credentials.n, 1);
    assert_true(slice_eq_str(back->credentials.item->user, "ann"));
    assert_memory_equal(&back->credentials.item->keys, &r->credentials.item->keys,
                        sizeof r->credentials.item->keys);
    request_free(back);
    for (size_t n = 0; n < text.n; n++)
        assert_int_not_equal(request_decode(slice_of(text.p, n), &back, NULL), 0);
    bytes_free(&text);
    done(world_do(&w, r), true, "");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_changes),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_forwarded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Random histories of keys against a model: two teams add and revoke keys, delete and recreate
 * Producers, and reuse each other's public keys. */
#include "catalogue/proofs/retired_keys.h"
#include "help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { MODEL_STEPS = 40, MODEL_SEEDS = 10, MODEL_ADMINISTRATOR = 2 };

static const char *const model_producer[] = {"p", "q"};
static const char *const model_team[] = {"t", "u"};
static const char *const model_caller[] = {"ann", "bob", "root"}; /* by team */

struct model_key {
    char id[16];
    unsigned producer, team, public_key;
    int64_t retired_ms, revoked_ms;
};

struct key_model {
    struct world w;
    struct model_key key[MODEL_STEPS];
    unsigned n;
};

static unsigned model_pick(struct key_model *m, unsigned n)
{
    return (unsigned)(world_random(&m->w) % n);
}

static bool has_changed(struct result r)
{
    bool changed = r.changed;
    result_free(&r);
    return changed;
}

static void model_add(struct key_model *m)
{
    struct model_key *k = &m->key[m->n];
    char text[64], document[512];
    bool allowed = true;
    (void)snprintf(k->id, sizeof k->id, "k%u", m->n);
    k->producer = model_pick(m, 2);
    k->team = model_pick(m, 2);
    k->public_key = m->n / 3 + model_pick(m, 2);
    for (const struct model_key *o = m->key; o < k; o++) {
        if (o->producer == k->producer && !o->retired_ms)
            k->team = o->team;
        allowed &= o->public_key != k->public_key || (o->retired_ms && !o->revoked_ms);
    }
    (void)snprintf(document, sizeof document,
                   "[{\"kind\":\"Producer\",\"name\":\"%s\",\"team\":\"%s\",\"topics\":[\"a\"],"
                   "\"keys\":[{\"id\":\"%s\",\"public_key\":\"%s\"}]}]",
                   model_producer[k->producer], model_team[k->team], k->id,
                   world_key(k->public_key, text));
    assert_int_equal(has_changed(world_apply(&m->w, document)), allowed);
    m->n += allowed;
}

static void model_delete(struct key_model *m)
{
    unsigned producer = model_pick(m, 2);
    (void)has_changed(world_delete(&m->w, DOCUMENT_PRODUCER, model_producer[producer], NULL));
    for (struct model_key *k = m->key; k < m->key + m->n; k++)
        if (k->producer == producer && !k->retired_ms)
            k->retired_ms = m->w.now_ms;
}

static bool model_owns(unsigned caller, const struct model_key *k)
{
    return caller == MODEL_ADMINISTRATOR || caller == k->team;
}

static void model_revoke(struct key_model *m)
{
    const struct model_key *k = &m->key[model_pick(m, m->n)];
    unsigned caller = model_pick(m, 3);
    bool changes = model_owns(caller, k) && !k->revoked_ms;
    for (const struct model_key *o = m->key; o < m->key + m->n; o++)
        if (o != k && o->public_key == k->public_key && !o->retired_ms && !o->revoked_ms)
            changes &= !model_owns(caller, o);
    struct request *r = world_request(&m->w, REQUEST_KEY_REVOKE);
    r->name = request_text(r, model_producer[k->producer]);
    r->key.id = request_text(r, k->id);
    r->principal = request_text(r, model_caller[caller]);
    r->owner_checked = caller != MODEL_ADMINISTRATOR;
    assert_int_equal(has_changed(world_do(&m->w, r)), changes);
    for (struct model_key *o = m->key; changes && o < m->key + m->n; o++)
        if (o->public_key == k->public_key && o->team == k->team && !o->revoked_ms)
            o->revoked_ms = m->w.now_ms;
}

static void model_compare(const struct key_model *m, struct catalogue *c)
{
    const struct view *v = catalogue_view(c);
    size_t from, retired = 0;
    for (const struct model_key *k = m->key; k < m->key + m->n; k++) {
        char kid[32];
        (void)snprintf(kid, sizeof kid, "%s/%s", model_producer[k->producer], k->id);
        const struct view_key *is = view_key_ever(v, slice_str(kid));
        assert_non_null(is);
        assert_int_equal(is->producer->deleted, k->retired_ms != 0);
        assert_true(slice_eq_str(is->producer->team, model_team[k->team]));
        assert_int_equal(is->key->not_after_ms, k->retired_ms);
        assert_int_equal(is->key->revoked_at_ms, k->revoked_ms);
        retired += k->retired_ms != 0;
    }
    assert_int_equal(view_retired_keys_of(v, SLICE_NULL, &from), retired);
    view_unref(v);
}

static void test_histories_of_keys(void **state)
{
    static void (*const step[])(struct key_model *) = {model_add, model_add, model_delete,
                                                       model_delete, model_revoke};
    (void)state;
    for (uint64_t seed = 1; seed <= MODEL_SEEDS; seed++) {
        struct key_model m = {0};
        struct bytes image = {0};
        world_open(&m.w);
        m.w.random = seed;
        world_must(&m.w,
                   "[{\"kind\":\"Team\",\"name\":\"t\",\"members\":[\"ann\"]},"
                   "{\"kind\":\"Team\",\"name\":\"u\",\"members\":[\"bob\"]}]",
                   true);
        m.w.check = false; /* once at the end, which is much cheaper */
        for (unsigned i = 0; i < MODEL_STEPS; i++) {
            step[m.n > 0 ? model_pick(&m, 5) : 0](&m);
            model_compare(&m, m.w.b);
        }
        catalogue_check_invariants(m.w.a);
        catalogue_snapshot(m.w.a, &image);
        assert_int_equal(catalogue_restore(m.w.b, bytes_slice(&image), NULL), 0);
        model_compare(&m, m.w.b);
        bytes_free(&image);
        world_close(&m.w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_histories_of_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Views in the hands of other threads while the catalogue goes on: run under tsan, this shows that
 * publishing and giving back need nothing but the counts. */
#include "help.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>

#include <cmocka.h>

enum { READERS = 2, CHANGES = 200, TOPICS = 400 /* several chunks of a list */ };

struct desk {
    pthread_mutex_t lock;
    const struct view *view; /* one reference */
    _Atomic bool done;
    _Atomic unsigned looks;
};

/* What differs is all that differs: in number, and each one as the new view has it. */
static bool diff_is_whole(const struct view *old, const struct view *now)
{
    struct view_diff d = {.old = old, .now = now};
    const struct view_topic *was, *is;
    size_t n = old ? old->topics_n : 0;
    bool fine = true;
    while (view_diff_next(&d, &was, &is)) {
        n += (is != NULL) - (size_t)(was != NULL);
        fine &= was != is && (!is || view_topic_by_id(now, &is->id) == is);
    }
    return fine && n == now->topics_n;
}

static void *read_views(void *arg)
{
    struct desk *d = arg;
    const struct view *before = NULL;
    uint64_t version = 0;
    bool fine = true;
    while (fine && !atomic_load(&d->done)) {
        pthread_mutex_lock(&d->lock);
        const struct view *v = view_ref(d->view);
        pthread_mutex_unlock(&d->lock);
        fine = v->version >= version;
        version = v->version;
        for (size_t i = 0; i < v->topics_n; i++) {
            const struct view_topic *t = view_topic_by_name(v, view_topic_at(v, i)->name);
            fine &=
                t == view_topic_at(v, i) && view_topic_by_id(v, &t->id) == t && t->partitions_n > 0;
        }
        fine &= diff_is_whole(before, v);
        view_unref(before);
        before = v;
        atomic_fetch_add(&d->looks, 1);
    }
    view_unref(before);
    return fine ? NULL : d;
}

static void publish(struct desk *d, const struct view *v)
{
    pthread_mutex_lock(&d->lock);
    const struct view *old = d->view;
    d->view = v;
    pthread_mutex_unlock(&d->lock);
    view_unref(old);
}

static void make_topics(struct world *w)
{
    struct bytes all = {0};
    bytes_add_str(&all, "[" TEAM("t"));
    for (int i = 0; i < TOPICS; i++)
        bytes_printf(&all,
                     ",{\"kind\":\"Topic\",\"name\":\"m%d\",\"team\":\"t\",\"value\":{\"format\":"
                     "\"bytes\"}}",
                     i);
    bytes_add_str(&all, "]");
    world_must(w, bytes_cstr(&all), true);
    bytes_free(&all);
}

static void test_readers(void **state)
{
    (void)state;
    struct world w;
    struct desk desk = {.lock = PTHREAD_MUTEX_INITIALIZER};
    pthread_t thread[READERS];
    char doc[400];
    world_open(&w);
    w.check = false;
    make_topics(&w);
    desk.view = catalogue_view(w.a);
    for (int i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&thread[i], NULL, read_views, &desk), 0);
    for (unsigned i = 0; i < CHANGES; i++) {
        unsigned n = (unsigned)world_random(&w) % 8;
        snprintf(
            doc, sizeof doc,
            "[{\"kind\":\"Topic\",\"name\":\"n%u\",\"team\":\"t\",\"value\":{\"format\":\"json\","
            "\"compatibility\":\"NONE\",\"schema\":{\"minProperties\":%u}},\"description\":\"%u\"}"
            "]",
            n, i % 3, i);
        world_must_accepting(&w, doc, "reverts-schema");
        if (i % 5 == 4) {
            snprintf(doc, sizeof doc, "n%u", n);
            struct result r = world_purge(&w, doc);
            assert_int_equal(r.code, ERR_OK);
            result_free(&r);
        }
        publish(&desk, catalogue_view(w.a));
    }
    atomic_store(&desk.done, true);
    for (int i = 0; i < READERS; i++) {
        void *bad;
        pthread_join(thread[i], &bad);
        assert_null(bad);
    }
    assert_true(atomic_load(&desk.looks) > 0);
    view_unref(desk.view);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_readers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

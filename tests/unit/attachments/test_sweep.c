/* Random histories of an object index and of the partitions whose records name its objects. An
 * object must exist while an accepted record names it, and nothing may remain in the end. */
#include "attachments/sweep.h"
#include "base/codec.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { SEEDS = 100, STEPS = 2000, SOURCES = 3, CONTENTS = 5, LOG_MAX = 4 * STEPS };
enum { UNUSED_MS = 3600000, GONE = -1 };

struct record {
    int content;    /* GONE: compacted away */
    bool protected; /* its object must exist */
};

struct source {
    struct record log[STEPS];
    int64_t start, end, compacted, erased;
    int32_t epoch;
    uint64_t passed, claimed_at;
    int waiting; /* content that a batch has claimed but not yet stored; GONE: none */
    int moving;  /* source from which a redrive takes that record; GONE: a producer */
};

struct world {
    uint64_t random;
    struct object_index *ix;
    struct object_host host;
    struct {
        uint8_t key[OBJECT_ID_BYTES], value[OBJECT_ENTRY_BYTES];
        bool tombstone, is_unnamed;
    } log[LOG_MAX];
    int64_t end;
    bool has_chunks[STEPS]; /* by upload */
    uint32_t uploads;
    int64_t promised_ms[CONTENTS]; /* until then an upload keeps it, unless a record names it */
    struct source source[SOURCES];
    bool sweeping;
    uint64_t removed;
};

static uint32_t below(struct world *w, uint32_t n)
{
    w->random = w->random * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(w->random >> 33) % n;
}

static int64_t append(void *arg, struct slice key, struct slice value, bool is_unnamed)
{
    struct world *w = arg;
    assert_true(w->end < LOG_MAX);
    memcpy(w->log[w->end].key, key.p, key.n);
    w->log[w->end].tombstone = !value.p;
    w->log[w->end].is_unnamed = is_unnamed;
    if (value.p)
        memcpy(w->log[w->end].value, value.p, value.n);
    return w->end++;
}

static void digest_of(int content, uint8_t out[OBJECT_DIGEST_BYTES])
{
    memset(out, content + 1, OBJECT_DIGEST_BYTES);
}

static bool exists(const struct world *w, int content)
{
    struct object_entry e;
    uint8_t digest[OBJECT_DIGEST_BYTES];
    digest_of(content, digest);
    if (object_index_find(w->ix, &w->host, digest, &e) == OBJECT_ABSENT)
        return false;
    assert_true(w->has_chunks[be32_get(e.upload)]);
    return true;
}

/* Some uploads are abandoned and some aborted. A completed one also protects the records that
 * named its content while it was missing. */
static void upload(struct world *w)
{
    struct object_entry e = {.state = OBJECT_OPEN, .partition = 1 + (int32_t)below(w, 2)};
    int content = (int)below(w, CONTENTS);
    uint32_t fate = below(w, 6);
    be32_put(e.upload, w->uploads);
    e.chunks = 1;
    assert_int_equal(object_index_write(w->ix, &w->host, &e), OBJECT_WRITTEN);
    w->has_chunks[w->uploads++] = true;
    e.state = fate == 1 ? OBJECT_GARBAGE : OBJECT_STORED;
    e.is_unnamed = e.state == OBJECT_STORED;
    digest_of(content, e.sha256);
    for (uint32_t attempts = fate ? 1 + below(w, 2) : 0; attempts > 0; attempts--)
        assert_int_equal(object_index_write(w->ix, &w->host, &e), OBJECT_WRITTEN);
    w->host.committed = w->end;
    if (fate < 2)
        return;
    w->promised_ms[content] = w->host.now_ms + UNUSED_MS;
    for (struct source *s = w->source; s < w->source + SOURCES; s++)
        for (int64_t at = s->start; at < s->end; at++)
            s->log[at].protected |= s->log[at].content == content;
}

/* A batch claims its object in one step and is stored in a later one. */
static void produce(struct world *w, struct source *s)
{
    uint8_t digest[OBJECT_DIGEST_BYTES];
    if (s->waiting != GONE) {
        s->log[s->end++] = (struct record){s->waiting, true};
        if (s->moving != GONE && w->source[s->moving].start < w->source[s->moving].end)
            w->source[s->moving].start++;
        s->waiting = GONE;
        return;
    }
    int content = (int)below(w, CONTENTS);
    const struct source *from = &w->source[SOURCES - 1];
    s->moving = s != from && from->start < from->end && below(w, 2) ? SOURCES - 1 : GONE;
    if (s->moving != GONE && from->log[from->start].content != GONE)
        content = from->log[from->start].content;
    digest_of(content, digest);
    s->claimed_at = s->passed;
    enum object_presence presence = object_index_claim(w->ix, &w->host, digest);
    w->promised_ms[content] = 0;
    if (presence == OBJECT_PRESENT)
        s->waiting = content;
    else if (s == from) /* a quarantine stores it although the object is missing */
        s->log[s->end++] = (struct record){content, false};
}

static void scan(struct world *w, const struct object_scan *request)
{
    struct source *s = &w->source[request->source.partition];
    struct bytes uses = {0};
    if (s->epoch != request->source.leader_epoch) {
        w->sweeping = false;
        return;
    }
    if (request->first &&
        !object_barrier_pass(&s->passed, s->waiting != GONE ? &s->claimed_at : NULL))
        return;
    int64_t at = object_scan_from(request, s->compacted);
    at = at < s->start ? s->start : at;
    for (uint32_t n = 1 + below(w, 4); n > 0 && at < s->end; n--, at++) {
        uint8_t digest[OBJECT_DIGEST_BYTES];
        if (s->log[at].content == GONE)
            continue;
        digest_of(s->log[at].content, digest);
        bytes_add(&uses, digest, sizeof digest);
        bytes_add_be64(&uses, (uint64_t)at);
    }
    struct object_scanned scanned = {s->start, s->end, at, s->compacted, bytes_slice(&uses)};
    if (below(w, 20)) /* otherwise the response is lost */
        object_sweep_scanned(w->ix, &scanned);
    bytes_free(&uses);
}

static void sweep(struct world *w)
{
    struct object_source all[SOURCES] = {0};
    struct object_scan request;
    if (!w->sweeping) {
        for (int32_t i = 0; i < SOURCES; i++)
            all[i] = (struct object_source){
                .partition = i, .leader_epoch = w->source[i].epoch, .erased = w->source[i].erased};
        object_sweep_begin(w->ix, all, SOURCES);
        w->sweeping = true;
    } else if (object_sweep_next(w->ix, &request)) {
        scan(w, &request);
    } else {
        w->sweeping = object_sweep_decide(w->ix, &w->host, UNUSED_MS);
    }
}

static void drop(struct world *w)
{
    struct object_drop d;
    object_index_expire(w->ix, &w->host);
    if (!object_index_next_drop(w->ix, &w->host, &d))
        return;
    for (size_t i = 0; i < d.n; i++)
        w->has_chunks[be32_get(d.upload[i].id)] = false;
    if (below(w, 4))
        object_index_dropped(w->ix, &w->host, &d);
}

/* The new leader lacks what was not committed. Its clock may be wrong, and is then doubted. */
static void change_index_leader(struct world *w)
{
    w->removed += w->ix ? object_index_counts(w->ix).removed : 0;
    object_index_free(w->ix);
    w->ix = object_index_new(w->random);
    w->end = w->host.committed;
    w->sweeping = false;
    struct object_host host = w->host;
    host.time_doubted = below(w, 2);
    host.time_ms += host.time_doubted ? INT64_C(400) * 86400000 : 0;
    for (int64_t at = 0; at < w->end; at++)
        assert_true(object_index_load(
            w->ix, &host, at, slice_of(w->log[at].key, OBJECT_ID_BYTES),
            w->log[at].tombstone ? SLICE_NULL : slice_of(w->log[at].value, OBJECT_ENTRY_BYTES),
            w->log[at].is_unnamed));
}

static void pass_time(struct world *w, int64_t ms)
{
    w->host.now_ms += ms;
    w->host.time_ms += ms;
}

static void step(struct world *w)
{
    struct source *s = &w->source[below(w, SOURCES)];
    uint32_t what = below(w, 200), retained = (uint32_t)(s->end - s->start);
    if (what < 6) {
        upload(w);
    } else if (what < 20) {
        produce(w, s);
    } else if (what < 26) {
        s->start += below(w, retained + 1);
    } else if (what < 29 && retained > 0) {
        s->log[s->start + below(w, retained)].content = GONE;
        s->compacted++;
    } else if (what == 29) { /* a new leader, which may lack the last record */
        s->epoch++;
        s->end -= retained > 0 && below(w, 2);
        s->waiting = GONE;
    } else if (what == 30) {
        change_index_leader(w);
    } else if (what < 35) {
        pass_time(w, below(w, UNUSED_MS));
    } else if (what < 40) {
        w->host.committed = w->end;
    } else if (what < 50) {
        drop(w);
    } else if (what == 50 && retained > 0 && below(w, 4) == 0) { /* an erasure */
        s->log[s->start + below(w, retained)].content = GONE;
        s->erased++;
        object_sweep_hasten(w->ix, true);
        w->sweeping = false;
        sweep(w);
        memset(w->promised_ms, 0, sizeof w->promised_ms);
    } else {
        sweep(w);
    }
}

static void check(const struct world *w)
{
    for (const struct source *s = w->source; s < w->source + SOURCES; s++)
        for (int64_t at = s->start; at < s->end; at++)
            if (s->log[at].protected && s->log[at].content != GONE)
                assert_true(exists(w, s->log[at].content));
    for (int content = 0; content < CONTENTS; content++)
        assert_true(exists(w, content) || w->promised_ms[content] <= w->host.now_ms);
}

static void check_nothing_remains(struct world *w)
{
    for (struct source *s = w->source; s < w->source + SOURCES; s++) {
        s->start = s->end;
        s->waiting = GONE;
    }
    pass_time(w, OBJECT_ABANDONED_MS);
    for (int i = 0; i < 100; i++) {
        sweep(w);
        w->host.committed = w->end;
        drop(w);
    }
    change_index_leader(w);
    struct object_counts counts = object_index_counts(w->ix);
    assert_int_equal(counts.objects + counts.bytes + counts.uploads + counts.garbage, 0);
    for (uint32_t i = 0; i < w->uploads; i++)
        assert_false(w->has_chunks[i]);
}

static struct world *world_new(uint64_t seed)
{
    struct world *w = MEM_NEW(struct world);
    w->random = seed;
    w->host = (struct object_host){.time_ms = 1000000, .append = append, .arg = w};
    for (int i = 0; i < SOURCES; i++)
        w->source[i].waiting = w->source[i].moving = GONE;
    change_index_leader(w);
    return w;
}

static void world_free(struct world *w)
{
    object_index_free(w->ix);
    mem_free(w);
}

static void test_random_histories(void **state)
{
    (void)state;
    uint64_t removed = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = world_new(seed);
        for (int i = 0; i < STEPS; i++) {
            step(w);
            check(w);
        }
        removed += w->removed;
        check_nothing_remains(w);
        world_free(w);
    }
    assert_true(removed > SEEDS); /* the histories do remove objects */
}

static void sweep_often(struct world *w)
{
    for (int i = 0; i < 40; i++)
        sweep(w);
}

static void store_first_content(struct world *w)
{
    struct object_entry e = {.state = OBJECT_OPEN, .partition = 1, .chunks = 1};
    be32_put(e.upload, w->uploads);
    w->has_chunks[w->uploads++] = true;
    object_index_write(w->ix, &w->host, &e);
    e.state = OBJECT_STORED;
    e.is_unnamed = true;
    digest_of(0, e.sha256);
    object_index_write(w->ix, &w->host, &e);
    w->host.committed = w->end;
}

static void test_object_goes_with_its_last_record(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    uint8_t digest[OBJECT_DIGEST_BYTES];
    digest_of(0, digest);
    store_first_content(w);
    assert_int_equal(object_index_claim(w->ix, &w->host, digest), OBJECT_PRESENT);
    for (int i = 0; i < 2; i++)
        w->source[i].log[w->source[i].end++] = (struct record){0, true};
    for (int i = 0; i < 2; i++) {
        sweep_often(w);
        assert_true(exists(w, 0));
        w->source[i].start = 1;
    }
    sweep_often(w);
    assert_false(exists(w, 0));
    world_free(w);
}

/* The sweeps that have seen the record need not be those of this leader. */
static void test_an_erasure_removes_an_object_that_may_have_been_named(void **state)
{
    (void)state;
    for (int changes_leader = 0; changes_leader <= 1; changes_leader++) {
        struct world *w = world_new(1);
        uint8_t digest[OBJECT_DIGEST_BYTES];
        digest_of(0, digest);
        store_first_content(w);
        object_sweep_hasten(w->ix, true);
        sweep_often(w);
        assert_true(exists(w, 0) && object_sweep_is_settled(w->ix)); /* it was never named */
        object_sweep_hasten(w->ix, false);
        assert_int_equal(object_index_claim(w->ix, &w->host, digest), OBJECT_PRESENT);
        assert_false(object_index_save_claim(w->ix, &w->host, digest, false));
        assert_int_equal(w->end, w->host.committed);
        assert_false(object_index_save_claim(w->ix, &w->host, digest, true));
        w->host.committed = w->end;
        assert_true(object_index_save_claim(w->ix, &w->host, digest, false)); /* needs no room */
        if (changes_leader)
            change_index_leader(w);
        sweep_often(w); /* its record is erased already */
        assert_true(exists(w, 0));
        object_sweep_hasten(w->ix, true);
        assert_false(object_sweep_is_settled(w->ix));
        sweep_often(w);
        assert_int_equal(exists(w, 0), changes_leader);
        assert_int_equal(object_sweep_is_settled(w->ix), !changes_leader);
        pass_time(w, OBJECT_ERASURE_GRACE_MS);
        sweep_often(w);
        assert_true(!exists(w, 0) && object_sweep_is_settled(w->ix));
        world_free(w);
    }
}

static void test_an_erasure_keeps_an_object_that_was_never_named(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    store_first_content(w);
    change_index_leader(w);
    pass_time(w, UNUSED_MS / 2);
    sweep_often(w);
    assert_true(exists(w, 0));
    object_sweep_hasten(w->ix, true);
    sweep_often(w);
    assert_true(exists(w, 0));
    world_free(w);
}

/* As for a quarantined record that is older than the upload. */
static void test_a_sweep_saves_that_an_object_is_named(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    store_first_content(w);
    w->source[0].log[w->source[0].end++] = (struct record){0, true};
    sweep_often(w);
    w->host.committed = w->end;
    change_index_leader(w);
    w->source[0].log[0].content = GONE;
    pass_time(w, OBJECT_ERASURE_GRACE_MS);
    object_sweep_hasten(w->ix, true);
    sweep_often(w);
    assert_false(exists(w, 0));
    world_free(w);
}

static bool in_partition_one(void *arg, const struct object_entry *e)
{
    (void)arg;
    return e->partition == 1;
}

static void test_an_upload_replaces_an_object_whose_chunks_may_be_lost(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    uint8_t digest[OBJECT_DIGEST_BYTES];
    digest_of(0, digest);
    store_first_content(w);
    assert_int_equal(object_index_claim(w->ix, &w->host, digest), OBJECT_PRESENT);
    w->source[0].log[w->source[0].end++] = (struct record){0, true};
    sweep_often(w);
    w->has_chunks[0] = false;
    w->host.may_be_lost = in_partition_one;
    store_first_content(w);
    pass_time(w, (int64_t)2 * UNUSED_MS);
    sweep_often(w);
    assert_true(exists(w, 0)); /* the record that was scanned before still keeps it */
    w->source[0].start = 1;
    sweep_often(w);
    assert_false(exists(w, 0));
    world_free(w);
}

static void test_setting_the_clock_removes_nothing_at_once(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    store_first_content(w);
    w->host.time_ms += (int64_t)1000 * UNUSED_MS;
    pass_time(w, UNUSED_MS - 1);
    sweep_often(w);
    assert_true(exists(w, 0));
    change_index_leader(w);
    pass_time(w, OBJECT_CLOCK_GUARD_MS - 1);
    sweep_often(w);
    assert_true(exists(w, 0));
    pass_time(w, UNUSED_MS);
    sweep_often(w);
    assert_false(exists(w, 0));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_histories),
        cmocka_unit_test(test_object_goes_with_its_last_record),
        cmocka_unit_test(test_an_erasure_removes_an_object_that_may_have_been_named),
        cmocka_unit_test(test_a_sweep_saves_that_an_object_is_named),
        cmocka_unit_test(test_an_erasure_keeps_an_object_that_was_never_named),
        cmocka_unit_test(test_an_upload_replaces_an_object_whose_chunks_may_be_lost),
        cmocka_unit_test(test_setting_the_clock_removes_nothing_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

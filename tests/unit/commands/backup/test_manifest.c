/* The list of a backup's files: written, read back the same, and refused when it is damaged. */
#include "commands/backup/manifest.h"

#include "base/mem.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    char path[64];
    struct location *location;
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    struct err err;
    assert_non_null(f);
    (void)snprintf(f->path, sizeof f->path, "/tmp/writ-manifest-XXXXXX");
    assert_non_null(mkdtemp(f->path));
    assert_int_equal(location_open(NULL, f->path, true, &f->location, &err), 0);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    struct err err;
    assert_int_equal(f->location->remove(f->location, "m", &err), 0);
    assert_int_equal(f->location->remove(f->location, "topics/a/0", &err), 0);
    f->location->close(f->location);
    assert_int_equal(rmdir(f->path), 0); /* no file is left beside its place */
    free(f);
    return 0;
}

/* One topic with a file. */
static void make(struct fixture *f, struct manifest *m)
{
    static const struct manifest_setting setting[] = {{"retention.ms", "-1"}};
    struct err err;
    manifest_init(m);
    m->id = "id";
    m->cluster_id = "cluster";
    m->began_ms = 1700000000000;
    struct manifest_topic *t = manifest_add_topic(m);
    t->name = "a";
    t->id = "x";
    t->replicas = 3;
    t->setting = setting;
    t->settings_n = 1;
    t->partition = mem_zalloc(1, sizeof *t->partition);
    t->partitions_n = 1;
    t->partition->start = 41;
    t->partition->end = INT64_MAX - 1;
    struct manifest_chunk *c = manifest_add_chunk(t->partition);
    c->first = 40;
    c->end = INT64_MAX - 1;
    (void)snprintf(c->file.name, sizeof c->file.name, "topics/a/0");
    assert_int_equal(manifest_put(f->location, &c->file, SLICE_LIT("records"), &err), 0);
    struct manifest_partition *later = t->partition->next = MEM_NEW(struct manifest_partition);
    later->start = later->end = later->cut_before = 7;
    later->restored = true;
    later->tip = (struct manifest_tip){7, 3, UINT32_MAX};
    later->cut = MEM_NEW(struct manifest_partition);
    *manifest_add_chunk(later->cut) =
        (struct manifest_chunk){.end = 5, .newest_ms = 9, .lost = true, .file = c->file};
    manifest_throw(m, "old");
}

static void reads_what_it_wrote(void **state)
{
    struct fixture *f = *state;
    struct manifest m, back;
    struct bytes data = {0};
    struct err err;
    make(f, &m);
    assert_int_equal(manifest_write(f->location, "m", &m, &err), 0);
    manifest_init(&back);
    assert_int_equal(manifest_read(f->location, "m", &back, &err), 0);
    const struct manifest_topic *t = manifest_topic(&back, "a");
    assert_non_null(t);
    assert_string_equal(back.id, "id");
    assert_int_equal(back.began_ms, m.began_ms);
    assert_int_equal(back.finished_ms, 0);
    assert_string_equal(t->setting[0].value, "-1");
    assert_true(t->partition->end == INT64_MAX - 1); /* no double on the way */
    const struct manifest_partition *later = t->partition->next;
    assert_true(later->tip.end == 7 && later->tip.epoch == 3 && later->tip.crc == UINT32_MAX);
    assert_true(later->cut_before == 7 && later->cut->chunk->lost && later->next == NULL);
    assert_int_equal(later->cut->chunk->newest_ms, 9);
    assert_true(later->restored && !t->partition->restored);
    assert_int_equal(back.garbage_n, 1);
    assert_int_equal(manifest_get(f->location, &t->partition->chunk[0].file, &data, &err), 0);
    assert_true(slice_eq_str(bytes_slice(&data), "records"));
    assert_int_equal(f->location->put(f->location, "topics/a/0", SLICE_LIT("recordz"), &err), 0);
    assert_int_equal(manifest_get(f->location, &t->partition->chunk[0].file, &data, &err),
                     ERR_CORRUPT);
    bytes_free(&data);
    manifest_free(&m);
    manifest_free(&back);
}

/* A location with one file, under any name. */
struct memory {
    struct location location;
    struct bytes file;
};

static int memory_put(struct location *p, const char *name, struct slice data, struct err *err)
{
    (void)name, (void)err;
    bytes_clear(&((struct memory *)p)->file);
    bytes_add_slice(&((struct memory *)p)->file, data);
    return 0;
}

static int memory_get(struct location *p, const char *name, size_t most, struct bytes *out,
                      struct err *err)
{
    (void)name, (void)most, (void)err;
    bytes_add_slice(out, bytes_slice(&((struct memory *)p)->file));
    return 0;
}

static void flip(struct bytes *text, size_t bit)
{
    text->p[bit / 8] ^= (uint8_t)(1U << bit % 8);
}

/* If `text` can be read as a manifest, writing that must give `right`. */
static int read_back(struct slice text, struct slice right)
{
    struct memory store = {.location = {.put = memory_put, .get = memory_get}};
    struct manifest m;
    struct err err;
    manifest_init(&m);
    bytes_add_slice(&store.file, text);
    int rc = manifest_read(&store.location, "m", &m, &err);
    if (rc == 0) {
        assert_int_equal(manifest_write(&store.location, "m", &m, &err), 0);
        assert_true(slice_eq(bytes_slice(&store.file), right));
    }
    manifest_free(&m);
    bytes_free(&store.file);
    return rc;
}

static struct bytes manifest_text(struct fixture *f)
{
    struct memory store = {.location = {.put = memory_put}};
    struct manifest m;
    struct err err;
    make(f, &m);
    m.run = m.base = "";
    assert_int_equal(manifest_write(&store.location, "m", &m, &err), 0);
    manifest_free(&m);
    return store.file;
}

static void any_flipped_bit_is_corrected(void **state)
{
    struct bytes right = manifest_text(*state), text = {0};
    bytes_add_slice(&text, bytes_slice(&right));
    for (size_t bit = 0; bit < 8 * text.n; bit++) {
        flip(&text, bit);
        assert_int_equal(read_back(bytes_slice(&text), bytes_slice(&right)), 0);
        flip(&text, bit);
    }
    bytes_free(&text);
    bytes_free(&right);
}

static void a_flipped_bit_of_release_0_7_0_is_corrected(void **state)
{
    struct bytes right = manifest_text(*state), text = {0};
    char sum[DIGEST_TEXT_BYTES];
    uint64_t random = 16;
    const char *begin = bytes_cstr(&right);
    bytes_add(&text, begin, (size_t)(strstr(begin, ",\"correction\"") - begin));
    manifest_digest(bytes_slice(&text), sum);
    size_t body_bits = 8 * text.n;
    bytes_printf(&text, "\n,\"sha256\":\"%s\"}\n", sum);
    for (size_t i = 0; i < 30 + 8 * text.n - body_bits; i++) {
        size_t bit = i < 30 ? random_next(&random) % body_bits : body_bits + i - 30;
        flip(&text, bit);
        assert_int_equal(read_back(bytes_slice(&text), bytes_slice(&right)), 0);
        flip(&text, bit);
    }
    bytes_free(&text);
    bytes_free(&right);
}

static void larger_damage_is_rejected(void **state)
{
    struct bytes right = manifest_text(*state), text = {0};
    size_t body_bytes = (size_t)(strstr(bytes_cstr(&right), ",\"correction\"") - (char *)right.p);
    bytes_add_slice(&text, bytes_slice(&right));
    for (size_t i = 0; i + 1 < body_bytes; i++) {
        flip(&text, 8 * i);
        flip(&text, 8 * (i + 1));
        assert_int_not_equal(read_back(bytes_slice(&text), SLICE_NULL), 0);
        memcpy(text.p, right.p, right.n);
    }
    for (size_t n = 0; n + 1 < text.n; n++) /* the last byte is the newline */
        assert_int_equal(read_back(slice_of(text.p, n), SLICE_NULL), ERR_CORRUPT);
    bytes_free(&text);
    bytes_free(&right);
}

static void a_flipped_bit_of_a_catalogue_is_corrected(void **state)
{
    struct fixture *f = *state;
    struct manifest_file file = {.name = "m"};
    struct bytes right = manifest_text(f), text = {0}, got = {0};
    struct err err;
    uint64_t random = 25;
    assert_int_equal(manifest_put(f->location, &file, bytes_slice(&right), &err), 0);
    for (int i = 0; i < 40; i++) {
        bytes_clear(&text);
        bytes_add_slice(&text, bytes_slice(&right));
        flip(&text, random_next(&random) % (8 * text.n));
        assert_int_equal(f->location->put(f->location, "m", bytes_slice(&text), &err), 0);
        file.has_code = i % 2 == 0; /* as in the backups of earlier releases */
        bytes_clear(&got);
        assert_int_equal(manifest_get(f->location, &file, &got, &err), 0);
        assert_true(slice_eq(bytes_slice(&got), bytes_slice(&right)));
    }
    bytes_free(&got);
    bytes_free(&text);
    bytes_free(&right);
}

static void topics_have_any_name(void **state)
{
    static const char *const names[] = {"a..b", "..a", "a..", "...", "-"};
    struct fixture *f = *state;
    struct manifest m, back;
    struct err err;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        make(f, &m);
        struct manifest_file *file = &m.topic[0].partition[0].chunk[0].file;
        (void)snprintf(file->name, sizeof file->name, "topics/%s/x/0/0-1", names[i]);
        assert_int_equal(manifest_write(f->location, "m", &m, &err), 0);
        manifest_init(&back);
        assert_int_equal(manifest_read(f->location, "m", &back, &err), 0);
        manifest_free(&back);
        manifest_free(&m);
    }
}

/* The run that threw a file away was killed before it was gone, and now its content is back. */
static void what_comes_back_is_kept(void **state)
{
    struct fixture *f = *state;
    struct manifest m;
    struct err err;
    make(f, &m);
    m.garbage_n = 0;
    assert_int_equal(manifest_put_own(f->location, &m, &m.groups, "groups", SLICE_LIT("[1]"), &err),
                     0);
    struct manifest_file first = m.groups;
    assert_int_equal(manifest_put_own(f->location, &m, &m.groups, "groups", SLICE_LIT("[2]"), &err),
                     0);
    struct manifest_file second = m.groups;
    assert_int_equal(m.garbage_n, 1);
    assert_string_equal(m.garbage[0], first.name);
    assert_int_equal(manifest_put_own(f->location, &m, &m.groups, "groups", SLICE_LIT("[1]"), &err),
                     0);
    assert_string_equal(m.groups.name, first.name);
    assert_int_equal(m.garbage_n, 1);
    assert_string_equal(m.garbage[0], second.name);
    assert_int_equal(f->location->remove(f->location, first.name, &err), 0);
    assert_int_equal(f->location->remove(f->location, second.name, &err), 0);
    assert_int_equal(manifest_write(f->location, "m", &m, &err), 0);
    manifest_free(&m);
}

static void names_stay_inside(void **state)
{
    static const char *const names[] = {"../m", "/etc/m", "a/../../m", "a/..", "..", ""};
    struct fixture *f = *state;
    struct manifest m, back;
    struct err err;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        make(f, &m);
        struct manifest_file *file = &m.topic[0].partition[0].chunk[0].file;
        (void)snprintf(file->name, sizeof file->name, "%s", names[i]);
        assert_int_equal(manifest_write(f->location, "m", &m, &err), 0);
        manifest_init(&back);
        assert_int_equal(manifest_read(f->location, "m", &back, &err), ERR_CORRUPT);
        manifest_free(&back);
        manifest_free(&m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(reads_what_it_wrote, set_up, tear_down),
        cmocka_unit_test_setup_teardown(any_flipped_bit_is_corrected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_flipped_bit_of_release_0_7_0_is_corrected, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(larger_damage_is_rejected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_flipped_bit_of_a_catalogue_is_corrected, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(topics_have_any_name, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_comes_back_is_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(names_stay_inside, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The list of a backup's files: written, read back the same, and refused when it is damaged. */
#include "commands/backup/manifest.h"

#include "base/mem.h"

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

/* Each byte in turn is another one, or the last one: rejected, unless only the checksum is hit. */
static void damage_is_survived(void **state)
{
    struct fixture *f = *state;
    struct manifest m;
    struct bytes text = {0};
    struct err err;
    make(f, &m);
    assert_int_equal(manifest_write(f->location, "m", &m, &err), 0);
    assert_int_equal(f->location->get(f->location, "m", 1 << 20, &text, &err), 0);
    manifest_free(&m);
    for (size_t i = 0; i + 1 < text.n; i += 3) { /* the last byte is the newline */
        uint8_t was = text.p[i];
        for (int k = 0; k < 3; k++) {
            text.p[i] = (uint8_t) "0}n"[k];
            assert_int_equal(f->location->put(f->location, "m", bytes_slice(&text), &err), 0);
            manifest_init(&m);
            int rc = manifest_read(f->location, "m", &m, &err);
            bool in_sum = memchr(text.p, '\n', i) || was == '\n';
            assert_true(rc != 0 || text.p[i] == was || in_sum);
            manifest_free(&m);
        }
        text.p[i] = was;
        assert_int_equal(f->location->put(f->location, "m", slice_of(text.p, i), &err), 0);
        manifest_init(&m);
        assert_int_equal(manifest_read(f->location, "m", &m, &err), ERR_CORRUPT);
        manifest_free(&m);
    }
    bytes_free(&text);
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
        cmocka_unit_test_setup_teardown(damage_is_survived, set_up, tear_down),
        cmocka_unit_test_setup_teardown(topics_have_any_name, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_comes_back_is_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(names_stay_inside, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Arbitrary rows in intact pages: a standby rejects them, or can build its views, take over and
 * export them. The input is the rows of several copies, separated by NEXT_COPY. */
#include "base/check.h"
#include "catalogue/internal.h"
#include "catalogue/restore/backup_locations.h"
#include "catalogue/standby/site_page.h"
#include "decide/decide.h"

#define NEXT_COPY SLICE_LIT("=NEXT=")

enum { COPIES_MAX = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void run(struct catalogue *c, struct request r)
{
    struct bytes facts = {0};
    struct result result;
    r.principal = r.name = SLICE_LIT("site");
    r.now_ms = 1700000000000;
    decide_request(c, &r, &facts, &result);
    result_free(&result);
    if (facts.n > 0)
        catalogue_apply(c, c->applied + 1, bytes_slice(&facts), NULL, NULL, NULL);
    bytes_free(&facts);
}

static void copy(struct catalogue *c, struct slice rows)
{
    uint64_t base = cat_view(c)->site.copied_version;
    struct bytes page = {0};
    site_page_write(
        &(struct site_page){.cluster_id = SLICE_LIT("primary"),
                            .is_from_primary = true,
                            .is_full = base % 2 == 0,
                            .is_last = true,
                            .next = {.base_version = base, .pages = 1, .version = base + 1},
                            .rows = rows},
        &page);
    run(c, (struct request){.kind = REQUEST_SITE_COPY, .site.data = bytes_slice(&page)});
    bytes_free(&page);
}

/* The input as the other site's list of backups. */
static void merge_backups(struct catalogue *c, struct slice page)
{
    struct arena a;
    arena_init(&a, 0);
    struct slice row = backup_locations_first_newer(cat_view(c), page, &a);
    run(c, (struct request){.kind = REQUEST_RESTORE,
                            .restore = {.step = RESTORE_STEP_SITE_LOCATIONS, .backup_id = row}});
    arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct view_node node = {.id = 1,
                                   .kafka_host = SLICE_LIT("h"),
                                   .kafka_port = 1,
                                   .role = SLICE_LIT("voter"),
                                   .state = SLICE_LIT("active")};
    struct slice rest = slice_of(data, size);
    struct bytes cursor = {0}, page = {0};
    struct catalogue *c;
    (void)catalogue_open(&c, NULL);
    run(c, (struct request){.kind = REQUEST_BOOTSTRAP, .bootstrap.is_standby = true});
    run(c, (struct request){.kind = REQUEST_NODE_REGISTER,
                            .registration = {.node = node, .clean = true}});
    ASSERT(cat_view(c)->nodes_n == 1 && !cat_view(c)->node->fenced);
    run(c, (struct request){.kind = REQUEST_SITE_COPY, .site.data = rest});
    merge_backups(c, rest);
    for (int i = 0; i < COPIES_MAX && rest.n > 0; i++) {
        size_t n = 0;
        while (n < rest.n && !slice_starts(slice_from(rest, n), NEXT_COPY))
            n++;
        copy(c, slice_of(rest.p, n));
        rest = slice_from(rest, n < rest.n ? n + NEXT_COPY.n : n);
    }
    build_view(c, &(struct touched){.everything = true}, NULL);
    run(c,
        (struct request){.kind = REQUEST_SITE,
                         .site = {.action = SITE_TAKE_OVER, .version = cat_view(c)->site.version}});
    site_cursor_write(&(struct site_cursor){0}, &cursor);
    (void)catalogue_export_page(c, bytes_slice(&cursor), SITE_PAGE_BYTES, &page);
    (void)catalogue_export_page(c, slice_of(data, size), SITE_PAGE_BYTES, &page);
    bytes_free(&cursor);
    bytes_free(&page);
    catalogue_close(c);
    return 0;
}

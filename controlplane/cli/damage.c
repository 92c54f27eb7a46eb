/* writ scrub finds damaged records, and writ topic skip abandons those with no intact copy. */
#include "cli/table.h"
#include "cli/terminal.h"

#include <stdlib.h>

enum {
    POLL_MS = 200,
    LINE_MS = 5000,     /* interval of progress lines without a terminal */
    PATIENCE_MS = 5000, /* wait for a repair that needs another replica */
};

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

static int64_t number(const cJSON *object, const char *path)
{
    const cJSON *value = output_member(object, path);
    return cJSON_IsNumber(value) ? (int64_t)value->valuedouble : 0;
}

static bool is_in(const cJSON *range, const char *state)
{
    return strcmp(answer_text(range, "state"), state) == 0;
}

/* Returns the damaged ranges of all nodes, limited to the topic and partition unless these are
 * NULL. The caller deletes the result. */
static cJSON *ranges_of(const cJSON *damage, const char *topic, const char *partition)
{
    cJSON *all = cJSON_CreateArray();
    const cJSON *node, *range;
    cJSON_ArrayForEach(node, member(damage, "nodes"))
    {
        cJSON_ArrayForEach(range, member(node, "ranges"))
        {
            if ((topic == NULL || strcmp(answer_text(range, "topic"), topic) == 0) &&
                (partition == NULL || number(range, "partition") == strtoll(partition, NULL, 10)))
                cJSON_AddItemToArray(all, cJSON_Duplicate(range, true));
        }
    }
    return all;
}

static void print_ranges(const cJSON *ranges)
{
    static const struct column columns[] = {{"NODE", "node"},           {"TOPIC", "topic"},
                                            {"PARTITION", "partition"}, {"FIRST", "first_offset"},
                                            {"LAST", "last_offset"},    {"STATE", "state"},
                                            {"FILE", "file"},           {"WHY", "why"}};
    output_table(ranges, columns, sizeof columns / sizeof columns[0]);
}

static int ask_again(struct cli *c, struct answer *a)
{
    answer_free(a);
    clock_pause_ms(POLL_MS);
    return answer_get(c, "GET", "/v1/damage", NULL, a);
}

/* ---- scrub ---- */

struct scrub_state {
    int64_t done_bytes, total_bytes, unreadable;
    bool works, waits;
};

static struct scrub_state state_of(const cJSON *damage)
{
    struct scrub_state s = {0};
    const cJSON *node, *range;
    cJSON_ArrayForEach(node, member(damage, "nodes"))
    {
        s.done_bytes += number(node, "scrub.done_bytes");
        s.total_bytes += number(node, "scrub.total_bytes");
        s.unreadable += number(node, "scrub.unreadable_files");
        s.works |= cJSON_IsTrue(output_member(node, "scrub.running"));
        s.waits |= cJSON_IsTrue(member(node, "examining"));
        cJSON_ArrayForEach(range, member(node, "ranges"))
        {
            s.works |= is_in(range, "repairing");
            s.waits |= is_in(range, "waiting");
        }
    }
    return s;
}

static int wait_for_scrub(struct cli *c, struct answer *a)
{
    struct progress bar;
    int64_t worked_ms = clock_monotonic_ms(), line_ms = worked_ms;
    int rc = 0;
    progress_start(&bar, "Scrubbing");
    while (rc == 0) {
        struct scrub_state s = state_of(a->json);
        int64_t now_ms = clock_monotonic_ms();
        worked_ms = s.works ? now_ms : worked_ms;
        if (!s.works && (!s.waits || now_ms - worked_ms > PATIENCE_MS))
            break;
        progress_step(&bar, (uint64_t)s.done_bytes, (uint64_t)s.total_bytes);
        if (now_ms - line_ms >= LINE_MS && !terminal_can_draw_progress()) {
            line_ms = now_ms;
            (void)fprintf(stderr, "Scrubbing: %lld of %lld bytes checked\n",
                          (long long)s.done_bytes, (long long)s.total_bytes);
        }
        rc = ask_again(c, a);
    }
    progress_end(&bar);
    return rc;
}

/* Replaces each node's counters with their increase since `before`. */
static void subtract(cJSON *damage, const cJSON *before)
{
    static const char *const counters[] = {"found", "repaired"};
    const cJSON *old;
    cJSON *node;
    cJSON_ArrayForEach(node, member(damage, "nodes"))
    {
        cJSON_ArrayForEach(old, member(before, "nodes"))
        {
            for (size_t i = 0; i < 2 && number(old, "node") == number(node, "node"); i++) {
                int64_t n = number(node, counters[i]) - number(old, counters[i]);
                cJSON_ReplaceItemInObjectCaseSensitive(node, counters[i],
                                                       cJSON_CreateNumber(n > 0 ? (double)n : 0));
            }
        }
    }
}

static void print_scrub(const cJSON *damage, const cJSON *ranges)
{
    static const struct column columns[] = {{"NODE", "node"},
                                            {"RUNNING", "scrub.running"},
                                            {"CHECKED", "scrub.done_bytes"},
                                            {"TOTAL", "scrub.total_bytes"},
                                            {"FOUND", "found"},
                                            {"REPAIRED", "repaired"},
                                            {"DAMAGED", "ranges_total"},
                                            {"LAST_COMPLETE", "scrub.completed"}};
    output_table(member(damage, "nodes"), columns, sizeof columns / sizeof columns[0]);
    if (cJSON_GetArraySize(ranges) == 0)
        return;
    (void)printf("\n");
    print_ranges(ranges);
}

static int verdict(const cJSON *damage, const cJSON *ranges)
{
    struct bytes missing = {0};
    const cJSON *range;
    int rc = CLI_DONE;
    cJSON_ArrayForEach(range, ranges)
    {
        if (rc == CLI_DONE && cJSON_IsTrue(member(range, "tier")))
            rc = cli_fail(CLI_REFUSED,
                          "some records are damaged or missing in the tier store; put their files "
                          "back, or to see what giving them up means, run writ topic skip %s %lld",
                          answer_text(range, "topic"), (long long)number(range, "partition"));
        if (rc == CLI_DONE && is_in(range, "lost"))
            rc = cli_fail(CLI_REFUSED,
                          "some records have no intact copy; writ topic repair takes them from a "
                          "backup; to see what giving them up means, run writ topic skip %s %lld",
                          answer_text(range, "topic"), (long long)number(range, "partition"));
    }
    if (rc == CLI_DONE && cJSON_GetArraySize(ranges) > 0)
        rc = cli_fail(CLI_REFUSED, "some damaged records are not repaired yet");
    if (state_of(damage).unreadable > 0)
        rc = cli_fail(CLI_REFUSED, "some files could not be read; the logs of the nodes name them");
    output_cell(damage, "missing", &missing);
    if (cJSON_GetArraySize(member(damage, "missing")) > 0)
        rc = cli_fail(CLI_REFUSED, "node %s did not respond", bytes_cstr(&missing));
    bytes_free(&missing);
    return rc;
}

int cli_scrub(struct cli *c)
{
    const char *topic = cli_value(c, "topic");
    bool starts = !cli_flag(c, "status"), waits = starts && !cli_flag(c, "no-wait");
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, starts ? "/v1/scrub" : "/v1/damage");
    query_add(&path, "topic", starts ? topic : NULL);
    query_add(&path, "tier", starts && cli_flag(c, "tier") ? "true" : NULL);
    int rc = answer_get(c, starts ? "POST" : "GET", bytes_cstr(&path), NULL, &a);
    cJSON *before = rc == 0 && waits ? cJSON_Duplicate(a.json, true) : NULL;
    if (rc == 0 && waits)
        rc = wait_for_scrub(c, &a);
    if (rc == 0) {
        cJSON *ranges = ranges_of(a.json, topic, NULL);
        subtract(a.json, before);
        if (c->format == CLI_TABLE)
            print_scrub(a.json, ranges);
        else
            rc = output_value(c, bytes_slice(&a.body));
        (void)fflush(stdout);
        rc = rc != 0 ? rc : verdict(a.json, ranges);
        cJSON_Delete(ranges);
    }
    cJSON_Delete(before);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* ---- topic skip ---- */

static cJSON *partition_ranges(const struct cli *c, const struct answer *a)
{
    return ranges_of(a->json, c->argument[0], c->argument[1]);
}

/* Counts the partition's ranges that are being skipped. *why is what one of them is waiting for. */
static int count_skipping(const struct cli *c, const struct answer *a, struct bytes *why)
{
    cJSON *ranges = partition_ranges(c, a);
    const cJSON *range;
    int n = 0;
    bytes_clear(why);
    cJSON_ArrayForEach(range, ranges)
    {
        bool skipping = cJSON_IsTrue(member(range, "skipping"));
        n += skipping;
        if (skipping && why->n == 0)
            bytes_add_str(why, answer_text(range, "why"));
    }
    cJSON_Delete(ranges);
    return n;
}

/* Prints the partition's damaged ranges and fails with the given message. */
static int refuse(struct cli *c, const struct answer *a, const char *sentence)
{
    cJSON *ranges = partition_ranges(c, a);
    bool any = cJSON_GetArraySize(ranges) > 0;
    if (any && c->format == CLI_TABLE)
        print_ranges(ranges);
    (void)fflush(stdout);
    cJSON_Delete(ranges);
    if (any)
        return cli_fail(CLI_REFUSED, "%s", sentence);
    return cli_fail(
        CLI_REFUSED,
        "no damage is known in partition %s of %s; writ scrub --topic %s searches for it, "
        "and with --tier also in the tier store",
        c->argument[1], c->argument[0], c->argument[0]);
}

static void print_skipped(const cJSON *ranges)
{
    const cJSON *range;
    cJSON_ArrayForEach(range, ranges)
    {
        if (cJSON_IsTrue(member(range, "skipping")))
            (void)printf("Offsets %lld-%lld of %s/%lld on node %lld no longer stop consumers.\n",
                         (long long)number(range, "first_offset"),
                         (long long)number(range, "last_offset"), answer_text(range, "topic"),
                         (long long)number(range, "partition"), (long long)number(range, "node"));
    }
}

static int64_t skips_of(const cJSON *damage, int64_t node_id)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, member(damage, "nodes"))
    {
        if (number(node, "node") == node_id)
            return number(node, "skipped");
    }
    return -1;
}

/* The leader searches for tiered records once more before it gives them up. */
static void mention_found(const cJSON *ranges, const cJSON *before, const cJSON *after)
{
    const cJSON *range;
    cJSON_ArrayForEach(range, ranges)
    {
        int64_t node_id = number(range, "node");
        if (cJSON_IsTrue(member(range, "skipping")) && cJSON_IsTrue(member(range, "tier")) &&
            skips_of(before, node_id) == skips_of(after, node_id))
            (void)fprintf(stderr,
                          "Offsets %lld-%lld were not skipped, because their records are no "
                          "longer missing.\n",
                          (long long)number(range, "first_offset"),
                          (long long)number(range, "last_offset"));
    }
}

static void mention_other_site(struct cli *c)
{
    struct answer a = {0};
    struct err ignored;
    (void)answer_fetch(c->target, "GET", "/v1/status?scope=node", NULL, &a, &ignored);
    if (*answer_text(member(a.json, "site"), "link") != '\0')
        (void)fprintf(stderr, "warning: the other site may have an intact copy, and does not fill "
                              "a gap. Run writ backup there, and writ topic repair here.\n");
    answer_free(&a);
}

static int wait_for_skip(struct cli *c, struct answer *a)
{
    struct bytes why = {0};
    struct progress bar;
    cJSON *ranges = partition_ranges(c, a), *before = cJSON_Duplicate(a->json, true);
    int64_t worked_ms = clock_monotonic_ms();
    int rc = 0;
    progress_start(&bar, "Skipping");
    while (rc == 0 && count_skipping(c, a, &why) > 0) {
        worked_ms = why.n == 0 ? clock_monotonic_ms() : worked_ms;
        progress_step(&bar, 0, 0);
        if (clock_monotonic_ms() - worked_ms > 6 * (int64_t)PATIENCE_MS)
            rc = cli_fail(CLI_REFUSED, "the skip is still pending, because %s", bytes_cstr(&why));
        else
            rc = ask_again(c, a);
    }
    progress_end(&bar);
    if (rc == 0 && c->format == CLI_TABLE)
        print_skipped(ranges);
    else if (rc == 0)
        rc = output_value(c, bytes_slice(&a->body));
    (void)fflush(stdout);
    if (rc == 0)
        mention_found(ranges, before, a->json);
    cJSON_Delete(before);
    cJSON_Delete(ranges);
    bytes_free(&why);
    return rc;
}

int cli_topic_skip(struct cli *c)
{
    struct bytes path = {0}, why = {0};
    struct answer a;
    if (!cli_is_number(c->argument[1]))
        return cli_usage(c, "the partition must be a number, not \"%s\"", c->argument[1]);
    bytes_add_str(&path, "/v1/damage");
    query_add(&path, "topic", c->argument[0]);
    query_add(&path, "partition", c->argument[1]);
    query_add(&path, "offsets", cli_value(c, "offsets"));
    query_add(&path, "force", cli_flag(c, "force") ? "true" : NULL);
    query_add(&path, "accept", cli_value(c, "accept"));
    int rc = answer_any(c, "DELETE", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status == 422) {
        mention_other_site(c);
        rc = ask_again(c, &a);
        rc = rc != 0 ? rc
                     : refuse(c, &a,
                              "skipping gives up the records of the ranges in state lost "
                              "permanently; to proceed, add --accept loses-records");
    } else if (rc == 0 && a.status != 200) {
        rc = answer_tell(&a);
    } else if (rc == 0 && count_skipping(c, &a, &why) == 0) {
        rc = refuse(c, &a,
                    "nothing was skipped: --offsets must include a whole range, and a range that "
                    "is not in state lost, or that another node may have, may still be repaired "
                    "(--force skips it anyway)");
    } else if (rc == 0) {
        rc = wait_for_skip(c, &a);
    }
    answer_free(&a);
    bytes_free(&why);
    bytes_free(&path);
    return rc;
}

/* writ audit: lists changes and rejected requests with their principals, and verifies the hash
 * chain, which is also possible without a node. */
#include "audit/lines.h"
#include "base/codec.h"
#include "cli/access/audit_notes.h"
#include "cli/internal.h"
#include "os/files.h"
#include "policy/plan_code.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

/* ---- Merging the lists ---- */

/* The chained records, which are the same on all nodes; each node's rejected requests; or the
 * chained records of another site. */
struct source {
    const char *path;
    char site[AUDIT_COPY_NAME_SIZE]; /* that other site, or empty */
    struct bytes taken;              /* its last entry, with the site */
    int64_t last;                    /* the sequence number of the last entry that was taken */
    bool is_of_refusals;
    unsigned long limit; /* entries per page */
    struct answer page;
    struct json_doc doc;
    uint32_t list, item;  /* item is JSON_NONE at the end of the page */
    struct bytes cursor;  /* of the next page */
    struct bytes follow;  /* cursor for later entries, if the list gives one */
    struct bytes missing; /* the nodes that have been reported as missing */
    bool ended;
};

struct sources {
    struct source item[2 + AUDIT_COPIES_MAX]; /* in that order */
    size_t n;
};

static void source_clear(struct source *s)
{
    answer_free(&s->page);
    json_free(&s->doc);
    s->item = JSON_NONE;
}

static void sources_free(struct sources *all)
{
    for (struct source *s = all->item; s < all->item + all->n; s++) {
        source_clear(s);
        bytes_free(&s->taken);
        bytes_free(&s->cursor);
        bytes_free(&s->follow);
        bytes_free(&s->missing);
    }
}

static void copy_text(const cJSON *page, const char *name, struct bytes *out)
{
    bytes_clear(out);
    bytes_add_str(out, answer_text(page, name));
}

/* Filtering by action or principal also includes the cluster's own entries. */
static bool people_only(const struct cli *c)
{
    return !cli_flag(c, "all") && !cli_value(c, "action") && !cli_value(c, "principal");
}

/* Fetches the next page. */
static int load(struct cli *c, struct source *s, bool ascending)
{
    struct bytes path = {0};
    char limit[24];
    source_clear(s);
    int rc = ledger_path(c, s->path, &path);
    (void)snprintf(limit, sizeof limit, "%lu", s->limit);
    query_add(&path, "site", *s->site ? s->site : cli_value(c, "site"));
    query_add(&path, "limit", limit);
    query_add(&path, "own", !s->is_of_refusals && people_only(c) ? "false" : NULL);
    query_add(&path, "order", ascending ? "asc" : NULL);
    query_add(&path, "cursor", s->cursor.n > 0 ? bytes_cstr(&s->cursor) : NULL);
    if (rc == 0)
        rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &s->page);
    bytes_free(&path);
    s->ended = rc != 0;
    if (s->ended)
        return rc;
    if (json_parse(&s->doc, bytes_slice(&s->page.body), AUDIT_JSON_LIMITS, NULL) != 0)
        return cli_fail(
            CLI_UNREACHABLE,
            "the response is not a list; check that this is the admin address of a Writ node");
    ledger_tell_missing(&s->page, &s->missing);
    s->list = json_get(&s->doc, 0, "items");
    if (json_type(&s->doc, s->list) == JSON_ARRAY)
        s->item = json_first(&s->doc, s->list);
    copy_text(s->page.json, "next", &s->cursor);
    copy_text(s->page.json, "follow", &s->follow);
    s->ended = s->cursor.n == 0;
    return 0;
}

/* The first list names the others. They keep their order. */
static void add_sites(const struct cli *c, struct sources *all)
{
    const cJSON *names = cJSON_GetObjectItemCaseSensitive(all->item->page.json, "sites");
    while (!cli_value(c, "site") && all->n < sizeof all->item / sizeof *all->item) {
        const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(names, (int)all->n - 2));
        if (name == NULL)
            return;
        struct source *s = &all->item[all->n++];
        *s = (struct source){.path = "/v1/audit", .limit = all->item->limit, .item = JSON_NONE};
        (void)snprintf(s->site, sizeof s->site, "%s", name);
    }
}

static int load_all(struct cli *c, struct sources *all, bool ascending)
{
    int rc = 0;
    for (size_t i = 0; i < all->n && rc == 0; i++) {
        rc = load(c, &all->item[i], ascending);
        add_sites(c, all);
    }
    return rc;
}

static int fill(struct cli *c, struct sources *all)
{
    int rc = 0;
    for (struct source *s = all->item; s < all->item + all->n; s++)
        while (rc == 0 && s->item == JSON_NONE && !s->ended)
            rc = load(c, s, false);
    return rc;
}

static struct slice time_of(const struct source *s)
{
    uint32_t at = json_get(&s->doc, s->item, "time");
    return json_type(&s->doc, at) == JSON_STRING ? json_raw(&s->doc, at) : SLICE_NULL;
}

/* Returns the source whose entry comes next, or NULL if all have ended. Times have a fixed
 * length, so they compare bytewise. */
static struct source *next_of(struct sources *all, bool ascending)
{
    struct source *next = NULL;
    for (struct source *s = all->item; s < all->item + all->n; s++) {
        if (s->item == JSON_NONE)
            continue;
        int order = next != NULL ? slice_cmp(time_of(s), time_of(next)) : 0;
        if (next == NULL || (ascending ? order < 0 : order > 0))
            next = s;
    }
    return next;
}

/* ---- Printing ---- */

/* Scripts select columns by position, so add new ones at the end. */
static const struct column columns[] = {{"SEQ", "seq"},
                                        {"TIME", "time"},
                                        {"WHO", "principal"},
                                        {"ACTION", "action"},
                                        {"TARGET", "target"},
                                        {"RESULT", "result"},
                                        {"VERSION", "catalogue_version"},
                                        {"FROM", "from"},
                                        {"WHY", "why"},
                                        {"SITE", "site"}};
enum { COLUMNS = sizeof columns / sizeof columns[0] };

static size_t columns_of(const struct sources *all)
{
    return all->n > 2 ? COLUMNS : COLUMNS - 1;
}

static bool moves_keys(const cJSON *detail)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, cJSON_GetObjectItemCaseSensitive(detail, "impact"))
    {
        if (plan_code_is(answer_text(impact, "code"), IMPACT_KEY_MOVES))
            return true;
    }
    return false;
}

/* Adds "from" and "why", which the two kinds of entries keep in different places. */
static void decorate(cJSON *item)
{
    char why[600];
    const cJSON *detail = cJSON_GetObjectItemCaseSensitive(item, "detail");
    const cJSON *by = cJSON_GetObjectItemCaseSensitive(detail, "by");
    const cJSON *times = cJSON_GetObjectItemCaseSensitive(item, "times");
    const char *code = answer_text(item, "code");
    const char *from = answer_text(cJSON_IsObject(by) ? by : item, "address");
    const char *reason = answer_text(cJSON_IsObject(detail) ? detail : item, "reason");
    (void)snprintf(why, sizeof why, "%s%s%s", code,
                   code[0] != '\0' && reason[0] != '\0' ? ": " : "", reason);
    if (answer_text(detail, "registered_by")[0] != '\0')
        (void)snprintf(why + strlen(why), sizeof why - strlen(why), "%sschema registered by %s",
                       why[0] != '\0' ? "; " : "", answer_text(detail, "registered_by"));
    if (answer_text(detail, "registered_by")[0] != '\0' && moves_keys(detail))
        (void)snprintf(why + strlen(why), sizeof why - strlen(why), "; impact key.moves");
    if (cJSON_IsNumber(times) && times->valuedouble > 1)
        (void)snprintf(why + strlen(why), sizeof why - strlen(why), " (%.0f times)",
                       times->valuedouble);
    if (strcmp(answer_text(item, "action"), "change.approve") == 0)
        from = ""; /* it is the requester's */
    cJSON_AddStringToObject(item, "from", from);
    cJSON_AddStringToObject(item, "why", why);
}

static void print_table(const struct cli *c, const struct bytes *items, size_t columns_n)
{
    struct bytes text = {0};
    cJSON *item;
    audit_notes_name_people(bytes_slice(items), &text);
    cJSON *list = cJSON_ParseWithLength((const char *)text.p, text.n);
    cJSON_ArrayForEach(item, list) decorate(item);
    output_table(list, columns, columns_n);
    audit_notes_print(c, bytes_slice(&text));
    cJSON_Delete(list);
    bytes_free(&text);
}

static void print_line(const struct cli *c, struct slice raw, size_t columns_n)
{
    struct bytes cell = {0}, named = {0};
    if (c->format == CLI_TABLE)
        audit_notes_name_people(raw, &named);
    /* The entry is the only item of that array. */
    cJSON *item =
        named.n > 2 ? cJSON_ParseWithLength((const char *)named.p + 1, named.n - 2) : NULL;
    if (item == NULL) {
        bytes_free(&named);
        (void)printf("%s", c->format == CLI_YAML ? "---\n" : "");
        (void)output_value(c, raw);
        return;
    }
    decorate(item);
    for (size_t k = 0; k < columns_n; k++) {
        bytes_add_str(&cell, k > 0 ? "  " : "");
        output_cell(item, columns[k].path, &cell);
    }
    (void)printf("%.*s\n", SLICE_FMT(bytes_slice(&cell)));
    audit_notes_print_people(bytes_slice(&named));
    bytes_free(&named);
    bytes_free(&cell);
    cJSON_Delete(item);
}

/* ---- Listing ---- */

/* Also loads the newest page of each. */
static int open_sources(struct cli *c, struct sources *all, unsigned long limit)
{
    if (limit > CLI_PAGE_ITEMS)
        limit = CLI_PAGE_ITEMS;
    all->item[0] = (struct source){.path = "/v1/audit", .limit = limit, .item = JSON_NONE};
    all->item[1] = (struct source){
        .path = "/v1/audit/refused", .limit = limit, .is_of_refusals = true, .item = JSON_NONE};
    all->n = cli_value(c, "site") ? 1 : 2;
    return load_all(c, all, false);
}

static struct slice take(struct source *s)
{
    struct slice raw = json_raw(&s->doc, s->item);
    json_int64(&s->doc, json_get(&s->doc, s->item, "seq"), &s->last);
    s->item = json_sibling(&s->doc, s->list, s->item);
    if (*s->site == '\0')
        return raw;
    bytes_clear(&s->taken);
    audit_add_with_site(&s->taken, s->site, raw);
    return bytes_slice(&s->taken);
}

/* Collects up to `left` entries into *items. JSON output is printed as it arrives, so there is
 * no limit on its size. */
static int collect(struct cli *c, struct sources *all, unsigned long left, struct bytes *items,
                   unsigned long *taken)
{
    int rc = 0;
    for (struct source *from; left > 0; left--, ++*taken) {
        rc = fill(c, all);
        if (rc != 0 || (from = next_of(all, false)) == NULL)
            break;
        if (*taken > 0)
            bytes_add_u8(items, ',');
        bytes_add_slice(items, take(from));
        if (c->format == CLI_JSON) {
            (void)printf("%s%.*s", *taken > 0 ? "" : "{\"items\":[", SLICE_FMT(bytes_slice(items)));
            bytes_clear(items);
        }
    }
    return rc;
}

static int list(struct cli *c)
{
    const char *limit = cli_value(c, "limit");
    unsigned long left = c->format == CLI_TABLE ? CLI_TABLE_ITEMS : ULONG_MAX, taken = 0;
    struct bytes items = {0}, end = {0};
    struct sources all;
    if (limit != NULL && (!cli_is_number(limit) || (left = strtoul(limit, NULL, 10)) == 0))
        return cli_usage(c, "--limit must be a positive number, not %s", limit);
    int rc = open_sources(c, &all, left);
    rc = rc != 0 ? rc : collect(c, &all, left, &items, &taken);
    int64_t last = all.item->last;
    bool more = next_of(&all, false) != NULL;
    for (size_t i = 0; i < all.n; i++)
        more |= !all.item[i].ended;
    if (rc == 0 && c->format != CLI_TABLE) {
        bytes_printf(&end,
                     "%s%.*s],\"next\":", c->format == CLI_YAML || taken == 0 ? "{\"items\":[" : "",
                     SLICE_FMT(bytes_slice(&items)));
        if (more && last > 0)
            bytes_printf(&end, "\"%" PRId64 "\"}", last);
        else
            bytes_add_str(&end, "null}");
        rc = output_value(c, bytes_slice(&end));
    } else if (rc == 0 && taken > 0) {
        print_table(c, &items, columns_of(&all));
        if (more)
            (void)fprintf(stderr, "There are more entries. Use --limit to show more, or --since "
                                  "and --until to narrow the range.\n");
    } else if (rc == 0) {
        rc = ledger_none(c);
    }
    sources_free(&all);
    bytes_free(&items);
    bytes_free(&end);
    return rc;
}

/* Sets the cursor for the next poll: the one that the list gave, or else the highest sequence
 * number. */
static void go_on(struct source *s)
{
    bytes_clear(&s->cursor);
    if (s->follow.n > 0)
        bytes_add_slice(&s->cursor, bytes_slice(&s->follow));
    else if (s->last > 0)
        bytes_printf(&s->cursor, "%" PRId64, s->last);
    s->ended = false;
    s->item = JSON_NONE;
}

/* Prints new entries until interrupted or until the node is unreachable. */
static int follow(struct cli *c)
{
    enum { FIRST = 10 };
    struct bytes first[FIRST] = {{0}};
    struct sources all;
    struct source *from;
    size_t n = 0;
    int rc = open_sources(c, &all, FIRST);
    for (; rc == 0 && n < FIRST && (from = next_of(&all, false)) != NULL; n++)
        bytes_add_slice(&first[n], take(from));
    for (struct source *s = all.item; s < all.item + all.n; s++)
        if (s->last > 0 || s->item != JSON_NONE) /* the newest one */
            json_int64(&s->doc, json_get(&s->doc, json_first(&s->doc, s->list), "seq"), &s->last);
    for (size_t i = n; i-- > 0;) {
        print_line(c, bytes_slice(&first[i]), columns_of(&all));
        bytes_free(&first[i]);
    }
    while (rc == 0 && !ferror(stdout)) { /* an error means the reader has exited */
        (void)fflush(stdout);
        for (size_t i = 0; i < all.n; i++)
            go_on(&all.item[i]);
        clock_pause_ms(CLI_FOLLOW_PAUSE_MS);
        rc = load_all(c, &all, true);
        while (rc == 0 && (from = next_of(&all, true)) != NULL)
            print_line(c, take(from), columns_of(&all));
    }
    sources_free(&all);
    return rc;
}

int cli_audit(struct cli *c)
{
    return cli_flag(c, "follow") ? follow(c) : list(c);
}

/* ---- The chain ---- */

/* In an array that begins with the cluster's own chain. */
struct chain {
    char site[AUDIT_COPY_NAME_SIZE];
    struct audit_head head;
    uint64_t first; /* 0: no record yet */
};

/* A partial log starts from the previous hash stored in its first record. */
static int begin_chain(struct chain *k, struct slice line, struct err *err)
{
    struct json_doc doc = {0};
    struct slice prev = SLICE_NULL;
    int64_t seq = 0;
    size_t n = 0;
    bool ok = json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT && json_int64(&doc, json_get(&doc, 0, "seq"), &seq);
    uint32_t at = ok ? json_get(&doc, 0, "prev") : JSON_NONE;
    if (json_type(&doc, at) == JSON_STRING)
        prev = json_raw(&doc, at);
    ok = ok && seq > 0 && prev.n > 0 && hex_get(prev, k->head.hash, sizeof k->head.hash, &n) &&
         n == sizeof k->head.hash;
    json_free(&doc);
    if (!ok)
        return err_set(err, ERR_CORRUPT, "the first record is not an audit log entry");
    k->first = (uint64_t)seq;
    k->head.seq = (uint64_t)seq - 1;
    if (seq == 1)
        k->head = (struct audit_head){0};
    return 0;
}

static int check_line(struct chain *k, struct slice line, struct err *err)
{
    int rc = k->first ? 0 : begin_chain(k, line, err);
    return rc ? rc : audit_check(&k->head, line, err);
}

/* An entry of another site has its chain's name before the original members. */
static int check_item(struct chain *own, struct slice item, struct err *err)
{
    if (!slice_take(&item, "{\"site\":\""))
        return check_line(own, item, err);
    struct slice site = slice_of(item.p, (size_t)(slice_find(item, '"') - item.p));
    struct chain *k = own + 1;
    struct bytes line = {0};
    while (k < own + AUDIT_COPIES_MAX && k->first != 0 && !slice_eq_str(site, k->site))
        k++;
    (void)snprintf(k->site, sizeof k->site, "%.*s", SLICE_FMT(site));
    bytes_add_u8(&line, '{');
    bytes_add_slice(&line, slice_from(item, site.n + 2));
    int rc = check_line(k, bytes_slice(&line), err);
    bytes_free(&line);
    return rc != 0 ? err_wrap(err, "site %s", k->site) : 0;
}

/* Verifies the output of `writ audit -o json`. It is newest first, and is interleaved with
 * rejected requests, which are not chained. */
static int check_list(struct chain *k, const struct json_doc *doc, struct err *err)
{
    uint32_t list = json_get(doc, 0, "items");
    size_t n = 0;
    int rc = 0;
    uint32_t *item = malloc((doc->node[list].count + 1) * sizeof *item);
    for (uint32_t i = json_first(doc, list); item != NULL && i != JSON_NONE;
         i = json_sibling(doc, list, i))
        if (json_type(doc, i) == JSON_OBJECT && json_get(doc, i, "seq") != JSON_NONE)
            item[n++] = i;
    for (size_t i = n; rc == 0 && i-- > 0;)
        rc = check_item(k, json_raw(doc, item[i]), err);
    free(item);
    return rc;
}

static int check_file_line(void *arg, struct slice line, struct err *err)
{
    struct chain *k = arg;
    struct json_doc doc = {0};
    bool is_list = k->first == 0 && slice_starts(line, SLICE_LIT("{\"items\":")) &&
                   json_parse(&doc, line, AUDIT_JSON_LIMITS, NULL) == 0 &&
                   json_type(&doc, json_get(&doc, 0, "items")) == JSON_ARRAY;
    int rc = is_list ? check_list(k, &doc, err) : check_line(k, line, err);
    json_free(&doc);
    return rc != 0 ? ERR_CORRUPT : 0;
}

static void print_chain(const struct chain *k)
{
    struct bytes hex = {0};
    hex_add(&hex, slice_of(k->head.hash, sizeof k->head.hash));
    if (*k->site)
        (void)printf("Site %s: ", k->site);
    (void)printf("Records %" PRIu64 " to %" PRIu64 " are intact: the hash chain is unbroken.\n"
                 "head: %s\n",
                 k->first, k->head.seq, bytes_cstr(&hex));
    (void)fflush(stdout);
    if (k->first > 1)
        (void)fprintf(stderr,
                      "writ: warning: the export lacks its beginning: the records before %" PRIu64
                      " are missing and were not verified\n",
                      k->first);
    bytes_free(&hex);
}

static int verify_file(const char *path)
{
    struct chain k[1 + AUDIT_COPIES_MAX] = {0};
    struct err err = {0};
    int rc = file_read_lines(path, check_file_line, k, &err);
    if (rc != 0 && rc != ERR_CORRUPT)
        return cli_fail(rc == ERR_IO ? CLI_USAGE : CLI_REFUSED, "%s", err.msg);
    if (rc != 0)
        return cli_fail(
            CLI_REFUSED,
            "%s: %s\n"
            "Only a complete log can be verified: audit/audit.log from a data directory, or the "
            "output of \"writ audit --all -o json\" without other filters.",
            path, err.msg);
    if (k[0].first == 0 && k[1].first == 0)
        return cli_fail(CLI_REFUSED, "%s has no audit records", path);
    for (size_t i = 0; i <= AUDIT_COPIES_MAX; i++)
        if (k[i].first != 0)
            print_chain(&k[i]);
    return 0;
}

/* Each voter has a copy of the log, and a request verifies only one. The status is optional, so a
 * failure to get it is not reported. */
static void warn_of_other_copies(const struct cli *c)
{
    struct answer status = {0};
    struct err ignored = {0};
    const cJSON *node;
    (void)fflush(stdout);
    (void)answer_fetch(c->target, "GET", "/v1/status", NULL, &status, &ignored);
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(status.json, "nodes"))
    {
        if (cJSON_IsTrue(output_member(output_member(node, "catalogue"), "audit_damaged")))
            (void)fprintf(stderr,
                          "writ: warning: only one node's copy was verified, and node %.0f "
                          "reports a damaged one: run writ audit verify --server %s\n",
                          cJSON_GetNumberValue(cJSON_GetObjectItemCaseSensitive(node, "node")),
                          answer_text(node, "admin"));
    }
    answer_free(&status);
}

int cli_audit_verify(struct cli *c)
{
    struct answer a;
    if (c->arguments_n > 0)
        return verify_file(c->argument[0]);
    int rc = answer_get(c, "GET", "/v1/audit/verify", NULL, &a);
    if (rc == 0) {
        bool ok = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "ok"));
        if (c->format == CLI_TABLE && ok)
            (void)printf("The audit log is intact: the hash chain is unbroken.\n");
        if (c->format == CLI_TABLE && !ok)
            (void)printf("THE AUDIT LOG WAS ALTERED OR DAMAGED.\n");
        if (c->format == CLI_TABLE)
            c->format = CLI_YAML;
        rc = output_value(c, bytes_slice(&a.body));
        if (ok)
            warn_of_other_copies(c);
        else
            rc = CLI_REFUSED;
    }
    answer_free(&a);
    return rc;
}

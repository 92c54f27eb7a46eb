#include "cli/erase.h"

#include "base/codec.h"
#include "base/map.h"
#include "cli/erasure.h"
#include "cli/internal.h"
#include "cli/subjects_file.h"
#include "policy/erasure_digest.h"

enum { BUSY_PAUSE_MS = 1000, BUSY_MAX_MS = 60000, RESTARTS_MAX = 20 };
enum { SUBJECTS_FILE_MAX_BYTES = 32 << 20 };

/* ---- a search ---- */

struct searching {
    struct cli *cli;
    const char *path;
    struct bytes subject;
    struct bytes members; /* of the request: an object that has not been ended */
    struct bytes token, cursor;
};

static void searching_free(struct searching *s)
{
    bytes_free(&s->subject);
    bytes_free(&s->members);
    bytes_free(&s->token);
    bytes_free(&s->cursor);
}

/* The node checks these too, but records the reason of a request that it rejects. */
static int check_concealed(const struct cli *c, const struct slice *id, size_t n)
{
    static const char *const recorded[] = {"reference", "reason"};
    for (size_t i = 0; i < sizeof recorded / sizeof *recorded; i++) {
        const char *text = cli_value(c, recorded[i]);
        for (size_t k = 0; text && k < n; k++)
            if ((n > 1 ? erasure_text_has_listed_id : erasure_text_has_id)(slice_str(text), id[k]))
                return cli_fail(
                    CLI_REFUSED,
                    "the %s contains the person's ID, but is kept in the audit log: use "
                    "another one",
                    recorded[i]);
    }
    return 0;
}

static int put_subjects_file(const struct cli *c, struct json_writer *w)
{
    const char *path = cli_value(c, "subjects");
    struct subjects_file f = {0};
    struct err err;
    int rc;
    if (file_read(path, SUBJECTS_FILE_MAX_BYTES, &f.text, &err) != 0 ||
        subjects_file_parse(&f, strcmp(path, "-") == 0 ? "standard input" : path, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else
        rc = check_concealed(c, f.id, f.n);
    json_name(w, "subjects");
    json_begin_array(w);
    for (size_t i = 0; i < f.n; i++)
        json_put_string(w, f.id[i]);
    json_end_array(w);
    subjects_file_free(&f);
    return rc;
}

static int read_subject_option(struct searching *s)
{
    const char *given = cli_value(s->cli, "subject");
    struct bytes *id = &s->subject;
    struct err err;
    if (strcmp(given, "-") != 0) {
        bytes_add_str(id, given);
    } else if (file_read("-", ERASURE_SUBJECT_MAX_BYTES + 2, id, &err) != 0) {
        return cli_fail(CLI_USAGE, "cannot read the ID: %s", err.msg);
    } else {
        struct slice text = bytes_slice(id);
        if (slice_take(&text, "\xEF\xBB\xBF")) /* a byte order mark */
            memmove(id->p, text.p, id->n = text.n);
        id->n -= id->n && id->p[id->n - 1] == '\n';
        id->n -= id->n && id->p[id->n - 1] == '\r';
    }
    if (!id->n || slice_find(bytes_slice(id), '\n') || !utf8_valid(bytes_slice(id)))
        return cli_usage(s->cli, "the subject must be one ID, as one line of UTF-8");
    return check_concealed(s->cli, &(struct slice){id->p, id->n}, 1);
}

static void put_repeated(struct json_writer *w, const struct cli *c, const char *option,
                         const char *member)
{
    const char *value;
    if (!cli_value(c, option))
        return;
    json_name(w, member);
    json_begin_array(w);
    for (size_t i = 0; (value = cli_value_at(c, option, i)); i++)
        for (size_t n; *value; value += n + (value[n] == ',')) {
            n = strcspn(value, ",");
            json_put_string(w, slice_of(value, n));
        }
    json_end_array(w);
}

/* Writes whom the request is about. Only erase has the option --subjects. */
static int put_people(struct searching *s, struct json_writer *w)
{
    const struct cli *c = s->cli;
    bool is_single = cli_value(c, "subject") != NULL;
    if (cli_value_at(c, "kind", 1))
        return cli_usage(c, "--kind can be given only once");
    int rc = is_single ? read_subject_option(s) : put_subjects_file(c, w);
    if (is_single)
        json_member_text(w, "subject", bytes_slice(&s->subject));
    if (cli_value(c, "kind"))
        json_member_cstr(w, "kind", cli_value(c, "kind"));
    put_repeated(w, c, "topic", "topics");
    return rc;
}

static int post_search(struct searching *s, struct answer *a)
{
    struct bytes body = {0};
    bytes_add_slice(&body, bytes_slice(&s->members));
    struct json_writer w = {.out = &body, .depth = 1, .need_comma = true};
    if (s->token.n)
        json_member_text(&w, "search", bytes_slice(&s->token));
    if (s->cursor.n)
        json_member_text(&w, "cursor", bytes_slice(&s->cursor));
    json_end_object(&w);
    int rc = answer_any(s->cli, "POST", s->path, &body, a);
    bytes_free(&body);
    return rc;
}

static uint64_t count_in(const cJSON *object, const char *name)
{
    const cJSON *n = cJSON_GetObjectItemCaseSensitive(object, name);
    return cJSON_IsNumber(n) && n->valuedouble > 0 ? (uint64_t)n->valuedouble : 0;
}

/* Repeats the request until its search has ended. Free *a in any case. */
static int run_search(struct searching *s, struct answer *a)
{
    struct progress bar;
    int64_t advanced_ms = clock_monotonic_ms();
    int rc, restarts = 0;
    progress_start(&bar, "searching");
    while ((rc = post_search(s, a)) == 0) {
        const char *code = answer_text(a->json, "code");
        if (a->status == 202) {
            bytes_clear(&s->token);
            bytes_add_str(&s->token, answer_text(a->json, "search"));
            progress_step(&bar, count_in(a->json, "done"), count_in(a->json, "total"));
            advanced_ms = clock_monotonic_ms();
        } else if (a->status == 503 && strncmp(code, "search.", strlen("search.")) == 0 &&
                   clock_monotonic_ms() - advanced_ms < BUSY_MAX_MS && restarts < RESTARTS_MAX) {
            if (strcmp(code, "search.outdated") == 0) {
                bytes_clear(&s->token);
                restarts++;
            }
            clock_pause_ms(BUSY_PAUSE_MS);
        } else {
            break;
        }
        answer_free(a);
    }
    progress_end(&bar);
    return rc != 0 || (a->status == 200 && a->json) ? rc : answer_tell(a);
}

/* ---- writ erase ---- */

static int describe_erasure(struct searching *s)
{
    const struct cli *c = s->cli;
    const char *partition = cli_value(c, "partition"), *offsets = cli_value(c, "offsets");
    bool by_subject = cli_value(c, "subject") || cli_value(c, "subjects");
    struct json_writer w;
    if (cli_value(c, "subjects") && (cli_value(c, "subject") || cli_value_at(c, "subjects", 1)))
        return cli_usage(c, "give --subjects only once, and not together with --subject");
    if (by_subject ? c->arguments_n || partition || offsets
                   : !c->arguments_n || !partition || !offsets || cli_value(c, "topic") ||
                         cli_value(c, "kind"))
        return cli_usage(
            c,
            "give either --subject or --subjects, with any --kind and --topic, or else TOPIC with "
            "--partition and --offsets");
    if (partition && !cli_is_number(partition))
        return cli_usage(c, "the partition must be a number, not \"%s\"", partition);
    if (cli_value_at(c, "subject", 1) || cli_value_at(c, "partition", 1) ||
        cli_value_at(c, "offsets", 1))
        return cli_usage(c, "--subject, --partition and --offsets can each be given only once");
    if (by_subject && !cli_value(c, "reference") && !cli_flag(c, "dry-run"))
        return cli_usage(c, "--reference is required, because the ID itself is not recorded");
    int rc = 0;
    json_writer_init(&w, &s->members);
    json_begin_object(&w);
    if (by_subject) {
        rc = put_people(s, &w);
    } else {
        json_member_cstr(&w, "topic", c->argument[0]);
        json_member_int(&w, "partition", slice_to_int(slice_str(partition), INT32_MAX));
        json_member_cstr(&w, "offsets", offsets);
    }
    json_member_cstr(&w, "reference", cli_value(c, "reference"));
    json_member_bool(&w, "dry_run", cli_flag(c, "dry-run"));
    put_repeated(&w, c, "accept", "accept");
    return rc;
}

static void tell_out_of_reach(FILE *out, const cJSON *response)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, output_member(response, "out_of_reach"))
    {
        (void)fprintf(out, "Out of reach: %s\n", answer_text(item, "detail"));
    }
}

static void tell_without_kind(const cJSON *response)
{
    const cJSON *name;
    cJSON_ArrayForEach(name, output_member(response, "topics_without_kind"))
    {
        (void)fprintf(stderr, "Note: %s declares no kinds, so its IDs count as the kind %s.\n",
                      cJSON_IsString(name) ? name->valuestring : "", answer_text(response, "kind"));
    }
}

static void tell_without_records(const cJSON *response)
{
    unsigned long long n = count_in(response, "subjects_without_records");
    if (n > 0)
        (void)fprintf(stderr, "Note: no record was found for %llu of the %llu IDs.\n", n,
                      (unsigned long long)count_in(response, "subjects"));
}

static void tell_preview(cJSON *preview)
{
    static const struct column columns[] = {
        {"TOPIC", "shown"}, {"PARTITION", "partition"}, {"RECORDS", "records"}, {"OFFSETS", "at"}};
    const cJSON *gaps = output_member(preview, "not_covered"), *gap;
    cJSON *partitions = cJSON_GetObjectItemCaseSensitive(preview, "partitions"), *p;
    unsigned long long records = count_in(preview, "records");
    struct bytes text = {0};
    cJSON_ArrayForEach(p, partitions)
    {
        bytes_clear(&text);
        bytes_printf(&text, "%s%s", answer_text(p, "topic"),
                     cJSON_IsTrue(output_member(p, "topic_deleted")) ? " (deleted)" : "");
        cJSON_AddStringToObject(p, "shown", bytes_cstr(&text));
        bytes_clear(&text);
        bytes_add_str(&text, answer_text(p, "offsets"));
        if (cJSON_IsTrue(output_member(p, "more_offsets")))
            bytes_add_str(&text, text.n ? ",..." : "not shown");
        cJSON_AddStringToObject(p, "at", bytes_cstr(&text));
    }
    bytes_free(&text);
    if (records)
        output_table(partitions, columns, sizeof columns / sizeof *columns);
    cJSON_ArrayForEach(gap, gaps)
    {
        (void)printf("Not covered: %s\n", answer_text(gap, "detail"));
    }
    tell_out_of_reach(stdout, preview);
    (void)printf("%llu record%s would be erased. Nothing was changed.\n", records,
                 records == 1 ? "" : "s");
    (void)printf("The erasure needs --accept loses-records%s%s.\n",
                 cJSON_GetArraySize(gaps) ? " --accept incomplete" : "",
                 cJSON_IsTrue(output_member(preview, "needs_approval"))
                     ? ", and the approval of a second person"
                     : "");
}

int cli_erase(struct cli *c)
{
    struct searching s = {.cli = c, .path = "/v1/erasures"};
    struct answer a = {0};
    const char *timeout = cli_value(c, "timeout");
    int64_t timeout_ms = 0;
    if (timeout && (!duration_parse(slice_str(timeout), &timeout_ms) || timeout_ms <= 0))
        return cli_usage(c, "--timeout must be a duration, such as 10m");
    int rc = describe_erasure(&s);
    if (rc == 0)
        rc = run_search(&s, &a);
    if (rc == 0) {
        tell_without_kind(a.json);
        tell_without_records(a.json);
    }
    if (rc == 0 && !cli_flag(c, "dry-run"))
        rc = cli_erasure_follow(c, (int64_t)count_in(a.json, "id"), !cli_flag(c, "no-wait"),
                                timeout_ms);
    else if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        tell_preview(a.json);
    answer_free(&a);
    searching_free(&s);
    return rc;
}

/* ---- writ personal export ---- */

/* The node's own text keeps 64-bit numbers exact. Returns the number of records, or -1. */
static int64_t print_export_page(const struct answer *a)
{
    static const struct json_limits limits = {.max_depth = 2048, .allow_duplicates = true};
    struct json_doc page = {0};
    int64_t n = -1;
    if (json_parse(&page, bytes_slice(&a->body), &limits, NULL) == 0 &&
        json_type(&page, json_get(&page, 0, "items")) == JSON_ARRAY) {
        uint32_t items = json_get(&page, 0, "items");
        n = page.node[items].count;
        for (uint32_t i = json_first(&page, items); i != JSON_NONE;
             i = json_sibling(&page, items, i))
            (void)printf("%.*s\n", SLICE_FMT(json_raw(&page, i)));
    }
    json_free(&page);
    return n;
}

/* Several pages may report the same gap. */
static void tell_new_gaps(const struct answer *a, struct map *told)
{
    const cJSON *gap;
    struct bytes key = {0};
    cJSON_ArrayForEach(gap, output_member(a->json, "not_covered"))
    {
        bytes_clear(&key);
        bytes_printf(&key, "%s %llu %s", answer_text(gap, "topic"),
                     (unsigned long long)count_in(gap, "partition"), answer_text(gap, "reason"));
        if (!map_put(told, bytes_slice(&key), told))
            (void)fprintf(stderr, "Not covered: %s\n", answer_text(gap, "detail"));
    }
    bytes_free(&key);
}

static int export_pages(struct searching *s)
{
    struct map told;
    int64_t records = 0;
    int rc = 0;
    map_init(&told, 0);
    for (unsigned page = 0; rc == 0 && page < CLI_PAGES_MAX && (!page || s->cursor.n); page++) {
        struct answer a;
        rc = run_search(s, &a);
        int64_t n = rc == 0 ? print_export_page(&a) : 0;
        if (n < 0)
            rc = cli_fail(CLI_UNREACHABLE, "the node's response cannot be read");
        if (rc == 0) {
            tell_new_gaps(&a, &told);
            tell_out_of_reach(stderr, a.json);
        }
        records += n;
        bytes_clear(&s->cursor);
        bytes_add_str(&s->cursor, answer_text(a.json, "next"));
        answer_free(&a);
    }
    if (rc == 0 && (told.n || s->cursor.n))
        rc = cli_fail(CLI_REFUSED, "%lld record%s exported, but the export is incomplete",
                      (long long)records, records == 1 ? " was" : "s were");
    else if (rc == 0)
        (void)fprintf(stderr, "Exported %lld record%s.\n", (long long)records,
                      records == 1 ? "" : "s");
    map_free(&told);
    return rc;
}

int cli_personal_export(struct cli *c)
{
    struct searching s = {.cli = c, .path = "/v1/personal/export"};
    struct json_writer w;
    if (!cli_value(c, "subject") || cli_value_at(c, "subject", 1))
        return cli_usage(c, "give --subject exactly once");
    json_writer_init(&w, &s.members);
    json_begin_object(&w);
    int rc = put_people(&s, &w);
    if (cli_value(c, "reference"))
        json_member_cstr(&w, "reference", cli_value(c, "reference"));
    if (rc == 0)
        rc = export_pages(&s);
    searching_free(&s);
    return rc;
}

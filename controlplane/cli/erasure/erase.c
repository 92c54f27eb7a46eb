#include "cli/erasure/erasure.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/minmax.h"
#include "policy/masks/erasure_digest.h"

enum { BUSY_PAUSE_MS = 1000, BUSY_MAX_MS = 60000, RESTARTS_MAX = 20 };
enum { SUBJECTS_FILE_MAX_BYTES = 32 << 20 };

/* ---- a search ---- */

struct searching {
    struct cli *cli;
    const char *path;
    struct bytes subject;
    struct arena arena;
    struct body_value request;
    struct slice *token; /* the request's member "search" */
};

static void searching_free(struct searching *s)
{
    bytes_free(&s->subject);
    arena_free(&s->arena);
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

static int read_subjects_file(const struct cli *c, struct body_subject_id_array *out,
                              struct arena *a)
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
    for (size_t i = 0; i < f.n; i++)
        *BODY_ADD(out, a) = arena_copy(a, f.id[i]);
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
    } else if (file_read_text("-", ERASURE_SUBJECT_MAX_BYTES + 2, id, &err) != 0) {
        return cli_fail(CLI_USAGE, "cannot read the ID: %s", err.msg);
    } else {
        id->n -= id->n && id->p[id->n - 1] == '\n';
        id->n -= id->n && id->p[id->n - 1] == '\r';
    }
    if (!id->n || slice_find(bytes_slice(id), '\n') || !utf8_valid(bytes_slice(id)))
        return cli_usage(s->cli, "the subject must be one ID, as one line of UTF-8");
    return check_concealed(s->cli, &(struct slice){id->p, id->n}, 1);
}

static struct body_slice_array split_option(struct searching *s, const char *option)
{
    struct body_slice_array items = {0};
    const char *value;
    for (size_t i = 0; (value = cli_value_at(s->cli, option, i)); i++)
        for (size_t n; *value; value += n + (value[n] == ',')) {
            n = strcspn(value, ",");
            *BODY_ADD(&items, &s->arena) = slice_of(value, n);
        }
    return items;
}

/* Reads whom the request is about. Only erase has the option --subjects. */
static int read_people(struct searching *s, struct body_subject_id_array *subjects)
{
    if (cli_value_at(s->cli, "kind", 1))
        return cli_usage(s->cli, "--kind can be given only once");
    return subjects && !cli_value(s->cli, "subject")
               ? read_subjects_file(s->cli, subjects, &s->arena)
               : read_subject_option(s);
}

/* Repeats the request until its search has ended. Free *a in any case. */
static int run_search(struct searching *s, struct answer *a)
{
    struct progress bar;
    int64_t advanced_ms = clock_monotonic_ms();
    int rc, restarts = 0;
    progress_start(&bar, "searching");
    while ((rc = answer_send_any(s->cli, "POST", s->path, s->request, a)) == 0) {
        const char *code = a->status == 503 ? ANSWER_READ(a, problem)->code : "";
        if (a->status == 202) {
            const struct body_search_progress *p = ANSWER_READ(a, search_progress);
            if (!slice_eq(*s->token, p->search))
                *s->token = arena_copy(&s->arena, p->search);
            progress_step(&bar, (uint64_t)p->done, (uint64_t)p->total);
            advanced_ms = clock_monotonic_ms();
        } else if (a->status == 503 && strncmp(code, "search.", strlen("search.")) == 0 &&
                   clock_monotonic_ms() - advanced_ms < BUSY_MAX_MS && restarts < RESTARTS_MAX) {
            if (strcmp(code, "search.outdated") == 0) {
                *s->token = SLICE_NULL;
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

static int describe_erasure(struct searching *s, struct body_erase_request *out)
{
    const struct cli *c = s->cli;
    const char *partition = cli_value(c, "partition"), *offsets = cli_value(c, "offsets");
    bool by_subject = cli_value(c, "subject") || cli_value(c, "subjects");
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
    int rc = by_subject ? read_people(s, &out->subjects) : 0;
    struct body_slice_array guards = split_option(s, "accept");
    out->subject = bytes_slice(&s->subject);
    out->has_kind = cli_value(c, "kind") != NULL;
    out->kind = slice_str(cli_value(c, "kind"));
    out->has_topics = cli_value(c, "topic") != NULL;
    out->topics = split_option(s, "topic");
    if (!by_subject) {
        out->by_offsets = true;
        out->topic = slice_str(c->argument[0]);
        out->partition = slice_to_int(slice_str(partition), INT32_MAX);
        out->offsets = slice_str(offsets);
    }
    out->has_reference = cli_value(c, "reference") != NULL;
    out->reference = slice_str(cli_value(c, "reference"));
    out->dry_run = cli_flag(c, "dry-run");
    out->accept = (struct body_erase_guard_array){.item = guards.item, .n = guards.n};
    return rc;
}

static void tell_out_of_reach(FILE *out, body_out_of_reach_t copies)
{
    BODY_EACH (item, copies) {
        (void)fprintf(out, "Out of reach: %s\n", item->detail);
    }
}

static void tell_without_kind(const struct body_erase_result *response)
{
    BODY_EACH (name, response->topics_without_kind) {
        (void)fprintf(stderr, "Note: %.*s declares no kinds, so its IDs count as the kind %s.\n",
                      SLICE_FMT(*name), response->kind);
    }
}

static void tell_without_records(const struct body_erase_result *response)
{
    long long n = response->subjects_without_records;
    if (n > 0)
        (void)fprintf(stderr, "Note: no record was found for %lld of the %lld IDs.\n", n,
                      (long long)response->subjects);
}

static void tell_preview(const struct body_erase_result *preview, struct arena *a)
{
    static const struct column columns[] = {{"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"RECORDS", "records"},
                                            {"OFFSETS", "offsets"}};
    struct body_erased_partition_array rows = {0};
    long long records = preview->records;
    BODY_EACH (p, preview->partitions) {
        const char *more = !p->more_offsets ? "" : p->offsets.n ? ",..." : "not shown";
        *BODY_ADD(&rows, a) = (struct body_erased_partition){
            .topic = slice_str(arena_printf(a, "%.*s%s", SLICE_FMT(p->topic),
                                            p->topic_deleted ? " (deleted)" : "")),
            .partition = p->partition,
            .records = p->records,
            .offsets = slice_str(arena_printf(a, "%.*s%s", SLICE_FMT(p->offsets), more))};
    }
    if (records)
        output_body_table(BODY_VALUE(erased_partition_array, &rows), columns,
                          sizeof columns / sizeof *columns);
    BODY_EACH (gap, preview->not_covered) {
        (void)printf("Not covered: %s\n", gap->detail);
    }
    tell_out_of_reach(stdout, preview->out_of_reach);
    (void)printf("%lld record%s would be erased. Nothing was changed.\n", records,
                 records == 1 ? "" : "s");
    (void)printf("The erasure needs --accept loses-records%s%s.\n",
                 preview->not_covered.n ? " --accept incomplete" : "",
                 preview->needs_approval ? ", and the approval of a second person" : "");
}

int cli_erase(struct cli *c)
{
    struct body_erase_request request = {0};
    struct searching s = {.cli = c,
                          .path = "/v1/erasures",
                          .request = BODY_VALUE(erase_request, &request),
                          .token = &request.search};
    struct answer a = {0};
    const char *timeout = cli_value(c, "timeout");
    int64_t timeout_ms = 0;
    if (timeout && (!duration_parse(slice_str(timeout), &timeout_ms) || timeout_ms <= 0))
        return cli_usage(c, "--timeout must be a duration, such as 10m");
    int rc = describe_erasure(&s, &request);
    if (rc == 0)
        rc = run_search(&s, &a);
    const struct body_erase_result *result = ANSWER_READ(&a, erase_result);
    if (rc == 0) {
        tell_without_kind(result);
        tell_without_records(result);
    }
    if (rc == 0 && !cli_flag(c, "dry-run"))
        rc = cli_erasure_follow(c, result->id, !cli_flag(c, "no-wait"), timeout_ms);
    else if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        tell_preview(result, &a.arena);
    answer_free(&a);
    searching_free(&s);
    return rc;
}

/* ---- writ personal export ---- */

/* Several pages may report the same gap. */
static void tell_new_gaps(const struct body_personal_export_page *page, struct map *told)
{
    struct bytes key = {0};
    BODY_EACH (gap, page->not_covered) {
        bytes_clear(&key);
        bytes_printf(&key, "%.*s %lld %.*s", SLICE_FMT(gap->topic),
                     (long long)max_i64(gap->partition, 0), SLICE_FMT(gap->reason));
        if (!map_put(told, bytes_slice(&key), told))
            (void)fprintf(stderr, "Not covered: %s\n", gap->detail);
    }
    bytes_free(&key);
}

static int export_pages(struct searching *s, struct slice *cursor)
{
    struct map told;
    int64_t records = 0;
    int rc = 0;
    map_init(&told, 0);
    for (unsigned page = 0; rc == 0 && page < CLI_PAGES_MAX && (!page || cursor->n); page++) {
        struct answer a;
        rc = run_search(s, &a);
        const struct body_personal_export_page *body = ANSWER_READ(&a, personal_export_page);
        if (rc == 0 && body->items.json.n == 0)
            rc = cli_fail(CLI_UNREACHABLE, "the node's response cannot be read");
        if (rc == 0) {
            BODY_EACH (record, body->items) /* the node's own text keeps 64-bit numbers exact */
                (void)printf("%.*s\n", SLICE_FMT(record->parsed.json));
            tell_new_gaps(body, &told);
            tell_out_of_reach(stderr, body->out_of_reach);
        }
        records += (int64_t)body->items.n;
        *cursor = arena_copy(&s->arena, slice_str(body->next));
        answer_free(&a);
    }
    if (rc == 0 && (told.n || cursor->n))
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
    struct body_personal_export_request request = {
        .has_kind = cli_value(c, "kind") != NULL,
        .kind = slice_str(cli_value(c, "kind")),
        .has_reference = cli_value(c, "reference") != NULL,
        .reference = slice_str(cli_value(c, "reference")),
        .has_topics = cli_value(c, "topic") != NULL};
    struct searching s = {.cli = c,
                          .path = "/v1/personal/export",
                          .request = BODY_VALUE(personal_export_request, &request),
                          .token = &request.search};
    if (!cli_value(c, "subject") || cli_value_at(c, "subject", 1))
        return cli_usage(c, "give --subject exactly once");
    int rc = read_people(&s, NULL);
    request.subject = bytes_slice(&s.subject);
    request.topics = split_option(&s, "topic");
    if (rc == 0)
        rc = export_pages(&s, &request.cursor);
    searching_free(&s);
    return rc;
}

#include "commands/survey/command.h"

#include "base/mem.h"
#include "commands/survey/out_directory.h"
#include "commands/survey/schemas.h"
#include "commands/survey/topics.h"

enum { SAMPLE_DEFAULT = 1000, SAMPLE_MAX = 1000 * 1000, NAMED_METADATA_VERSION = 9 };

struct run {
    struct cli *c;
    int64_t sample_n;
    struct survey_settings settings;
    struct schemas *schemas;
    struct brokers brokers;
    struct survey *survey;
};

static bool is_prefix(const char *pattern)
{
    return *pattern != '\0' && pattern[strlen(pattern) - 1] == '*';
}

/* Only a pattern that itself begins with __ selects Kafka's own topics. */
static bool selects(const char *pattern, struct slice name)
{
    if (!is_prefix(pattern))
        return slice_eq_str(name, pattern);
    return slice_starts(name, slice_of(pattern, strlen(pattern) - 1)) &&
           (!slice_starts(name, SLICE_LIT("__")) || strncmp(pattern, "__", 2) == 0);
}

/* The list of all topics omits those that the login may not describe. Only a request by name tells
 * them from topics that do not exist. */
static bool is_denied(struct run *r, const char *name)
{
    struct wire_metadata_request_topic topic = {.name = slice_str(name)};
    const struct wire_metadata_request request = {
        .topics = &topic, .topics_n = 1, .allow_auto_topic_creation = false};
    struct err err;
    void *response = NULL;
    if (kafka_call_any(&r->brokers.k, WIRE_METADATA, NAMED_METADATA_VERSION, &request, &response,
                       &err) != 0)
        return false;
    const struct wire_metadata_response *m = response;
    return m->topics_n == 1 && m->topics[0].error_code == WIRE_E_TOPIC_AUTHORIZATION_FAILED;
}

static void note_unmatched(struct run *r, const char *pattern)
{
    if (!is_prefix(pattern) && is_denied(r, pattern)) {
        (void)survey_add(r->survey, &(struct survey_topic){.name = pattern,
                                                           .access = SURVEY_DENIED,
                                                           .now_ms = clock_now_ms()});
        return;
    }
    survey_add_unseen(
        r->survey,
        arena_printf(&r->settings.arena,
                     is_prefix(pattern)
                         ? "No topic that the login may describe matches %s."
                         : "The cluster lists no topic %s. To select a prefix, end it with *.",
                     pattern));
}

static bool is_repeated(const struct cli *c, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (strcmp(cli_value_at(c, "topic", i), cli_value_at(c, "topic", at)) == 0)
            return true;
    return false;
}

static void read_selected(struct run *r)
{
    const struct wire_metadata_response *m = r->brokers.k.metadata;
    size_t topics_n = m->topics_n > 0 ? (size_t)m->topics_n : 0, n = 0;
    const char **name = mem_zalloc(topics_n + 1, sizeof *name);
    const char *pattern = cli_flag(r->c, "topic") ? cli_value_at(r->c, "topic", 0) : "*";
    for (size_t at = 0; pattern != NULL; pattern = cli_value_at(r->c, "topic", ++at)) {
        bool has_match = false;
        for (size_t i = 0; i < topics_n; i++) {
            if (!selects(pattern, m->topics[i].name))
                continue;
            has_match = true;
            name[i] =
                name[i] != NULL ? name[i] : arena_strdup(&r->settings.arena, m->topics[i].name);
        }
        if (!has_match && !is_repeated(r->c, at))
            note_unmatched(r, pattern);
    }
    for (size_t i = 0; i < topics_n; i++)
        if (name[i] != NULL)
            name[n++] = name[i];
    survey_read_topics(&r->brokers, r->survey, name, n, r->sample_n);
    mem_free((void *)name);
    if (schemas_failure(r->schemas) != NULL) {
        survey_add_unseen(r->survey, schemas_failure(r->schemas));
        if (r->c->format != CLI_TABLE)
            (void)fprintf(stderr, "Warning: %s\n", schemas_failure(r->schemas));
    }
}

static int print_results(struct run *r)
{
    struct bytes text = {0};
    int rc = 0;
    if (r->c->format == CLI_TABLE) {
        survey_write_summary(r->survey, &text);
        (void)fwrite(text.p, 1, text.n, stdout);
    } else {
        survey_write_json(r->survey, &text);
        rc = output_value(r->c, slice_of(text.p, text.n - 1));
    }
    bytes_free(&text);
    (void)fflush(stdout);
    return rc;
}

static int survey_cluster(struct run *r, struct out_directory *out)
{
    struct err err;
    r->survey = survey_new(&(struct survey_source){.cluster = r->c->argument[0],
                                                   .brokers_n = r->brokers.k.metadata->brokers_n,
                                                   .sample_n = r->sample_n,
                                                   .now_ms = clock_now_ms(),
                                                   .registry = schemas_registry(r->schemas)});
    read_selected(r);
    bool is_written = out == NULL || out_directory_write(out, r->survey, &err) == 0;
    int rc = print_results(r);
    if (!is_written)
        rc = cli_fail(CLI_REFUSED, "%s", err.msg);
    else if (out != NULL)
        (void)fprintf(stderr, "Wrote report.html and contracts/ to %s\n", out->path);
    survey_delete(r->survey);
    return rc;
}

static int connect_and_survey(struct run *r)
{
    const char *path = cli_value(r->c, "out");
    struct out_directory out = {.fd = -1, .list_fd = -1};
    struct err err;
    int rc = brokers_open(&r->brokers, &r->settings, r->c->argument[0], &err);
    if (rc != 0)
        rc = cli_fail(rc == ERR_INVALID ? CLI_USAGE : CLI_UNREACHABLE, "%s", err.msg);
    else if (path != NULL && out_directory_open(&out, path, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else
        rc = survey_cluster(r, path != NULL ? &out : NULL);
    out_directory_close(&out);
    brokers_close(&r->brokers);
    return rc;
}

int survey_run(struct cli *c)
{
    const char *sample = cli_value(c, "sample");
    int64_t sample_n =
        sample != NULL ? slice_to_int(slice_str(sample), SAMPLE_MAX) : SAMPLE_DEFAULT;
    if (sample_n < 1)
        return cli_usage(c, "--sample must be a number from 1 to %d", SAMPLE_MAX);
    struct run *r = mem_zalloc(1, sizeof *r);
    struct err err;
    r->c = c;
    r->sample_n = sample_n;
    int rc = survey_settings_read(&r->settings, cli_value(c, "command-config"),
                                  cli_value(c, "registry"), &err);
    if (rc == 0)
        rc = schemas_open(&r->settings, &r->schemas, &err);
    rc = rc != 0 ? cli_fail(CLI_USAGE, "%s", err.msg) : connect_and_survey(r);
    schemas_close(r->schemas);
    survey_settings_free(&r->settings);
    mem_free(r);
    return rc;
}

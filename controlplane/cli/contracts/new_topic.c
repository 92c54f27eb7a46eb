/* writ new topic: reads samples or a schema, and prints a first contract or updates one. */
#include "cli/internal.h"

#include "base/mem.h"
#include "cli/contracts/new_topic_cluster.h"
#include "cli/contracts/new_topic_model.h"
#include "cli/contracts/new_topic_update.h"
#include "cli/records/csv_options.h"
#include "documents/bundle.h"
#include "draft/foreign.h"

static const char *const source_kinds[] = {[SOURCE_RECORDS] = "records",
                                           [SOURCE_CSV] = "csv",
                                           [SOURCE_JSON_SCHEMA] = "json-schema",
                                           [SOURCE_AVRO] = "avro",
                                           [SOURCE_PROTOBUF] = "protobuf"};
enum { SOURCE_KINDS_N = sizeof source_kinds / sizeof *source_kinds };

static int read_source_text(const char *path, struct bytes *text, struct err *err)
{
    if (path_ends_with(path, ".yaml") || path_ends_with(path, ".yml")) {
        int rc = bundle_read(path, BUNDLE_JSON_SCHEMA, text, NULL, err);
        if (rc == ERR_INVALID) { /* the kind of file may still be recognized */
            bytes_clear(text);
            (void)bundle_read(path, BUNDLE_TEXT, text, NULL, &(struct err){0});
        }
        return rc;
    }
    return file_read_text(path, CLI_FILE_MAX_BYTES, text, err);
}

/* The contract may be saved anywhere, so it includes the files that its schema refers to. */
static int include_references(const char *path, enum source_kind kind, struct bytes *text,
                              struct err *err)
{
    struct bundles made = {0};
    int rc = 0;
    if (kind == SOURCE_PROTOBUF)
        rc = bundle_protobuf(path, text, err);
    if (kind == SOURCE_JSON_SCHEMA)
        rc = bundle_json(path, false, text, &made, err);
    if (kind == SOURCE_AVRO) {
        avro_blank_comments(text->p, text->n);
        rc = bundle_avro(path, (struct bundle_contract){.references = JSON_NONE}, text, &made, err);
    }
    bundles_free(&made);
    return rc;
}

static int read_source(const struct cli *c, char separator, struct draft_source *out)
{
    const char *path = cli_value(c, "from"), *given = cli_value(c, "as");
    const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
    struct bytes text = {0}, why = {0};
    struct err err = {0};
    enum source_kind kind = SOURCE_RECORDS;
    int rc = read_source_text(path, &text, &err);
    bool is_foreign =
        !given && draft_foreign_explain(slice_str(path), bytes_slice(&text), c->argument[0], &why);
    if (rc == 0 && !given)
        kind = draft_source_detect(slice_str(path), bytes_slice(&text));
    while (given && strcmp(source_kinds[kind], given) != 0)
        kind++;
    if (rc == 0 && !is_foreign)
        rc = include_references(path, kind, &text, &err);
    if (is_foreign) {
        rc = cli_fail(CLI_USAGE, "%s %s\nUse --as if the file is something else.", name,
                      bytes_cstr(&why));
    } else if (rc != 0) {
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    } else if (!draft_source_read(out, kind, bytes_slice(&text), separator, cli_value(c, "type"),
                                  &why)) {
        cli_tell_input_problems(name, bytes_slice(&why));
        rc = cli_fail(CLI_USAGE, "%s was read as %s; use --as if it is something else", name,
                      source_kinds[kind]);
    } else {
        cli_tell_input_problems(name, bytes_slice(&why));
    }
    bytes_free(&text);
    bytes_free(&why);
    return rc;
}

static int read_model(struct cli *c, struct draft_source *out)
{
    struct bytes contract = {0}, text = {0}, why = {0};
    int rc = cli_value(c, "file") ? new_topic_find_contract(c, &contract) : 0;
    if (rc == 0)
        rc = cli_read_model(cli_value(c, "from"), bytes_slice(&contract), &text);
    bytes_free(&contract);
    out->is_model = true;
    if (rc == 0 && !draft_source_read(out, SOURCE_JSON_SCHEMA, bytes_slice(&text), 0,
                                      cli_value(c, "type"), &why)) {
        cli_tell_input_problems(cli_value(c, "from"), bytes_slice(&why));
        rc = cli_fail(CLI_USAGE, "the model's JSON Schema cannot be used");
    }
    bytes_free(&text);
    bytes_free(&why);
    return rc;
}

static void print_draft(struct draft *d)
{
    struct bytes text = {0};
    draft_print(d, &text);
    (void)fwrite(text.p, 1, text.n, stdout);
    (void)fflush(stdout);
    bytes_free(&text);
    if (d->cluster.why_no_policies)
        (void)fprintf(stderr, "The contract was made without the cluster's Policies, because %s.\n",
                      d->cluster.why_no_policies);
}

static void print_decisions(const struct draft *d)
{
    if (d->source->pydantic.is_recognized)
        (void)fputs("note: pydantic's schema omits limits of Decimals, datetimes and keys. To get "
                    "them all, use --from FILE.py:CLASS\n",
                    stderr);
    if (d->source->pydantic.ambiguous.n > 0)
        (void)fprintf(
            stderr,
            "warning: the contract admits any string at %.*s, because pydantic writes the "
            "same schema for a Decimal and a float | str\n",
            SLICE_FMT(bytes_slice(&d->source->pydantic.ambiguous)));
    for (size_t i = 0; i < d->todos_n; i++)
        (void)fprintf(stderr, "TODO: %s\n", d->todo[i].text);
    if (d->has_producer == FACT_NO)
        (void)fputs("A first record also needs a Producer; see the end of the contract.\n", stderr);
}

int cli_new_topic(struct cli *c)
{
    const char *kind = cli_value(c, "as");
    struct csv_notation notation;
    struct draft_source source = {0};
    struct cluster_survey survey = {0};
    if (!cli_value(c, "from"))
        return cli_usage(c, "give a file with sample records or a schema with --from");
    int rc = kind ? cli_known(c, "kind of file", slice_str(kind), source_kinds, SOURCE_KINDS_N) : 0;
    if (rc == 0)
        rc = cli_csv_notation(c, &notation);
    if (rc == 0)
        rc = cli_names_model(cli_value(c, "from")) ? read_model(c, &source)
                                                   : read_source(c, notation.separator, &source);
    struct draft *d = MEM_NEW(struct draft);
    d->name = c->argument[0];
    d->file = cli_value(c, "from");
    d->team = cli_value(c, "team");
    d->description = cli_value(c, "description");
    d->source = &source;
    if (rc == 0)
        rc = cluster_survey_take(&survey, c, &d->cluster);
    if (rc == 0 && cli_value(c, "file")) {
        rc = new_topic_update(c, d);
    } else if (rc == 0) {
        draft_compose(d);
        cluster_survey_review(&survey, c, d);
        print_draft(d);
    }
    if (rc == 0)
        print_decisions(d);
    draft_free(d);
    mem_free(d);
    cluster_survey_free(&survey);
    draft_source_free(&source);
    return rc;
}

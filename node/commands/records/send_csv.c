#include "commands/records/internal.h"

#include "cli/records/csv_options.h"
#include "schema/from_json.h"

#include <inttypes.h>

enum { CSV_INPUT_MAX_BYTES = 256 << 20 };

int send_csv_check_options(const struct cli *c)
{
    static const char *const own[] = {"separator", "decimal", "dates", "utc-offset"};
    if (cli_flag(c, "csv") && (c->arguments_n > 1 || cli_flag(c, "whole") || cli_flag(c, "raw") ||
                               cli_flag(c, "envelope") || cli_flag(c, "tombstone")))
        return cli_usage(c, "--csv reads --file or standard input, and cannot be combined with "
                            "VALUE, --whole, --raw, --envelope or --tombstone");
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        if (cli_value(c, own[i]) && !cli_flag(c, "csv"))
            return cli_usage(c, "--%s requires --csv", own[i]);
    return cli_csv_notation(c, &(struct csv_notation){0});
}

/* In other modes than enforce, the node decides what becomes of a record that is not valid. */
static void check_row(struct sheet *sheet, const struct send_writer *w, struct slice json,
                      struct bytes *payload)
{
    const struct contract *k = &w->sources.document->topic;
    const struct schema *schema = w->values.value.schema;
    struct schema_problem problem = {0};
    bytes_clear(payload);
    bytes_reserve(payload, 1); /* an empty value is not null */
    enum schema_verdict verdict = schema_from_json(
        schema, k->type, NULL,
        &(struct conversion){
            .json = json, .dialect = DIALECT_NATIVE, .out = payload, .problem = &problem});
    if (verdict == SCHEMA_VALID && k->mode == MODE_ENFORCE)
        verdict = schema_validate(schema, bytes_slice(payload), w->values.scratch, &problem);
    if (verdict != SCHEMA_VALID)
        sheet_reject(sheet, problem.path, problem.message);
    else if (k->mode == MODE_ENFORCE && (int64_t)payload->n > k->record_limit_bytes)
        sheet_reject(sheet, "", "is larger than the contract's limits.record");
}

static void check_rows(struct send_csv *s, const struct send_writer *w)
{
    struct bytes json = {0}, payload = {0};
    for (enum csv_step step; (step = sheet_next(&s->sheet, &json)) != CSV_END;) {
        if (step == CSV_ROW)
            check_row(&s->sheet, w, bytes_slice(&json), &payload);
        s->last_row = s->sheet.reader.row;
    }
    sheet_rewind(&s->sheet);
    bytes_free(&json);
    bytes_free(&payload);
}

int send_csv_open(struct send_csv *s, const struct send_writer *w)
{
    const struct cli *c = w->cli;
    const struct schema *schema = w->values.value.schema;
    const char *path = cli_value(c, "file") ? cli_value(c, "file") : "-";
    const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
    struct csv_notation notation;
    struct err err = {0};
    if (!schema || schema_format_of(schema) == SCHEMA_BYTES)
        return cli_fail(CLI_REFUSED,
                        "--csv converts values by the contract's schema, and %s has none; writ new "
                        "topic makes a contract from the file",
                        c->argument[0]);
    if (file_read_text(path, CSV_INPUT_MAX_BYTES, &s->text, &err) != 0)
        return cli_fail(CLI_USAGE, "%s; nothing was sent", err.msg);
    (void)cli_csv_notation(c, &notation);
    schema_places_open(&s->places, schema, w->sources.document->topic.value.schema_text);
    if (sheet_open(&s->sheet, bytes_slice(&s->text), notation,
                   (struct sheet_schema){schema_places_find, &s->places}))
        check_rows(s, w);
    uint64_t n = s->sheet.problems_n;
    cli_tell_input_problems(name, bytes_slice(&s->sheet.notes));
    if (n == 0)
        return 0;
    cli_tell_input_problems(name, bytes_slice(&s->sheet.problems));
    return cli_fail(CLI_REFUSED, "nothing was sent, because of %" PRIu64 " problem%s%s", n,
                    n == 1 ? "" : "s",
                    n > SHEET_PROBLEMS_MAX ? ", of which the first are shown" : "");
}

void send_csv_close(struct send_csv *s)
{
    sheet_close(&s->sheet);
    schema_places_close(&s->places);
    bytes_free(&s->text);
}

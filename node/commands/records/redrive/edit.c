#include "commands/records/redrive/edit.h"

#include "base/check.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "commands/records/redrive/corrected_record.h"
#include "commands/records/send.h"
#include "policy/expression/assignment.h"
#include "policy/foreign_signature.h"

#include <inttypes.h>
#include <sodium.h>

enum { PREVIEW_RECORDS_MAX = 3, PREVIEW_VALUE_MAX_BYTES = 2000 };

struct previewed {
    int32_t partition;
    int64_t offset;
    struct bytes before, after; /* JSON; the second is empty unless the record was corrected */
};

struct redrive_edit {
    struct cli *cli;
    struct arena arena;
    struct sources sources;
    struct values values;
    struct expression_topic topic;
    struct slice where; /* all --where as one expression; SLICE_NULL: there is none */
    struct slice assignment[ASSIGNMENTS_MAX + 1];
    size_t assignments_n;
    struct selection *selection;   /* may be NULL */
    struct correction *correction; /* may be NULL */
    struct key_file key;
    struct corrected_builder builder;

    /* The record that was last selected: */
    struct slice source;
    const struct wire_batch *batch;
    struct expression_record record;
    struct previewed *previewed; /* NULL: it is not in the preview */

    bool has_preview;
    struct previewed preview[PREVIEW_RECORDS_MAX];
    size_t previews_n;
};

/* ---- options ---- */

static int take_conditions(struct redrive_edit *e)
{
    struct err err = {0};
    for (size_t i = 0; cli_value_at(e->cli, "where", i); i++) {
        const char *text = cli_value_at(e->cli, "where", i);
        if (selection_add(&e->selection, &e->topic, slice_str(text), &err) != 0)
            return cli_fail(CLI_USAGE, "--where: %s", err.msg);
        e->where = slice_str(
            i == 0 ? text
                   : arena_printf(&e->arena, "(%.*s\n) && (%s\n)", SLICE_FMT(e->where), text));
    }
    return 0;
}

static int take_signing_key(struct redrive_edit *e)
{
    const struct contract *k = e->topic.contract;
    if (cli_value(e->cli, "sign")) {
        e->builder.key = &e->key;
        return send_read_key(e->cli, &e->key, &e->builder.kid);
    }
    if (k && !foreign_signature_may_be_ignored(k))
        return cli_fail(CLI_USAGE,
                        "%s needs signed records, and a corrected one loses its signature: run "
                        "writ redrive with --sign FILE, the key of a Producer that may write to it",
                        e->cli->argument[0]);
    return 0;
}

static int take_assignments(struct redrive_edit *e)
{
    const struct contract *k = e->topic.contract;
    struct frame_name current = {0};
    struct err err = {0};
    int rc = take_signing_key(e);
    if (rc == 0 && k && k->value.format != SCHEMA_BYTES && k->value.framing != FRAMING_NONE)
        rc = sources_find_current(&e->sources, e->cli->argument[0], false, &current);
    if (rc != 0)
        return rc;
    e->correction = correction_new(&e->topic, &current, e->assignment, e->assignments_n, &err);
    return e->correction ? 0 : cli_fail(CLI_USAGE, "--set %s", err.msg);
}

static int open_topic(struct redrive_edit *e, struct slice principal)
{
    struct slice name = slice_str(e->cli->argument[0]);
    bool is_of_quarantine = cli_value(e->cli, "group") == NULL;
    int rc = sources_open(&e->sources, &e->values, e->cli, name, false);
    const struct contract *k = e->sources.document ? &e->sources.document->topic : NULL;
    /* Without its schema, expressions would have other types, and values no frame. */
    if (rc == 0 && k && k->value.schema_text.n > 0 && !e->values.value.schema)
        rc = cli_fail(CLI_REFUSED, "--where and --set need the contract's schema");
    e->topic = (struct expression_topic){&e->values, k, name,
                                         is_of_quarantine ? TOPIC_QUARANTINE : TOPIC_DEAD_LETTERS};
    e->builder = (struct corrected_builder){.contract = k,
                                            .topic = name,
                                            .principal = arena_copy(&e->arena, principal),
                                            .is_of_quarantine = is_of_quarantine};
    return rc;
}

int redrive_edit_open(struct cli *c, struct slice principal, struct redrive_edit **out)
{
    struct redrive_edit *e = *out = MEM_NEW(struct redrive_edit);
    e->cli = c;
    for (const char *text; e->assignments_n <= ASSIGNMENTS_MAX &&
                           (text = cli_value_at(c, "set", e->assignments_n)) != NULL;)
        e->assignment[e->assignments_n++] = slice_str(text);
    if (e->assignments_n == 0 && (cli_value(c, "sign") || cli_value(c, "kid")))
        return cli_usage(c, "--sign needs --set: other records keep their signatures");
    if (e->assignments_n == 0 && !cli_value(c, "where"))
        return 0;
    e->has_preview = cli_flag(c, "dry-run");
    int rc = open_topic(e, principal);
    if (rc == 0)
        rc = take_conditions(e);
    return rc == 0 && e->assignments_n > 0 ? take_assignments(e) : rc;
}

void redrive_edit_free(struct redrive_edit *e)
{
    if (!e)
        return;
    for (size_t i = 0; i < e->previews_n; i++) {
        bytes_free(&e->preview[i].before);
        bytes_free(&e->preview[i].after);
    }
    selection_free(e->selection);
    correction_free(e->correction);
    corrected_builder_free(&e->builder);
    if (e->values.scratch)
        sources_close(&e->sources, &e->values);
    sodium_memzero(&e->key, sizeof e->key);
    arena_free(&e->arena);
    mem_free(e);
}

/* ---- one record ---- */

static void add_to_preview(struct redrive_edit *e)
{
    e->previewed = NULL;
    if (!e->has_preview || e->previews_n == PREVIEW_RECORDS_MAX)
        return;
    e->previewed = &e->preview[e->previews_n++];
    e->previewed->partition = e->record.partition;
    e->previewed->offset = e->record.offset;
    correction_print_original(&e->topic, &e->record, &e->previewed->before);
}

enum redrive_edit_result redrive_edit_select(struct redrive_edit *e, struct slice source,
                                             int32_t partition, const struct wire_batch *b,
                                             const struct wire_record *r, struct err *why)
{
    const char *text = NULL;
    e->source = source;
    e->batch = b;
    e->record = (struct expression_record){r, partition, wire_record_offset(b, r),
                                           wire_record_visible_time(b, r)};
    enum selection_result result =
        e->selection ? selection_test(e->selection, &e->record, &text) : SELECTION_YES;
    if (result == SELECTION_FAILED) {
        (void)err_set(why, ERR_INVALID, "--where: %s", text);
        return REDRIVE_EDIT_FAILED;
    }
    if (result == SELECTION_NO)
        return REDRIVE_EDIT_UNSELECTED;
    add_to_preview(e);
    return REDRIVE_EDIT_SELECTED;
}

int redrive_edit_correct(struct redrive_edit *e, struct wire_record *out, struct err *why)
{
    ASSERT(e->correction && e->batch);
    struct corrected value;
    const char *text = NULL;
    if (!correction_make(e->correction, &e->record, &value, &text))
        return err_set(why, ERR_INVALID, "--set: %s", text);
    if (e->previewed && e->previewed->after.n == 0)
        correction_print_result(e->correction, &e->previewed->after);
    return corrected_build(&e->builder, e->source, e->batch, &e->record, &value, out, why);
}

/* ---- reports ---- */

static void print_previewed(const char *label, const struct bytes *json)
{
    struct slice part = bytes_slice(json);
    if (part.n > PREVIEW_VALUE_MAX_BYTES)
        for (part.n = PREVIEW_VALUE_MAX_BYTES; (part.p[part.n] & 0xC0) == 0x80;)
            part.n--;
    (void)printf("  %s%.*s%s\n", label, SLICE_FMT(part),
                 part.n < json->n ? " ... (-o json shows all of it)" : "");
}

void redrive_edit_preview_print(const struct redrive_edit *e)
{
    for (size_t i = 0; i < e->previews_n; i++) {
        const struct previewed *p = &e->preview[i];
        (void)printf("partition %d  offset %" PRId64 "\n", p->partition, p->offset);
        print_previewed(e->correction ? "before: " : "", &p->before);
        if (p->after.n > 0)
            print_previewed("after:  ", &p->after);
        else if (e->correction)
            (void)printf("  after:  cannot be corrected\n");
    }
}

void redrive_edit_preview_json(const struct redrive_edit *e, struct json_writer *w)
{
    if (!e->has_preview)
        return;
    json_name(w, "preview");
    json_begin_array(w);
    for (size_t i = 0; i < e->previews_n; i++) {
        const struct previewed *p = &e->preview[i];
        json_begin_object(w);
        json_member_int(w, "partition", p->partition);
        json_member_int(w, "offset", p->offset);
        json_name(w, "before");
        json_put_raw(w, bytes_slice(&p->before));
        if (p->after.n > 0) {
            json_name(w, "after");
            json_put_raw(w, bytes_slice(&p->after));
        }
        json_end_object(w);
    }
    json_end_array(w);
}

void redrive_edit_audit(const struct redrive_edit *e, struct bytes *body)
{
    struct json_writer w;
    if (!e->where.p && e->assignments_n == 0)
        return;
    json_writer_init(&w, body);
    json_begin_object(&w);
    if (e->where.p)
        json_member_string(&w, "where", e->where);
    json_name(&w, "set");
    json_begin_array(&w);
    for (size_t i = 0; i < e->assignments_n; i++)
        json_put_string(&w, e->assignment[i]);
    json_end_array(&w);
    json_end_object(&w);
}

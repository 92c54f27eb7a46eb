/* Prints the generated parts of the documentation, so that they follow from the tables:
 *   policy_docs contracts    the reference section of docs/reference/contracts.md
 *   policy_docs verdicts     docs/reference/verdicts.md */
#include "base/bytes.h"
#include "base/check.h"
#include "base/codec.h"
#include "policy/fields.h"
#include "policy/verdict.h"

#include <stdio.h>

static const char *type_text(const struct field *f)
{
    switch (f->type) {
    case FIELD_NAME:
        return "name";
    case FIELD_TEXT:
        return "text";
    case FIELD_BOOL:
    case FIELD_TRISTATE:
        return "true, false";
    case FIELD_INT:
        return "whole number";
    case FIELD_DURATION:
        return "duration";
    case FIELD_SIZE:
        return "size";
    case FIELD_TIME:
        return "time";
    case FIELD_LIST:
        return "list of strings";
    case FIELD_PATTERN:
        return "pattern";
    case FIELD_SOURCE:
        return "text or JSON";
    case FIELD_SOURCES:
        return "list of strings or JSON";
    case FIELD_TAGS:
        return "map of strings";
    case FIELD_VALUES:
        return "map of JSON values";
    case FIELD_PUBLIC_KEY:
        return "base64url";
    case FIELD_KEYS:
        return "list of keys";
    case FIELD_RULES:
        return "list of rules";
    case FIELD_READS:
        return "list of reads";
    case FIELD_REPLIES:
        return "list of replies";
    case FIELD_WITH:
        return "list of topics";
    case FIELD_MAP:
        return f->may_be_off ? "map, `on`, `off`" : "map";
    default:
        return "one of";
    }
}

static void put_choices(struct bytes *out, const struct field *f)
{
    unsigned n = 0;
    for (const struct field_choice *c = f->choices; c->name != NULL; c++) {
        if (c->built)
            bytes_printf(out, "%s`%s`", n++ > 0 ? ", " : "", c->name);
    }
}

static void put_limit(struct bytes *out, const struct field *f)
{
    char text[TIME_TEXT_SIZE];
    if (f->most == 0 || f->most == INT64_MAX)
        return;
    switch (f->type) {
    case FIELD_DURATION:
        duration_text(f->least, text);
        bytes_printf(out, " From %s", text);
        duration_text(f->most, text);
        bytes_printf(out, " to %s.", text);
        return;
    case FIELD_SIZE:
        size_text(f->most, text);
        bytes_printf(out, " At most %s.", text);
        return;
    case FIELD_INT:
        bytes_printf(out, " From %lld to %lld.", (long long)f->least, (long long)f->most);
        return;
    case FIELD_LIST:
    case FIELD_SOURCES:
    case FIELD_TAGS:
    case FIELD_VALUES:
    case FIELD_KEYS:
    case FIELD_RULES:
    case FIELD_READS:
    case FIELD_REPLIES:
    case FIELD_WITH:
        bytes_printf(out, " At most %lld", (long long)f->most);
        if (f->item_most > 0)
            bytes_printf(out, ", each up to %u bytes", f->item_most);
        bytes_add_str(out, ".");
        return;
    case FIELD_CHOICES:
        return;
    default:
        bytes_printf(out, " At most %lld bytes.", (long long)f->most);
    }
}

static void put_default(struct bytes *out, const struct field *f)
{
    if (f->standard == NULL)
        bytes_add_str(out, "required");
    else if (strcmp(f->standard, "null") == 0)
        bytes_add_str(out, "unset");
    else if (f->standard[0] == '\0')
        bytes_add_str(out, "empty");
    else
        bytes_printf(out, "`%s`", f->standard);
}

/* Does the description name a field of contracts that has the same choices? */
static bool refers_to_choices(const struct field *f)
{
    const struct field_table *t = field_table_of(DOCUMENT_TOPIC);
    for (const struct field *other = t->field; other < t->field + t->n; other++) {
        char name[128];
        (void)snprintf(name, sizeof name, "`%s`", other->path);
        if (other != f && other->choices == f->choices && strstr(f->about, name) != NULL)
            return true;
    }
    return false;
}

static void put_meanings(struct bytes *out, const struct field *f)
{
    if (refers_to_choices(f))
        return;
    for (const struct field_choice *c = f->choices; c != NULL && c->name != NULL; c++) {
        if (c->built && c->about != NULL && f->type != FIELD_CHOICES)
            bytes_printf(out, " `%s`: %s.", c->name, c->about);
    }
}

static void put_table(struct bytes *out, const struct field_table *t)
{
    bytes_printf(out, "### %s\n\n%s\n\n", t->title, t->about);
    bytes_add_str(out, "| field | value | default | meaning |\n|---|---|---|---|\n");
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (f->type == FIELD_NOT_BUILT)
            continue;
        bytes_printf(out, "| `%s` | ", f->path);
        if (f->choices != NULL) {
            bytes_add_str(out, f->type == FIELD_CHOICES ? "list of " : "");
            put_choices(out, f);
        } else {
            bytes_add_str(out, type_text(f));
        }
        if (f->third != NULL)
            bytes_printf(out, ", `%s`", f->third);
        bytes_add_str(out, " | ");
        put_default(out, f);
        bytes_printf(out, " | %s", f->about);
        put_limit(out, f);
        put_meanings(out, f);
        bytes_add_str(out, " |\n");
    }
    bytes_add_str(out, "\n");
}

static void put_contracts(struct bytes *out)
{
    for (unsigned k = 0; k < DOCUMENT_KINDS; k++) {
        put_table(out, field_table_of((enum document_kind)k));
        if (k == DOCUMENT_TOPIC)
            put_table(out, field_table_rules());
        if (k == DOCUMENT_PRODUCER) {
            put_table(out, field_table_keys());
            put_table(out, field_table_reads());
            put_table(out, &reply_table);
        }
        if (k == DOCUMENT_LINK) {
            put_table(out, &link_tls_table);
            put_table(out, &link_login_table);
        }
    }
}

static void put_verdicts(struct bytes *out)
{
    bytes_add_str(
        out, "# Verdicts\n\n"
             "Every record written to a governed topic gets a verdict. A rejection carries one of "
             "these\n"
             "codes, the location in the record, the contract rule, and a message. A Kafka client\n"
             "receives INVALID_RECORD (error 87) with the record's index and a message such as\n"
             "`payload.invalid at /total: must be >= 0 (contract shop.orders.placed v3)`. The "
             "rejection\n"
             "ledger (`writ rejections`) has the details. Codes are stable: they are never renamed "
             "or\n"
             "reused.\n\n"
             "This page is generated from `governance/policy/verdict.h` by `policy_docs`.\n\n"
             "| code | cause | what to do |\n"
             "|---|---|---|\n");
    for (unsigned c = VERDICT_ACCEPTED + 1; c < VERDICT_CODE_COUNT; c++)
        bytes_printf(out, "| `%s` | %s | %s |\n", verdict_code_name((enum verdict_code)c),
                     verdict_cause((enum verdict_code)c), verdict_remedy((enum verdict_code)c));
}

int main(int argc, char **argv)
{
    struct bytes out = {0};
    if (argc == 2 && strcmp(argv[1], "contracts") == 0) {
        put_contracts(&out);
    } else if (argc == 2 && strcmp(argv[1], "verdicts") == 0) {
        put_verdicts(&out);
    } else {
        (void)fprintf(stderr, "usage: policy_docs contracts|verdicts\n");
        return 2;
    }
    size_t written = fwrite(out.p, 1, out.n, stdout);
    bool ok = written == out.n;
    bytes_free(&out);
    return ok ? 0 : 1;
}

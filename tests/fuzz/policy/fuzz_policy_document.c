/* Any JSON as a document, from a user or as any release has stored it: refused with a reason, or
 * written, read back and written alike. */
#include "base/check.h"
#include "policy/contract.h"
#include "policy/defaults.h"
#include "policy/kept_values.h"
#include "policy/replies/reply_fields.h"
#include "policy/stated.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct document *parse(struct slice text, struct document_errors *errors)
{
    struct json_doc doc = {0};
    struct document *d = NULL;
    if (json_parse(&doc, text, NULL, NULL) == 0) {
        d = document_parse(&doc, 0, errors);
        ASSERT((d == NULL) == (errors->n > 0));
    }
    json_free(&doc);
    return d;
}

static const struct contract *stored_contract(const void *stored, struct slice topic)
{
    const struct contract *c = stored;
    return slice_eq(c->name, topic) ? c : NULL;
}

/* The text also serves as the list of stated fields, and as a file that is applied over it. */
static void read_stored_topic(struct document *d, const struct json_doc *doc, struct slice text)
{
    const struct defaults_source source = {.stored = stored_contract, .arg = &d->topic};
    struct document_errors errors = {0};
    struct kept_value kept[KEPT_VALUES_MAX];
    struct bytes out = {0};
    contract_read_stated(&d->topic, text, DEFAULT_REPLICAS);
    contract_write_stated(&d->topic, NULL, &out);
    ASSERT(out.n > 0 && out.n <= STATED_TEXT_MAX_BYTES);
    ASSERT(contract_kept_values(&d->topic, NULL, NULL, DEFAULT_REPLICAS, kept) <= KEPT_VALUES_MAX);
    document_write_export(d, &out);
    document_free(document_parse_with_defaults(doc, 0, &source, &errors));
    document_errors_free(&errors);
    bytes_free(&out);
}

static void read_stored(struct slice text)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct bytes out = {0};
    struct document *d = NULL;
    document_write_audited(text, &out);
    if (json_parse(&doc, text, NULL, NULL) == 0) {
        d = document_parse_stored(&doc, 0, &errors);
        ASSERT((d == NULL) == (errors.n > 0));
        document_errors_free(&errors);
        errors = (struct document_errors){0};
        document_free(document_parse_response(&doc, 0, &errors));
    }
    if (d != NULL && d->kind == DOCUMENT_TOPIC)
        read_stored_topic(d, &doc, text);
    document_free(d);
    document_errors_free(&errors);
    json_free(&doc);
    bytes_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct document_errors errors = {0};
    struct bytes first = {0}, second = {0};
    struct document *d = parse(slice_of(data, size), &errors);
    if (d != NULL) {
        document_write(d, &first);
        struct document *again = parse(bytes_slice(&first), &errors);
        ASSERT(again != NULL);
        document_write(again, &second);
        ASSERT(slice_eq(bytes_slice(&first), bytes_slice(&second)));
        if (again->kind == DOCUMENT_PRODUCER)
            ASSERT(producer_all_reads(&again->producer, &again->arena).n >=
                   again->producer.reads.n);
        document_free(again);
    }
    read_stored(slice_of(data, size));
    document_free(d);
    document_errors_free(&errors);
    bytes_free(&first);
    bytes_free(&second);
    return 0;
}

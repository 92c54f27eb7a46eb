/* The parsers of HTTP readers. The input is tried as a cursor (with a correct checksum), as a
 * request for a ticket, as a request to a queue, and as lines: a record's value followed by query
 * parameters. */
#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "events/queue/queue_query.h"
#include "events/read/ticket.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_cursor(struct slice in)
{
    struct bytes raw = {0}, text = {0}, again = {0};
    struct cursor c;
    bytes_add_slice(&raw, in);
    bytes_add_be32(&raw, crc32c(0, in.p, in.n));
    base64url_add(&text, bytes_slice(&raw));
    if (cursor_read(bytes_slice(&text), &c, NULL) == 0) {
        bytes_clear(&text);
        cursor_write(&c, &raw, &text);
        cursor_free(&c);
        ASSERT(cursor_read(bytes_slice(&text), &c, NULL) == 0);
        cursor_write(&c, &raw, &again);
        ASSERT(slice_eq(bytes_slice(&text), bytes_slice(&again)));
        cursor_free(&c);
    }
    bytes_free(&raw);
    bytes_free(&text);
    bytes_free(&again);
}

static void try_ticket(struct slice in, struct arena *a)
{
    const uint8_t key[TICKET_KEY_BYTES] = {0}, nonce[TICKET_NONCE_BYTES] = {0};
    struct ticket_request request = {0};
    struct ticket t = {0};
    struct caller minter = {0};
    struct bytes text = {0};
    ASSERT(!ticket_open(in, key, a, &t, &minter));
    if (ticket_request_parse(&request, in, a, NULL) == 0) {
        ticket_seal(&t, bytes_slice(&request.terms), &minter, key, nonce, &text);
        ASSERT(ticket_open(bytes_slice(&text), key, a, &t, &minter));
        ASSERT(t.filter.n == request.filter.n);
    }
    bytes_free(&request.terms);
    bytes_free(&text);
}

static struct slice take(struct slice *rest, char separator)
{
    const uint8_t *at = slice_find(*rest, separator);
    struct slice part = slice_of(rest->p, at ? (size_t)(at - rest->p) : rest->n);
    *rest = at ? slice_of(at + 1, rest->n - part.n - 1) : SLICE_LIT("");
    return part;
}

static struct schema *no_schema(void *arg, const struct frame_name *name)
{
    (void)arg;
    (void)name;
    return NULL;
}

static void try_query(struct slice in, struct arena *a)
{
    struct slice value = take(&in, '\n');
    struct chunk_record record = {.wire = {.key = value, .value = value, .headers = SLICE_LIT("")}};
    struct chunk chunk = {0};
    struct item_decoder decoder = {0};
    struct item_ref item = {&decoder, &chunk, &record};
    struct read_query q = {0};
    struct json_doc doc = {0};
    struct bytes fields = {0};
    while (in.n > 0) {
        struct slice line = take(&in, '\n'), name = take(&line, '=');
        if (read_query_add(&q, name, line, 1800000000000, a, NULL) != 0)
            return;
    }
    values_init(&decoder.values, no_schema, NULL);
    (void)filter_matches(&q.filter, item);
    ASSERT(filter_is_within(&(struct filter){0}, &q.filter));
    filter_project(&q.filter, item, &fields);
    ASSERT(json_parse(&doc, bytes_slice(&fields), &values_limits, NULL) == 0);
    ASSERT(slice_find(item_json(item), '\n') == NULL && slice_find(item_json(item), '\r') == NULL);
    json_free(&doc);
    bytes_free(&fields);
    item_decoder_free(&decoder);
    arena_free(&chunk.arena);
}

static void try_queue(struct slice in, struct arena *a)
{
    struct slice body = take(&in, '\n');
    struct outcome_query outcome = {.verdict = in.n % 2 ? QUEUE_RENEW : QUEUE_RELEASE};
    struct take_query q = {0};
    struct err err;
    while (in.n > 0) {
        struct slice line = take(&in, '\n'), name = take(&line, '=');
        if (take_query_add(&q, name, line, 1800000000000, &err) == 0)
            ASSERT(q.read.from != FROM_OFFSET || !slice_eq_str(name, "from"));
        (void)outcome_query_add(&outcome, name, line, a, &err);
    }
    (void)outcome_query_finish(&outcome, body, a, &err);
    for (size_t i = 0; i < outcome.receipts_n; i++) {
        char text[RECEIPT_SIZE];
        struct receipt again;
        receipt_write(&outcome.receipt[i], text);
        ASSERT(receipt_read(slice_str(text), &again) && again.offset == outcome.receipt[i].offset);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    try_cursor(slice_of(data, size));
    try_ticket(slice_of(data, size), &a);
    try_query(slice_of(data, size), &a);
    try_queue(slice_of(data, size), &a);
    arena_free(&a);
    return 0;
}

/* tierstore_driver LOCATION ENDPOINT REGION CREDENTIALS_FILE CREDENTIALS_COMMAND ADDRESSING
 * ENCRYPTION STALL_MS RATE_BYTES: submits the operations on standard input to
 * node/objectstore/tier, for tier_store.py. The lines are
 *   ID get NAME POSITION SIZE SHA256 | ID put NAME FILE | ID delete NAME | ID list PREFIX [AFTER]
 * Each result is printed when it arrives, as: ID STATUS HAS_MORE MESSAGE-OR-NAMES */
#include "base/check.h"
#include "base/codec.h"
#include "objectstore/tier/tierstore.h"
#include "os/files.h"
#include "threads/logger.h"

#include <stdio.h>

enum { WORDS = 6 };

static void on_done(void *arg, struct tier_op *op)
{
    struct bytes line = {0};
    (void)arg;
    bytes_printf(&line, "%llu %s %d %s", (unsigned long long)op->id, tier_status_name(op->status),
                 op->has_more, op->message);
    for (size_t i = 0; op->kind == TIER_OP_LIST && op->body != NULL && i < op->body->n; i++)
        bytes_add_u8(&line, op->body->data[i] == '\n' ? ' ' : op->body->data[i]);
    bytes_add_u8(&line, '\n');
    (void)file_write_all(1, bytes_slice(&line));
    bytes_free(&line);
    tier_op_free(op);
}

static uint64_t number(const char *text)
{
    int64_t n = slice_to_int(slice_str(text), INT64_MAX);
    ASSERT(n >= 0);
    return (uint64_t)n;
}

static struct tier_op *parse(char *line)
{
    const char *word[WORDS];
    char *rest = NULL;
    for (size_t i = 0; i < WORDS; i++) {
        word[i] = strtok_r(i == 0 ? line : NULL, " \n", &rest);
        word[i] = word[i] != NULL ? word[i] : "";
    }
    enum tier_op_kind kind = TIER_OP_GET;
    while (kind < TIER_OP_LIST && strcmp(word[1], tier_op_kind_name(kind)) != 0)
        kind++;
    struct tier_op *op = tier_op_new(kind, word[2]);
    op->id = number(word[0]);
    if (kind == TIER_OP_GET) {
        op->position = number(word[3]);
        op->size_bytes = (uint32_t)number(word[4]);
        ASSERT(hex_get(slice_str(word[5]), op->digest, sizeof op->digest, &(size_t){0}));
    } else if (kind == TIER_OP_PUT) {
        struct bytes body = {0};
        ASSERT(file_read(word[3], SIZE_MAX, &body, NULL) == 0);
        op->body = buf_from(body.p, body.n);
        bytes_free(&body);
    } else {
        (void)snprintf(op->after, sizeof op->after, "%s", word[3]);
    }
    return op;
}

int main(int argc, char **argv)
{
    struct tierstore *store;
    struct err err;
    char line[4096];
    ASSERT(argc == 10);
    struct tierstore_config config = {.location = argv[1],
                                      .endpoint = argv[2],
                                      .region = argv[3],
                                      .credentials_file = argv[4],
                                      .stall_ms = (int)number(argv[8]),
                                      .rate_bytes = number(argv[9]),
                                      .credentials_command = argv[5],
                                      .addressing = argv[6],
                                      .encryption = argv[7],
                                      .cores = 2};
    if (logger_open(NULL, LOG_INFO, 1, &err) != 0 || tierstore_new(&store, &config, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    while (fgets(line, sizeof line, stdin) != NULL)
        tierstore_submit(store, parse(line), on_done, NULL);
    tierstore_free(store);
    return 0;
}

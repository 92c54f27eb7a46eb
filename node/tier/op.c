#include "tier/op.h"

#include "base/check.h"
#include "base/mem.h"
#include "tier/footer_code.h"

#include <openssl/sha.h>
#include <stdarg.h>
#include <stdio.h>

struct tier_op *tier_op_new(enum tier_op_kind kind, const char *name)
{
    struct tier_op *op = MEM_NEW(struct tier_op);
    size_t n = strlen(name);
    ASSERT(n < sizeof op->name);
    op->kind = kind;
    memcpy(op->name, name, n + 1);
    return op;
}

void tier_op_free(struct tier_op *op)
{
    if (op)
        buf_unref(op->body);
    mem_free(op);
}

void tier_op_fail(struct tier_op *op, enum tier_status status, const char *format, ...)
{
    va_list arguments;
    ASSERT(status != TIER_OK);
    op->status = status;
    va_start(arguments, format);
    (void)vsnprintf(op->message, sizeof op->message, format, arguments);
    va_end(arguments);
}

void tier_op_fail_with(struct tier_op *op, enum tier_status status, enum err_code error,
                       const char *text)
{
    tier_op_fail(op, status, "%s", text);
    op->cause.error = error;
    memcpy(op->cause.text, op->message, sizeof op->cause.text);
}

void tier_op_verify(struct tier_op *op)
{
    uint8_t digest[TIER_OP_DIGEST_BYTES];
    if (op->kind != TIER_OP_GET || op->status != TIER_OK)
        return;
    if (op->is_whole && op->body && op->body->n > op->size_bytes)
        tier_op_fail_with(op, TIER_DAMAGED, ERR_LIMIT, "the object is larger than expected");
    if (op->is_whole || op->size_bytes == 0)
        return;
    if (!op->body || op->body->n != op->size_bytes) {
        tier_op_fail(op, TIER_DAMAGED, "the object is shorter than it was when it was stored");
        return;
    }
    uint8_t *block = op->body->data + op->unverified_bytes;
    size_t block_bytes = op->body->n - op->unverified_bytes;
    SHA256(block, block_bytes, digest);
    if (memcmp(digest, op->digest, sizeof digest) == 0)
        return;
    op->was_corrected = op->is_footer && tier_footer_correct(block, block_bytes, op->digest);
    if (!op->was_corrected)
        tier_op_fail(op, TIER_DAMAGED, "the %u bytes at position %llu have the wrong checksum",
                     op->size_bytes - op->unverified_bytes,
                     (unsigned long long)op->position + op->unverified_bytes);
}

const char *tier_op_kind_name(enum tier_op_kind kind)
{
    static const char name[TIER_OP_KINDS][8] = {"get", "put", "delete", "list"};
    return name[kind];
}

const char *tier_status_name(enum tier_status status)
{
    static const char name[TIER_STATUSES][12] = {"ok",   "missing", "damaged", "unavailable",
                                                 "slow", "denied",  "full"};
    return name[status];
}

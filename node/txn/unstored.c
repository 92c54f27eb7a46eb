#include "txn/unstored.h"

#include <string.h>

static bool has_failed(const struct txn_unstored *u, const struct txn_attempt *a)
{
    for (uint8_t i = 0; i < u->n; i++) {
        const struct txn_unstored_batch *b = &u->batch[i];
        if (b->fate == TXN_FATE_FAILED && b->first == a->first && b->next == a->next &&
            b->crc == a->crc)
            return true;
    }
    return false;
}

void txn_unstored_add(struct txn_unstored *u, const struct txn_attempt *a, enum txn_fate fate)
{
    if (u->conn != a->conn || u->epoch != a->epoch)
        u->n = 0;
    u->conn = a->conn;
    u->epoch = a->epoch;
    if (fate == TXN_FATE_FAILED && has_failed(u, a))
        return;
    /* The client has gone back, so the responses to later batches prove nothing any more. */
    while (u->n > 0 && txn_sequence_is_behind(a->first, u->batch[u->n - 1].next))
        u->n--;
    struct txn_unstored_batch *last = u->n > 0 ? &u->batch[u->n - 1] : NULL;
    if (fate != TXN_FATE_FAILED && last && last->fate == fate && last->next == a->first)
        last->next = a->next;
    else if (u->n < TXN_UNSTORED_MAX && (last || fate != TXN_FATE_FAILED))
        u->batch[u->n++] = (struct txn_unstored_batch){a->first, a->next, a->crc, fate};
}

void txn_unstored_advance(struct txn_unstored *u, int32_t first, int32_t next)
{
    for (uint8_t i = 0; i < u->n; i++) {
        const struct txn_unstored_batch *b = &u->batch[i];
        if (b->fate == TXN_FATE_FAILED && b->first == first && b->next == next) {
            u->n = (uint8_t)(u->n - i - 1);
            memmove(u->batch, b + 1, u->n * sizeof *b);
            return;
        }
    }
    u->n = 0;
}

/* Responses reach the client in order. If it repeats a batch unchanged on the connection that has
 * carried the batch's error, it has therefore read the earlier rejections too. */
bool txn_unstored_explains(const struct txn_unstored *u, const struct txn_attempt *a,
                           int32_t expected)
{
    bool needs_repetition = false;
    if (u->conn != a->conn || u->epoch != a->epoch)
        return false;
    for (uint8_t i = 0; i < u->n && expected != a->first; i++) {
        const struct txn_unstored_batch *b = &u->batch[i];
        if (b->first != expected || b->fate == TXN_FATE_FAILED)
            continue;
        needs_repetition |= b->fate == TXN_FATE_REJECTED;
        expected = b->next;
    }
    return expected == a->first && (!needs_repetition || has_failed(u, a));
}

bool txn_unstored_reason_is_new(struct txn_unstored *u, uint64_t hash, int64_t now_ms)
{
    int unused = -1;
    for (int i = 0; i < TXN_REASONS_MAX; i++) {
        if (u->reason[i].until_ms <= now_ms)
            unused = i;
        else if (u->reason[i].hash == hash)
            return false;
    }
    if (unused < 0)
        return false;
    u->reason[unused].hash = hash;
    u->reason[unused].until_ms = now_ms + TXN_REASON_MS;
    return true;
}

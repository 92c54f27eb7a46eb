/* The stored form of a partition's producers (txn_encode, txn_decode). */
#include "txn/producer_table.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

enum { NOTE_VERSION = 1, NOTE_HEADER_BYTES = 8, NOTE_PRODUCER_BYTES = 20, NOTE_BATCH_BYTES = 24 };

void txn_encode(const struct txn_producers *t, struct bytes *out)
{
    txn_encode_keeping(t, NULL, NULL, SIZE_MAX, out);
}

static void encode_producer(const struct producer *p, uint8_t batches, struct bytes *out)
{
    uint8_t n = p->n < batches ? p->n : batches;
    bytes_add_be64(out, (uint64_t)p->id);
    bytes_add_be64(out, (uint64_t)p->last_ms);
    bytes_add_be16(out, (uint16_t)p->epoch);
    bytes_add_be16(out, n);
    for (uint8_t i = (uint8_t)(p->n - n); i < p->n; i++) {
        const struct stored *s = stored_at(p, i);
        bytes_add_be32(out, (uint32_t)s->base_sequence);
        bytes_add_be32(out, (uint32_t)s->records_n);
        bytes_add_be64(out, (uint64_t)s->base_offset);
        bytes_add_be64(out, (uint64_t)s->append_time_ms);
    }
}

void txn_encode_keeping(const struct txn_producers *t, bool (*keeps)(void *arg, int64_t id),
                        void *arg, size_t max_bytes, struct bytes *out)
{
    const struct producer **taken = mem_zalloc(t->by_id.n + 1, sizeof(struct producer *));
    size_t room = max_bytes > NOTE_HEADER_BYTES ? max_bytes - NOTE_HEADER_BYTES : 0, n = 0;
    size_t most = room / (NOTE_PRODUCER_BYTES + NOTE_BATCH_BYTES);
    for (const struct producer *p = t->youngest; p && n < most; p = p->older) {
        bool may_retry = t->youngest->last_ms - p->last_ms <= TXN_RETRY_MS;
        if (p->n && (n < TXN_PRODUCERS_KEPT || may_retry || (keeps && keeps(arg, p->id)))) {
            taken[n++] = p;
        }
    }
    bytes_add_be32(out, NOTE_VERSION);
    bytes_add_be32(out, (uint32_t)n);
    /* What is left when each has its last batch is for the youngest. */
    size_t spare = (room - n * (NOTE_PRODUCER_BYTES + NOTE_BATCH_BYTES)) / NOTE_BATCH_BYTES,
           whole = 0;
    for (; whole < n && spare >= taken[whole]->n - 1u; whole++) {
        spare -= taken[whole]->n - 1u;
    }
    while (n-- > 0) {
        encode_producer(taken[n], n < whole ? TXN_BATCHES : 1, out);
    }
    mem_free((void *)taken);
}

void txn_encode_before(const struct txn_producers *t, int64_t offset, size_t max_bytes,
                       struct bytes *out)
{
    struct txn_producers *then = txn_producers_new(&t->config);
    then->config.usage = NULL;
    for (const struct producer *p = t->oldest; p; p = p->younger) {
        for (uint8_t i = 0; i < p->n; i++) {
            const struct stored *s = stored_at(p, i);
            if (s->base_offset + s->records_n > offset) /* the replica will fetch it */
                break;
            struct txn_batch b = {p->id, p->epoch, s->base_sequence, s->records_n};
            txn_record(then, &b, s->base_offset, s->append_time_ms, p->last_ms);
        }
    }
    txn_encode_keeping(then, NULL, NULL, max_bytes, out);
    txn_producers_free(then);
}

static int malformed(struct err *err)
{
    return err_set(err, ERR_CORRUPT, "the producers' note is malformed");
}

int txn_decode(struct txn_producers *t, struct slice in, int64_t now_ms, struct err *err)
{
    ASSERT(!t->by_id.n);
    if (in.n < NOTE_HEADER_BYTES) {
        return malformed(err);
    }
    uint32_t version = be32_get(in.p), n = be32_get(in.p + 4);
    if (version != NOTE_VERSION) {
        return err_set(err, ERR_UNSUPPORTED, "the producers' note has version %u", version);
    }
    const uint8_t *at = in.p + NOTE_HEADER_BYTES, *end = in.p + in.n;
    for (uint32_t i = 0; i < n; i++) {
        if (end - at < NOTE_PRODUCER_BYTES) {
            return malformed(err);
        }
        int64_t id = (int64_t)be64_get(at);
        int16_t epoch = (int16_t)be16_get(at + 16);
        uint16_t batches = be16_get(at + 18);
        at += NOTE_PRODUCER_BYTES;
        if (id < 0 || epoch < 0 || !batches || batches > TXN_BATCHES || txn_epoch(t, id, -1) >= 0 ||
            end - at < batches * NOTE_BATCH_BYTES) {
            return malformed(err);
        }
        int64_t before = -1;
        for (uint16_t k = 0; k < batches; k++, at += NOTE_BATCH_BYTES) {
            struct txn_batch b = {id, epoch, (int32_t)be32_get(at), (int32_t)be32_get(at + 4)};
            int64_t base_offset = (int64_t)be64_get(at + 8);
            if (b.base_sequence < 0 || b.records_n <= 0 || base_offset <= before) {
                return malformed(err);
            }
            before = base_offset;
            producers_restore(t, &b, base_offset, (int64_t)be64_get(at + 16), now_ms);
        }
    }
    return at == end ? 0 : malformed(err);
}

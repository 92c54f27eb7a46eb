/* Responds to other leaders' queries about stored IDs (once_query.h), and lists a partition's IDs
 * for their summaries (once_summary.h). */
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_barrier.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/once_query.h"
#include "broker/partitions/once/once_summary.h"

#include "base/codec.h"
#include "txn/outcomes.h"

enum { ID = TXN_ONCE_ID_BYTES };

static struct slice request_ids(const struct once_request *r)
{
    return slice_of(r->text.p + ONCE_QUERY_HEAD_BYTES, r->text.n - ONCE_QUERY_HEAD_BYTES);
}

static int32_t request_partition(const struct once_request *r)
{
    return (int32_t)be32_get(r->text.p + 24);
}

/* The topic that a request begins with, if the sender has the same state and the partition exists.
 */
static struct topic_row *agreed_topic(const struct broker *b, const uint8_t *head)
{
    struct topic_row *t = topic_by_id(b, head);
    bool agrees = t && t->once_summary && once_summary_state(t) == be64_get(head + 16) &&
                  be32_get(head + 24) < (uint32_t)t->view->partitions_n;
    return agrees ? t : NULL;
}

static bool claims_any(const struct once_question *q, struct slice ids)
{
    for (size_t at = 0; q && q->stands && at < ids.n; at += ID)
        if (once_query_index(q, ids.p + at) >= 0)
            return true;
    return false;
}

/* When two partitions want the same ID at the same time, the lower-numbered one goes first. The
 * other's responses become invalid, and it queries again. */
static bool partition_goes_first(struct partition *p, const struct once_request *r)
{
    struct produce_part *part = p->admission.first;
    for (int i = 0; part && i < ONCE_QUERIES_AHEAD; i++, part = part->next) {
        if (!claims_any(part->question, request_ids(r)))
            continue;
        if (p->index < request_partition(r))
            return true;
        part->question->stands = false;
    }
    return false;
}

/* A transaction of the requester's producer that is open here may be its previous, aborted one.
 * It counts as the requester's own only if that exact transaction is permitted to write here. */
static struct txn_outcome_asker question_asker(const struct partition *p, struct slice question)
{
    int64_t id = (int64_t)be64_get(question.p + 28), number = (int64_t)be64_get(question.p + 38);
    int16_t epoch = (int16_t)be16_get(question.p + 36);
    bool same = id >= 0 && number >= 0 &&
                txn_outcomes_permitted(p->outcomes, id, epoch, p->leader_epoch) == number;
    return (struct txn_outcome_asker){.producer_id = same ? id : -1, .producer_epoch = epoch};
}

static void add_entry(struct bytes *out, uint32_t index, uint64_t value)
{
    bytes_add_be32(out, index);
    bytes_add_be64(out, value);
}

static enum once_status worse(enum once_status a, enum once_status b)
{
    return a > b ? a : b;
}

/* Looks up every ID even if the result is undecided, so that all reads from the disk begin now. */
static enum once_status partition_report(struct broker *b, struct partition *p,
                                         const struct once_request *r, struct bytes *out)
{
    struct slice ids = request_ids(r);
    struct txn_outcome_asker asker = question_asker(p, r->text);
    enum once_status status = ONCE_STATUS_KNOWN;
    for (uint32_t i = 0; i < ids.n / ID; i++) {
        const uint8_t *id = ids.p + (size_t)i * ID;
        int64_t offset = once_memory_find(b, p, id);
        if (offset == ONCE_MEMORY_PENDING || offset >= p->high_watermark) /* could still be lost */
            status = worse(status, ONCE_STATUS_NOT_NOW);
        if (offset < 0 || status != ONCE_STATUS_KNOWN)
            continue;
        enum txn_outcome outcome = once_memory_outcome(b, p, offset, &asker);
        if (outcome == TXN_OUTCOME_COUNTS) {
            add_entry(out, i, (uint64_t)offset);
            add_entry(out, i + ONCE_DIGEST_MARK, once_memory_digest(b, p, id));
        } else if (outcome != TXN_OUTCOME_ABORTED) {
            status = outcome == TXN_OUTCOME_OPEN ? ONCE_STATUS_OPEN : ONCE_STATUS_NOT_NOW;
        }
    }
    return status;
}

static bool partition_can_report(struct broker *b, struct partition *p)
{
    return p && p->lead && p->once && once_barrier_is_passed(p) &&
           once_memory_knows(b, p) == ONCE_KNOWS_ALL;
}

static enum once_status partition_respond(struct broker *b, struct topic_row *t, int32_t index,
                                          const struct once_request *r, struct bytes *out)
{
    struct partition *p = t->partition[index];
    if (partition_can_report(b, p))
        return partition_goes_first(p, r) ? ONCE_STATUS_NOT_NOW : partition_report(b, p, r, out);
    if (p && p->lead && !once_barrier_is_passed(p))
        once_barrier_append(b, p);
    if (!r->accepts_silent)
        return ONCE_STATUS_NOT_NOW;
    add_entry(out, ONCE_SILENT_MARK, (uint64_t)index);
    return ONCE_STATUS_KNOWN;
}

void once_serve_query(struct broker *b, const struct once_request *r, struct bytes *out)
{
    bool is_whole = r->text.n >= ONCE_QUERY_HEAD_BYTES && request_ids(r).n % ID == 0;
    struct topic_row *t = is_whole ? agreed_topic(b, r->text.p) : NULL;
    enum once_status status = t ? ONCE_STATUS_KNOWN : ONCE_STATUS_NOT_NOW;
    size_t start = out->n;
    bytes_add_u8(out, 0);
    for (int32_t i = 0; t && i < t->view->partitions_n; i++)
        if (t->view->partition[i].leader == b->config.node_id && i != request_partition(r))
            status = worse(status, partition_respond(b, t, i, r, out));
    if (status == ONCE_STATUS_KNOWN) /* the sender may now store the IDs */
        once_summary_add(b, t, request_partition(r), request_ids(r), r->uses_home);
    else
        out->n = start + 1;
    out->p[start] = (uint8_t)status;
}

static void reply(struct broker *b, struct peer_incoming *in, struct bytes *response)
{
    peer_reply(b, in, 0, bytes_slice(response));
    bytes_free(response);
}

void once_serve_one(struct broker *b, struct peer_incoming *in)
{
    struct bytes response = {0};
    once_serve_query(b, &(struct once_request){.text = in->payload}, &response);
    reply(b, in, &response);
}

void once_serve_queries(struct broker *b, struct peer_incoming *in)
{
    enum { PREFIX = ONCE_QUERY_PREFIX_BYTES };
    struct bytes response = {0};
    struct slice rest = in->payload;
    while (rest.n >= PREFIX && be32_get(rest.p) <= rest.n - PREFIX) {
        struct once_request r = {.text = slice_of(rest.p + PREFIX, be32_get(rest.p)),
                                 .uses_home = rest.p[4] != 0,
                                 .accepts_silent = true};
        size_t start = response.n;
        bytes_add_be32(&response, 0);
        once_serve_query(b, &r, &response);
        be32_put(response.p + start, (uint32_t)(response.n - start - 4));
        rest = slice_of(r.text.p + r.text.n, rest.n - PREFIX - r.text.n);
    }
    reply(b, in, &response);
}

/* ---- listing ---- */

/* A node that begins to list may have responded to these queries before it kept their IDs. */
static void partition_repeat_queries(struct partition *p)
{
    struct produce_part *part = p->admission.first;
    for (int i = 0; part && i < ONCE_QUERIES_AHEAD; i++, part = part->next)
        if (part->question)
            part->question->stands = false;
}

/* Appends IDs from the cursor on, and advances it. */
static enum once_page partition_list(struct broker *b, struct partition *p, uint8_t *cursor,
                                     struct bytes *out)
{
    static const uint8_t first[ONCE_CURSOR_BYTES];
    if (memcmp(cursor, first, sizeof first) == 0)
        partition_repeat_queries(p);
    switch (once_memory_list(b, p, cursor, out)) {
    case ONCE_LIST_MORE:
        return ONCE_PAGE_MORE;
    case ONCE_LIST_END:
        return ONCE_PAGE_LAST;
    case ONCE_LIST_LATER:
        return ONCE_PAGE_AGAIN;
    }
    UNREACHABLE();
}

void once_serve_page(struct broker *b, struct peer_incoming *in)
{
    const uint8_t *request = in->payload.p;
    struct topic_row *t =
        in->payload.n == ONCE_PAGE_REQUEST_BYTES ? agreed_topic(b, request) : NULL;
    struct partition *p = t ? t->partition[be32_get(request + 24)] : NULL;
    uint8_t head[ONCE_PAGE_HEAD_BYTES] = {ONCE_PAGE_UNAVAILABLE};
    struct bytes response = {0};
    bytes_add(&response, head, sizeof head);
    if (partition_can_report(b, p) && once_summary_is_checked(b, t) &&
        !view_history(t->view, p->index).refilling) {
        struct once_count count = once_memory_count(p);
        memcpy(head + 10, request + 28, ONCE_CURSOR_BYTES);
        head[0] = (uint8_t)partition_list(b, p, head + 10, &response);
        head[1] = count.omitted_n > 0 || once_summary_is_home_confirmed(p);
        be64_put(head + 2, count.listed_n);
        memcpy(response.p, head, sizeof head);
    }
    reply(b, in, &response);
}

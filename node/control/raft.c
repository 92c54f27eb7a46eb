/* The state machine under Raft, and Raft's messages over the link. Each message is preceded by who
 * sends it and for whom it is meant:
 *
 *   u64 sender's Raft id, u64 receiver's Raft id, u8 length and text of the sender's Raft address
 *
 * because the link knows nodes by their number, and a node whose folder was emptied has its number
 * still but is another server (a voter is never wiped and used again under its id). */
#include "control/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "control/audit_copies.h"
#include "raft/wire.h"

#include <raft.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    PREFIX_BYTES = 17,
    PUMP_CHUNKS = 8, /* in one turn of the loop */
    PUMP_MS = 2,
    /* Of entries since the last image, and rows that they wrote. A start applies them again, which
     * takes some 10 us a row: a change of all partitions is a short entry of many rows. An image of
     * ten thousand contracts takes 20 ms. */
    SNAPSHOT_BYTES = 2 << 20,
    SNAPSHOT_ROWS = 8192,
};

struct transfer {
    int32_t node; /* 0: free */
    uint64_t to_id;
    struct raft_wire_split split;
};

/* Snapshots on their way to and from peers. */
struct transfers {
    struct transfer out[RAFT_NODE_MEMBERS_MAX];
    uint64_t last; /* the number of the last one */
    struct raft_wire_assembler in;
    uint64_t image_rows; /* catalogue_rows_written at Raft's last snapshot */
};

/* ---- The state machine ---- */

/* One that starts beside others serves first: it has their entries of the meantime to apply, and
 * more will come. An image costs time for each partition, so with many of them it is due later. */
static bool image_is_due(const struct control *c)
{
    uint64_t half = (uint64_t)member_view(c->member)->partitions_n / 2;
    uint64_t rows = catalogue_rows_written(member_catalogue(c->member));
    return c->raft && (c->serving || member_view(c->member)->nodes_n < 2) &&
           rows - c->transfers->image_rows >= (half > SNAPSHOT_ROWS ? half : SNAPSHOT_ROWS);
}

static void on_apply(void *arg, uint64_t index, uint64_t term, struct slice entry)
{
    struct control *c = arg;
    control_step(c, &(struct member_event){
                        .kind = MEMBER_ON_ENTRY, .index = index, .term = term, .body = entry});
    control_turns(c);
    if (image_is_due(c))
        raft_node_snapshot_soon(c->raft);
}

/* An image holds whole changes; and with many parts on their way one is due soon anyway. */
static bool on_busy(void *arg)
{
    struct control *c = arg;
    return member_is_applying(c->member) || catalogue_staged(member_catalogue(c->member));
}

static void on_snapshot(void *arg, struct bytes *out)
{
    struct control *c = arg;
    uint64_t start_ns = thread_clock_ns();
    member_image(c->member, out);
    c->transfers->image_rows = catalogue_rows_written(member_catalogue(c->member));
    control_measure(c, start_ns);
}

/* The snapshot takes the place of entries that could write these records again. */
static int on_sync(void *arg, struct err *err)
{
    struct control *c = arg;
    int rc = auditlog_sync(&c->audit);
    rc = rc ? rc : copies_sync(c);
    return rc ? err_set(err, ERR_IO, "sync of the audit log failed: %s", strerror(-rc)) : 0;
}

static int on_restore(void *arg, struct slice image, struct err *err)
{
    return control_restore(arg, image, err);
}

static void on_state(void *arg, enum raft_node_state state, uint64_t term)
{
    struct control *c = arg;
    static const char *const name[] = {"follower", "leader", "ready"};
    log_event(LOG_INFO, "main", "raft state", LOG_T("state", name[state]), LOG_I("term", term));
    c->raft_state = state;
    if (!c->running || c->stopping)
        return; /* the first tick comes back */
    control_step(c, &(struct member_event){.kind = MEMBER_ON_RAFT});
    c->show = true;
}

static void on_fatal(void *arg, const char *why)
{
    struct control *c = arg;
    c->config.hooks.fatal(c->config.hooks.arg, why);
}

/* ---- What the core asks of Raft ---- */

/* Comes back with the outcome. */
struct asked {
    struct control *control;
    uint64_t id;
    enum member_event_kind kind;
};

static void outcome(const struct asked *a, enum member_outcome outcome, uint64_t index,
                    enum err_code code, const char *why)
{
    control_step(a->control, &(struct member_event){.kind = a->kind,
                                                    .id = a->id,
                                                    .outcome = outcome,
                                                    .index = index,
                                                    .code = code,
                                                    .why = why});
}

static enum member_outcome outcome_of(enum raft_node_outcome o)
{
    return o == RAFT_NODE_APPLIED       ? MEMBER_APPLIED
           : o == RAFT_NODE_NOT_APPLIED ? MEMBER_NOT_APPLIED
                                        : MEMBER_UNKNOWN;
}

static void on_proposed(void *arg, enum raft_node_outcome o, uint64_t index)
{
    struct asked *a = arg;
    a->control->raft_moves = true;
    outcome(a, outcome_of(o), index, ERR_OK, "");
    a->control->raft_moves = false;
    mem_free(a);
}

static void on_changed(void *arg, enum raft_node_outcome o, const char *text)
{
    struct asked *a = arg;
    a->control->raft_moves = true;
    outcome(a, outcome_of(o), 0, ERR_OK, text);
    a->control->raft_moves = false;
    mem_free(a);
}

static uint64_t voter_of_node(const struct control *c, int32_t node)
{
    for (size_t i = 0; node && i < c->raft_seen.servers_n; i++)
        if (c->raft_seen.server[i].node == node && c->raft_seen.server[i].votes)
            return c->raft_seen.server[i].raft_id;
    return 0;
}

void state_ask(struct control *c, struct member_effect *e)
{
    struct asked *a = MEM_NEW(struct asked);
    struct err err;
    int rc;
    *a = (struct asked){c, e->id,
                        e->kind == MEMBER_DO_PROPOSE ? MEMBER_ON_PROPOSED : MEMBER_ON_CHANGED};
    if (!c->raft)
        rc = err_set(&err, ERR_UNAVAILABLE, "the node is stopping");
    else if (e->kind == MEMBER_DO_PROPOSE)
        rc = raft_node_propose(c->raft, bytes_slice(&e->body), on_proposed, a, &err);
    else if (e->kind == MEMBER_DO_ADD)
        rc = raft_node_add(c->raft, e->raft_id, bytes_cstr(&e->text), on_changed, a, &err);
    else if (e->kind == MEMBER_DO_REMOVE)
        rc = raft_node_remove(c->raft, e->raft_id, on_changed, a, &err);
    else
        rc = raft_node_transfer(c->raft, voter_of_node(c, e->node), on_changed, a, &err);
    if (rc == 0)
        return;
    /* Leadership went after the core had spoken: it hears so, and nothing is lost. */
    bool moved = e->kind == MEMBER_DO_PROPOSE && (!c->raft || !raft_node_ready(c->raft));
    outcome(a, moved ? MEMBER_NOT_APPLIED : MEMBER_REFUSED, 0, err.code, err.msg);
    mem_free(a);
}

/* ---- Messages out ---- */

static void put_prefix(const struct control *c, uint64_t to_id, struct bytes *out)
{
    size_t n = strlen(c->raft_address);
    bytes_add_be64(out, c->config.bundle->raft_id);
    bytes_add_be64(out, to_id);
    bytes_add_u8(out, (uint8_t)n);
    bytes_add(out, c->raft_address, n);
}

/* false: the lane is full, the rest comes later. */
static bool pump_one(struct control *c, struct transfer *t)
{
    struct bytes body = {0};
    bool sent = true;
    for (int i = 0; sent && i < PUMP_CHUNKS && !raft_wire_split_done(&t->split); i++) {
        bytes_clear(&body);
        put_prefix(c, t->to_id, &body);
        raft_wire_split_chunk(&t->split, &body);
        sent = link_send(c->link, t->node, LINK_BULK, LINK_RAFT_CHUNK, bytes_slice(&body));
        if (sent)
            raft_wire_split_advance(&t->split);
    }
    bytes_free(&body);
    return sent;
}

static void transfer_end(struct transfer *t)
{
    raft_wire_split_free(&t->split);
    *t = (struct transfer){0};
}

static void pump(struct control *c)
{
    bool more = false;
    for (size_t i = 0; i < RAFT_NODE_MEMBERS_MAX; i++) {
        struct transfer *t = &c->transfers->out[i];
        if (!t->node)
            continue;
        if (!c->link || !link_connected(c->link, t->node)) {
            transfer_end(t); /* Raft begins anew when the peer is back */
            continue;
        }
        pump_one(c, t);
        if (raft_wire_split_done(&t->split))
            transfer_end(t);
        else
            more = true;
    }
    if (!more)
        uv_timer_stop(&c->pump);
}

void state_tick(struct control *c, int64_t now_ms)
{
    raft_wire_assembler_expire(&c->transfers->in, (uint64_t)now_ms);
}

void state_free(struct control *c)
{
    if (!c->transfers)
        return;
    for (size_t i = 0; i < RAFT_NODE_MEMBERS_MAX; i++)
        if (c->transfers->out[i].node)
            transfer_end(&c->transfers->out[i]);
    raft_wire_assembler_free(&c->transfers->in);
    mem_free(c->transfers);
}

static void on_pump(uv_timer_t *t)
{
    pump(t->data);
}

static void send_snapshot(struct control *c, int32_t node, uint64_t to_id,
                          const struct raft_message *m)
{
    struct transfer *slot = NULL;
    for (size_t i = 0; i < RAFT_NODE_MEMBERS_MAX; i++) {
        if (c->transfers->out[i].node == node)
            return; /* the one before is on its way: Raft sends again if it must */
        if (!c->transfers->out[i].node && !slot)
            slot = &c->transfers->out[i];
    }
    uint64_t id = (uint64_t)thread_wall_ms() * 1000;
    c->transfers->last = id > c->transfers->last ? id : c->transfers->last + 1;
    if (!slot || !raft_wire_split_begin(&slot->split, m, c->transfers->last, 0)) {
        log_event(LOG_ERROR, "main", "a snapshot cannot be sent", LOG_I("to", node),
                  LOG_T("why", slot ? "it is too large" : "too many are under way"));
        return;
    }
    slot->node = node;
    slot->to_id = to_id;
    if (!uv_is_active((uv_handle_t *)&c->pump) && !c->stopping)
        uv_timer_start(&c->pump, on_pump, PUMP_MS, PUMP_MS);
}

static void on_send(void *arg, uint64_t to_id, const char *to_address, const struct raft_message *m)
{
    struct control *c = arg;
    int32_t node = member_node_of(c->member, to_id, to_address);
    if (!c->link || node < 0 || !peer_is_supported(c, node))
        return;
    if (raft_wire_is_bulk(m)) {
        send_snapshot(c, node, to_id, m);
        return;
    }
    struct bytes body = {0};
    put_prefix(c, to_id, &body);
    if (raft_wire_encode(m, &body))
        link_send(c->link, node, LINK_FAST, LINK_RAFT, bytes_slice(&body));
    bytes_free(&body);
}

/* ---- Messages in ---- */

/* Raft stores a new term or a vote before it returns. On a stuck disk that would stop this thread,
 * and the node would not learn that its leaderships have moved. Raft tolerates lost messages. */
static bool would_wait_for_disk(struct control *c, const struct raft_message *m)
{
    uint64_t term;
    if (!fitness_is_disk_stuck(c))
        return false;
    if (m->type == RAFT_IO_APPEND_ENTRIES)
        term = m->append_entries.term;
    else if (m->type == RAFT_IO_APPEND_ENTRIES_RESULT)
        term = m->append_entries_result.term;
    else
        return true;
    if (term <= raft_node_position(c->raft).term)
        return false;
    c->raft_missed_term = term;
    return true;
}

void state_message(struct control *c, int32_t from, struct slice body, bool chunk)
{
    if (!c->raft || body.n < PREFIX_BYTES || body.n < PREFIX_BYTES + (size_t)body.p[16])
        return;
    uint64_t from_id = be64_get(body.p), to_id = be64_get(body.p + 8);
    char address[256];
    size_t n = body.p[16];
    memcpy(address, body.p + PREFIX_BYTES, n);
    address[n] = 0;
    if (to_id != c->config.bundle->raft_id)
        return; /* for an earlier folder of this node */
    int32_t known = member_node_of(c->member, from_id, NULL);
    if (known >= 0 && known != from)
        return; /* not its own id */
    struct slice rest = slice_of(body.p + PREFIX_BYTES + n, body.n - PREFIX_BYTES - n);
    struct raft_message m;
    struct err err;
    int rc = chunk ? raft_wire_assemble(&c->transfers->in, from_id, rest,
                                        (uint64_t)thread_boot_ms(), &m, &err)
                   : raft_wire_decode(rest, &m, &err);
    if (rc < 0)
        log_event(LOG_WARN, "main", "raft message refused", LOG_I("from", from),
                  LOG_T("why", err.msg));
    if (rc < 0 || (chunk && rc == 0))
        return;
    if (would_wait_for_disk(c, &m)) {
        raft_wire_release(&m);
        return;
    }
    m.server_id = from_id;
    m.server_address = address;
    raft_node_receive(c->raft, &m);
}

/* ---- Open ---- */

int state_open(struct control *c, struct err *err)
{
    c->transfers = MEM_NEW(struct transfers);
    const struct link_bundle *b = c->config.bundle;
    struct raft_node_voter voter[LINK_VOTERS_MAX];
    char address[LINK_VOTERS_MAX][300];
    char folder[4200];
    size_t n = b->voters_n > 1 ? b->voters_n : 0;
    snprintf(folder, sizeof folder, "%s/raft", c->config.data);
    for (size_t i = 0; i < n; i++) {
        snprintf(address[i], sizeof address[i], "%d@%s", b->voter[i].node_id, b->voter[i].address);
        voter[i] = (struct raft_node_voter){b->voter[i].raft_id, address[i]};
        if (b->voter[i].node_id == b->identity.node_id)
            snprintf(c->raft_address, sizeof c->raft_address, "%s", address[i]);
    }
    struct raft_node_config config = {
        .folder = folder,
        .raft_id = b->raft_id,
        .address = c->raft_address,
        .voters = voter,
        .voters_n = n,
        .dormant = b->voters_n == 0,
        .options = {.election_timeout_ms = (unsigned)c->config.election_ms,
                    .snapshot_bytes = SNAPSHOT_BYTES},
        .fsm = {.arg = c,
                .apply = on_apply,
                .busy = on_busy,
                .snapshot = on_snapshot,
                .sync = on_sync,
                .restore = on_restore},
        .transport = {.arg = c, .send = on_send},
        .arg = c,
        .state = on_state,
        .fatal = on_fatal,
    };
    int rc = raft_node_start(&c->raft, &c->loop, &config, err);
    if (!rc)
        c->raft_state = raft_node_state(c->raft);
    return rc;
}

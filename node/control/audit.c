/* Audit records that this node has not written itself, because a snapshot took the place of their
 * entries: fetched from another node, checked against the chain, appended. Until the file is whole
 * again, new records are not written either: they come the same way.
 *
 *   question  u64 number of the first record wanted
 *   answer    the lines from there, each with its newline, at most AUDIT_ANSWER_BYTES */
#include "control/internal.h"

#include "auditstore/audit_sites.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

#include <unistd.h>

enum {
    AUDIT_ANSWER_BYTES = 1 << 20,
    AUDIT_CALL_MS = 5000,
    AUDIT_PAUSE_MS = 500,
    AUDIT_SETTLED_MS = 10000,
};

struct auditing {
    bool asking; /* for records that a snapshot skipped */
    int64_t again_ms, filled_ms;
    size_t turn;
    atomic_bool is_posted; /* a write has been posted and has not begun */
};

/* ---- Writing ---- */

static void task_write(void *arg)
{
    struct control *c = arg;
    c->auditing->is_posted = false;
    auditlog_write(&c->audit);
}

/* Heartbeats must not wait for the disk. The background thread also reads the file, and runs its
 * tasks in order, so a query that follows a change finds the change's record. */
static void write_soon(struct control *c)
{
    if (!c->audit.deferred)
        auditlog_write(&c->audit);
    else if (!atomic_exchange(&c->auditing->is_posted, true) &&
             !c->config.hooks.background(c->config.hooks.arg, task_write, c))
        task_write(c);
}

/* If earlier records are missing or too many are waiting, audit_tick fetches them later, including
 * this one. */
void audit_record(struct control *c, uint64_t seq, struct slice line)
{
    if (c->link && (seq > c->audit.last_seq + 1 ||
                    auditlog_waiting_bytes(&c->audit) >= AUDITLOG_WAITING_MAX_BYTES))
        return;
    auditlog_append(&c->audit, seq, line);
    if (c->audit.deferred)
        write_soon(c);
}

/* ---- Answering: the file is read on a thread that may wait ---- */

struct range {
    struct control *control;
    struct link_answer *to;
    int dir_fd;
    char site[AUDIT_COPY_NAME_SIZE]; /* of a copy, or empty */
    uint64_t from;
    struct bytes lines;
};

static void give_range(struct control *c, void *arg)
{
    struct range *r = arg;
    if (c->link)
        link_answer(c->link, r->to, ERR_OK, bytes_slice(&r->lines));
    bytes_free(&r->lines);
    mem_free(r);
}

static void task_read(void *arg)
{
    struct range *r = arg;
    struct err err;
    int fd = *r->site ? audit_site_open(r->dir_fd, r->site, &err) : r->dir_fd;
    if (fd < 0 || auditlog_range(fd, r->from, AUDIT_ANSWER_BYTES, &r->lines, &err))
        log_event(LOG_WARN, "main", "audit records cannot be read", LOG_T("why", err.msg));
    if (*r->site && fd >= 0)
        close(fd);
    control_task(r->control, give_range, r);
}

void audit_asked(struct control *c, struct slice body, struct link_answer *to)
{
    struct range *r = MEM_NEW(struct range);
    *r = (struct range){.control = c, .to = to, .dir_fd = c->config.dir_fd};
    struct audit_copies all;
    view_audit_copies(member_view(c->member), &all);
    const struct audit_copy *copy =
        body.n > 8 ? audit_copies_find(&all, slice_from(body, 8)) : NULL;
    if (copy)
        memcpy(r->site, copy->name, sizeof r->site);
    if (body.n == 8 || copy) {
        r->from = be64_get(body.p);
        if (c->config.hooks.background(c->config.hooks.arg, task_read, r))
            return;
    }
    mem_free(r);
    link_answer(c->link, to, body.n == 8 ? ERR_UNAVAILABLE : ERR_INVALID,
                SLICE_LIT("no audit records now"));
}

/* ---- Asking ---- */

static void take_lines(struct control *c, struct slice body)
{
    struct audit_head head = catalogue_audit_head(member_catalogue(c->member));
    while (body.n && c->audit.last_seq < head.seq) {
        const uint8_t *nl = memchr(body.p, '\n', body.n);
        if (!nl)
            return;
        struct slice line = slice_of(body.p, (size_t)(nl - body.p));
        struct err err;
        if (auditlog_fill(&c->audit, line, &err)) {
            log_event(LOG_WARN, "main", "an audit record of another node is refused",
                      LOG_I("seq", c->audit.last_seq + 1), LOG_T("why", err.msg));
            return; /* the next node is asked */
        }
        body = slice_of(nl + 1, body.n - line.n - 1);
    }
    if (c->audit.last_seq == head.seq)
        log_event(LOG_INFO, "main", "audit records fetched from another node",
                  LOG_I("seq", head.seq));
}

static void on_lines(void *arg, enum err_code code, struct slice body)
{
    struct control *c = arg;
    c->auditing->asking = false;
    c->auditing->again_ms = thread_boot_ms() + (code == ERR_OK && body.n ? 0 : AUDIT_PAUSE_MS);
    c->auditing->filled_ms = thread_boot_ms();
    if (c->stopping || code != ERR_OK)
        return;
    take_lines(c, body);
    write_soon(c);
}

/* Another node than the one before, when that had nothing. */
int32_t audit_next_node(struct control *c, size_t *turn)
{
    const struct view *view = member_view(c->member);
    for (size_t i = 0; i < view->nodes_n; i++) {
        *turn = (*turn + 1) % view->nodes_n;
        const struct view_node *n = &view->node[*turn];
        if (n->id != control_self(c) && !view_node_is_gone(n) && link_connected(c->link, n->id))
            return n->id;
    }
    return -1;
}

/* Whether the file was shorter than the catalogue's chain a moment ago, because records are being
 * fetched or wait for room on the disk: who compared them then was not wrong, but nothing is
 * damaged. */
static bool is_filling(const struct control *c)
{
    bool behind = c->audit.last_seq < catalogue_audit_head(member_catalogue(c->member)).seq;
    return c->audit.failing || (c->link && behind) ||
           (c->auditing->filled_ms && thread_boot_ms() - c->auditing->filled_ms < AUDIT_SETTLED_MS);
}

void audit_damaged(struct control *c)
{
    if (!is_filling(c))
        auditlog_mark_damaged(&c->audit, c->audit.last_seq,
                              "its chain does not match the catalogue's");
    c->show = true;
}

/* At the end of a start: what was applied again has filled the end, the rest must be there. What is
 * missing is fetched where there are other nodes. */
void audit_check_end(struct control *c)
{
    uint64_t seq = catalogue_audit_head(member_catalogue(c->member)).seq;
    if (c->audit.last_seq > seq || (!c->link && c->audit.last_seq != seq))
        auditlog_mark_damaged(&c->audit, c->audit.last_seq,
                              "it does not end where the catalogue says");
}

void audit_tick(struct control *c, int64_t now_ms)
{
    struct audit_head head = catalogue_audit_head(member_catalogue(c->member));
    c->audit.deferred = c->link != NULL; /* from the first tick on */
    if (c->audit.failing && now_ms >= c->auditing->again_ms) {
        c->auditing->again_ms = now_ms + AUDIT_PAUSE_MS;
        c->auditing->filled_ms = now_ms;
        write_soon(c);
    }
    if (c->audit.last_seq >= head.seq || c->audit.damaged || c->auditing->asking || c->stopping ||
        !c->link || now_ms < c->auditing->again_ms || auditlog_waiting_bytes(&c->audit))
        return; /* what is fetched goes behind what waits */
    int32_t node = audit_next_node(c, &c->auditing->turn);
    if (node < 0)
        return;
    struct bytes body = {0};
    bytes_add_be64(&body, c->audit.last_seq + 1);
    c->auditing->asking = true;
    link_call(c->link, node, LINK_BULK, LINK_AUDIT, bytes_slice(&body), AUDIT_CALL_MS, on_lines, c);
    bytes_free(&body);
}

int audit_open(struct control *c, struct err *err)
{
    c->auditing = MEM_NEW(struct auditing);
    return auditlog_open(&c->audit, c->config.dir_fd, err);
}

void audit_free(struct control *c)
{
    auditlog_close(&c->audit);
    mem_free(c->auditing);
}

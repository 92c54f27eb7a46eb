/* Lines that this node has missed are fetched from the others with LINK_AUDIT. The copy's name
 * follows the number in that question. */
#include "control/audit_copies.h"

#include "audit/lines.h"
#include "auditstore/audit_sites.h"
#include "base/log.h"
#include "base/mem.h"

#include <stdio.h>

enum { COPY_CALL_MS = 5000, COPY_PAUSE_MS = 500, COPY_STUCK_MS = 30000 };

struct copy_file {
    struct auditlog log;
    int data_fd;
    struct audit_copy checked;        /* its head is set once, for the verification after a start */
    atomic_bool is_posted, is_linked; /* a write is waiting; the directories are synced */
};

struct copy_files {
    struct copy_file *_Atomic file[AUDIT_COPIES_MAX]; /* as in the catalogue; NULL: not open */
    struct copy_file *asking;                         /* NULL: no call is pending */
    size_t turn;
    int64_t again_ms;
    int64_t behind_since_ms; /* without progress; 0: all files are complete */
};

void copies_open(struct control *c)
{
    c->copies = MEM_NEW(struct copy_files);
}

void copies_free(struct control *c)
{
    for (size_t i = 0; i < AUDIT_COPIES_MAX; i++) {
        struct copy_file *f = c->copies->file[i];
        if (f)
            auditlog_close(&f->log);
        mem_free(f);
    }
    mem_free(c->copies);
}

static bool in_background(struct control *c, void (*task)(void *arg), void *arg)
{
    return c->config.hooks.background(c->config.hooks.arg, task, arg);
}

/* ---- Writing ---- */

/* NULL: it cannot be created now, as on a full disk. */
static struct copy_file *file_of(struct control *c, const struct audit_copies *all, size_t i)
{
    struct err err;
    if (c->copies->file[i])
        return c->copies->file[i];
    struct copy_file *f = MEM_NEW(struct copy_file);
    if (audit_site_create(c->config.dir_fd, all->copy[i].name, &f->log, &err) != 0) {
        mem_free(f);
        return NULL;
    }
    f->log.deferred = true;
    f->data_fd = c->config.dir_fd;
    memcpy(f->checked.name, all->copy[i].name, sizeof f->checked.name);
    c->copies->file[i] = f;
    return f;
}

static void task_write_copy(void *arg)
{
    struct copy_file *f = arg;
    f->is_posted = false;
    (void)auditlog_write(&f->log);
}

static void write_copy(struct control *c, struct copy_file *f)
{
    if (!c->audit.deferred ||
        (!atomic_exchange(&f->is_posted, true) && !in_background(c, task_write_copy, f)))
        task_write_copy(f);
}

/* Appends those lines that continue the file's chain. */
static void add_lines(struct control *c, struct copy_file *f, uint64_t seq, struct slice lines)
{
    struct slice line;
    struct err err;
    for (; seq <= f->log.last_seq + 1 && audit_take_line(&lines, &line); seq++)
        if (seq > f->log.last_seq)
            (void)auditlog_fill(&f->log, line, &err);
    write_copy(c, f);
}

void copies_record(struct control *c, struct slice packed)
{
    struct audit_copies all;
    struct audit_page page;
    catalogue_audit_copies(member_catalogue(c->member), &all);
    if (!audit_page_unpack(packed, &page) || page.copy >= all.n)
        return;
    struct copy_file *f = file_of(c, &all, page.copy);
    if (f && (!c->link || auditlog_waiting_bytes(&f->log) < AUDITLOG_WAITING_MAX_BYTES))
        add_lines(c, f, page.first_seq, page.lines);
}

int copies_sync(struct control *c)
{
    int rc = 0;
    for (size_t i = 0; i < AUDIT_COPIES_MAX && rc == 0; i++) {
        struct copy_file *f = c->copies->file[i];
        if (f && !f->is_linked)
            f->is_linked = audit_site_sync_directories(f->data_fd, f->checked.name) == 0;
        rc = f ? auditlog_sync(&f->log) : 0;
    }
    return rc;
}

/* ---- Missing and damaged lines ---- */

static void on_copy_lines(void *arg, enum err_code code, struct slice body)
{
    struct control *c = arg;
    struct copy_file *f = c->copies->asking;
    uint64_t before = f->log.last_seq;
    c->copies->asking = NULL;
    if (!c->stopping && code == ERR_OK)
        add_lines(c, f, before + 1, body);
    if (f->log.last_seq > before)
        c->copies->again_ms = c->copies->behind_since_ms = 0;
}

static void fetch_lines(struct control *c, struct copy_file *f)
{
    struct bytes body = {0};
    if (!c->link || c->copies->asking || auditlog_waiting_bytes(&f->log) > 0)
        return;
    int32_t node = audit_next_node(c, &c->copies->turn);
    if (node < 0)
        return;
    bytes_add_be64(&body, f->log.last_seq + 1);
    bytes_add_str(&body, f->checked.name);
    c->copies->asking = f;
    link_call(c->link, node, LINK_BULK, LINK_AUDIT, bytes_slice(&body), COPY_CALL_MS, on_copy_lines,
              c);
    bytes_free(&body);
}

static void task_verify_copy(void *arg)
{
    struct copy_file *f = arg;
    struct bytes verdict = {0};
    if (auditlog_write(&f->log) == 0 && !audit_site_verify(f->data_fd, &f->checked, &verdict)) {
        f->log.damaged = true;
        log_event(LOG_ERROR, "main", "the copy of a site's audit log is damaged",
                  LOG_T("site", f->checked.name), LOG_T("do", "run writ audit verify"));
    }
    bytes_free(&verdict);
}

void copies_tick(struct control *c, int64_t now_ms)
{
    struct copy_files *files = c->copies;
    struct audit_copies all;
    bool is_behind = false;
    if (c->stopping || now_ms < files->again_ms)
        return;
    files->again_ms = now_ms + COPY_PAUSE_MS;
    view_audit_copies(member_view(c->member), &all);
    for (size_t i = all.n; i-- > 0;) {
        struct copy_file *f = file_of(c, &all, i);
        is_behind |= !f || f->log.last_seq < all.copy[i].head.seq;
        if (f && f->log.failing) {
            write_copy(c, f);
        } else if (f && f->log.last_seq < all.copy[i].head.seq) {
            fetch_lines(c, f);
        } else if (f && f->checked.head.seq == 0) {
            f->checked.head = all.copy[i].head;
            if (!in_background(c, task_verify_copy, f))
                f->checked.head.seq = 0;
        }
    }
    if (!is_behind || files->behind_since_ms == 0)
        files->behind_since_ms = is_behind ? now_ms : 0;
}

bool copies_are_damaged(const struct control *c)
{
    int64_t since_ms = c->copies->behind_since_ms;
    for (size_t i = 0; i < AUDIT_COPIES_MAX; i++) {
        const struct copy_file *f = c->copies->file[i];
        if (f && f->log.damaged)
            return true;
    }
    return since_ms > 0 && thread_boot_ms() - since_ms > COPY_STUCK_MS;
}

/* ---- Pages for a standby ---- */

struct page_read {
    struct control *control;
    struct call *call;
    struct audit_offer offer;
    struct bytes page;
    struct err err;
};

static void give_page(struct control *c, void *arg)
{
    struct page_read *r = arg;
    struct result *result = MEM_NEW(struct result);
    (void)c;
    *result =
        (struct result){.request_id = r->call->request->id, .code = r->err.code, .body = r->page};
    (void)snprintf(result->message, sizeof result->message, "%.500s", r->err.msg);
    r->call->answer(r->call->arg, result);
    request_free(r->call->request);
    mem_free(r->call);
    mem_free(r);
}

static void task_read_page(void *arg)
{
    struct page_read *r = arg;
    if (audit_sites_page(&r->offer, r->call->request->name, &r->page, &r->err) == 0)
        r->err = (struct err){0};
    control_task(r->control, give_page, r);
}

void copies_read_page(struct control *c, struct call *call)
{
    const struct view *v = member_view(c->member);
    struct page_read *r = MEM_NEW(struct page_read);
    r->control = c;
    r->call = call;
    r->offer.data_fd = c->config.dir_fd;
    r->offer.own.head.seq = v->version;
    (void)snprintf(r->offer.own.cluster_id, sizeof r->offer.own.cluster_id, "%.*s",
                   SLICE_FMT(v->cluster_id));
    view_audit_copies(v, &r->offer.copies);
    if (!c->stopping && in_background(c, task_read_page, r))
        return;
    (void)err_set(&r->err, ERR_UNAVAILABLE, "the node is busy or stopping");
    give_page(c, r);
}

#include "auditstore/audit_sites.h"

#include "audit/lines.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SITE_PATH_SIZE = AUDIT_COPY_NAME_SIZE + 32,
    CLOCK_SKEW_MS = 1000, /* an entry has the time of the node that requested the change */
};

static int open_below(int data_fd, const char *name, const char *below)
{
    char path[SITE_PATH_SIZE];
    (void)snprintf(path, sizeof path, AUDIT_SITES_PATH "/%s/%s", name, below);
    return openat(data_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int audit_site_open(int data_fd, const char *name, struct err *err)
{
    int fd = open_below(data_fd, name, ".");
    if (fd < 0)
        (void)err_set(err, ERR_UNAVAILABLE, "cannot open " AUDIT_SITES_PATH "/%s on this node: %s",
                      name, strerror(errno));
    return fd;
}

int audit_site_create(int data_fd, const char *name, struct auditlog *out, struct err *err)
{
    char path[SITE_PATH_SIZE];
    (void)snprintf(path, sizeof path, AUDIT_SITES_PATH "/%s", name);
    if ((mkdirat(data_fd, AUDIT_SITES_PATH, 0750) < 0 && errno != EEXIST) ||
        (mkdirat(data_fd, path, 0750) < 0 && errno != EEXIST))
        return err_set(err, ERR_IO, "cannot create %s: %s", path, strerror(errno));
    int fd = audit_site_open(data_fd, name, err);
    if (fd < 0)
        return ERR_UNAVAILABLE;
    int rc = auditlog_open(out, fd, err);
    close(fd);
    return rc;
}

int audit_site_sync_directories(int data_fd, const char *name)
{
    static const char *const below[] = {"audit", ".", "..", "../.."};
    int rc = 0;
    for (size_t i = 0; i < sizeof below / sizeof *below && rc == 0; i++) {
        int fd = open_below(data_fd, name, below[i]);
        rc = fd < 0 || fsync(fd) < 0 ? -errno : 0;
        if (fd >= 0)
            close(fd);
    }
    return rc;
}

bool audit_site_verify(int data_fd, const struct audit_copy *copy, struct bytes *verdict)
{
    struct err err;
    bool ok = false;
    int fd = audit_site_open(data_fd, copy->name, &err);
    if (fd < 0 || auditlog_verify(fd, &copy->head, &ok, verdict, &err) != 0) {
        struct json_writer w;
        json_writer_init(&w, verdict);
        json_begin_object(&w);
        json_member_bool(&w, "ok", false);
        json_member_cstr(&w, "error", err.msg);
        json_end_object(&w);
    }
    if (fd >= 0)
        close(fd);
    return ok;
}

/* ---- Pages ---- */

static int read_head(int dir_fd, uint64_t seq, struct audit_head *head, int64_t *time_ms,
                     struct err *err)
{
    struct bytes line = {0};
    int rc = auditlog_range(dir_fd, seq, 1, &line, err);
    if (rc == 0 && (!audit_line_head(bytes_slice(&line), head, time_ms) || head->seq != seq))
        rc = err_set(err, ERR_UNAVAILABLE, "a node's audit log lacks entry %llu",
                     (unsigned long long)seq);
    bytes_free(&line);
    return rc;
}

/* Finds the longest copy that the log continues, or else a new one. A copy that is longer than the
 * log cannot be compared. Unless the log has a later entry, this node is only behind. */
static int locate_page(int dir_fd, const struct audit_copy *log, const struct audit_copies *has,
                       struct audit_page *page, struct err *err)
{
    *page = (struct audit_page){has->n, slice_str(log->cluster_id), 1, SLICE_NULL};
    for (size_t i = 0; i < has->n; i++) {
        const struct audit_copy *copy = &has->copy[i];
        bool is_longer = copy->head.seq > log->head.seq;
        struct audit_head here = {0};
        int64_t time_ms = 0;
        if (strcmp(copy->cluster_id, log->cluster_id) != 0 || copy->head.seq < page->first_seq)
            continue;
        int rc =
            read_head(dir_fd, is_longer ? log->head.seq : copy->head.seq, &here, &time_ms, err);
        if (rc != 0)
            return rc;
        if (is_longer ? time_ms - CLOCK_SKEW_MS > copy->time_ms
                      : memcmp(here.hash, copy->head.hash, sizeof here.hash) != 0)
            continue;
        page->copy = i;
        page->first_seq = here.seq + 1;
    }
    return 0;
}

static int read_page(int dir_fd, const struct audit_copy *log, const struct audit_copies *has,
                     struct bytes *out, struct err *err)
{
    struct audit_page page;
    struct bytes lines = {0};
    int rc = locate_page(dir_fd, log, has, &page, err);
    if (rc != 0 || page.first_seq > log->head.seq)
        return rc;
    rc = auditlog_range(dir_fd, page.first_seq, AUDIT_PAGE_BYTES, &lines, err);
    if (rc == 0 && lines.n == 0)
        rc = err_set(err, ERR_UNAVAILABLE, "a node's audit log lacks entry %llu",
                     (unsigned long long)page.first_seq);
    page.lines = bytes_slice(&lines);
    if (rc == 0)
        audit_page_pack(&page, out);
    bytes_free(&lines);
    return rc;
}

/* The logs of earlier sites come first, because a switchover waits only for the last one. */
int audit_sites_page(const struct audit_offer *offer, struct slice cursor, struct bytes *out,
                     struct err *err)
{
    struct audit_copies has;
    struct slice asker;
    int earlier = 0;
    if (!audit_cursor_unpack(cursor, &asker, &has))
        return err_set(err, ERR_INVALID, "the cursor is malformed");
    for (size_t i = 0; i < offer->copies.n && out->n == 0; i++) {
        const struct audit_copy *log = &offer->copies.copy[i];
        if (slice_eq_str(asker, log->cluster_id))
            continue;
        int fd = audit_site_open(offer->data_fd, log->name, err);
        if (fd < 0 || read_page(fd, log, &has, out, err) != 0)
            earlier = err_wrap(err, "site %s", log->name);
        if (fd >= 0)
            close(fd);
    }
    int rc = out->n > 0 ? 0 : read_page(offer->data_fd, &offer->own, &has, out, err);
    return rc != 0 || out->n > 0 ? rc : earlier;
}

#include "commands/recover/rewrite.h"

#include "base/mem.h"
#include "commands/recover/install.h"
#include "commands/recover/salvage.h"
#include "member/member.h"
#include "raft/offline.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define AUDIT_FILE "audit/audit.log"

enum { TERM_GAP = 1000 }; /* skips terms that the lost nodes may have used */

static int decide(struct remains *r, const struct recovery *plan, const char *reason,
                  struct err *err)
{
    struct request *request = request_new(REQUEST_RECOVER);
    const struct passwd *user = getpwuid(getuid());
    request->principal =
        slice_str(user ? arena_printf(&request->arena, "local:%s", user->pw_name)
                       : arena_printf(&request->arena, "local:%u", (unsigned)getuid()));
    request->reason = reason ? slice_str(reason) : SLICE_NULL;
    request->now_ms = thread_wall_ms();
    randombytes_buf(request->random, sizeof request->random);
    int rc = recover_catalogue(r->catalogue, plan, request, &r->audit, err);
    request_free(request);
    return rc;
}

static int write_raft(const struct remains *r, bool first, const char *stage, struct err *err)
{
    const struct view_node *own = view_node_by_id(r->view, r->self.id);
    char folder[PATH_MAX + 64], address[RAFT_NODE_ADDRESS_MAX + 1];
    struct bytes image = {0};
    (void)snprintf(folder, sizeof folder, "%s/raft", stage);
    (void)snprintf(address, sizeof address, "%d@%.*s", r->self.id,
                   SLICE_FMT(own ? own->peer_address : SLICE_LIT("")));
    if (first)
        member_image_of(r->catalogue, &image);
    const struct raft_offline_start start = {.raft_id = r->bundle.raft_id,
                                             .address = address,
                                             .term = r->term + TERM_GAP,
                                             .index = catalogue_applied_index(r->catalogue),
                                             .image = bytes_slice(&image)};
    int rc = raft_offline_write(folder, &start, err);
    bytes_free(&image);
    return rc;
}

/* The old file may be ahead of the catalogue, with changes that reached this node but not its
 * Raft log. Copy only the part that the snapshot covers; the rest was regenerated from the log
 * entries. */
static bool copy_audit(const struct remains *r, FILE *out)
{
    static const char prefix[] = "{\"seq\":";
    char path[PATH_MAX + 32], *line = NULL;
    size_t cap = 0;
    (void)snprintf(path, sizeof path, "%s/" AUDIT_FILE, r->shadow.data);
    FILE *in = fopen(path, "re");
    bool ok = in || errno == ENOENT;
    for (ssize_t n; ok && in && (n = getline(&line, &cap, in)) > 0 && line[n - 1] == '\n';) {
        if (!strncmp(line, prefix, sizeof prefix - 1) &&
            strtoull(line + sizeof prefix - 1, NULL, 10) >= r->audit_from)
            break;
        ok = fwrite(line, 1, (size_t)n, out) == (size_t)n;
    }
    ok = ok && !(in && ferror(in));
    free(line);
    if (in)
        (void)fclose(in);
    return ok && fwrite(r->audit.p, 1, r->audit.n, out) == r->audit.n;
}

static int write_audit(const struct remains *r, bool first, int stage_fd, struct err *err)
{
    int fd = mkdirat(stage_fd, "audit", 0750) < 0
                 ? -1
                 : openat(stage_fd, AUDIT_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    FILE *out = fd < 0 ? NULL : fdopen(fd, "w");
    bool ok = out && (!first || copy_audit(r, out)) && fflush(out) == 0 && fsync(fd) == 0;
    int rc = ok ? 0 : err_set(err, ERR_IO, "cannot copy " AUDIT_FILE ": %s", strerror(errno));
    if (out)
        (void)fclose(out);
    return rc;
}

static void add_peer(struct cluster_peers *peers, const struct view_node *n)
{
    for (size_t i = 0; i < peers->n; i++)
        if (peers->peer[i].node_id == n->id)
            return;
    if (view_node_is_gone(n) || !n->peer_address.n || peers->n == CLUSTER_PEERS_MAX)
        return;
    struct cluster_peer *p = &peers->peer[peers->n++];
    *p = (struct cluster_peer){
        .node_id = n->id, .incarnation = n->incarnation, .raft_id = n->raft_id};
    (void)snprintf(p->address, sizeof p->address, "%.*s", SLICE_FMT(n->peer_address));
    memcpy(p->link_public, n->link_key, sizeof p->link_public);
}

/* A lost node's key becomes a former key, so that the node is rejected as removed right from
 * startup. The initial voters are cleared from the bundle, because they would otherwise be
 * accepted until the catalogue is available. */
static int write_identity(struct remains *r, const struct recovery *plan, int stage_fd,
                          struct err *err)
{
    struct cluster_peers *peers = MEM_NEW(struct cluster_peers);
    int old_fd = open(r->shadow.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (old_fd >= 0 && !plan->read_only)
        peers_file_load(old_fd, peers);
    for (size_t i = 0; i < r->view->nodes_n && !plan->read_only; i++)
        add_peer(peers, &r->view->node[i]);
    peers->version = 0;
    for (struct cluster_peer *p = peers->peer; p < peers->peer + peers->n; p++) {
        if (recover_survives(plan, p->node_id) || sodium_is_zero(p->link_public, LINK_KEY_BYTES))
            continue;
        memcpy(p->former, p->link_public, LINK_KEY_BYTES);
        memset(p->link_public, 0, LINK_KEY_BYTES);
    }
    r->bundle.voters_n = 0;
    int rc = peers_file_store(stage_fd, peers, err);
    rc = rc ? rc : cluster_file_store(stage_fd, &r->bundle, err);
    if (old_fd >= 0)
        close(old_fd);
    mem_free(peers);
    return rc;
}

int rewrite_directory(struct remains *r, const struct recovery *plan, const char *reason,
                      const char *target, struct err *err)
{
    bool first = plan->first_voter == r->self.id;
    char top[PATH_MAX + 32], stage[PATH_MAX + 32];
    (void)snprintf(top, sizeof top, "%s/" INSTALL_STAGE, target);
    (void)snprintf(stage, sizeof stage, "%s/" INSTALL_STAGE_NEW, target);
    int rc = first ? decide(r, plan, reason, err) : 0;
    if (rc)
        return rc;
    int fd = tree_remove(top) || mkdir(top, 0750) || mkdir(stage, 0750)
                 ? -1
                 : open(stage, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "cannot create %s: %s", stage, strerror(errno));
    rc = write_raft(r, first, stage, err);
    rc = rc ? rc : write_audit(r, first, fd, err);
    rc = rc ? rc : write_identity(r, plan, fd, err);
    if (!rc && r->damage.journal && !plan->read_only) /* the temporary copy has a new one */
        rc = salvage_journal(r, target, INSTALL_STAGE_NEW, err);
    close(fd);
    if (rc) {
        (void)tree_remove(top);
        return err_wrap(err, "nothing was changed");
    }
    rc = install_commit(target, err);
    return rc ? rc : install_finish(target, err);
}

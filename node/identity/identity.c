/* Establishes the node's identity from its data directory, a bundle, a join or a new cluster. */
#include "identity/identity.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "identity/discovery.h"
#include "identity/join.h"
#include "identity/removal.h"
#include "identity/secret_file.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    NODE_ALONE = 1,    /* default ID of a node that starts a new cluster */
    NOTE_MS = 86400000 /* how long identity_note reports a new cluster */
};

/* Reads the bundle in the data directory before it is locked, only to learn the node ID. */
static int peek(const struct identity_wants *c, struct link_bundle *b, bool *found, struct err *err)
{
    int fd = open(c->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    *found = false;
    if (fd < 0)
        return 0; /* folder_open reports the error */
    int rc = cluster_file_load(fd, b, found, err);
    close(fd);
    return rc;
}

static int check_removal(const struct identity_wants *c, struct err *err)
{
    struct err why;
    if (!removal_check(c->data, &why))
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "%s. If the cluster lacks records that this node had, save them with writ "
                   "backup LOCATION --data %s. To use the machine again, empty that directory and "
                   "let the node join",
                   why.msg, c->data);
}

static int check_number(const struct identity_wants *c, const struct link_bundle *b, bool given,
                        struct err *err)
{
    if (!c->node || c->node == b->identity.node_id)
        return 0;
    if (given)
        return err_set(err, ERR_CONFLICT,
                       "the bundle %s belongs to node %d, not to node %lld: use node %lld's "
                       "bundle, or omit the node id (the bundle has it)",
                       c->bundle, b->identity.node_id, (long long)c->node, (long long)c->node);
    return err_set(err, ERR_CONFLICT,
                   "data directory %s belongs to node %d, not to node %lld: start it with --node "
                   "%d, or use the directory of node %lld",
                   c->data, b->identity.node_id, (long long)c->node, b->identity.node_id,
                   (long long)c->node);
}

/* Creates a single-node cluster. A previously used data directory keeps its cluster and token. */
static int begin_alone(const struct identity_wants *c, struct folder *f, struct link_bundle *b,
                       struct err *err)
{
    struct link_voter self = {.node_id = f->node_id};
    uint8_t secret[32];
    size_t n = 0;
    snprintf(self.address, sizeof self.address, "%s",
             *c->peer_advertise ? c->peer_advertise
             : *c->peer_listen  ? c->peer_listen
                                : "127.0.0.1:0");
    int rc = link_bundles_make(&self, 1, b, err);
    if (rc)
        return rc;
    b->raft_id = b->voter[0].raft_id = folder_raft_id(f);
    if (*f->cluster_id) {
        if (base64url_get(slice_str(f->token), secret, sizeof secret, &n) && n == sizeof secret)
            link_bundle_set_secret(b, secret);
        sodium_memzero(secret, sizeof secret);
        snprintf(b->identity.cluster_id, sizeof b->identity.cluster_id, "%s", f->cluster_id);
        return 0;
    }
    rc = c->choose_production(c->settings, &b->production, err);
    if (!rc)
        rc = c->check_closed(c->settings, b->production.is_on, err);
    if (!rc && c->admin_token_file && *c->admin_token_file)
        rc = secret_file_admin_digest(c->admin_token_file, b, err);
    if (rc)
        folder_undo(f);
    return rc;
}

/* The peers file also lists this node, so that a restart without peer-listen finds its address. */
static void add_self(const struct identity_wants *c, const struct folder *f,
                     const struct link_bundle *b, struct cluster_peers *peers)
{
    if (peers->n == CLUSTER_PEERS_MAX)
        return;
    struct cluster_peer *p = &peers->peer[peers->n++];
    *p = (struct cluster_peer){
        .node_id = b->identity.node_id, .incarnation = folder_raft_id(f), .raft_id = b->raft_id};
    snprintf(p->address, sizeof p->address, "%s",
             *c->peer_advertise ? c->peer_advertise : c->peer_listen);
    memcpy(p->link_public, b->identity.link_public, sizeof p->link_public);
}

static int join(const struct identity_wants *c, struct folder *f, struct link_bundle *b,
                struct cluster_peers *peers, bool (*stopped)(void *arg), void *arg, struct err *err)
{
    char token[256];
    bool from_file = c->join_token_file && *c->join_token_file;
    struct join_target to = {.urls = c->join,
                             .token = from_file ? token : c->join_token,
                             .ca_file = c->join_ca,
                             .node_id = (int32_t)c->node,
                             .peer_address =
                                 *c->peer_advertise ? c->peer_advertise : c->peer_listen,
                             .stopped = stopped,
                             .arg = arg};
    int rc = from_file ? secret_file_line(c->join_token_file, token, sizeof token, err) : 0;
    if (!rc)
        rc = join_cluster(&to, folder_raft_id(f), b, peers, err);
    sodium_memzero(token, sizeof token);
    if (rc) {
        folder_undo(f);
        if (stopped(arg))
            return err_set(err, ERR_UNAVAILABLE, "stopped while waiting to join");
        return err_wrap(err, f->fresh ? "the node cannot join (nothing was kept: start it again "
                                        "when that is fixed)"
                                      : "the node cannot join");
    }
    add_self(c, f, b, peers);
    rc = peers_file_store(f->dir_fd, peers, err);
    if (!rc)
        rc = cluster_file_store(f->dir_fd, b, err);
    return rc ? rc : folder_set_node(f, b->identity.node_id, err);
}

static int discover(const struct identity_wants *c, const struct folder *f, struct link_bundle *b,
                    struct cluster_peers *peers, bool (*stopped)(void *arg), void *arg,
                    struct err *err)
{
    const struct discovery_search search = {.dir_fd = f->dir_fd,
                                            .incarnation = folder_raft_id(f),
                                            .admin_token_file = c->admin_token_file,
                                            .stopped = stopped,
                                            .arg = arg};
    int rc = discovery_find(c->discovery, &search, b, peers, err);
    if (!rc && peers->n)
        add_self(c, f, b, peers);
    if (!rc)
        rc = peers_file_store(f->dir_fd, peers, err);
    return rc ? rc : cluster_file_store(f->dir_fd, b, err);
}

static int set_token(struct folder *f, const struct link_bundle *b, struct err *err)
{
    char token[LINK_TOKEN_TEXT_SIZE];
    link_bundle_token(b, token);
    int rc = folder_set_token(f, token, err);
    sodium_memzero(token, sizeof token);
    return rc;
}

/* Rejects a join from the directory of a single-node cluster. It may come from a first attempt
 * without --join or from another cluster, and the node would wait for the wrong cluster. */
static int check_alone(const struct identity_wants *c, const struct link_bundle *b,
                       const struct cluster_peers *peers, struct err *err)
{
    int32_t own = b->identity.node_id;
    bool alone = b->voters_n == 1 && b->voter[0].node_id == own;
    for (size_t i = 0; i < peers->n; i++)
        alone = alone && peers->peer[i].node_id == own;
    if (!*c->join || !alone)
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "data directory %s belongs to a node that started its own cluster (%s) and "
                   "cannot join another: use an empty directory, or omit join",
                   c->data, b->identity.cluster_id);
}

/* Rejects a bundle of another cluster. A first attempt without --bundle creates a single-node
 * cluster, which would otherwise keep running beside the cluster that waits for this node. A
 * bundle of the directory's own cluster, or a deleted one, is ignored. */
static int check_bundle(const struct identity_wants *c, const struct link_bundle *b,
                        struct err *err)
{
    struct link_bundle *named = MEM_NEW(struct link_bundle);
    struct err unread;
    int rc = 0;
    if (*c->bundle && !cluster_file_read(c->bundle, named, &unread) &&
        strcmp(named->identity.cluster_id, b->identity.cluster_id) != 0)
        rc = err_set(err, ERR_CONFLICT,
                     "data directory %s belongs to cluster %s, the bundle %s to cluster %s: use an "
                     "empty directory, or omit bundle",
                     c->data, b->identity.cluster_id, c->bundle, named->identity.cluster_id);
    sodium_memzero(named, sizeof *named);
    mem_free(named);
    return rc;
}

/* Checks whether a node with neither bundle nor join may start a new cluster. An empty directory
 * may mean an unmounted or lost disk, and the node would then accept records that its cluster
 * never sees. */
static int check_may_begin(const struct identity_wants *c, struct folder *f,
                           const struct cluster_peers *peers, struct err *err)
{
    bool others = false;
    for (size_t i = 0; i < peers->n; i++)
        others = others || peers->peer[i].node_id != f->node_id;
    if (others)
        return err_set(
            err, ERR_CORRUPT,
            "the file " CLUSTER_FILE
            " of %s is lost: put back only that file from a copy of this directory. Without one, "
            "move the directory aside, because it may hold the only copy of records, and let "
            "the node join again with a token for its id (writ node replace %d, on a running node)",
            f->path, f->node_id);
    if (*f->cluster_id) /* the directory predates cluster files */
        return 0;
    if (*c->cluster_id) {
        folder_undo(f);
        return err_set(err, ERR_CONFLICT,
                       "data directory %s is empty, but cluster-id names an existing cluster (%s): "
                       "is its disk mounted? If it is lost, let the node join again (writ node "
                       "replace %d, on a running node). To start a new cluster, omit cluster-id",
                       c->data, c->cluster_id, f->node_id);
    }
    if (f->node_id == NODE_ALONE || c->new_cluster)
        return 0;
    folder_undo(f);
    return err_set(err, ERR_CONFLICT,
                   "data directory %s is empty, and node %d has neither bundle nor join: is its "
                   "disk mounted? If it is lost, let the node join again (writ node replace %d, on "
                   "a running node). To start a new cluster with only this node, use --new-cluster",
                   c->data, f->node_id, f->node_id);
}

/* The bundle should be deleted after the first start, and the configuration may still name it. A
 * missing bundle can therefore mean that the data directory was lost. */
static int read_bundle(const struct identity_wants *c, struct link_bundle *b, struct err *err)
{
    char node[16] = "ID";
    int rc = cluster_file_read(c->bundle, b, err);
    if (rc != ERR_NOT_FOUND)
        return rc;
    if (c->node)
        snprintf(node, sizeof node, "%lld", (long long)c->node);
    return err_set(err, ERR_NOT_FOUND,
                   "there is no bundle %s, and data directory %s is empty. If this node has run "
                   "before: is its disk mounted? If it is lost, let the node join again (writ node "
                   "replace %s, on a running node). If the cluster is new, copy the node's bundle "
                   "here from where writ init created it",
                   c->bundle, c->data, node);
}

static int take_bundle(const struct identity_wants *c, struct folder *f, struct link_bundle *b,
                       struct err *err)
{
    int rc = link_identity_check(&b->identity, err);
    if (rc)
        return err_wrap(err, "%s", c->bundle);
    if (!*f->cluster_id && (rc = c->check_closed(c->settings, b->production.is_on, err))) {
        folder_undo(f);
        return rc;
    }
    return cluster_file_store(f->dir_fd, b, err);
}

int identity_open(const struct identity_wants *c, struct folder *folder, struct link_bundle *bundle,
                  struct cluster_peers *peers, bool (*stopped)(void *arg), void *arg,
                  struct err *err)
{
    bool found = false, given = false;
    int rc = check_removal(c, err);
    if (!rc)
        rc = peek(c, bundle, &found, err);
    /* A join takes precedence: the configuration of a replaced voter still names its bundle, which
     * must never be used twice. */
    if (!rc && !found && *c->bundle && !*c->join) {
        given = true;
        rc = read_bundle(c, bundle, err);
    }
    bool joins = !found && *c->join;
    if (!rc && found)
        rc = check_bundle(c, bundle, err);
    if (!rc && (found || given))
        rc = check_number(c, bundle, given, err);
    if (rc)
        return rc;
    int32_t number = found || given ? bundle->identity.node_id
                     : joins        ? 0
                     : c->node      ? (int32_t)c->node
                                    : NODE_ALONE;
    rc = folder_open_logged(folder, c->data, number, c->cluster_id, c->log_name, err);
    if (rc)
        return rc;
    peers_file_load(folder->dir_fd, peers);
    if (given)
        rc = take_bundle(c, folder, bundle, err);
    else if (joins)
        rc = join(c, folder, bundle, peers, stopped, arg, err);
    else if (found)
        rc = check_alone(c, bundle, peers, err);
    else if (c->discovery && !*folder->cluster_id)
        rc = discover(c, folder, bundle, peers, stopped, arg, err);
    else if (!(rc = check_may_begin(c, folder, peers, err)) &&
             !(rc = begin_alone(c, folder, bundle, err)) &&
             !(rc = cluster_file_store(folder->dir_fd, bundle, err)))
        log_event(LOG_WARN, "main", "a new cluster begins with this node alone",
                  LOG_T("cluster_id", bundle->identity.cluster_id), LOG_T("data", folder->path),
                  LOG_T("do", "nothing if this is intended; if this node belonged to a cluster, "
                              "stop it: its data directory was empty"));
    bundle->identity.incarnation = folder_raft_id(folder);
    if (!rc && *c->cluster_id && strcmp(c->cluster_id, bundle->identity.cluster_id) != 0)
        rc = err_set(err, ERR_CONFLICT, "cluster-id is %s but the node's cluster is %s",
                     c->cluster_id, bundle->identity.cluster_id);
    if (!rc)
        rc = folder_check_cluster(folder, bundle->identity.cluster_id, err);
    if (!rc && c->discovery)
        discovery_entered(c->discovery, folder->dir_fd, bundle->identity.cluster_id);
    return rc ? rc : set_token(folder, bundle, err);
}

void identity_note(const struct link_bundle *b, int64_t now_ms, char out[IDENTITY_NOTE_BYTES])
{
    char time[TIME_TEXT_SIZE];
    int64_t made_ms = link_identity_made_ms(b->identity.ca_cert_pem);
    /* A CA that replaced the original signed the node's certificate well after its own creation. */
    bool changed = link_identity_made_ms(b->identity.cert_pem) - made_ms > 5000;
    *out = 0;
    if (b->voters_n != 1 || b->voter[0].node_id != b->identity.node_id || made_ms < 0 || changed ||
        now_ms - made_ms > NOTE_MS)
        return;
    time_text(made_ms, time);
    snprintf(out, IDENTITY_NOTE_BYTES,
             "a new cluster (%s) began with this node alone at %s, in an empty data directory; if "
             "the node belonged to another cluster, stop it: that cluster does not see the records "
             "written here",
             b->identity.cluster_id, time);
}

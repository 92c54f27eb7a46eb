/* What a node keeps of its cluster in the data folder, besides the folder's own files:
 *
 *   cluster.json   its bundle (link/identity.h): keys and certificates, mode 0600. Written at the
 *                  first start, from `writ init`'s bundle, from the answer to a join, or by a node
 *                  that begins alone
 *   peers.json     the other nodes as the catalogue last had them: where a start finds them
 *   epoch          the broker epoch of this life, before anything is acknowledged in it: tells a
 *                  folder that came back from a backup from the one that the node had last
 *
 * They are there whole or not at all. */
#ifndef IDENTITY_CLUSTER_FILE_H
#define IDENTITY_CLUSTER_FILE_H

#include "base/err.h"
#include "link/identity.h"

#define CLUSTER_FILE     "cluster.json"
#define PEERS_FILE       "peers.json"
#define ADMIN_TOKEN_FILE "admin.token" /* of writ init, or kept by an upgrade */
#define EPOCH_FILE       "epoch"
#define IMAGE_FILE       "catalogue.image" /* of a node that does not vote: control/catalogue_image.c */

enum { CLUSTER_PEERS_MAX = 100, CLUSTER_FILE_MAX_BYTES = 64 * 1024 };

struct cluster_peer {
    int32_t node_id;
    uint64_t incarnation, raft_id; /* 0: not known */
    char address[256];             /* "host:port" of its link listener */
    uint8_t link_public[LINK_KEY_BYTES];
    uint8_t former[LINK_KEY_BYTES]; /* of the folder that had the number before; zeros: none */
};
struct cluster_peers {
    uint64_t version; /* of the catalogue that had them so: an older one knows less; 0: none */
    struct cluster_peer peer[CLUSTER_PEERS_MAX];
    size_t n;
};
/* Whether both list the same peers in the same order, whatever their versions. */
bool cluster_peers_same(const struct cluster_peers *a, const struct cluster_peers *b);

/* *found false: there is none. ERR_IO, ERR_CORRUPT. */
int cluster_file_load(int dir_fd, struct link_bundle *out, bool *found, struct err *err);
int cluster_file_store(int dir_fd, const struct link_bundle *b, struct err *err);
/* A bundle anywhere: of --bundle FILE. */
int cluster_file_read(const char *path, struct link_bundle *out, struct err *err);

/* An absent or unreadable file is no peers: it is a hint only. */
void peers_file_load(int dir_fd, struct cluster_peers *out);
int peers_file_store(int dir_fd, const struct cluster_peers *p, struct err *err);
/* The same as text, also in the answer to a join: [{"node":2,"address":"...",...}]. */
void peers_write(const struct cluster_peers *p, struct bytes *out);
int peers_read(struct slice text, struct cluster_peers *out, struct err *err);

/* 0: none, or unreadable. */
uint64_t epoch_file_load(int dir_fd);
/* In place, so that it needs no room on a full disk. */
int epoch_file_store(int dir_fd, uint64_t epoch, struct err *err);

/* Writes a file whole or not at all, synced; dir_fd AT_FDCWD: path as it is. */
int small_file_store(int dir_fd, const char *name, unsigned mode, struct slice text,
                     struct err *err);
int small_file_load(int dir_fd, const char *name, struct bytes *out, bool *found, struct err *err);

#endif

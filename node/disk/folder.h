/* The data folder: whose it is, that nobody else uses it, and the node's token.
 *
 *   lock         held (flock) by the running process
 *   node.json    format, cluster id, node id, incarnation
 *   token        the admin API's bearer token, readable by the owner alone
 *
 * The incarnation is random and made with the folder: a wiped folder is another one, whatever its
 * node's number (design 6.3). */
#ifndef DISK_FOLDER_H
#define DISK_FOLDER_H

#include "base/err.h"
#include "base/slice.h"
#include "catalogue/features.h"

enum {
    FOLDER_INCARNATION_HEX = 32,
    FOLDER_CLUSTER_ID_MAX = 64,
    FOLDER_TOKEN_CHARS = 43, /* base64url of 32 bytes */
};

struct folder {
    char path[4096]; /* absolute */
    int dir_fd;
    int lock_fd;
    int format;
    int32_t node_id;
    bool fresh;   /* its files were made by this start, */
    bool made;    /* and the folder itself */
    bool written; /* files were written that the folder must be synced for */
    char incarnation[FOLDER_INCARNATION_HEX + 1];
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1]; /* "" until the cluster has one */
    char token[FOLDER_TOKEN_CHARS + 1];
};

/* Opens or makes the folder for this node; node_id 0: its number is not known yet (it joins), and
 * folder_set_node follows. Errors say what to do: another process on it
 * (ERR_CONFLICT), another node's folder (ERR_CONFLICT), not a data folder (ERR_INVALID), damaged
 * (ERR_CORRUPT), ERR_IO. expected_cluster_id: "" for any. */
int folder_open(struct folder *f, const char *path, int32_t node_id,
                const char *expected_cluster_id, struct err *err);
/* The same where the log writes into this folder: log_name, a file or folder of it, may be there
 * before the rest. */
int folder_open_logged(struct folder *f, const char *path, int32_t node_id,
                       const char *expected_cluster_id, const char *log_name, struct err *err);
/* Reads whose folder it is, without locking or changing it. 0 and "" if that is not known. */
void folder_peek(const char *path, int64_t *node_id, char cluster_id[FOLDER_CLUSTER_ID_MAX + 1]);
/* Takes back what folder_open has made, if this start has made it: the node could not join, and
 * nobody knows this folder. The folder is locked until folder_close. */
void folder_undo(struct folder *f);
/* The number that a joining node was given. */
int folder_set_node(struct folder *f, int32_t node_id, struct err *err);
/* Stores the token that commands on this machine present to the admin API. */
int folder_set_token(struct folder *f, const char *token, struct err *err);
/* ERR_CONFLICT when the folder belongs to another cluster. */
int folder_check_cluster(const struct folder *f, const char *cluster_id, struct err *err);
/* The same, and notes the cluster id on first start. */
int folder_set_cluster(struct folder *f, const char *cluster_id, struct err *err);
/* Raises the format in node.json to that of the cluster level, so that releases without that level
 * refuse to start on the directory. */
int folder_mark_level(int dir_fd, enum view_level level, struct err *err);
void folder_close(struct folder *f);

/* A number made of the incarnation, never 0: this folder's Raft server id. */
uint64_t folder_raft_id(const struct folder *f);

#endif

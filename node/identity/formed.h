/* The *formation record* is a file outside the data directory, with the ID of the node's cluster.
 * An empty data directory looks the same at the first start as when its disk is not mounted or is
 * lost. A node that finds the record therefore creates no cluster.
 *
 * The record is in the directory `formed` beside the node's first configuration file or its
 * cluster-secret-file, if there is one. The package, the image and the chart provide it. Otherwise
 * a named node keeps the record beside cluster-secret-file, and any other node keeps none.
 *
 * The first line is the ID. A second line, if any, says how to delete the record. */
#ifndef IDENTITY_FORMED_H
#define IDENTITY_FORMED_H

#include "base/err.h"

#include <limits.h>
#include <stdbool.h>

struct formed_record {
    char directory[PATH_MAX]; /* "": the node keeps no record */
    char name[NAME_MAX + 1];
    bool is_provided; /* the directory exists for this purpose, and others may write the record */
};

/* Either path may be "". */
void formed_locate(struct formed_record *out, const char *config_file, const char *secret_file);

/* Fails, with the reason and the remedies, if there is a record or if that cannot be determined.
 * With a `cluster_id` other than "", only the record of that cluster counts. */
int formed_check_absent(const struct formed_record *r, const char *cluster_id, struct err *err);
/* Fails if a new cluster could not be recorded, and so could be formed again and again. */
int formed_check_writable(const struct formed_record *r, struct err *err);
/* Writes the record, unless it already has this ID. */
int formed_store(const struct formed_record *r, const char *cluster_id, struct err *err);

#endif

/* The backups that may have this cluster's records, and the erasures that each has applied. An
 * erasure is done only when no backup is awaited. See docs/internals/erasure.md. */
#ifndef CATALOGUE_BACKUP_LOCATIONS_H
#define CATALOGUE_BACKUP_LOCATIONS_H

#include "base/json_read.h"
#include "catalogue/erasure/erasures.h"

struct row;

enum {
    BACKUP_LOCATIONS_MAX = 1000,
    BACKUP_NAME_MAX_BYTES = 255, /* of an ID or a host */
};

/* The ID and the name of a backup that an earlier release has reported without its location. */
#define BACKUP_UNKNOWN "unknown"

/* Its ID and its path identify it. The host of a job can change with every run. */
struct backup_location {
    struct slice id;   /* of its manifest */
    struct slice path; /* absolute, or s3://BUCKET/PREFIX */
    struct slice host; /* empty unless it is a directory */
    /* It has applied the steps up to `sequence` of this cluster. Other clusters assign other
     * sequences, so they compare the time of a step with newest_ms. */
    struct slice cluster_id;
    int64_t sequence, newest_ms;
    int64_t changed_ms; /* rises with every change; of two sites' rows, the later one counts */
    bool is_given_up;   /* the row stays, so that the other site's row does not bring it back */
};

/* Also those that were given up. They live as long as the view. */
const struct backup_location *view_backup_locations(const struct view *v, size_t *n);
size_t view_backup_locations_n(const struct view *v); /* without those */
/* The row with the same ID and path, or NULL. */
const struct backup_location *view_backup_location(const struct view *v,
                                                   const struct backup_location *like);

/* May this backup, or any backup, still have records of the erasure? */
bool backup_lacks_erasure(const struct view *v, const struct backup_location *l,
                          const struct view_erasure *e);
bool view_backup_lacks_erasure(const struct view *v, const struct view_erasure *e);

/* Appends "HOST:PATH", or the path alone. */
void backup_location_name(const struct backup_location *l, struct bytes *out);

/* Reads a JSON object, whose strings are copied to the arena. False: it is malformed. */
bool backup_location_read(const struct json_doc *doc, uint32_t object, struct arena *a,
                          struct backup_location *out);
struct row backup_location_row(const struct backup_location *l, struct arena *a);

/* ---- Two sites ---- */

/* The page of WIRE_SITE_BACKUPS. */
void backup_locations_write(const struct view *v, struct bytes *out);
/* Should the other site's row replace this site's? */
bool backup_location_is_newer(const struct view *v, const struct backup_location *other);
/* The text of the page's first such row, in the arena; SLICE_NULL if there is none. */
struct slice backup_locations_first_newer(const struct view *v, struct slice page, struct arena *a);

#endif

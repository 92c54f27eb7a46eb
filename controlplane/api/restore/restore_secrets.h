/* The routes that save and restore the secrets of catalogue/restore/saved_secrets.h. */
#ifndef API_RESTORE_SECRETS_H
#define API_RESTORE_SECRETS_H

#include "base/bytes.h"

struct api_ctx;
/* For the report of a backup: the version, in decimal, up to which the backup has this cluster's
 * secrets. It is in the call's arena, and empty if the request does not say. */
struct slice api_saved_secrets_version(struct api_ctx *x);

#endif

/* The routes by which a backup saves and restores the secret of pseudonyms. */
#ifndef API_PSEUDONYMS_H
#define API_PSEUDONYMS_H

#include "api/internal.h"

void api_export_pseudonym_secret(struct api_ctx *x);
void api_import_pseudonym_secret(struct api_ctx *x);

#endif
